/** The layout of a lecture: nothing is cut, and what has no room is one click away. `LECTURES=all` checks the whole course. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import type { Course } from "../src/course/course.js";
import { barriersIn } from "./accessibility.js";
import { launch, serve, SITE } from "./browser.js";
import { cutIn } from "./clipping.js";
import { ENLARGED, PROJECTOR, Student } from "./student.js";

const course: Course = JSON.parse(readFileSync(join(SITE, "course.json"), "utf8"));
/** Those with the most tasks, the most checks, the longest title, and the longest texts. */
const CROWDED = [3, 4, 13, 18, 20];
const lectures = process.env.LECTURES === "all" ? course.lectures.map(({ number }) => number) : CROWDED;

const [browser, server] = await Promise.all([launch(), serve({ course: SITE })]);
after(() => browser.close().finally(server.close));
const context = await browser.newContext({ viewport: PROJECTOR, reducedMotion: "reduce" });
// As in a browser that can run Python, the page says nothing about that.
await context.addInitScript("addEventListener('load', () => { if (window === top) document.getElementById('python').hidden = true; })");
const student = await Student.visit(context, `${server.address}course/`, { python: false });
const { page } = student;

/** Return what is cut in any task of the lecture at hand, and at any caption of its example. */
async function cutInLecture(): Promise<string[]> {
  const cut = [];
  for (const tab of await page.locator("#tasks button").all()) {
    await tab.dispatchEvent("click");
    cut.push(...await cutIn(page));
  }
  const player = await student.playerFrame();
  await player.locator("#first").dispatchEvent("click");
  cut.push(...await cutIn(player));
  while (await player.isVisible(".captioned #next[aria-disabled=false]")) {
    await player.locator("#next").dispatchEvent("click");
    cut.push(...await cutIn(player));
  }
  return cut;
}

for (const size of [PROJECTOR, ENLARGED])
  test(`no button and no text is cut at ${size.width} × ${size.height}`, async () => {
    await page.setViewportSize(size);
    for (const lecture of lectures) {
      await student.goTo(lecture);
      assert.deepEqual(await cutInLecture(), [], `lecture ${lecture}`);
    }
  });

test("a long task is folded, and opens whole beside the editor until something is run", async () => {
  await page.setViewportSize(PROJECTOR);
  await student.goTo(18);
  await page.click("#tasks [data-task='2']");
  assert.ok(await page.isHidden("#checklist"));
  await page.click("#whole-task");
  assert.deepEqual([await page.isVisible("#checklist"), await page.isVisible("#editor"), await page.isVisible("#player")], [true, true, false]);
  assert.deepEqual(await barriersIn(page), []);
  await page.click("#go");
  assert.ok(await page.isVisible("#player"));
});

test("the open menus have no barrier that axe knows, and are not cut at scale 2", async () => {
  await page.setViewportSize(ENLARGED);
  const player = await student.playerFrame();
  for (const [part, opener] of [[page, "#run-menu"], [page, "#file-menu"], [player, "#more"], [player, "#lights button"]] as const) {
    await part.press(opener, "Enter");
    assert.deepEqual(await barriersIn(part, part === page ? "html" : "body"), [], opener);
    if (opener !== "#lights button") assert.deepEqual(await cutIn(part), [], opener); // the list of properties scrolls
    await page.keyboard.press("Escape");
  }
  assert.deepEqual(student.errors, []);
});
