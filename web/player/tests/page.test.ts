/** The controls of the page, in a real browser. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import type { AxeResults } from "axe-core";

import { formatSentence } from "../src/sentences";
import {
  assertNothingFailed, deadlockPage, open, page, press, readStory, readText, runPython, skip, tempFolder,
} from "./browser";

const captionedPage = `${tempFolder}/captioned.html`;
if (!skip) runPython("exercise_runner.py", "watch", "--lecture", "4", "--html", captionedPage);

async function readStepNumber(): Promise<number> {
  const match = /^step (\d+) of/.exec(await readText("#count"));
  return Number(match?.[1]);
}

/** Return the step number of each row in the table of events. */
function readListedSteps(): Promise<number[]> {
  return page.$$eval("#events tr[data-step]", (rows) => rows.map((row) => Number(row.dataset.step)));
}

/** Open the captioned run some steps after its last question, and return the number of that step. */
async function openNearLastQuestion(offset: number): Promise<number> {
  await open(captionedPage);
  const { captions } = await readStory();
  const stepNumber = captions.findLast(({ answer }) => answer)!.step + offset;
  await open(`${captionedPage}#step=${stepNumber}`);
  return stepNumber;
}

test("a page opens at its failure", { skip }, async () => {
  await open(deadlockPage);
  assert.match(await readText("#count"), /^step (\d+) of \1$/);
  assert.match(await readText("#sentence"), /^✗ .* wait for the other/);
  assert.ok(await page.isHidden("#failure"));
});

test("the indicator is red from a failure on, and its list leads with that", { skip }, async () => {
  await press("Home");
  assert.equal(await page.locator("#lights .bad").count(), 0);
  await press("End");
  await page.click("#lights .bad");
  assert.match(await readText("#menu li"), /^✗ deadlock/);
  await press("Escape");
});

test("Space, B, Home and End move through the run", { skip }, async () => {
  await open(deadlockPage);
  await press("Home");
  const first = await readText("#sentence");
  await press("Space");
  assert.equal(await readStepNumber(), 1);
  assert.notEqual(await readText("#sentence"), first);
  await press("b");
  assert.equal(await readText("#sentence"), first);
  await press("End");
  assert.match(await readText("#sentence"), /^✗ /);
});

test("a laptop without Home, Page and F keys has letters for them", { skip }, async () => {
  await press("Home", "PageDown");
  const pageStep = await readStepNumber();
  await press("Shift+B");
  assert.equal(await readStepNumber(), 0);
  await press("j");
  assert.equal(await readStepNumber(), pageStep);
  await press("Shift+J");
  assert.equal(await readStepNumber(), 0);
  const wasExpanded = await page.getAttribute("#unfold", "aria-expanded");
  await press("Shift+D");
  assert.notEqual(await page.getAttribute("#unfold", "aria-expanded"), wasExpanded);
  await press("Shift+D");
});

test("Space presses the button that has the focus", { skip }, async () => {
  await open(`${deadlockPage}#step=3`);
  await page.press("#back", "Space");
  assert.equal(await readStepNumber(), 2);
});

test("Space pauses a run that is playing", { skip }, async () => {
  await open(`${deadlockPage}#step=3`);
  await press("r");
  assert.equal(await readText("#play"), "Pause");
  await press("Space");
  assert.equal(await readText("#play"), "Play");
});

