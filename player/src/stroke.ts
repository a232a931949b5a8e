/** A stroke in the picture of the network, which divides the devices into two groups. No DOM here. */

import { distance, type Point } from "./sheet";

/** A stroke is a loop if it strays from the line between its ends by more than this share of that line. */
const BENT = 0.3;

/** Return how far a point is to the left of a line, times the length of the line. */
const leftOf = ([x, y]: Point, [u, v]: Point, [s, t]: Point) => (u - x) * (t - y) - (v - y) * (s - x);

export function isLoop(stroke: Point[]): boolean {
  const [start, end] = [stroke[0]!, stroke.at(-1)!];
  const [middle, length]: [Point, number] = [[(start[0] + end[0]) / 2, (start[1] + end[1]) / 2], distance(start, end)];
  return stroke.some((point) => Math.abs(leftOf(start, end, point)) > BENT * length ** 2 || distance(point, middle) > length);
}

function isWithin(loop: Point[], point: Point): boolean {
  const crossings = loop.map((from, at) => {
    const to = loop[(at + 1) % loop.length]!;
    return from[1] > point[1] === to[1] > point[1] || leftOf(from, to, point) > 0 !== to[1] > from[1] ? 0 : Math.sign(to[1] - from[1]);
  });
  return crossings.reduce((sum, sign) => sum + sign, 0) !== 0;
}

/** Return the devices on the two sides of a line, or within and outside a loop; nothing if all are on one side. The smaller group is first. */
export function groupsOf(stroke: Point[], centers: Map<number, Point>): number[][] {
  const isOnSide = isLoop(stroke) ? (point: Point) => isWithin(stroke, point) : (point: Point) => leftOf(stroke[0]!, stroke.at(-1)!, point) > 0;
  const devices = [...centers.keys()].sort((a, b) => a - b);
  const groups = [true, false].map((side) => devices.filter((device) => isOnSide(centers.get(device)!) === side));
  return groups.every((group) => group.length) ? groups.sort((a, b) => a.length - b.length || a[0]! - b[0]!) : [];
}
