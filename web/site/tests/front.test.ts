/** The front page: the lectures, the progress in each, and the ways between it and them. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import type { Course } from "../src/course/course.js";
import { createLink } from "../src/work/link.js";
import { findBarriers } from "./accessibility.js";
import { launch, serve, SITE } from "./browser.js";
import { PHONE, PROJECTOR, Student } from "./student.js";

const [browser, server] = await Promise.all([launch(), serve({ course: SITE })]);
after(() => browser.close().finally(server.close));

const course: Course = JSON.parse(readFileSync(join(SITE, "course.json"), "utf8"));
const KEY_PREFIX = "course /course/#";
const PROGRAM_ID = course.lectures[1]!.template;

/** Visit an address as a student whose browser has stored some values. */
async function visit(
  t: TestContext,
  hash = "",
  storage: Record<string, string> = {},
): Promise<Student> {
  const context = await browser.newContext({ viewport: PROJECTOR, reducedMotion: "reduce" });
  await context.addInitScript((values) => {
    if (document.URL === "about:blank") return; // A new, blank page has no storage.
    if (window === top && !localStorage.length) Object.assign(localStorage, values);
  }, storage);
  const student = await Student.visit(context, `${server.address}course/${hash}`, {
    python: false,
  });
  t.after(async () => {
    await context.close();
    assert.deepEqual(student.errors, []);
  });
  return student;
}

/** Return what a browser stores when all cases of the first tasks of lecture 1 have passed. */
function storageWithPassedTasks(count: number): Record<string, string> {
  const tasks = course.lectures[1]!.tasks.slice(0, count);
  const cases = Object.fromEntries(
    tasks
      .flatMap((task) => task.cases)
      .map(({ name }) => [name, { state: "passed", blocker: "", program: PROGRAM_ID }]),
  );
  return {
    [`${KEY_PREFIX}lecture`]: "1",
    [`${KEY_PREFIX}progress:1`]: JSON.stringify({ task: "1b", done: [], cases }),
  };
}

const readStatus = (student: Student, lecture: number) =>
  student.text(`#lectures li:has([href="#lecture=${lecture}"]) .status`);

test("each lecture has a picture, and the first is in view at once", async (t) => {
  const { page } = await visit(t);
  const pictures = page.locator("#lectures img");
  assert.equal(await pictures.count(), course.lectures.length);
  await pictures.first().evaluate((picture: HTMLImageElement) => picture.decode());
  const { y, height } = (await pictures.first().boundingBox())!;
  assert.ok(y + height < PROJECTOR.height);
});

test("a new student sees the title and all lectures, and is led to the first", async (t) => {
  const { page } = await visit(t);
  assert.equal(await page.innerText("h1:visible"), course.title);
  assert.deepEqual(
    await page.locator("#lectures h2").allTextContents(),
    course.lectures.map(({ number, title }) => `${number} ${title}`),
  );
  assert.match(await page.innerText("#continue"), /^Start with lecture 0/);
});

test("stored results are progress, and Continue leads to the task of the last visit", async (t) => {
  const student = await visit(t, "", storageWithPassedTasks(1));
  assert.match(await readStatus(student, 1), /^1 of \d tasks done · [1-9]\d* of 11 points$/);
  await student.page.click("#continue");
  await student.page.locator("#task-title", { hasText: /^1b\./ }).waitFor();
});

test("a task is not done while only some of its cases pass", async (t) => {
  const { name } = course.lectures[1]!.tasks[0]!.cases[0]!;
  const cases = { [name]: { state: "passed", blocker: "", program: PROGRAM_ID } };
  const progress = JSON.stringify({ task: "1b", done: [], cases });
  const student = await visit(t, "", { [`${KEY_PREFIX}progress:1`]: progress });
  assert.match(await readStatus(student, 1), /^Started · /);
});

test("after a lecture that is done, Continue leads to the next", async (t) => {
  const student = await visit(t, "", storageWithPassedTasks(Infinity));
  assert.equal(await readStatus(student, 1), "✓ Done · 11 of 11 points");
  assert.equal(await student.page.getAttribute("#continue", "href"), "#lecture=2");
});

test("a program that the first release has stored counts as a start", async (t) => {
  const student = await visit(t, "", { "program:exercise5.py": "# mine" });
  assert.match(await readStatus(student, 5), /^Started/);
  assert.equal(await student.page.getAttribute("#continue", "href"), "#lecture=5");
});

test("keys open a lecture, and the Back button returns to its link with the new progress", async (t) => {
  const student = await visit(t);
  const { page } = student;
  for (const key of ["Tab", "Tab", "Enter"]) await page.keyboard.press(key);
  await page.check("#checklist input");
  // In Firefox, `page.goBack` waits in vain for a load if only the fragment changes.
  await page.evaluate(() => history.back());
  await page.waitForSelector('#lectures a[href="#lecture=0"]:focus');
  assert.match(await readStatus(student, 0), /^1 of 5 tasks done/);
  await page.evaluate(() => history.forward());
  await page.waitForSelector("#workplace");
});

test("a link with a lecture, a task and a program opens these, and the lecture links back", async (t) => {
  const student = await visit(
    t,
    await createLink("", new URLSearchParams({ lecture: "1", task: "2" }), "# shared"),
  );
  assert.match(await student.text("#task-title"), /^2\./);
  assert.equal(await student.text(".cm-content"), "# shared");
  await student.page.click("#home");
  await student.page.waitForSelector("#front");
});

test("an address with an unknown lecture leads to the front page, which says so", async (t) => {
  const { page } = await visit(t, "#lecture=99");
  assert.match(await page.innerText("#front-notice"), /no lecture 99/);
});

test("axe finds nothing on it, in light and dark, and a phone need not scroll sideways", async (t) => {
  const { page } = await visit(t, "", storageWithPassedTasks(Infinity));
  for (const [colorScheme, size] of [
    ["dark", PHONE],
    ["light", PROJECTOR],
  ] as const) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize(size);
    assert.deepEqual(await findBarriers(page), [], colorScheme);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  }
});
