/** Lays out the ways between devices, and what is written along them. `emulators/picture/network/link_layout.py` explains it. */

import type { Link, Pill, Table } from "./board";
import type { Shape } from "./drawing";
import { MOST_DISCS } from "./placing";
import { abs, around, type Box, distance, grown, isInside, max, min, movedInto, overlaps, partWay, type Point, type Sheet, towards } from "./sheet";

const [MOST_PILLS, MOST_PLAIN, MOST_FLIGHTS] = [4, 12, 200];
const [STRAIGHT, BENT] = [[0, 4.5, -4.5, 7, -7], [2.2, 4.5, -8]];
const GAPS = [[-1, 0.3, 0.9, 1.7], [2.8, 4]];
export type Flight = [source: number, destination: number, row: number];
type Way = [start: Point, control: Point, end: Point];

const isBent = ([start, control, end]: Way) => distance(control, partWay(start, end, 0.5)) > 0.1;

function along([start, control, end]: Way, share: number, aside = 0): Point {
  const [near, far] = [partWay(start, control, share), partWay(control, end, share)];
  const [x, y] = partWay(near, far, share);
  const scale = aside / (distance(near, far) || 1);
  return [x - scale * (far[1] - near[1]), y + scale * (far[0] - near[0])];
}

function arrowHead([x, y]: Point, tail: Point, size: number): Way {
  const angle = Math.atan2(y - tail[1], x - tail[0]) + Math.PI;
  const corner = (turn: number): Point => [x + size * Math.cos(angle + turn), y + size * Math.sin(angle + turn)];
  return [[x, y], corner(-0.42), corner(0.42)];
}

function distanceToLine(point: Point, start: Point, end: Point): number {
  const product = (point[0] - start[0]) * (end[0] - start[0]) + (point[1] - start[1]) * (end[1] - start[1]);
  return distance(point, partWay(start, end, min(1, max(0, product / (distance(start, end) ** 2 || 1)))));
}

export class LinkLayout {
  private readonly said = new Set<string>();

  constructor(private readonly sheet: Sheet, private readonly centers: Point[], private readonly radius: number,
    private readonly table: Table | undefined, private readonly pills: (row: number) => Pill, private readonly token: Shape[]) {}

  draw(links: Link[], messages: Link[], flights: Flight[], chosen: number): void {
    const ways = links.map((link) => this.line(link));
    const atHand = new Set(messages.map(({ row }) => row));
    const others = flights.filter(([source, to, row]) => !atHand.has(row) && this.centers[source] && this.centers[to]);
    const rank = ([source, to]: Flight) => Number(source !== chosen && to !== chosen);
    const spots = this.flights(others.sort((a, b) => rank(a) - rank(b)).slice(0, MOST_FLIGHTS), chosen);
    this.messages(messages);
    links.forEach((link, at) => this.label(link, ways[at]!));
    if (spots.length <= MOST_PILLS) for (const { row, way, share, ink } of spots) this.pill(row, way, [share], [1], ink, false);
  }

  private way(source: number, destination: number, bends: number[], cards: Box[] = []): Way {
    const [start, end, rim, table] = [this.centers[source]!, this.centers[destination], this.radius + 0.25, this.table];
    const [[x, y], [left, top, width, height]] = [start, this.sheet.frame];
    if (destination === source || !end) {
      const inward: Point = !table ? [left + width / 2 + 0.01, top + height / 2 + 0.02] : table.is_row ? [x, top] : [left, y];
      const out = (far: number, aside = 0) => along([start, towards(start, inward, 0.5), towards(start, inward, 1)], far, aside);
      return end ? [out(0.8 * rim, 0.6 * rim), out(rim + 3.6), out(0.8 * rim, -0.6 * rim)] : [out(rim), out(rim + 1.4), out(rim + 2.8)];
    }
    const length = distance(start, end);
    let control = partWay(start, end, 0.5);
    if (!table && bends.some(Boolean)) control = this.around([start, control, end], bends, cards);
    else if (table && !table.is_row) control[0] = x - min(2 * (x - left) - 2, 3 + 0.35 * length);
    else if (table && (bends[0] || abs(source - destination) > 1)) control[1] = y - min(2 * (y - top) - 3, 2.5 + 0.33 * length);
    return [towards(start, control, rim), control, towards(end, control, rim)];
  }

