/** The page shows what the window tells, which `tests/framework/export/told_runs.py` writes down. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import type { Story } from "../src/description";
import { unpacked } from "../src/packing";
import { type StepFilter, stopsAt } from "../src/step_filter";
import { assertNothingFailed, folder, open, page, press, python, skip } from "./browser";

if (!skip) python("-m", "tests.framework.export.told_runs", folder);
const told: Record<string, { steps: unknown[]; stops: [StepFilter, boolean[]][] }> =
  skip ? {} : JSON.parse(readFileSync(`${folder}/window.json`, "utf8"));

/** Walk through the page by its key, and return what it says at each step. */
const walked = (steps: number) => page.evaluate((length) => Array.from({ length }, () => {
  const text = (selector: string) => document.querySelector(selector)!.textContent!;
  const seen = {
    count: text("#count"), above: text("#above"), sentence: text("#sentence"), detail: text("#detail"),
    failure: text("#failure"), lights: Array.from(document.querySelectorAll("#lights li"), (light) => light.textContent),
  };
  const lit = document.querySelector("#details:not([hidden]) #code [aria-current]");
  const [line, box] = [lit?.getBoundingClientRect(), lit?.parentElement!.getBoundingClientRect()];
  const isCut = line && box && (line.top < box.top - 1 || line.bottom > box.bottom + 1 || line.right > box.right + 1);
  const { scrollWidth, scrollHeight } = document.documentElement;
  document.dispatchEvent(new KeyboardEvent("keydown", { key: " " }));
  return isCut || scrollWidth > innerWidth || scrollHeight > innerHeight ? { ...seen, isCut: true } : seen;
}), steps);

for (const [name, { steps, stops }] of Object.entries(told)) {
  test(`${name}: the page has the window's sentences, numbers and lights, and cuts nothing off`, async () => {
    await open(`${folder}/${name}.html#step=0`);
    assert.deepEqual(await walked(steps.length), steps);
  });

  test(`${name}: each filter stops where that of the window does`, async () => {
    const story = unpacked<Story>(JSON.parse((await page.textContent("#run"))!).story);
    for (const [filter, expected] of stops)
      assert.deepEqual(story.steps.map((step) => stopsAt(filter, step, story.rows[step.event])), expected, JSON.stringify(filter));
  });
}

test("a violation gives the diagram the room of state and code, until they are asked for", { skip }, async () => {
  await open(`${folder}/violation.html`);
  assert.match((await page.textContent("#sentence"))!, /^✗ /);
  assert.ok(await page.isHidden("#state"));
  await page.click("#more");
  await page.click("#unfold");
  assert.ok(await page.isVisible("#state"));
});

test("a page shows why its run fails, leads to the steps of that, and offers no question", { skip }, async () => {
  await open(`${folder}/violation.html`);
  const first = page.locator("#answer button").first();
  await first.click();
  assert.match((await page.textContent("#count"))!, new RegExp(`^step ${await first.getAttribute("data-step")} of`));
  assert.equal(await page.locator("#answer b, .ask, #ask, .mark, .arrived, #state button").count(), 0);
  await open(`${folder}/tree.html`);
  assert.deepEqual([await page.isVisible("#why"), await page.isVisible("#show-why")], [false, false]);
});

test("a broadcast is one step", { skip }, async () => {
  await open(`${folder}/violation.html#step=0`);
  await press("k", "Space");
  assert.equal(await page.textContent("#sentence"), "Device 0 sends Announcement(cry='<b>me</b>') to all");
  assert.match((await page.textContent("#count"))!, /^step 3 of/);
});

test("a changed leaf of a state is marked with its former value, and in view", { skip }, async () => {
  await open(`${folder}/tree.html#step=0`);
  while (!await page.locator("#state .was").count()) await press("c");
  const [leaf, card] = [(await page.locator("#state ins").first().boundingBox())!, (await page.locator("#state").boundingBox())!];
  assert.ok(card.y < leaf.y && leaf.y + leaf.height <= card.y + card.height);
});

test("nothing fails, and nothing is fetched from elsewhere", { skip }, assertNothingFailed);