test("a link leads to its step, and one that names an event to the step of that", { skip }, async () => {
  await open(`${deadlockPage}#step=3`);
  assert.equal(await readStepNumber(), 3);
  const events = (await readStory()).rows.filter(({ kind }) => kind !== "round" && kind !== "pick");
  await open(`${deadlockPage}#event=9`);
  assert.equal(await readStepNumber(), events[8]!.step);
  assert.notEqual(await readStepNumber(), 9);
  await page.evaluate(() => postMessage({ event: 0 }, "*"));
  await page.waitForURL(/#step=1$/);
});

test("Next change and the way back stop where an annotation changes", { skip }, async () => {
  const changes = (await readStory()).steps.filter((step) => step.changes_mark).map((step) => step.number);
  await press("Home", "c", "c", "c");
  assert.equal(await readStepNumber(), changes[2]);
  await press("Shift+C");
  assert.equal(await readStepNumber(), changes[1]);
});

test("a filter stops at the messages of one device", { skip }, async () => {
  const events = (await readStory()).rows.filter((row) => row.kind === "send" && row.destination === 2);
  await page.click("#more");
  await page.selectOption("#device", "2");
  await press("Escape", "Home", "ArrowRight");
  assert.equal(await readStepNumber(), events[0]!.step);
});

test("the search finds a message, and typing there moves nothing", { skip }, async () => {
  await open(`${deadlockPage}#step=3`);
  await press("/");
  await page.keyboard.type("receives grant");
  assert.equal(await readStepNumber(), 3);
  await press("Enter", "Escape");
  const { rows, words } = await readStory();
  assert.equal(await readStepNumber(), rows[words.findIndex((line) => /receives grant/i.test(line))]!.step);
});

test("the table has the events, and each leads to its step", { skip }, async () => {
  await press("m");
  await page.locator("#events tr[data-step='2']").first().click();
  assert.equal(await readStepNumber(), 2);
  assert.equal(await page.locator("#events tr[aria-current]").first().getAttribute("data-step"), "2");
});

test("a message of a device to itself is in the network, when it is sent and when it is received", { skip }, async () => {
  const events = (await readStory()).rows.filter(({ message, source, destination }) => message && source === destination);
  assert.deepEqual(new Set(events.map(({ kind }) => kind)), new Set(["send", "receive"]));
  // A wider page would have a table, which leaves the messages to the diagram.
  await page.setViewportSize({ width: 800, height: 720 });
  for (const { step: number, text, source } of events) {
    await page.goto(`file://${deadlockPage}#step=${number}`);
    await page.waitForSelector(`#count:has-text("step ${number} of")`);
    const tooltips = page.locator("#network .pill title", { hasText: `${text}, ${source} → ${source}` });
    assert.ok(await tooltips.count(), `step ${number}`);
  }
  await page.setViewportSize({ width: 1280, height: 720 });
});

test("in a wide page, each lane of the diagram continues the row of its device", { skip }, async () => {
  await open(`${deadlockPage}#step=3`);
  const table = (await page.locator("#network svg").boundingBox())!;
  const diagram = (await page.locator("#spacetime svg").boundingBox())!;
  assert.ok(Math.abs(table.x + table.width - diagram.x) < 1);
  const readMiddleYs = (selector: string) => page.locator(selector).evaluateAll((elements) =>
    elements.map((element) => element.getBoundingClientRect()).map(({ top, bottom }) => (top + bottom) / 2));
  const rows = await readMiddleYs("#network .device > circle:first-of-type");
  const lanes = await readMiddleYs("#spacetime polyline");
  assert.equal(rows.length, 3);
  for (const row of rows) assert.ok(lanes.some((lane) => Math.abs(lane - row) < 1));
});

test("the main key goes from caption to caption, and an answer takes one more", { skip }, async () => {
  await open(captionedPage);
  const { captions } = await readStory();
  assert.ok(captions.some(({ answer }) => answer));
  for (const caption of captions) {
    if (caption.step) await press("Space");
    const captionText = await readText("#caption");
    assert.ok(captionText.endsWith(caption.text), captionText);
    if (!caption.answer) continue;
    await press("Space");
    assert.ok((await readText("#caption")).endsWith(caption.answer));
    assert.equal(await readStepNumber(), caption.step);
  }
});

test("a captioned run has single steps too, and neither state nor code", { skip }, async () => {
  await press("Home", "ArrowRight");
  assert.equal(await readStepNumber(), 1);
  assert.deepEqual([await page.isVisible("#details"), await page.isVisible("#unfold")], [false, false]);
});

test("before a question is answered, the slider and the table have nothing after the current step", { skip }, async () => {
  const current = await openNearLastQuestion(0);
  const { captions } = await readStory();
  await press("m");
  assert.equal(Math.max(...await readListedSteps()), current);
  const captionsSoFar = captions.filter((caption) => caption.step <= current);
  assert.equal(await page.locator("#marks i:visible").count(), captionsSoFar.length);
});

test("after the last question, the slider and the table have the rest of the run", { skip }, async () => {
  const current = await openNearLastQuestion(1);
  await press("m");
  assert.ok(Math.max(...await readListedSteps()) > current);
  assert.equal(await page.locator("#marks i:visible").count(), (await readStory()).captions.length);
});

test("neither the search nor Page Down leads past a question", { skip }, async () => {
  const current = await openNearLastQuestion(-1);
  const lastHeadline = formatSentence((await readStory()).steps.at(-1)!.sentence);
  await press("/");
  await page.keyboard.type(lastHeadline);
  await press("Enter");
  assert.equal(await page.textContent("#not-found"), "Not found up to this step");
  await press("Escape", "PageDown");
  assert.equal(await readStepNumber(), current + 1);
});

test("a key moment stays in sight after its step", { skip }, async () => {
  await open(captionedPage);
  const { steps } = await readStory();
  const { number, key_moment } = steps.find((step) => step.key_moment && step.key_moment.step < step.number)!;
  await open(`${captionedPage}#step=${number}`);
  assert.equal(await page.innerText("#key-moment"), `Step ${key_moment!.step}: ${formatSentence(key_moment!.sentence)}`);
});

test("Z goes from one key moment to the next, and then to the end", { skip }, async () => {
  await open(`${deadlockPage}#step=0`);
  const { steps } = await readStory();
  const numbers = steps.filter((step) => step.key_moment?.step === step.number).map((step) => step.number);
  for (const number of numbers) {
    await press("z");
    assert.equal(await readStepNumber(), number);
  }
  await press("z");
  assert.match(await readText("#count"), /^step (\d+) of \1$/);
});

test("Shift+Z goes back through the key moments, and then to the start", { skip }, async () => {
  await open(deadlockPage);
  const { steps } = await readStory();
  const moments = steps.filter((step) => step.key_moment?.step === step.number && !step.is_end);
  assert.ok(moments.length > 0);
  for (const { number } of [...moments.reverse(), steps[0]!]) {
    await press("Shift+Z");
    assert.equal(await readStepNumber(), number);
  }
});

test("a phone has buttons for the key moments in both directions, each large enough to tap", { skip }, async () => {
  for (const width of [390, 320]) {
    await page.setViewportSize({ width, height: 568 });
    await open(`${deadlockPage}#step=0`);
    for (const button of await page.locator("footer button:visible").all()) {
      const box = (await button.boundingBox())!;
      assert.ok(box.width >= 44 && box.height >= 44 && box.x + box.width <= width && box.y + box.height <= 568);
    }
    await page.click("#moment");
    assert.ok(Number(await page.inputValue("#position")) > 0);
    await page.click("#moment-back");
    assert.equal(await page.inputValue("#position"), "0");
  }
  await page.setViewportSize({ width: 1280, height: 720 });
});

test("no key moment distracts from a failure", { skip }, async () => {
  await open(deadlockPage);
  assert.ok((await readStory()).steps.at(-1)!.key_moment);
  assert.ok(await page.isHidden("#key-moment"));
});

test("the footer has six buttons, and keys alone choose from the More menu", { skip }, async () => {
  await open(captionedPage);
  assert.equal(await page.locator("footer button:visible").count(), 6);
  await page.press("#more", "Enter");
  await press("ArrowDown", "Space");
  assert.match(await readText("#count"), /^step (\d+) of \1$/);
  assert.ok(await page.isHidden("#tools"));
  assert.equal(await page.evaluate(() => document.activeElement!.id), "more");
});

test("axe finds nothing, light or dark, on a phone or a projector", { skip }, async () => {
  const axeSource = readFileSync(new URL(import.meta.resolve("axe-core/axe.min.js")), "utf8");
  const cases = [
    { file: `${deadlockPage}#step=12`, width: 390, height: 800, colorScheme: "light" },
    { file: deadlockPage, width: 390, height: 800, colorScheme: "dark" },
    { file: captionedPage, width: 1280, height: 720, colorScheme: "dark" },
    { file: deadlockPage, width: 1280, height: 720, colorScheme: "light" },
    { file: `${deadlockPage}#step=12`, width: 1920, height: 1080, colorScheme: "dark" },
  ] as const;
  for (const { file, width, height, colorScheme } of cases) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await open(file);
    await press("m", "/");
    await page.evaluate(axeSource);
    const problems = await page.evaluate(async () => {
      const { axe } = window as unknown as { axe: { run(): Promise<AxeResults> } };
      const { violations } = await axe.run();
      return violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`);
    });
    assert.deepEqual(problems, [], `${file} ${width}x${height} ${colorScheme}`);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "it is too wide");
  }
});

test("nothing fails, and nothing is fetched from elsewhere", { skip }, assertNothingFailed);
