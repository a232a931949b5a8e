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

test("the page draws the same shapes as the window", { skip }, () => {
  python("-m", "tests.framework.visualization.diagrams", `${folder}/diagrams.json`);
  for (const [story, cases] of JSON.parse(readFileSync(`${folder}/diagrams.json`, "utf8")) as [Story, Case[]][]) {
    for (const [number, viewport, device, causes, wanted] of cases) {
      const step = story.steps[number]!, relation = causes ? relationTo(new Run(story), step.event) : null;
      const grid = gridOf(story, step, viewport, device, !!relation);
      const { shapes } = new Diagram(story, step, grid, { device, together: false, relation });
      assert.deepEqual(shapes.map(looks), wanted.map(looks));
      for (const [place, { at }] of wanted.entries())
        assert.ok(at.every((value, index) => Math.abs(value - shapes[place]!.at[index]!) < 0.01), `${number}: ${looks(shapes[place]!)}`);
    }
  }
});
