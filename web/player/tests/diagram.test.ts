/** The page draws the same space-time diagram as the window, shape by shape. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { NOBODY, type Story } from "../src/description";
import { Diagram } from "../src/diagram";
import { createGrid, type Viewport } from "../src/diagram_grid";
import type { Shape } from "../src/drawing";
import { Run } from "../src/run";
import { runPython, skip, tempFolder } from "./browser";

/** A diagram that Python has drawn. */
type Case = [stepIndex: number, viewport: Viewport, selectedDevice: number, showsCauses: boolean, shapes: Shape[]];

const TOLERANCE = 0.01;

function drawWithPython(): [Story, Case[]][] {
  const file = `${tempFolder}/diagrams.json`;
  runPython("-m", "tests.framework.views.visualization.diagrams", file);
  return JSON.parse(readFileSync(file, "utf8"));
}

/** Return everything about a shape except its coordinates, with the defaults filled in. */
function formatStyle(shape: Shape): string {
  const { kind, ink, fill, text, bold = false, anchor = "start", size = 1, width = 0.1, dash, opacity = 1 } = shape;
  return [kind, ink, fill, text, bold, anchor, size, width, dash, opacity].join();
}

function assertSameShapes(actual: Shape[], expected: Shape[], context: string): void {
  assert.deepEqual(actual.map(formatStyle), expected.map(formatStyle), context);
  for (const [index, shape] of expected.entries()) {
    const coordinates = actual[index]!.at;
    const isClose = shape.at.every((value, position) => Math.abs(value - coordinates[position]!) < TOLERANCE);
    assert.ok(isClose, `${context}: ${formatStyle(shape)}`);
  }
}

const stories = skip ? [] : drawWithPython();

test("the page draws the same shapes as the window", { skip }, () => {
  for (const [story, cases] of stories) {
    const run = new Run(story);
    for (const [stepIndex, viewport, selectedDevice, showsCauses, expectedShapes] of cases) {
      const step = story.steps[stepIndex]!;
      const canShowCauses = showsCauses && run.knowsCausalPast(step.event);
      const getRelation = canShowCauses ? (row: number) => run.getCausalRelation(row, step.event) : undefined;
      const grid = createGrid(story, step, viewport, selectedDevice);
      const { shapes } = new Diagram(step, grid, { selectedDevice, mergesBroadcasts: false, getRelation });
      assertSameShapes(shapes, expectedShapes, `${story.about}, step ${stepIndex}, ${JSON.stringify(viewport)}`);
    }
  }
});

test("every event in view can be reached by a click", { skip }, () => {
  for (const [story, cases] of stories) {
    for (const [stepIndex, viewport] of cases) {
      const step = story.steps[stepIndex]!;
      const grid = createGrid(story, step, viewport, NOBODY);
      const diagram = new Diagram(step, grid, { selectedDevice: NOBODY, mergesBroadcasts: false });
      for (const [row, point] of diagram.content.eventPoints) assert.ok(diagram.findRowsAt(point).includes(row));
    }
  }
});
