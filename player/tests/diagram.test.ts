/** The space-time diagram of the page is that of the window, shape by shape. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import type { Story } from "../src/description";
import { Diagram } from "../src/diagram";
import { gridOf, type Viewport } from "../src/diagram_grid";
import type { Shape } from "../src/drawing";
import { Run } from "../src/run";
import { relationTo } from "../src/spacetime";
import { folder, python, skip } from "./browser";

type Case = [step: number, viewport: Viewport, device: number, causes: boolean, shapes: Shape[]];

const looks = ({ kind, ink, fill, text, bold, anchor, size, width, dash, opacity }: Shape) =>
  [kind, ink || "", fill || "", text || "", !!bold, anchor ?? "start", size ?? 1, width ?? 0.1, dash || "", opacity ?? 1].join();

let drawn: [Story, Case[]][] | undefined;

/** Return stories with the shapes that Python draws of them. */
function stories(): [Story, Case[]][] {
  if (!drawn) python("-m", "tests.framework.visualization.diagrams", `${folder}/diagrams.json`);
  return drawn ??= JSON.parse(readFileSync(`${folder}/diagrams.json`, "utf8")) as [Story, Case[]][];
}

test("the page draws the same shapes as the window", { skip }, () => {
  for (const [story, cases] of stories()) {
    for (const [number, viewport, device, causes, wanted] of cases) {
      const step = story.steps[number]!, relation = causes ? relationTo(new Run(story), step.event) : null;
      const grid = gridOf(story, step, viewport, device);
      const { shapes } = new Diagram(step, grid, { device, together: false, relation });
      assert.deepEqual(shapes.map(looks), wanted.map(looks), `${story.about}, step ${number}, ${JSON.stringify(viewport)}`);
      for (const [place, { at }] of wanted.entries())
        assert.ok(at.every((value, index) => Math.abs(value - shapes[place]!.at[index]!) < 0.01), `${number}: ${looks(shapes[place]!)}`);
    }
  }
});

test("every step in view can be reached by a click", { skip }, () => {
  for (const [story, cases] of stories()) {
    for (const [number, viewport] of cases) {
      const step = story.steps[number]!;
      const diagram = new Diagram(step, gridOf(story, step, viewport, -1), { device: -1, together: false, relation: null });
      for (const [row, spot] of diagram.spots) assert.ok(diagram.rowsAt(spot).includes(row));
    }
  }
});
