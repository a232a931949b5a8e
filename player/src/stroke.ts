/** A stroke across the network, and the groups that it separates. `emulators/visualization/network/partition_gesture.py` explains it. */

import { distanceToLine } from "./link_layout";
import { distance, type Line, type Point, towards } from "./sheet";

/** Where the devices stand and the radius of their discs, in pixels, and which of them are clients. */
export interface Discs { centers: Point[]; radius: number; clients: number[] }

/** In pixels. */
const [SHORTEST, FAR] = [45, 5000];
const [LOOP, TAIL] = [0.4, 0.35];

const linesOf = (points: Point[]) => points.slice(1).map((end, at): Line => [points[at]!, end]);
const isLeft = (point: Point, start: Point, end: Point) => (end[0] - start[0]) * (point[1] - start[1]) < (end[1] - start[1]) * (point[0] - start[0]);

function crossing(start: Point, end: Point, [one, other]: Line): number {
  return isLeft(start, one, other) === isLeft(end, one, other) ? 0 : Number(isLeft(one, start, end)) - Number(isLeft(other, start, end));
}

export class Stroke {
  private readonly length: number;
  private readonly isLoop: boolean;

  constructor(readonly points: Point[]) {
    this.length = linesOf(points).reduce((sum, line) => sum + distance(...line), 0);
    this.isLoop = distance(points[0]!, points.at(-1)!) < LOOP * this.length;
  }

  get completed(): Point[] {
    const { points } = this;
    if (this.length < SHORTEST) return [];
    return this.isLoop ? [...points, points[0]!] : [this.beyond(points), ...points, this.beyond([...points].reverse())];
  }

  private beyond(points: Point[]): Point {
    return towards(points.find((point) => distance(points[0]!, point) >= TAIL * this.length) ?? points.at(-1)!, points[0]!, FAR);
  }

  groups({ centers, radius, clients }: Discs): number[][] {
    const lines = linesOf(this.completed);
    const crossings = (start: Point, end: Point) => lines.reduce((sum, line) => sum + crossing(start, end, line), 0);
    const sides = centers.map((center) => (this.isLoop ? crossings(center, [FAR, center[1]]) : crossings(center, centers[0]!) % 2) !== 0);
    const devices = [...centers.keys()].filter((device) => !clients.includes(device) || lines.every((line) => distanceToLine(centers[device]!, ...line) > radius));
    const groups = [false, true].map((side) => devices.filter((device) => sides[device] === side));
    return groups.every((group) => group.length) ? groups.sort((a, b) => a.length - b.length || a[0]! - b[0]!) : [];
  }
}
