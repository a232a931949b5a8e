/** The student keeps their place: in the task on a phone, in a text, and in the editor. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import type { Locator, Page } from "playwright-core";
import type { Course } from "../src/course/course.js";
import { launch, serve, SITE } from "./browser.js";
import { LAPTOP, PHONE, Student } from "./student.js";

const [browser, server] = await Promise.all([launch(), serve({ course: SITE })]);
after(() => browser.close().finally(server.close));

const ADDRESS = `${server.address}course/`;
const course: Course = JSON.parse(readFileSync(join(SITE, "course.json"), "utf8"));

async function visit(t: TestContext, viewport: typeof PHONE, hash = ""): Promise<Student> {
  const context = await browser.newContext({ viewport });
  // Without the service worker, which stores the whole site, a file can fail to load.
  await context.addInitScript("delete Navigator.prototype.serviceWorker");
  const student = await Student.visit(context, ADDRESS + hash, { python: false });
  t.after(async () => {
    await context.close();
    assert.deepEqual(student.errors, []);
  });
  return student;
}

/** Wait for some frames, since the editor scrolls only after it has measured its lines. */
async function settle(page: Page): Promise<void> {
  for (let frame = 0; frame < 6; frame++)
    await page.evaluate(() => new Promise(requestAnimationFrame));
}

async function isInSight(part: Locator): Promise<boolean> {
  await settle(part.page());
  const box = await part.boundingBox();
  return box !== null && box.y >= 0 && box.y + box.height <= part.page().viewportSize()!.height;
}

test("a phone shows the task after a lecture or a task has been opened", async (t) => {
  const student = await visit(t, PHONE);
  const title = student.page.locator("#task-title");
  await student.goTo(21);
  assert.ok(await isInSight(title));
  await student.page.click("#tasks [data-task='2']");
  assert.ok(await isInSight(title));
  await student.page.click("#read");
  await student.page.click("#tasks [data-task='3']");
  assert.ok(await isInSight(title));
});

test("the editor of a phone is at the task's line when the student gets there", async (t) => {
  const { page } = await visit(t, PHONE, "#lecture=21&task=3");
  await settle(page);
  await page.evaluate(() => document.getElementById("program")!.scrollIntoView());
  assert.ok(await isInSight(page.locator("#editor .cm-activeLine")));
});

test("a phone leads back to the button that has been pressed in the lecture's text", async (t) => {
  const { page } = await visit(t, PHONE, "#lecture=1");
  const button = page.locator("#text .command button").last();
  await page.click("#read");
  for (const wayBack of ["#back-to-text", "#read"]) {
    await button.click();
    assert.ok(await isInSight(page.locator("#verdict")));
    assert.ok(await isInSight(page.locator("#back-to-text")));
    await page.click(wayBack);
    assert.ok(await isInSight(button), wayBack);
  }
});

test("a laptop opens the lecture's text where a button has been pressed", async (t) => {
  const { page } = await visit(t, LAPTOP, "#lecture=1");
  const button = page.locator("#text .command button").last();
  await page.click("#read");
  await button.click();
  await page.click("#read");
  assert.ok(await isInSight(button));
});

test("a wide screen opens the lecture's text where it was closed, not at an old button", async (t) => {
  const { page } = await visit(t, { width: 1920, height: 1080 }, "#lecture=1");
  const button = page.locator("#text .command button").last();
  await button.click();
  await page.$eval("#text", (text) => text.scrollTo(0, 0));
  await page.click("#read");
  await page.click("#read");
  assert.ok(!(await isInSight(button)));
});

test("a table with two columns fits on a phone, in all lectures", async (t) => {
  const student = await visit(t, PHONE);
  const cutTables = [];
  for (const { number } of course.lectures) {
    await student.goTo(number);
    await student.page.click("#read");
    const excesses = await student.page.$$eval("#text table", (tables) =>
      tables
        .filter((table) => table.querySelector("tr")!.cells.length <= 2)
        .map((table) => table.scrollWidth - table.clientWidth)
        .filter((excess) => excess > 0),
    );
    cutTables.push(...excesses.map((excess) => `lecture ${number}: ${excess} px`));
  }
  assert.deepEqual(cutTables, []);
});

test("the cursor and the view stay when a second tab changes lines above and below", async (t) => {
  const student = await visit(t, LAPTOP, "#lecture=1");
  const { page } = student;
  const program = Array.from({ length: 200 }, (_, index) => `line_${index} = 0\n`).join("");
  await student.write(program);
  await page.focus("#editor .cm-content");
  for (const key of ["Control+End", "ArrowUp", "ArrowUp", "ArrowUp"])
    await page.keyboard.press(key);

  const other = await Student.visit(page.context(), `${ADDRESS}#lecture=1`, { python: false });
  await other.write(`# above\n${program}# below\n`);
  await page.bringToFront();
  await page.locator("#editor .cm-line", { hasText: "# below" }).waitFor({ state: "attached" });
  assert.equal(await student.text("#editor .cm-activeLine"), "line_197 = 0");
  assert.ok(await isInSight(page.locator("#editor .cm-activeLine")));
});

test("a lecture that fails to load says so in sight, far down the front page", async (t) => {
  const { page } = await visit(t, PHONE);
  await page.route("**/lectures/21.json*", (route) => route.abort());
  await page.click('#lectures a[href="#lecture=21"]');
  const notice = page.locator("#front-notice", { hasText: "Lecture 21 cannot be loaded" });
  await notice.waitFor();
  assert.ok(await isInSight(notice));
});

test("a lecture that fails to load says so in sight, far down the text of another", async (t) => {
  const { page } = await visit(t, PHONE, "#lecture=21");
  await page.route("**/lectures/18.json*", (route) => route.abort());
  await page.click("#read");
  await page.locator('#text a[href="#lecture=18"]').first().click();
  const verdict = page.locator("#verdict", { hasText: "Lecture 18 cannot be loaded" });
  await verdict.waitFor();
  assert.ok(await isInSight(verdict));
});