  private around(line: Way, bends: number[], cards: Box[]): Point {
    const [start, , end] = line;
    const others = this.centers.length <= MOST_DISCS ? this.centers : [];
    const near = others.filter((center) => center !== start && center !== end && distanceToLine(center, start, end) < 5);
    const controls = bends.map((bend) => along(line, 0.5, bend));
    const clear: Point[] = [];
    for (const control of controls) {
      const points = [0, 1, 2, 3, 4].map((part) => along([start, control, end], part / 4));
      const spots = points.slice(1, 4).map((point) => around(point, 0.4, 0.4));
      if (!isInside(spots[1]!, this.sheet.frame) ||
        near.some((center) => points.slice(1).some((point, at) => distanceToLine(center, points[at]!, point) <= this.radius + 0.15))) continue;
      if (!cards.some((card) => spots.some((spot) => overlaps(card, spot)))) return control;
      clear.push(control);
    }
    return clear[0] ?? controls[0]!;
  }

  private line(link: Link): Way {
    const { pen, head, source, destination } = link;
    const way = this.way(source, destination, link.is_bent ? BENT : STRAIGHT, link.is_bent || head === "solid" ? this.sheet.written : []);
    const reach = source === destination ? 1 : link.reach;
    const [tip, control] = [along(way, reach), partWay(way[0], way[1], reach)];
    const size = min(head === "solid" ? 1.1 : 0.75, 0.5 + 0.5 * distance(control, tip));
    const shapes: Shape[] = [{ ...pen, at: [...way[0], ...control, ...(head === "solid" ? towards(tip, control, 0.6 * size) : tip)] }];
    if (reach < 1) shapes.push({ ...pen, at: [...tip, ...partWay(way[1], way[2], reach), ...way[2]], width: 0.1, opacity: 0.35 });
    const [[x, y], left, right] = arrowHead(tip, control, size);
    const at = [...left, x, y, ...right];
    if (head === "cross")
      for (const down of [0.5, -0.5]) shapes.push({ kind: "line", at: [x - 0.5, y - down, x + 0.5, y + down], ink: pen.ink, width: 0.28 });
    else if (head) shapes.push(head === "solid" ? { kind: "polygon", at, fill: pen.ink } : { kind: "line", at, ink: pen.ink, width: 0.17 });
    this.sheet.back.push({ shapes });
    if (head) this.sheet.taken.push(around(towards(tip, control, 0.2), 1.2, 1.2));
    return way;
  }

  private near(way: Way, shares: number[], gaps: number[], width: number, height: number): Box | null {
    const middle = partWay(way[0], way[2], 0.5);
    const outer = distance(along(way, 0.5, 1), middle) < distance(along(way, 0.5, -1), middle) - 0.1 ? -1 : 1;
    for (const gap of gaps) for (const share of shares) for (const side of [outer, -outer]) {
      const [on, off] = [along(way, share), along(way, share, 1)];
      const [across, down] = [abs(off[0] - on[0]), abs(off[1] - on[1])];
      const [reach, covered] = [(across * width + down * height) / 2, down * width + across * height];
      if (gap < 0 && (isBent(way) || covered > 1.8 * share * distance(way[0], way[2]) - 3.5)) continue;
      const box = movedInto(around(gap < 0 ? on : along(way, share, side * (reach + gap)), width, height), this.sheet.frame);
      if (this.sheet.isFree(box)) return box;
    }
    return null;
  }

