/** A stroke across the network divides its devices. */

import assert from "node:assert/strict";
import { test } from "node:test";

import type { Point } from "../../player/src/geometry.js";
import { Stroke } from "../src/player/stroke.js";

const COLUMN: Point[] = [[100, 0], [100, 60], [100, 120], [100, 180], [100, 240]];

/** Return the groups that a stroke makes of five devices in a column. Device 3 is a client. */
function divideColumn(...points: Point[]): number[][] {
  return new Stroke(points).divideDevices({ centers: COLUMN, radius: 20, clients: [3] });
}

test("a line continues beyond its ends", () => {
  assert.deepEqual(divideColumn([200, 150], [260, 150]), [[3, 4], [0, 1, 2]]);
});

test("a client whose disc a stroke goes through is on neither side, but a server is on that of its center", () => {
  assert.deepEqual(divideColumn([40, 170], [160, 170]), [[4], [0, 1, 2]]);
  assert.deepEqual(divideColumn([40, 110], [160, 110]), [[0, 1], [2, 3, 4]]);
});

test("a loop cuts off what is inside it, even if it is not closed", () => {
  assert.deepEqual(divideColumn([70, 30], [130, 30], [130, 150], [70, 150], [70, 60]), [[1, 2], [0, 3, 4]]);
});

test("a slip of the hand, and a line beside all devices, divide nothing", () => {
  assert.deepEqual(divideColumn([90, 30], [110, 30]), []);
  assert.deepEqual(divideColumn([200, 0], [200, 200]), []);
});
