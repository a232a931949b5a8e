/** Results belong to their program: once that has changed, none passes as the present one's. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test, type TestContext } from "node:test";
import type { Page } from "playwright-core";
import type { Course } from "../src/course/course.js";
import { createLink } from "../src/work/link.js";
import { identifyProgram } from "../src/work/program_snapshot.js";
import { findBarriers } from "./accessibility.js";
import { launch, serve, SITE } from "./browser.js";
import { findClipped } from "./clipping.js";
import { buildSolution, ENLARGED, LAPTOP, PHONE, readProjectFile, Student } from "./student.js";

const [browser, server] = await Promise.all([launch(), serve({ course: SITE })]);
after(() => browser.close().finally(server.close));

const ADDRESS = `${server.address}course/`;
const KEY_PREFIX = "course /course/#";
const course: Course = JSON.parse(readFileSync(join(SITE, "course.json"), "utf8"));
const SOLUTION = buildSolution(1);
const EARLIER = /^From an earlier program: /;

const readStatus = (student: Student) => student.text('#lectures li:has([href$="=1"]) .status');
const readTone = (page: Page, id: string) => page.getAttribute(id, "data-tone");

async function typeInEditor(page: Page, text: string): Promise<void> {
  await page.focus("#editor .cm-content");
  await page.keyboard.press("Control+End");
  await page.keyboard.type(text);
}

describe("stored results", () => {
  const PROGRAM = "# mine";
  const ORIGIN = { program: identifyProgram(PROGRAM), version: course.lectures[1]!.version };
  const DONE = "✓ Done · 11 of 11 points";
  const NOT_DONE = "Started · 0 of 11 points · 11 earned earlier: grade again";

  /** Open the front page as a student for whom all cases of lecture 1 have passed with `origin`. */
  async function visit(t: TestContext, origin: object, program = PROGRAM): Promise<Student> {
    const names = course.lectures[1]!.tasks.flatMap((task) => task.cases.map(({ name }) => name));
    const cases = Object.fromEntries(
      names.map((name) => [name, { state: "passed", blocker: "", ...origin }]),
    );
    const progress = { task: "1", done: [], hints: { 1: 2 }, cases, points: 11 };
    const storage: Record<string, string> = {};
    storage[`${KEY_PREFIX}progress:1`] = JSON.stringify(progress);
    if (program) storage[`${KEY_PREFIX}program exercise1.py`] = JSON.stringify({ text: program });

    const context = await browser.newContext({ viewport: LAPTOP, reducedMotion: "reduce" });
    await context.addInitScript((values) => {
      if (document.URL === "about:blank") return; // A new, blank page has no storage.
      if (window === top && !localStorage.length) Object.assign(localStorage, values);
    }, storage);
    const student = await Student.visit(context, ADDRESS, { python: false });
    t.after(async () => {
      await context.close();
      assert.deepEqual(student.errors, []);
    });
    return student;
  }

  test("of an earlier release count for the same program, and its work opens whole", async (t) => {
    const student = await visit(t, { program: ORIGIN.program });
    assert.equal(await readStatus(student), DONE);
    await student.goTo(1);
    assert.equal(await student.text(".cm-content"), PROGRAM);
    assert.equal(await student.page.locator("#task-text .hint").count(), 2);
    assert.equal(await readTone(student.page, "#points"), "good");
  });

  test("of the unchanged template count on the front page", async (t) => {
    const program = identifyProgram(readProjectFile("exercises/exercise1.py"));
    assert.equal(await readStatus(await visit(t, { ...ORIGIN, program }, "")), DONE);
  });

  for (const [reason, origin] of [
    ["an unknown program", {}],
    ["another version of the lecture", { ...ORIGIN, version: "other" }],
  ] as const)
    test(`of ${reason} are kept as earlier ones`, async (t) => {
      const student = await visit(t, origin);
      await student.goTo(1);
      assert.match(await student.text("#points"), /^0 of 11 points \(11 earlier\)/);
      assert.match(await student.text("#checklist"), /passed in an earlier version/);
      assert.doesNotMatch(await student.text("#tasks"), /✓/);
      await student.page.click("#home");
      await student.page.waitForSelector("#front");
      assert.equal(await readStatus(student), NOT_DONE);
    });

  test("do not count after Start over and a reload, but again with their program", async (t) => {
    const student = await visit(t, ORIGIN);
    const { page } = student;
    await student.goTo(1);
    await page.click("#file-menu");
    await page.click(".work-menu button:text('Start over')");
    await student.playerFrame(); // Firefox reports an error for a download that a reload cuts off.
    await page.reload();
    await page.waitForSelector("body[data-ready]");
    await page.click("#home");
    await page.waitForSelector("#front");
    assert.equal(await readStatus(student), NOT_DONE);
    assert.match(await student.text("#course-progress"), /^0 of \d+ lectures done · 0 of/);
    await student.goTo(1);
    await student.write(PROGRAM);
    assert.equal(await readTone(page, "#points"), "good");
  });

  test("of the template count although the first release has stored an empty program", async (t) => {
    const student = await visit(t, { ...ORIGIN, program: course.lectures[1]!.template }, "");
    await student.page.evaluate(() => localStorage.setItem("program:exercise1.py", ""));
    await student.goTo(1);
    assert.equal(await readTone(student.page, "#points"), "good");
  });

  test("become earlier ones on a phone without changing the header's height", async (t) => {
    const student = await visit(t, ORIGIN);
    await student.page.setViewportSize(PHONE);
    await student.goTo(1);
    const readHeight = () => student.page.$eval("#panes", (panes) => panes.clientHeight);
    const height = await readHeight();
    await typeInEditor(student.page, "!");
    assert.match(await student.text("#points"), /11 earlier/);
    assert.equal(await readHeight(), height);
  });

  test("do not count for the program of a shared link", async (t) => {
    const { page } = await visit(t, ORIGIN);
    await page.goto(await createLink(ADDRESS, new URLSearchParams({ lecture: "1" }), "# shared"));
    await page.locator("#points", { hasText: /^0 of 11 points \(11 earlier\)/ }).waitFor();
  });

  test("on the front page follow an edit in a second tab", async (t) => {
    const { page } = await visit(t, ORIGIN);
    const other = await Student.visit(page.context(), `${ADDRESS}#lecture=1`, { python: false });
    await typeInEditor(other.page, "!");
    await page.locator("#lectures .status", { hasText: NOT_DONE }).waitFor();
  });
});

