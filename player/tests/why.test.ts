import assert from "node:assert/strict";
import { test } from "node:test";
import { timelineOf, createEmptyAnswer, type WhyLine, type WhyStep } from "../src/why";

const line = (number: number): WhyLine =>
  ({ file: "own.py", line: number, function: "run", code: "", values: "", is_marked: false, device: 0, step: 1 });
const step = (text: string, lines?: number[]): WhyStep => ({ text, effect: "", step: 1, device: 0, message: 0, is_fault: false, lines });
const outline = (...steps: WhyStep[]) => timelineOf({ ...createEmptyAnswer(""), steps, lines: [line(7), line(3)] })
  .map((entry) => [entry.step?.text, entry.lines.map((shown) => shown.line)]);

test("each step has its own lines, and other lines come first", () => {
  assert.deepEqual(outline(step("a", [0]), step("b", [1, 99])), [["a", [7]], ["b", [3]]]);
  assert.deepEqual(outline(step("a", [1])), [[undefined, [7]], ["a", [3]]]);
});

test("an answer of an earlier release has its lines after the steps", () => {
  assert.deepEqual(outline(step("a")), [["a", []], [undefined, [7, 3]]]);
});
