/** Labels of the space-time diagram. The twin of `emulators/visualization/diagram/labels.py`, which explains them. */

import { type Shape, textWidth } from "./drawing";

export const LINE = 1.2;
export const WIDEST = 20;
const NARROWEST = 8;
const COMFORTABLE = 11;
const PER_EXTRA_EM = 0.12;
const PER_EXTRA_LINE = 0.7;
const PER_EM_MOVED = 0.3;
const MESH_COST = 3.2;
const CUT = 2;
const NEEDLESSLY_CUT = 12;
const PHRASE_GAP = /(?<=[,;]) | (?=[([{])/g;
const MAX_PHRASE_SHARE = 0.8;
const PADDING = 0.2;
const CLEARANCE = 0.06;
const EQUAL = 0.001;
const FAR = 1.3;

export type Point = [x: number, y: number];
export type Box = [x: number, y: number, width: number, height: number];
type Place = [x: number, y: number, cost: number];
export type Places = (width: number, height: number) => Place[];
export interface Style { ink: string; fill?: string; outline?: string; bold?: boolean; isOneLine?: boolean }
export interface Label { text: string; style: Style; places: Places; maxCost?: number; anchor?: Point; inside?: Box; maxCovering?: number }
interface Obstacle { tail: Point; tip: Point; cost: number }
interface Form { lines: string[]; width: number; height: number; cost: number }
interface Choice { box: Box; lines: string[]; cost: number; coversLines: boolean }

export function boxAround([x, y]: Point, width: number, height: number): Box {
  return [x - width / 2, y - height / 2, width, height];
}

export function isInside([x, y, width, height]: Box, [left, top, outerWidth, outerHeight]: Box): boolean {
  return left <= x && top <= y && x + width <= left + outerWidth && y + height <= top + outerHeight;
}

export function distance([x, y]: Point, [otherX, otherY]: Point): number {
  return Math.hypot(otherX - x, otherY - y);
}

/** Return the point at some length from one point in the direction of another. */
export function towards(from: Point, to: Point, length: number): Point {
  const share = length / (distance(from, to) || 1);
  return [from[0] + (to[0] - from[0]) * share, from[1] + (to[1] - from[1]) * share];
}

export class Labels {
  readonly shapes: Shape[] = [];
  readonly leaders: Shape[] = [];
  readonly taken: Box[] = [];
  readonly obstacles: Obstacle[] = [];

  constructor(readonly area: Box) {}

  add(label: Label): Box | null {
    const { ink, fill = "surface", outline, bold } = label.style;
    let choice = this.cheapest(label, label.places, label.maxCost ?? Infinity);
    if (label.anchor && (!choice || choice.cost >= NEEDLESSLY_CUT)) {
      const distant = this.cheapest({ ...label, maxCovering: Infinity }, this.anywhere(label.anchor), choice?.cost ?? Infinity);
      if (distant) {
        choice = distant;
        this.lead(distant.box, label.anchor, outline || ink);
      }
    }
    if (!choice) return null;
    const { box } = choice;
    this.taken.push(box);
    const isPlain = fill === "surface" && !outline;
    if (fill && (choice.coversLines || !isPlain)) this.shapes.push({ kind: "box", at: [...box, 0.3], ink: outline, fill, opacity: isPlain ? 0.9 : 1 });
    for (const [number, text] of choice.lines.entries()) {
      this.shapes.push({ kind: "text", at: [box[0] + box[2] / 2, box[1] + LINE * (number + 0.5) + 0.05], ink, text, bold, anchor: "middle" });
    }
    return box;
  }

  private lead([left, top, width, height]: Box, anchor: Point, ink: string): void {
    const start: Point = [Math.max(left, Math.min(anchor[0], left + width)), Math.max(top, Math.min(anchor[1], top + height))];
    if (distance(anchor, start) <= FAR) return;
    this.leaders.push({ kind: "line", at: [...start, ...towards(anchor, start, 0.4)], ink, width: 0.08, dash: "dotted" });
  }

  private cheapest(label: Label, places: Places, maxCost: number): Choice | null {
    const [left, top, areaWidth, areaHeight] = this.area;
    const forms = formsOf(label.text, areaWidth - 2 * PADDING, !!label.style.bold);
    let best: Choice | null = null;
    for (const form of label.style.isOneLine ? forms.slice(0, 1) : forms) {
      const { width, height } = form;
      if (height > areaHeight) continue;
      for (const [centerX, centerY, placeCost] of places(width, height)) {
        const [wantedX, wantedY] = [centerX - width / 2, centerY - height / 2];
        const x = Math.max(left, Math.min(wantedX, left + areaWidth - width));
        const y = Math.max(top, Math.min(wantedY, top + areaHeight - height));
        const box: Box = [x, y, width, height];
        let cost = form.cost + placeCost + PER_EM_MOVED * (Math.abs(x - wantedX) + Math.abs(y - wantedY));
        if (cost >= maxCost - EQUAL || this.taken.some((other) => other !== label.inside && touches(other, box))) continue;
        if (label.inside && !isInside(box, label.inside)) continue;
        const covered = this.obstacles.filter((line) => crosses(line, box));
        const covering = costOfCovering(covered);
        cost += covering;
        if (cost >= maxCost - EQUAL || covering > (label.maxCovering ?? Infinity) + EQUAL) continue;
        best = { box, lines: form.lines, cost, coversLines: covered.length > 0 };
        maxCost = cost;
      }
    }
    return best;
  }

  private anywhere([x, y]: Point): Places {
    const [, top, , height] = this.area;
    return (width) => {
      const places: Place[] = [];
      for (let across = -4; across <= 4; across++) {
        for (let down = -12; down <= 12; down++) {
          const [dx, dy] = [across * (width / 4 + 0.4), 0.7 * down];
          if (top <= y + dy && y + dy <= top + height) places.push([x + dx, y + dy, 0.5 * Math.hypot(dx, dy)]);
        }
      }
      return places;
    };
  }
}

function costOfCovering(lines: Obstacle[]): number {
  const total = (some: Obstacle[]) => some.reduce((sum, { cost }) => sum + cost, 0);
  return Math.min(total(lines.filter(({ cost }) => cost < 1)), MESH_COST) + total(lines.filter(({ cost }) => cost >= 1));
}

function touches([x, y, width, height]: Box, [left, top, otherWidth, otherHeight]: Box): boolean {
  const isBeside = x >= left + otherWidth + CLEARANCE || x + width <= left - CLEARANCE;
  return !isBeside && y < top + otherHeight + CLEARANCE && y + height > top - CLEARANCE;
}

function crosses({ tail: [x, y], tip: [endX, endY] }: Obstacle, [left, top, width, height]: Box): boolean {
  const [right, bottom] = [left + width, top + height];
  if (x > right || endX < left) return false;
  if (endX > x) {
    const slope = (endY - y) / (endX - x);
    if (endX > right) endY = y + slope * (right - x);
    if (x < left) y += slope * (left - x);
  }
  return Math.min(y, endY) <= bottom && Math.max(y, endY) >= top;
}

function formsOf(given: string, maxWidth: number, bold: boolean): Form[] {
  const text = words(given).join(" ");
  const total = textWidth(text, bold);
  const sizes = [[WIDEST, 1], [total / 2 + 2, 2], [total / 3 + 2.5, 3], [NARROWEST, 1]] as const;
  const phrases = twoPhrases(text, Math.min(WIDEST, maxWidth, MAX_PHRASE_SHARE * total), bold);
  const ways = sizes
    .map(([width, count]) => wrapped(text, Math.min(width, WIDEST, maxWidth), count, bold))
    .map((lines) => phrases && lines.length === 2 ? phrases : lines);
  const canBeWhole = ways.some((lines) => lines.join(" ") === text);
  return ways.filter((lines) => lines.length).flatMap((lines) => {
    const width = Math.max(...lines.map((line) => textWidth(line, bold)));
    let cost = PER_EXTRA_LINE * (lines.length - 1) + PER_EXTRA_EM * Math.max(0, width - COMFORTABLE);
    const written = lines.join(" ");
    if (written !== text) {
      cost += CUT * Math.max(0, 1 - [...written].length / [...text].length);
      cost += canBeWhole ? NEEDLESSLY_CUT : 0;
    }
    return width <= maxWidth ? { lines, width: width + 2 * PADDING, height: LINE * lines.length + 0.1, cost } : [];
  });
}

function twoPhrases(text: string, maxWidth: number, bold: boolean): string[] | undefined {
  const ways = [...text.matchAll(PHRASE_GAP)].map(({ index }) => [text.slice(0, index), text.slice(index! + 1)]);
  const width = (lines: string[]) => Math.max(...lines.map((line) => textWidth(line, bold)));
  return ways.filter((lines) => width(lines) <= maxWidth).sort((a, b) => width(a) - width(b))[0];
}

export function along([x, y]: Point, [endX, endY]: Point, cost = 0): Places {
  const [dx, dy] = [endX - x, endY - y];
  const fall = Math.abs(dy);
  const length = Math.hypot(dx, dy) || 1;
  return (width, height) => {
    const isSteep = fall > dx / 2;
    const right = isSteep ? width / 2 + 0.3 + height / 2 * dx / fall : 0;
    const down = isSteep ? 0 : -(height / 2 + 0.2 + Math.min(width, dx) / 2 * fall / length);
    const sides = fall > height + 3 || dx > width + 4 ? [1, -1, 0] : [1, -1];
    return [0.5, 0.35, 0.65, 0.2, 0.8].flatMap((share) =>
      sides.map((side): Place => [x + share * dx + side * right, y + share * dy + side * down, cost + Math.abs(share - 0.5)]));
  };
}

export function around([left, top, boxWidth, boxHeight]: Box, gaps: number[], cost = 0): Places {
  return (width, height) => {
    const middle = left + boxWidth / 2;
    const shift = Math.max(0, width / 2 - 0.3);
    return gaps.flatMap((gap, number) => {
      const ys = [top - gap - height / 2, top + boxHeight + gap + height / 2];
      return [0, 1, -1].flatMap((side) => ys.map((y): Place => [middle + side * shift, y, cost + 0.6 * number + Math.abs(side) / 4]));
    });
  };
}

export function either(...choices: Places[]): Places {
  return (width, height) => choices.flatMap((places) => places(width, height));
}

export function within(left: number, right: number, y: number, shares: number[]): Places {
  return (width) => {
    const slack = right - left - width;
    return slack >= 0 ? shares.map((share) => [left + width / 2 + share * slack, y, 0]) : [];
  };
}

export function words(text: string): string[] {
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
