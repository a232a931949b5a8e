import assert from "node:assert/strict";
import { test } from "node:test";

import { buildTimeline, createEmptyAnswer, type WhyLine, type WhyStep } from "../src/why";

function createLine(line: number): WhyLine {
  return { file: "own.py", line, function: "run", code: "", values: "", is_marked: false, device: 0, step: 1 };
}

function createStep(text: string, lines?: number[]): WhyStep {
  return { text, effect: "", step: 1, device: 0, message: 0, is_fault: false, lines };
}

/** Return the text and the line numbers of each timeline entry, for an answer that has the lines 7 and 3. */
function outlineTimeline(...steps: WhyStep[]) {
  const timeline = buildTimeline({ ...createEmptyAnswer(""), steps, lines: [createLine(7), createLine(3)] });
  return timeline.map(({ step, lines }) => [step?.text, lines.map(({ line }) => line)]);
}

test("each step has its own lines, and other lines come first", () => {
  assert.deepEqual(outlineTimeline(createStep("a", [0]), createStep("b", [1, 99])), [["a", [7]], ["b", [3]]]);
  assert.deepEqual(outlineTimeline(createStep("a", [1])), [[undefined, [7]], ["a", [3]]]);
});

test("an answer of an earlier release has its lines after the steps", () => {
  assert.deepEqual(outlineTimeline(createStep("a")), [["a", []], [undefined, [7, 3]]]);
});
