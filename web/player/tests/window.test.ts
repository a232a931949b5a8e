/** The page shows the window's texts, which `tests/framework/views/export/window_and_page_texts.py` records. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { type StepFilter, stopsAt } from "../src/step_filter";
import { assertNothingFailed, open, page, press, readStory, readText, runPython, skip, tempFolder } from "./browser";

/** What the window shows at each step of a run, and at which steps some filters stop. */
interface WindowRecording {
  steps: unknown[];
  stops: [StepFilter, boolean[]][];
}

function recordWindow(): Record<string, WindowRecording> {
  runPython("-m", "tests.framework.views.export.window_and_page_texts", tempFolder);
  return JSON.parse(readFileSync(`${tempFolder}/window.json`, "utf8"));
}

/** Step through the page with Space, and return its texts at each step. It runs in the browser. */
function collectStepTexts(stepCount: number): unknown[] {
  const getText = (selector: string) => document.querySelector(selector)!.textContent!;
  const isCurrentLineCut = () => {
    const currentLine = document.querySelector("#details:not([hidden]) #code [aria-current]");
    if (!currentLine) return false;
    const line = currentLine.getBoundingClientRect();
    const list = currentLine.parentElement!.getBoundingClientRect();
    return line.top < list.top - 1 || line.bottom > list.bottom + 1 || line.right > list.right + 1;
  };
  const steps = [];
  for (let index = 0; index < stepCount; index++) {
    const texts = {
      count: getText("#count"),
      above: getText("#above"),
      sentence: getText("#sentence"),
      detail: getText("#detail"),
      failure: getText("#failure"),
      lights: Array.from(document.querySelectorAll("#lights li"), (item) => item.textContent),
    };
    const { scrollWidth, scrollHeight } = document.documentElement;
    const isCut = isCurrentLineCut() || scrollWidth > innerWidth || scrollHeight > innerHeight;
    steps.push(isCut ? { ...texts, isCut } : texts);
    document.dispatchEvent(new KeyboardEvent("keydown", { key: " " }));
  }
  return steps;
}

const recordings = skip ? {} : recordWindow();

for (const [name, { steps, stops }] of Object.entries(recordings)) {
  test(`${name}: the page has the window's sentences, numbers and indicator, and cuts nothing off`, async () => {
    await open(`${tempFolder}/${name}.html#step=0`);
    assert.deepEqual(await page.evaluate(collectStepTexts, steps.length), steps);
  });

  test(`${name}: each filter stops where that of the window does`, async () => {
    const story = await readStory();
    for (const [filter, expected] of stops) {
      const actual = story.steps.map((step) => stopsAt(filter, step, story.rows[step.event]));
      assert.deepEqual(actual, expected, JSON.stringify(filter));
    }
  });
}

test("a violation gives the diagram the room of state and code, until they are asked for", { skip }, async () => {
  await open(`${tempFolder}/violation.html`);
  assert.match(await readText("#sentence"), /^✗ /);
  assert.ok(await page.isHidden("#state"));
  await page.click("#more");
  await page.click("#unfold");
  assert.ok(await page.isVisible("#state"));
});

test("a page shows why its run fails, leads to the steps of that, and offers no question", { skip }, async () => {
  await open(`${tempFolder}/violation.html`);
  const first = page.locator("#answer button").first();
  await first.click();
  assert.match(await readText("#count"), new RegExp(`^step ${await first.getAttribute("data-step")} of`));
  assert.equal(await page.locator("#answer b, .ask, #ask, .mark, .arrived, #state button").count(), 0);
  await open(`${tempFolder}/tree.html`);
  assert.deepEqual([await page.isVisible("#why"), await page.isVisible("#show-why")], [false, false]);
});

test("a broadcast is one step", { skip }, async () => {
  await open(`${tempFolder}/violation.html#step=0`);
  await press("k", "Space");
  assert.equal(await page.textContent("#sentence"), "Device 0 sends Announcement(cry='<b>me</b>') to all");
  assert.match(await readText("#count"), /^step 3 of/);
});

test("a changed leaf of a state is marked with its former value, and in view", { skip }, async () => {
  await open(`${tempFolder}/tree.html#step=0`);
  while (!await page.locator("#state .was").count()) await press("c");
  const leaf = (await page.locator("#state ins").first().boundingBox())!;
  const card = (await page.locator("#state").boundingBox())!;
  assert.ok(card.y < leaf.y && leaf.y + leaf.height <= card.y + card.height);
});

test("nothing fails, and nothing is fetched from elsewhere", { skip }, assertNothingFailed);
