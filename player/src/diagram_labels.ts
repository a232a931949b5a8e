/** Labels of the space-time diagram. The twin of `emulators/visualization/diagram/labels.py`, which explains them. */

import { type Shape, textWidth } from "./drawing";

export const LINE = 1.2;
const SHARES = [0.5, 0.35, 0.65, 0.2, 0.8, 0.1, 0.9];

export type Point = [x: number, y: number];
export type Box = [x: number, y: number, width: number, height: number];
export interface Style { ink: string; fill?: string; outline?: string; bold?: boolean; isOneLine?: boolean }
type Places = (width: number, height: number) => [...Point, cost: number][];
type Obstacle = [...Point, ...Point, cost: number, owner?: number];

export class Labels {
  readonly shapes: Shape[] = [];
  readonly taken: Box[] = [];
  readonly obstacles: Obstacle[] = [];

  constructor(private readonly area: Box) {}

  add(text: string, { ink, fill = "surface", outline, bold, isOneLine }: Style, places: Places, most = Infinity, owner = -2): Box | null {
    const [left, top, wide, high] = this.area;
    let best: [Box, string[]] | null = null;
    for (const [lines, extra] of forms(text, wide - 1, bold).slice(0, isOneLine ? 1 : undefined)) {
      const [width, height] = [Math.max(...lines.map((line) => textWidth(line, bold))) + 0.6, LINE * lines.length + 0.15];
      for (const [middleX, middleY, cost] of places(width, height)) {
        const x = Math.max(left, Math.min(middleX - width / 2, left + wide - width));
        const y = Math.max(top, Math.min(middleY - height / 2, top + high - height));
        const grown: Box = [x - 0.15, y - 0.05, width + 0.3, height + 0.1];
        if (this.taken.some((box) => overlaps(box, grown))) continue;
        const covered = this.obstacles.filter((line) => line[5] !== owner && crosses(grown, line));
        const moved = Math.hypot(x + width / 2 - middleX, y + height / 2 - middleY);
        const total = cost + 2 * moved + covered.reduce((sum, line) => sum + line[4], 0) + extra;
        if (total < most - 0.001) [best, most] = [[[x, y, width, height], lines], total];
      }
    }
    if (!best) return null;
    const [box, lines] = best;
    this.taken.push(box);
    this.shapes.push({ kind: "box", at: [...box, 0.3], ink: outline, fill, width: 0.08 }, ...lines.map((line, number): Shape =>
      ({ kind: "text", at: [box[0] + box[2] / 2, box[1] + 0.075 + LINE * (number + 0.5)], ink, text: line, bold, anchor: "middle" })));
    return box;
  }
}

function forms(given: string, room: number, bold?: boolean): [string[], number][] {
  const text = words(given).join(" "), total = textWidth(text, bold);
  const ways = ([[20, 1], [total / 2 + 2, 2], [total / 3 + 2.5, 3], [8, 1]] as const)
    .map(([width, count]) => wrapped(text, Math.min(width, 20, room), count, bold));
  const canBeWhole = ways.some((lines) => lines.join(" ") === text);
  return ways.filter((lines) => lines.length).map((lines) => [lines, 0.9 * (lines.length - 1) +
    2 * Math.max(0, 1 - lines.join(" ").length / text.length) + (canBeWhole && lines.join(" ") !== text ? 12 : 0)]);
}

function overlaps([x, y, width, height]: Box, [left, top, wide, high]: Box): boolean {
  return x < left + wide && left < x + width && y < top + high && top < y + height;
}

function crosses([boxX, top, width, height]: Box, [x, y, endX, endY]: Obstacle): boolean {
  const [left, right] = [Math.max(x, boxX), Math.min(endX, boxX + width)];
  const slope = (endY - y) / (endX - x);
  if (endX > x) [y, endY] = [y + slope * (left - x), y + slope * (right - x)];
  return left <= right && Math.min(y, endY) <= top + height && Math.max(y, endY) >= top;
}

export function along([x, y]: Point, [endX, endY]: Point, lane: number): Places {
  const [dx, dy] = [endX - x, endY - y];
  const [fall, length] = [Math.abs(dy), Math.hypot(dx, dy) || 1];
  const gaps = Math.floor(fall / lane + 0.6);
  const middles = [...Array(gaps).keys()].sort((a, b) => Math.abs(2 * a + 1 - gaps) - Math.abs(2 * b + 1 - gaps));
  const shares = gaps > 1 ? [...middles.map((gap) => (gap + 0.5) / gaps), ...SHARES].slice(0, 5) : SHARES;
  return (width, height) => {
    const on = fall > height + 3 || dx > width + 4 ? shares.filter((share) => share > 0.15 && share < 0.85) : [];
    const away = ((fall * width + dx * height) / length / 2 + 0.3) / length;
    const [right, down] = fall > dx ? [width / 2 + 0.3 + height / 2 * dx / fall, 0] : [away * dy, -away * dx];
    const place = (share: number, side: number): [...Point, number] =>
      [x + share * dx + side * right, y + share * dy + side * down, Math.abs(side) / 2];
    return [...on.map((share) => place(share, 0)), ...shares.flatMap((share) => [place(share, 1), place(share, -1)])];
  };
}

export function around([x, top, wide, high]: Box, ...gaps: number[]): Places {
  return (width, height) => gaps.flatMap((gap, number) => [top - gap - height / 2, top + high + gap + height / 2].flatMap((y) =>
    [0, -1, 1].map((side): [...Point, number] => [x + wide / 2 + side * Math.max(0, width / 2 - 0.5), y, 0.7 * number])));
}

export function onLine(left: number, right: number, y: number): Places {
  return (width, height) => {
    const [first, last, away] = [left + width / 2 + 1, right - width / 2 - 1, height / 2 + 0.35];
    const xs = first < last ? [0, 0.25, 0.5, 0.75, 1].map((share) => first + share * (last - first)) : [];
    return [...[...xs, left - width / 2 - 0.3].map((x): [...Point, number] => [x, y, x > left ? 0 : 0.5]),
      ...(xs.length ? xs : [first - 1, last + 1]).flatMap((x) => [-away, away].map((shift): [...Point, number] => [x, y + shift, 1]))];
  };
}

function words(text: string): string[] {
  return text.match(/\S+/g) ?? [];
}

export function wrapped(text: string, width: number, most: number, bold = false): string[] {
  const lines: string[] = [];
  for (const word of words(text)) {
    const last = lines.at(-1);
    if (last && textWidth(`${last} ${word}`, bold) <= width) lines[lines.length - 1] += ` ${word}`;
    else if (lines.length < most && !last?.endsWith("…")) lines.push(textWidth(word, bold) <= width ? word : cut(word, width, bold));
    else return [...lines.slice(0, -1), cut(`${last!.replace(/…$/, "")} `, width, bold)];
  }
  return lines;
}

function cut(text: string, width: number, bold: boolean): string {
  while (text && textWidth(`${text}…`, bold) > width) text = text.slice(0, text.trimEnd().lastIndexOf(" ") + 1) || text.replace(/.$/su, "");
  return `${text}…`;
}
