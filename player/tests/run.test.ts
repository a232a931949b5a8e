import assert from "node:assert/strict";
import { test } from "node:test";

import type { Story } from "../src/description";
import { Run } from "../src/run";
import { EVERY_STEP } from "../src/step_filter";

/** The end of a longer run: device 0 asks device 1 and is answered; a second request is lost. */
const events = [["round", 11, "Round 4"], ["send", 11, "may I?"], ["receive", 12, "may I?"], ["send", 13, "yes"],
  ["receive", 14, "yes"], ["send", 15, "again"], ["lose", 15, "again is lost"]] as const;
const run = new Run({
  rows: events.map(([kind, step], row) => ({ row, kind, step, type: row === 3 || row === 4 ? "Yes" : "Ask" })),
  words: events.map(([, , words]) => words),
  steps: [[1, 2], [2, 3], [3, 4], [4, 5], [5, 7], [-1, 7]].map(([event, rows], place) => ({ number: 11 + place, event, rows, sentence: [] })),
  arrows: [{ message: 1, start: 1, end: 2 }, { message: 2, start: 3, end: 4 }, { message: 3, start: 5, end: 6, fate: "lost" }],
} as unknown as Story);

test("a message is on its way from its sending until it is received or lost", () => {
  assert.deepEqual(run.story.steps.map((step) => run.inTransit(step).map(({ message }) => message)), [[1], [], [2], [], [], []]);
});

test("a step that a story does not have leads to the closest one", () => {
  assert.deepEqual([0, 12, 99].map((number) => run.placeOf(number)), [0, 1, 5]);
});

test("events are counted without rounds, and one after the last is the end", () => {
  assert.deepEqual([0, 1, 5, 6].map((event) => run.placeOfEvent(event)), [0, 1, 4, 5]);
});

test("a filter that finds nothing more stops at the first or the last step", () => {
  const filter = { ...EVERY_STEP, type: "Yes" };
  assert.deepEqual([run.nextStop(0, 1, filter), run.nextStop(3, 1, filter), run.nextStop(2, -1, filter)], [2, 5, 0]);
});

test("the search goes round at the end, in both directions", () => {
  assert.deepEqual([run.search("YES", 3, 1), run.search("lost", 0, -1), run.search("nothing like it", 0, 1)], [2, 4, -1]);
});
