/** The controls of the page, in a real browser. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";

import type { Story } from "../src/description";
import { unpacked } from "../src/packing";
import { assertNothingFailed, deadlock, folder, open, page, press, python, skip } from "./browser";

const captioned = `${folder}/captioned.html`;
if (!skip) python("exercise_runner.py", "watch", "--lecture", "4", "--html", captioned);

const story = async () => unpacked<Story>(JSON.parse((await page.textContent("#run"))!).story);
const count = async () => (await page.textContent("#count"))!;
const step = async () => Number(/^step (\d+) of/.exec(await count())?.[1]);
const sentence = async () => (await page.textContent("#sentence"))!;

test("a page opens at its failure", { skip }, async () => {
  await open(deadlock);
  assert.match(await count(), /^step (\d+) of \1$/);
  assert.match((await page.textContent("#sentence"))!, /^✗ .* wait for the other/);
  assert.ok(await page.isHidden("#failure"));
});

test("the indicator is red from a failure on, and its list leads with that", { skip }, async () => {
  await press("Home");
  assert.equal(await page.locator("#lights .bad").count(), 0);
  await press("End");
  await page.click("#lights .bad");
  assert.match((await page.textContent("#menu li"))!, /^✗ deadlock/);
  await press("Escape");
});

test("Space, B, Home and End move through the run", { skip }, async () => {
  await press("Home");
  const first = await sentence();
  await press("Space");
  assert.equal(await step(), 1);
  assert.notEqual(await sentence(), first);
  await press("b");
  assert.equal(await sentence(), first);
  await press("End");
  assert.match(await sentence(), /^✗ /);
});

test("Space is the next step also after a click on a button", { skip }, async () => {
  await press("Home");
  await page.click("#back", { force: true });
  await press("Space");
  assert.equal(await step(), 1);
});

test("a link leads to its step, and one that names an event to the step of that", { skip }, async () => {
  await open(`${deadlock}#step=3`);
  assert.equal(await step(), 3);
  const events = (await story()).rows.filter(({ kind }) => kind !== "round" && kind !== "pick");
  await open(`${deadlock}#event=9`);
  assert.equal(await step(), events[8]!.step);
  assert.notEqual(await step(), 9);
  await page.evaluate(() => postMessage({ event: 0 }, "*"));
  await page.waitForURL(/#step=1$/);
});

test("Next change and the way back stop where a mark changes", { skip }, async () => {
  const changes = (await story()).steps.filter((told) => told.changes_mark).map((told) => told.number);
  await press("Home", "c", "c", "c");
  assert.equal(await step(), changes[2]);
  await press("Shift+C");
  assert.equal(await step(), changes[1]);
});

test("a filter stops at the messages of one device", { skip }, async () => {
  const own = (await story()).rows.filter((row) => row.kind === "send" && row.destination === 2);
  await page.click("#more");
  await page.selectOption("#device", "2");
  await press("Escape", "Home", "Space");
  assert.equal(await step(), own[0]!.step);
});

test("the search finds a message, and typing there moves nothing", { skip }, async () => {
  await open(`${deadlock}#step=3`);
  await press("/");
  await page.keyboard.type("receives grant");
  assert.equal(await step(), 3);
  await press("Enter", "Escape");
  const { rows, words } = await story();
  assert.equal(await step(), rows[words.findIndex((line) => /receives grant/i.test(line))]!.step);
});

test("the table has the events, and each leads to its step", { skip }, async () => {
  await press("m");
  await page.locator("#events tr[data-step='2']").first().click();
  assert.equal(await step(), 2);
  assert.equal(await page.locator("#events tr[aria-current]").first().getAttribute("data-step"), "2");
});

test("a message of a device to itself is in the network, when it is sent and when it is received", { skip }, async () => {
  const own = (await story()).rows.filter(({ message, source, destination }) => message && source === destination);
  assert.deepEqual(new Set(own.map(({ kind }) => kind)), new Set(["send", "receive"]));
  await page.setViewportSize({ width: 800, height: 720 }); // a wider page has a table, which leaves messages to the diagram
  for (const { step: number, text, source } of own) {
    await page.goto(`file://${deadlock}#step=${number}`);
    await page.waitForSelector(`#count:has-text("step ${number} of")`);
    assert.ok(await page.locator("#network .pill title", { hasText: `${text}, ${source} → ${source}` }).count(), `step ${number}`);
  }
  await page.setViewportSize({ width: 1280, height: 720 });
});

test("in a wide page, each lane of the diagram continues the row of its device", { skip }, async () => {
  await open(`${deadlock}#step=3`);
  const [table, diagram] = [(await page.locator("#network svg").boundingBox())!, (await page.locator("#spacetime svg").boundingBox())!];
  assert.ok(Math.abs(table.x + table.width - diagram.x) < 1);
  const middlesOf = (selector: string) => page.locator(selector).evaluateAll((elements) =>
    elements.map((element) => element.getBoundingClientRect()).map(({ top, bottom }) => (top + bottom) / 2));
  const rows = await middlesOf("#network .device > circle:first-of-type");
  const lanes = await middlesOf("#spacetime polyline");
  assert.equal(rows.length, 3);
  for (const row of rows) assert.ok(lanes.some((lane) => Math.abs(lane - row) < 1));
});

test("the main key goes from caption to caption, and an answer takes one more", { skip }, async () => {
  await open(captioned);
  const { captions } = await story();
  assert.ok(captions.some(({ answer }) => answer));
  for (const caption of captions) {
    if (caption.step) await press("Space");
    const strip = (await page.textContent("#caption"))!;
    assert.ok(strip.endsWith(caption.text), strip);
    if (!caption.answer) continue;
    await press("Space");
    assert.ok((await page.textContent("#caption"))!.endsWith(caption.answer));
    assert.equal(await step(), caption.step);
  }
});

test("a captioned run has single steps too, and neither state nor code", { skip }, async () => {
  await press("Home", "ArrowRight");
  assert.equal(await step(), 1);
  assert.deepEqual([await page.isVisible("#details"), await page.isVisible("#unfold")], [false, false]);
});

const captionedAt = async (offset: number) => {
  await open(captioned);
  const question = (await story()).captions.filter(({ answer }) => answer).at(-1)!;
  await open(`${captioned}#step=${question.step + offset}`);
  return question.step + offset;
};
const listedSteps = () => page.$$eval("#events tr[data-step]", (rows) => rows.map((row) => Number(row.dataset.step)));

test("before a question is answered, the slider and the table have nothing after the current step", { skip }, async () => {
  const current = await captionedAt(0);
  const { captions } = await story();
  await press("m");
  assert.equal(Math.max(...await listedSteps()), current);
  assert.equal(await page.locator("#marks i:visible").count(), captions.filter((caption) => caption.step <= current).length);
});

test("after the last question, the slider and the table have the rest of the run", { skip }, async () => {
  const current = await captionedAt(1);
  await press("m");
  assert.ok(Math.max(...await listedSteps()) > current);
  assert.equal(await page.locator("#marks i:visible").count(), (await story()).captions.length);
});

test("neither the search nor Page Down leads past a question", { skip }, async () => {
  const current = await captionedAt(-1);
  const ending = (await story()).steps.at(-1)!.sentence.map(({ text }) => text).join("");
  await press("/");
  await page.keyboard.type(ending);
  await press("Enter");
  assert.equal(await page.textContent("#not-found"), "Not found up to this step");
  await press("Escape", "PageDown");
  assert.equal(await step(), current + 1);
});

test("a key moment stays in sight after its step", { skip }, async () => {
  await open(captioned);
  const { number, key_moment } = (await story()).steps.find((told) => told.key_moment && told.key_moment.step < told.number)!;
  await open(`${captioned}#step=${number}`);
  assert.equal(await page.innerText("#key-moment"), `Step ${key_moment!.step}: ${key_moment!.sentence.map(({ text }) => text).join("")}`);
});

test("no key moment distracts from a failure", { skip }, async () => {
  await open(deadlock);
  assert.ok((await story()).steps.at(-1)!.key_moment);
  assert.ok(await page.isHidden("#key-moment"));
});

test("the footer has four buttons, and keys alone choose from the More menu", { skip }, async () => {
  await open(captioned);
  assert.equal(await page.locator("footer button:visible").count(), 4);
  await page.press("#more", "Enter");
  await press("ArrowDown", "Space");
  assert.match(await count(), /^step (\d+) of \1$/);
  assert.ok(await page.isHidden("#tools"));
  assert.equal(await page.evaluate(() => document.activeElement!.id), "more");
});

test("axe finds nothing, light or dark, on a phone or a projector", { skip }, async () => {
  const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
  for (const [file, width, height, colorScheme] of [[`${deadlock}#step=12`, 390, 800, "light"], [deadlock, 390, 800, "dark"],
    [captioned, 1280, 720, "dark"], [deadlock, 1280, 720, "light"], [`${deadlock}#step=12`, 1920, 1080, "dark"]] as const) {
    await page.setViewportSize({ width, height });
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await open(file);
    await press("m", "/");
    await page.evaluate(axe);
    const found = await page.evaluate(async () => {
      const { violations } = await (window as unknown as { axe: { run(): Promise<{ violations: { id: string;
        nodes: { html: string; failureSummary?: string }[] }[] }> } }).axe.run();
      return violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`);
    });
    assert.deepEqual(found, [], `${file} ${width}x${height} ${colorScheme}`);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "it is too wide");
  }
});

test("nothing fails, and nothing is fetched from elsewhere", { skip }, assertNothingFailed);
