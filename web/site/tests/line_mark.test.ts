import assert from "node:assert/strict";
import { test } from "node:test";

import { NOBODY, type Story } from "../../player/src/description.js";
import { Run } from "../../player/src/run.js";
import { createEmptyAnswer, type WhyLine } from "../../player/src/why.js";
import type { Answer } from "../../player/src/why_card.js";
import { LineMarker } from "../src/player/line_mark.js";

function createDevice(index: number, line: number, ...flags: string[]) {
  return { index, flags, place: { file: "own.py", line } };
}

/** Device 0 sends at line 7 and ends; device 1 waits at line 9 forever. */
const run = new Run({
  start: 2,
  rows: [{ row: 0, kind: "send", step: 1, device: 0 }],
  steps: [
    { number: 0, event: -1, actor: NOBODY, devices: [] },
    { number: 1, event: 0, actor: 0, devices: [createDevice(0, 7), createDevice(1, 9)] },
    {
      number: 2,
      event: -1,
      actor: NOBODY,
      devices: [createDevice(0, 7, "ended"), createDevice(1, 9)],
      is_end: true,
      is_focused: true,
      failure: { title: "deadlock", step: 2, devices: [1] },
    },
  ],
} as unknown as Story);

const lineMarker = new LineMarker(run, null);

/** Return the marks of each step as one text. An exclamation mark stands for a failure. */
function formatMarks(selectedDevice: number, answer?: Answer): string[] {
  return run.story.steps.map((step) => {
    const marks = lineMarker.listMarks(step, selectedDevice, answer);
    return marks.map(({ place, note, isFailure }) => `${place.line}: ${note}${isFailure ? "!" : ""}`).join(" | ");
  });
}

test("the mark follows the device that acts, and then one that waits forever", () => {
  assert.deepEqual(formatMarks(NOBODY), ["", "7: device 0 sends here", "9: device 1 waits here forever!"]);
});

test("the mark stays with a selected device, until that has ended", () => {
  assert.deepEqual([formatMarks(1)[1], formatMarks(0)[2]], ["9: device 1 is here", ""]);
});

test("a violated property marks no line by itself", () => {
  const end = run.story.steps[2]!;
  const violation = { ...end, failure: { ...end.failure!, title: "validity" } };
  assert.deepEqual(lineMarker.listMarks(violation, NOBODY), []);
});

test("an answer marks all its lines at its own step, and elsewhere those that ran there", () => {
  const createLine = (number: number, step: number, values: string, is_marked: boolean): WhyLine =>
    ({ file: "own.py", line: number, function: "run", code: "", values, is_marked, device: 0, step });
  const why = { ...createEmptyAnswer(""), lines: [createLine(3, 0, "True", false), createLine(4, 1, "n = 2", true)] };
  assert.deepEqual(formatMarks(NOBODY, { question: "", why, askedAt: 2 }),
    ["3: True", "4: device 0, step 1: n = 2", "4: device 0, step 1: n = 2 | 3: device 0, step 0: True"]);
  const twice = { ...why, lines: [createLine(3, 0, "True", false), createLine(3, 1, "False", false)] };
  assert.deepEqual(formatMarks(NOBODY, { question: "", why: twice, askedAt: 2 }),
    ["3: True", "3: False", "3: device 0, step 1: False"]);
});

test("a bare def is not marked, and a line without values gets no note", () => {
  const lines = ["    def run(self):", "        return"].map((code, index): WhyLine =>
    ({ file: "own.py", line: index + 1, function: "run", code, values: "", is_marked: false, device: 0, step: 1 }));
  const why = { ...createEmptyAnswer(""), lines };
  assert.deepEqual(formatMarks(NOBODY, { question: "", why, askedAt: 2 }), ["", "2: ", "2: "]);
});
