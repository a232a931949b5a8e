/**
 * The layout of a lecture: nothing is cut, and what has no room is one click away. `LECTURES=all`
 * checks the whole course.
 */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import type { Course } from "../src/course/course.js";
import { findBarriers } from "./accessibility.js";
import { launch, serve, SITE } from "./browser.js";
import { findClipped } from "./clipping.js";
import { ENLARGED, PROJECTOR, Student } from "./student.js";

const course: Course = JSON.parse(readFileSync(join(SITE, "course.json"), "utf8"));
/**
 * The lectures with the most tasks, the most checks, the longest title, and the longest texts, each
 * at one size.
 */
const CROWDED = [
  { size: ENLARGED, lectures: [3, 4, 13, 20] },
  { size: PROJECTOR, lectures: [18] },
];
const ALL = [ENLARGED, PROJECTOR].map((size) => ({
  size,
  lectures: course.lectures.map(({ number }) => number),
}));

const [browser, server] = await Promise.all([launch(), serve({ course: SITE })]);
after(() => browser.close().finally(server.close));
const context = await browser.newContext({ viewport: PROJECTOR, reducedMotion: "reduce" });
// As in a browser that can run Python, the page says nothing about that.
await context.addInitScript(
  "addEventListener('load', () => { if (window === top) document.getElementById('python').hidden = true; })",
);
const student = await Student.visit(context, `${server.address}course/`, { python: false });
const { page } = student;

/**
 * Change the size of the window, and wait until the page has reacted: a late `resize` would close a
 * menu.
 */
async function resize(size: typeof PROJECTOR): Promise<void> {
  await page.setViewportSize(size);
  await page.evaluate(
    () => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))),
  );
}

/**
 * Open a lecture, and wait for its example. Until that is drawn, the example of the lecture before
 * stays.
 */
async function openLecture(lecture: number): Promise<void> {
  if ((await page.getAttribute("body", "data-lecture")) === String(lecture)) return;
  const previous = await page.$("#player");
  await student.goTo(lecture);
  if (previous) await page.waitForFunction((frame) => !frame.isConnected, previous);
  await student.player.locator("#sentence:not(:empty)").waitFor();
}

/** Return what is cut in any task of the current lecture, and at any caption of its example. */
async function findClippedInLecture(): Promise<string[]> {
  const cut = [];
  for (const tab of await page.locator("#tasks button").all()) {
    await tab.dispatchEvent("click");
    cut.push(...(await findClipped(page)));
  }
  const player = await student.playerFrame();
  await player.locator("#first").dispatchEvent("click");
  cut.push(...(await findClipped(player)));
  while (await player.isVisible(".captioned #next[aria-disabled=false]")) {
    await player.locator("#next").dispatchEvent("click");
    cut.push(...(await findClipped(player)));
  }
  return cut;
}

for (const { size, lectures } of process.env.LECTURES === "all" ? ALL : CROWDED)
  test(`no button and no text is cut at ${size.width} × ${size.height}`, async () => {
    await resize(size);
    for (const lecture of lectures) {
      await openLecture(lecture);
      assert.deepEqual(await findClippedInLecture(), [], `lecture ${lecture}`);
    }
  });

test("the editor has 19 rows on a projector, even below a long task", async () => {
  await resize(PROJECTOR);
  await openLecture(18);
  const rowHeight = await page.$eval(".cm-line", (line) => getComputedStyle(line).lineHeight);
  const { height } = (await page.locator("#editor").boundingBox())!;
  assert.ok(height >= 19 * parseFloat(rowHeight), `${height} pixels`);
});

test("a long task is folded, and opens whole beside the editor until something is run", async () => {
  await resize(PROJECTOR);
  await openLecture(18);
  await page.click("#tasks [data-task='2']");
  assert.ok(await page.isHidden("#checklist"));
  await page.click("#whole-task");
  assert.deepEqual(
    [
      await page.isVisible("#checklist"),
      await page.isVisible("#editor"),
      await page.isVisible("#player"),
    ],
    [true, true, false],
  );
  assert.deepEqual(await findBarriers(page), []);
  await page.click("#go");
  assert.ok(await page.isVisible("#player"));
});

test("the open menus have no barrier that axe knows, and are not cut at scale 2", async () => {
  await resize(ENLARGED);
  const player = await student.playerFrame();
  for (const [part, opener] of [
    [page, "#run-menu"],
    [page, "#file-menu"],
    [player, "#more"],
    [player, "#lights button"],
  ] as const) {
    await part.press(opener, "Enter");
    assert.deepEqual(await findBarriers(part, part === page ? "html" : "body"), [], opener);
    if (opener !== "#lights button") assert.deepEqual(await findClipped(part), [], opener); // the list of properties scrolls
    await page.keyboard.press("Escape");
  }
  assert.deepEqual(student.errors, []);
});