describe("results on the screen", () => {
  let student: Student, page: Page;

  before(async () => {
    const context = await browser.newContext({ viewport: LAPTOP, reducedMotion: "reduce" });
    student = await Student.visit(context, `${ADDRESS}#lecture=1`);
    page = student.page;
    await student.waitForPython();
  });
  after(() => assert.deepEqual(student.errors, []));

  /** Change another lecture's program in a second tab, and wait until the first has heard of it. */
  async function editElsewhere(lecture: number): Promise<void> {
    const address = `${ADDRESS}#lecture=${lecture}`;
    const other = await Student.visit(page.context(), address, { python: false });
    await typeInEditor(other.page, "#edited");
    await other.page.close();
    await page.bringToFront();
    await page.waitForFunction(
      (key) => localStorage[key]?.includes("#edited"),
      `${KEY_PREFIX}program exercise${lecture}.py`,
    );
  }

  test("full points come with the advice to hand in", async () => {
    await student.write(`${SOLUTION}\nimport exercises.exercise2\n`);
    await student.press("#points");
    assert.match(await student.text("#advice"), /To hand in/);
  });

  test("an edit takes away the verdict's colour and advice, and labels verdict and run", async () => {
    await typeInEditor(page, "#");
    assert.match(await student.text("#verdict"), EARLIER);
    assert.equal(await readTone(page, "#verdict"), "");
    assert.doesNotMatch(await student.text("#advice"), /To hand in/);
    assert.ok(await page.isVisible("#earlier-run"));
  });

  test("the labels have no barrier that axe knows, and cut nothing at scale 2", async () => {
    assert.deepEqual(await findBarriers(page), []);
    await page.setViewportSize(ENLARGED);
    await page.evaluate(
      () => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))),
    );
    assert.deepEqual(await findClipped(page), []);
    await page.setViewportSize(LAPTOP);
  });

  test("taking the edit back makes all results current again", async () => {
    await typeInEditor(page, "");
    await page.keyboard.press("Backspace");
    assert.equal(await readTone(page, "#verdict"), "good");
    assert.equal(await readTone(page, "#points"), "good");
    assert.match(await student.text("#advice"), /To hand in/);
    assert.ok(await page.isHidden("#earlier-run"));
  });

  test("another lecture's program matters only if it is imported", async () => {
    await editElsewhere(3);
    await page.click("#tasks [aria-current=step]"); // this redraws the points
    assert.equal(await readTone(page, "#points"), "good");
    await editElsewhere(2);
    await page.locator("#verdict", { hasText: EARLIER }).waitFor();
    assert.match(await student.text("#points"), /^0 of 11 points \(11 earlier\)/);
  });

  test("grading one task does not add the points of an earlier program", async () => {
    await student.press("#main");
    const [, earned, earlier] = /^(\d+) of 11 points \((\d+) earlier\)/.exec(
      await student.text("#points"),
    )!;
    assert.equal(Number(earned) + Number(earlier), 11);
    assert.equal(await readTone(page, "#verdict"), "good");
    assert.doesNotMatch(await student.text("#advice"), /To hand in/);
  });

  test("an action in an earlier program's run gives a verdict that says so", async () => {
    await student.type("--lecture 1 --algorithm Gossip --type async --devices 3 --seed 1");
    const player = await student.playerFrame();
    await student.write(`${SOLUTION}\nraise ValueError\n`);
    await player.locator("#position").fill("1");
    await page.locator(".line-note", { hasText: "in an earlier program: " }).waitFor();
    await player.locator("g.flying").first().click();
    await player.locator("#menu button", { hasText: "Deliver next" }).click();
    await page.locator("#verdict", { hasText: /You / }).waitFor({ timeout: 300_000 });
    assert.match(await student.text("#verdict"), EARLIER);
    assert.equal(await readTone(page, "#verdict"), "");
    assert.ok(await page.isVisible("#earlier-run"));
  });

  test("a sweep's table and output are labelled after an edit", async () => {
    await student.write(SOLUTION);
    await student.type("sweep --lecture 1 --algorithm Gossip --devices 3,4 --seeds 1 --loss 0.9");
    await page.click("#show-log");
    const readNotes = () =>
      Promise.all(["#earlier-table", "#earlier-output"].map((id) => page.isVisible(id)));
    await editElsewhere(4); // the sweep has not used that program
    assert.deepEqual(await readNotes(), [false, false]);
    await typeInEditor(page, "#");
    assert.deepEqual(await readNotes(), [true, true]);
  });

  test("a row of an earlier table runs the present program, and the table stays labelled", async () => {
    await student.press("#table tbody tr:first-child button");
    assert.doesNotMatch(await student.text("#verdict"), EARLIER);
    assert.ok(await page.isHidden("#earlier-run"));
    assert.ok(await page.isVisible("#earlier-table"));
  });
});
