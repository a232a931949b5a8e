import assert from "node:assert/strict";
import { test } from "node:test";

import { NOBODY, type Story } from "../src/description";
import { LineMarks } from "../src/line_mark";
import { Run } from "../src/run";

/** Device 0 sends at line 7 and ends; device 1 waits at line 9 for ever. */
const device = (index: number, line: number, ...flags: string[]) => ({ index, flags, place: { file: "own.py", line } });
const run = new Run({
  start: 2,
  rows: [{ row: 0, kind: "send", step: 1, device: 0 }],
  steps: [
    { number: 0, event: -1, actor: NOBODY, devices: [] },
    { number: 1, event: 0, actor: 0, devices: [device(0, 7), device(1, 9)] },
    { number: 2, event: -1, actor: NOBODY, devices: [device(0, 7, "ended"), device(1, 9)], is_end: true, is_focused: true,
      failure: { title: "deadlock", step: 2, devices: [1] } },
  ],
} as unknown as Story);

function marks(selected: number, blamedLine?: number): (string | null)[] {
  const blamed = blamedLine ? { place: { file: "exercises/own.py", line: blamedLine }, note: "wrong", isFailure: true } : null;
  return run.story.steps.map((step) => new LineMarks(run, blamed).at(step, selected))
    .map((mark) => mark && `${mark.place.line}: ${mark.note}${mark.isFailure ? "!" : ""}`);
}

test("the mark follows the device that acts, and then the guilty one", () => {
  assert.deepEqual(marks(NOBODY), [null, "7: device 0 sends here", "9: device 1 waits here for ever!"]);
});

test("the mark stays with a selected device, until that has ended", () => {
  assert.deepEqual([marks(1)[1], marks(0)[2]], ["9: device 1 stands here", null]);
});

test("a failure is marked at the line of the verdict, in the words of the story if it has any", () => {
  assert.deepEqual([marks(NOBODY, 3)[2], marks(NOBODY, 9)[2]], ["3: wrong!", "9: device 1 waits here for ever!"]);
});