  private label({ label, reach }: Link, way: Way): void {
    const text = label?.shapes.map((shape) => shape.text).join("") ?? "";
    if (!label || this.said.has(text)) return;
    const box = this.near(way, reach < 1 ? [reach, 0.4, 0.8] : [0.5, 0.35, 0.65], [0.15, 0.8], label.width, label.height);
    if (!box) return;
    this.said.add(text);
    this.sheet.write([label], box);
  }

  private messages(links: Link[]): void {
    const ways = links.map((link) => this.line(link));
    const said = new Set<Pill>();
    links.forEach((link, at) => {
      const [{ row, reach, pen }, way] = [link, ways[at]!];
      const [pill, share] = [this.pills(row), 0.55 * reach];
      if (pill.holds) {
        const box = around(along(way, share), 1.3, 1.3);
        this.sheet.back.push({ shapes: this.token, at: along(way, share), box, row, start: way[0] });
        this.sheet.taken.push(box);
      }
      this.label(link, way);
      if (said.has(pill) || said.size >= MOST_PILLS) return;
      if (GAPS.some((gaps) => this.pill(row, way, [share, share - 0.15, share + 0.15], gaps, pen.ink!, true))) said.add(pill);
    });
    for (const way of ways.slice(0, MOST_PILLS))
      for (let part = 0; part < 8; part++) this.sheet.taken.push(around(along(way, part / 8), 0.2, 0.2));
  }

  private pill(row: number, way: Way, shares: number[], gaps: number[], ink: string, isAtHand: boolean): boolean {
    return this.pills(row).sayings.some(({ text, width: wide, marks }) => {
      const [width, top] = [max(wide, marks.width) + 0.7, text ? 1.55 : 0.25];
      const height = top + (marks.shapes.length ? marks.height + 0.25 : 0.05);
      const box = this.near(way, shares, gaps, width, height);
      if (!box) return false;
      const isSolid = isAtHand && !marks.shapes.length;
      const shapes: Shape[] = [
        { kind: "box", at: [0, 0, width, height, 0.4], ink, fill: isSolid ? ink : "surface" },
        { kind: "text", at: [width / 2, 0.8], ink: isSolid ? "on_color" : ink, text, bold: isAtHand, anchor: "middle" },
        ...marks.shapes.map((shape) => ({ ...shape, at: shape.at.map((number, at) =>
          at > 1 && ["box", "disc"].includes(shape.kind) ? number : number + (at % 2 ? top : (width - marks.width) / 2)) })),
      ];
      const at: Point = [box[0], box[1]];
      const start = isAtHand ? partWay(at, [way[0][0] - width / 2, way[0][1] - height / 2], 0.7) : undefined;
      this.sheet.front.push({ shapes, at, box, row, start });
      this.sheet.taken.push(grown(box, 0.1));
      return true;
    });
  }

  private flights(flights: Flight[], chosen: number) {
    const [sheet, aside, isPlain] = [this.sheet, this.table ? 0 : 0.4, flights.length <= MOST_PLAIN];
    const before = new Map<string, number>();
    return flights.map(([source, destination, row]) => {
      const [ends, ink, way] = [`${source} ${destination}`, `device ${source}`, this.way(source, destination, isPlain ? STRAIGHT : [0])];
      const rank = before.get(ends) ?? 0;
      if (!rank && isBent(way)) sheet.back.push({ shapes: [{ kind: "curve", at: way.flat(), ink: "lane", width: 0.07 }] });
      before.set(ends, rank + 1);
      const share = 0.08 + 0.34 / (1 + rank / 3);
      const spot = along(way, share, aside);
      const head = arrowHead(towards(spot, along(way, share + 0.02, aside), 0.5), spot, 1).flat();
      const opacity = isPlain || chosen === source || chosen === destination ? 1 : 0.3;
      const box = around(spot, 0.9, 0.9);
      sheet.back.push(this.pills(row).holds ? { shapes: this.token, at: spot, box, row } :
        { shapes: [{ kind: "polygon", at: head, fill: ink, opacity }], box, row });
      if (flights.length <= MOST_PILLS) sheet.taken.push(box);
      return { row, way, share, ink };
    });
  }
}
