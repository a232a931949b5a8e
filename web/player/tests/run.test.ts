import assert from "node:assert/strict";
import { test } from "node:test";

import type { Story } from "../src/description";
import { BACKWARD, FORWARD, Run } from "../src/run";
import { EVERY_STEP } from "../src/step_filter";

/** The end of a longer run: device 0 asks device 1 and is answered; a second request is lost. */
const events = [
  { kind: "round", step: 11, type: "Ask", words: "Round 4" },
  { kind: "send", step: 11, type: "Ask", words: "may I?" },
  { kind: "receive", step: 12, type: "Ask", words: "may I?" },
  { kind: "send", step: 13, type: "Yes", words: "yes" },
  { kind: "receive", step: 14, type: "Yes", words: "yes" },
  { kind: "send", step: 15, type: "Ask", words: "again" },
  { kind: "lose", step: 15, type: "Ask", words: "again is lost" },
];
const run = new Run({
  rows: events.map((event, row) => ({ ...event, row })),
  words: events.map(({ words }) => words),
  steps: [
    { number: 11, event: 1, rows: 2, sentence: [] },
    { number: 12, event: 2, rows: 3, sentence: [] },
    { number: 13, event: 3, rows: 4, sentence: [] },
    { number: 14, event: 4, rows: 5, sentence: [] },
    { number: 15, event: 5, rows: 7, sentence: [] },
    { number: 16, event: -1, rows: 7, sentence: [] },
  ],
  arrows: [
    { message: 1, start: 1, end: 2 },
    { message: 2, start: 3, end: 4 },
    { message: 3, start: 5, end: 6, fate: "lost" },
  ],
} as unknown as Story);

test("a message is in transit from when it is sent until it is received or lost", () => {
  const messages = run.story.steps.map((step) => run.listMessagesInTransit(step).map(({ message }) => message));
  assert.deepEqual(messages, [[1], [], [2], [], [], []]);
});

test("an end that follows omitted events shows no message of an earlier time", () => {
  const end = { ...run.story.steps[0]!, is_end: true };
  const countMessages = (omits_events: boolean) =>
    new Run({ ...run.story, omits_events }).listMessagesInTransit(end).length;
  assert.deepEqual([countMessages(false), countMessages(true)], [1, 0]);
});

test("a step that a story does not have leads to the closest one", () => {
  assert.deepEqual([0, 12, 99].map((number) => run.findStepIndex(number)), [0, 1, 5]);
});

test("events are counted without rounds, and one after the last is the end", () => {
  assert.deepEqual([0, 1, 5, 6].map((event) => run.findStepIndexOfEvent(event)), [0, 1, 4, 5]);
});

test("a filter that finds nothing more stops at the first or the last step", () => {
  const filter = { ...EVERY_STEP, type: "Yes" };
  assert.equal(run.findNextStop(0, FORWARD, filter), 2);
  assert.equal(run.findNextStop(3, FORWARD, filter), 5);
  assert.equal(run.findNextStop(2, BACKWARD, filter), 0);
});

test("the search wraps around at the ends, in both directions", () => {
  assert.equal(run.search("YES", 3, FORWARD), 2);
  assert.equal(run.search("lost", 0, BACKWARD), 4);
  assert.equal(run.search("nothing like it", 0, FORWARD), null);
});

test("the way to the next key moment stops at a failure", () => {
  const steps = run.story.steps.map((step) => (step.number < 13 ? step : { ...step, failure: { step: 13 } }));
  const failedRun = new Run({ ...run.story, steps, captions: [] } as unknown as Story);
  assert.deepEqual([0, 2].map((index) => failedRun.findNextKeyMoment(index, FORWARD)), [2, 5]);
  assert.deepEqual([5, 2].map((index) => failedRun.findNextKeyMoment(index, BACKWARD)), [2, 0]);
});
