/** Points, boxes, and the pieces of a picture while it is laid out: `shapes.py` and `sheet.py` in `emulators/visualization`. */

import type { Rows, Tile } from "./board";
import type { Shape } from "./drawing";

export type Point = [x: number, y: number];
export type Box = [x: number, y: number, width: number, height: number];
export type Line = [Point, Point];
export interface Piece { shapes: Shape[]; at?: Point; box?: Box; device?: number; link?: [number, number]; row?: number; start?: Point; owner?: number }

export const LINE = 1.4;
export const LEADING = 0.15;
export const { min, max, abs } = Math;

export const distance = ([x, y]: Point, [u, v]: Point) => Math.hypot(u - x, v - y);
export const partWay = ([x, y]: Point, [u, v]: Point, share: number): Point => [x + (u - x) * share, y + (v - y) * share];
export const towards = (start: Point, end: Point, length: number) => partWay(start, end, length / (distance(start, end) || 1));
export const around = ([x, y]: Point, width: number, height: number): Box => [x - width / 2, y - height / 2, width, height];
export const centerOf = ([x, y, width, height]: Box): Point => [x + width / 2, y + height / 2];
export const grown = ([x, y, width, height]: Box, rim: number): Box => [x - rim, y - rim, width + 2 * rim, height + 2 * rim];
export const overlaps = ([x, y, w, h]: Box, [u, v, s, t]: Box) => x < u + s && u < x + w && y < v + t && v < y + h;
export const isInside = ([x, y, w, h]: Box, [u, v, s, t]: Box) => u <= x && v <= y && x + w <= u + s && y + h <= v + t;
export const movedInto = ([x, y, w, h]: Box, [u, v, s, t]: Box): Box => [max(u, min(x, u + s - w)), max(v, min(y, v + t - h)), w, h];

export function crosses([[x, y], [u, v]]: Line, [left, top, width, height]: Box): boolean {
  if (min(x, u) > left + width || max(x, u) < left || min(y, v) > top + height || max(y, v) < top) return false;
  return 2 * abs((u - x) * (top + height / 2 - y) - (v - y) * (left + width / 2 - x)) < abs(u - x) * height + abs(v - y) * width;
}

export class Sheet {
  readonly back: Piece[] = [];
  readonly front: Piece[] = [];
  readonly taken: Box[] = [];
  readonly written: Box[] = [];
  frame: Box;

  constructor(readonly whole: Box) {
    this.frame = whole;
  }

  isFree(box: Box, lines: Line[] = []): boolean {
    return isInside(box, grown(this.frame, 0.01)) && !this.taken.some((other) => overlaps(box, other)) &&
      !lines.some((line) => crosses(line, grown(box, 0.15)));
  }

  put({ shapes, width, height }: Tile, x: number, y: number, owner?: number): void {
    this.front.push({ shapes, at: [x, y], owner });
    this.taken.push([x, y, width, height]);
  }

  write(rows: Rows, box: Box, align = 0, owner?: number): void {
    let y = box[1];
    for (const { shapes, width, height } of rows) {
      const ground: Shape = { kind: "box", at: [0, 0, width, height + LEADING, 0.3], fill: "surface" };
      this.front.push({ shapes: [ground, ...shapes], at: [box[0] + align * (box[2] - width), y], owner });
      y += height + LEADING;
    }
    this.written.push(box);
    this.taken.push([box[0] - 0.5, box[1] - 0.2, box[2] + 1, box[3] + 0.4]);
  }
}
