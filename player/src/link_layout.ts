/** Lays out the ways between devices, and what is written along them. `emulators/visualization/network/link_layout.py` explains it. */

import type { Link, Pill, Saying, Table } from "./board";
import type { Shape } from "./drawing";
import { areApart } from "./partitions";
import { MOST_DISCS } from "./placing";
import { abs, around, type Box, centerOf, crosses, distance, grown, isInside, type Line, max, min, movedInto, overlaps, partWay, type Point, type Sheet, towards } from "./sheet";

const [MOST_PILLS, MOST_PLAIN, MOST_FLIGHTS, PARTS] = [4, 12, 200, 40];
const BENDS = [0, 2.4, -2.4, 4.5, -4.5, 7, -7];
const [GAPS, WIDEST_PILL, SECOND, CROSS] = [[-1, 0.3, 0.9], 16.5, 1.2, 1.2];
const ABOVE = Array.from({ length: 60 }, (_, step) => -0.7 * step);
const FAR = ABOVE.flatMap((shift) => [shift, -shift]);
const CLOSE = FAR.slice(0, 18);
export type Flight = [source: number, destination: number, row: number];
export type Way = [start: Point, control: Point, end: Point];

const isBent = ([start, control, end]: Way) => distance(control, partWay(start, end, 0.5)) > 0.1;

export function along([start, control, end]: Way, share: number, aside = 0): Point {
  const [near, far] = [partWay(start, control, share), partWay(control, end, share)];
  const [x, y] = partWay(near, far, share);
  const scale = aside / (distance(near, far) || 1);
  return [x - scale * (far[1] - near[1]), y + scale * (far[0] - near[0])];
}

const linesOf = (way: Way) => [0, 1, 2, 3].map((part): Line => [along(way, part / 4), along(way, (part + 1) / 4)]);
const sizeOf = ({ text, width, marks, second }: Saying): Point =>
  [max(width, marks.width) + 0.7, (text ? 1.55 : 0.25) + (marks.shapes.length ? marks.height + 0.25 : 0.05) + (second ? SECOND : 0)];

export function arrowHead([x, y]: Point, tail: Point, size: number): Way {
  const angle = Math.atan2(y - tail[1], x - tail[0]) + Math.PI;
  const corner = (turn: number): Point => [x + size * Math.cos(angle + turn), y + size * Math.sin(angle + turn)];
  return [[x, y], corner(-0.42), corner(0.42)];
}

export function distanceToLine(point: Point, start: Point, end: Point): number {
  const product = (point[0] - start[0]) * (end[0] - start[0]) + (point[1] - start[1]) * (end[1] - start[1]);
  return distance(point, partWay(start, end, min(1, max(0, product / (distance(start, end) ** 2 || 1)))));
}

const tieBetween = (point: Point, box: Box): Line => [point, centerOf(movedInto([...point, 0, 0], grown(box, -0.4)))];

export class LinkLayout {
  private readonly said = new Set<string>();
  /** The discs and the texts. */
  private readonly obstacles: Box[];
  private lines: Line[] = [];
  private readonly crosses: Point[] = [];
  private readonly controls = new Map<string, Point[]>();

  constructor(private readonly sheet: Sheet, private readonly centers: Point[], private readonly radius: number,
    private readonly table: Table | undefined, private readonly pills: (row: number) => Pill, private readonly token: Shape[],
    private readonly groups: number[][]) {
    this.obstacles = sheet.taken.map((box) => grown(box, -0.3));
  }

  draw(links: Link[], messages: Link[], flights: Flight[], chosen: number): void {
    const ways = links.map((link) => this.line(link));
    const atHand = new Set(messages.map(({ row }) => row));
    const others = flights.filter(([source, to, row]) => !atHand.has(row) && this.centers[source] && this.centers[to]);
    const rank = ([source, to]: Flight) => Number(source !== chosen && to !== chosen);
    const spots = this.flights(others.sort((a, b) => rank(a) - rank(b)).slice(0, MOST_FLIGHTS), chosen);
    this.lines = ways.filter((_, at) => links[at]!.head).slice(0, MOST_PLAIN).flatMap(linesOf);
    this.messages(messages);
    for (const lines of [this.lines, []]) links.forEach((link, at) => this.label(link, ways[at]!, lines));
    if (spots.length <= MOST_PILLS) for (const { row, way, share, spot, ink } of spots) {
      for (const saying of this.pills(row).sayings) {
        const box = this.near(way, [share], [1.2], sizeOf(saying), this.lines);
        if (!box || saying.width > WIDEST_PILL) continue;
        this.tie(spot, box, ink);
        this.pill(row, saying, box, ink);
        break;
      }
    }
  }

  course(source: number, destination: number): [way: Way, reach: number] {
    const lost: Link = { source, destination, pen: { kind: "curve", at: [] }, head: "cross", reach: 0.6, label: null, row: -1 };
    return [this.way(source, destination, BENDS), this.upToBorder(lost).reach];
  }

  private way(source: number, destination: number, bends: number[], used?: Point[]): Way {
    const [start, end, rim, table] = [this.centers[source]!, this.centers[destination], this.radius + 0.25, this.table];
    const [[x, y], [left, top, width, height]] = [start, this.sheet.frame];
    if (destination === source || !end) {
      const inward: Point = !table ? [left + width / 2 + 0.01, top + height / 2 + 0.02] : table.is_row ? [x, top] : [left, y];
      const out = (far: number, aside = 0) => along([start, towards(start, inward, 0.5), towards(start, inward, 1)], far, aside);
      return end ? [out(0.8 * rim, 0.6 * rim), out(rim + 3.6), out(0.8 * rim, -0.6 * rim)] : [out(rim), out(rim + 1.4), out(rim + 2.8)];
    }
    const length = distance(start, end);
    let control = partWay(start, end, 0.5);
    if (!table && bends.some(Boolean)) control = this.around([start, control, end], bends, used);
    else if (table && !table.is_row) control[0] = x - min(2 * (x - left) - 2, 3.5 + 0.5 * length) / (1 + 0.4 * (used?.length ?? 0));
    else if (table && (used?.length || length > 1.5 * table.size[0])) control[1] = y - min(2 * (y - top) - 3, 2.5 + 0.33 * length);
    return [towards(start, control, rim), control, towards(end, control, rim)];
  }

  private around(line: Way, bends: number[], used?: Point[]): Point {
    const [start, , end] = line;
    const others = this.centers.length <= MOST_DISCS ? this.centers : [];
    const near = others.filter((center) => center !== start && center !== end && distanceToLine(center, start, end) < 5);
    const controls = bends.map((bend) => along(line, 0.5, bend));
    const cards = used ? this.sheet.written : [];
    let [best, leastCost] = [controls[0]!, Infinity];
    for (const control of controls) {
      const lines = linesOf([start, control, end]);
      if (!isInside(around(along([start, control, end], 0.5), 0.4, 0.4), this.sheet.frame) ||
        near.some((center) => lines.some((line) => distanceToLine(center, ...line) <= this.radius + 0.15))) continue;
      let cost = 0;
      if (cards.some((card) => lines.some((line) => crosses(line, card)))) cost += 2;
      if (used?.some((other) => distance(control, other) < 1)) cost += 1;
      if (cost === 0) return control;
      if (cost < leastCost) [best, leastCost] = [control, cost];
    }
    return best;
  }

  private line(link: Link): Way {
    const { pen, head, source, destination } = link;
    const pair = `${min(source, destination)} ${max(source, destination)}`;
    const used = this.controls.get(pair) ?? [];
    const way = this.way(source, destination, BENDS, head ? used : undefined);
    if (head) this.controls.set(pair, [...used, way[1]]);
    const reach = source === destination ? 1 : link.reach;
    const [tip, control] = [along(way, reach), partWay(way[0], way[1], reach)];
    const size = min(head === "solid" ? 1.1 : 0.75, 0.5 + 0.5 * distance(control, tip));
    const shapes: Shape[] = [{ ...pen, at: [...way[0], ...control, ...(head === "solid" ? towards(tip, control, 0.6 * size) : tip)] }];
    if (head === "open") shapes.unshift({ ...shapes[0]!, ink: "surface", dash: "" });
    if (reach < 1) shapes.push({ ...pen, at: [...tip, ...partWay(way[1], way[2], reach), ...way[2]], width: 0.1, opacity: 0.35 });
    const [[x, y], left, right] = arrowHead(tip, control, size);
    const at = [...left, x, y, ...right];
    if (head === "cross" && this.crosses.every((other) => distance(tip, other) > CROSS)) {
      this.crosses.push(tip);
      for (const down of [0.5, -0.5]) shapes.push({ kind: "line", at: [x - 0.5, y - down, x + 0.5, y + down], ink: pen.ink, width: 0.28 });
    } else if (head && head !== "cross")
      shapes.push(head === "solid" ? { kind: "polygon", at, fill: pen.ink } : { kind: "line", at, ink: pen.ink, width: 0.17 });
    this.sheet.back.push({ shapes });
    if (head) this.sheet.taken.push(around(towards(tip, control, 0.2), 1.2, 1.2));
    return way;
  }

  private near(way: Way, shares: number[], gaps: number[], [width, height]: Point, lines: Line[]): Box | null {
    const own = linesOf(way).map(String);
    const others = lines.filter((line) => !own.includes(String(line)));
    const middle = partWay(way[0], way[2], 0.5);
    const outer = distance(along(way, 0.5, 1), middle) < distance(along(way, 0.5, -1), middle) - 0.1 ? -1 : 1;
    for (const gap of gaps) for (const share of shares) for (const side of [outer, -outer]) {
      const [on, off] = [along(way, share), along(way, share, 1)];
      const [across, down] = [abs(off[0] - on[0]), abs(off[1] - on[1])];
      const [reach, covered] = [(across * width + down * height) / 2, down * width + across * height];
      if (gap < 0 && (isBent(way) || covered > 1.8 * share * distance(way[0], way[2]) - 3.5)) continue;
      const box = movedInto(around(gap < 0 ? on : along(way, share, side * (reach + gap)), width, height), this.sheet.frame);
      if (this.sheet.isFree(box, gap < 0 ? others : lines)) return box;
    }
    return null;
  }

  private apart(points: Point[], size: Point, shifts: number[], lines: Line[], ink: string): Box | null {
    const [{ sheet, table }, reach] = [this, size[0] / 2 + 1];
    const asides = !table ? [0, reach, -reach] : table.is_row ? [0] : [-reach, 0];
    for (const point of points) for (const shift of shifts) for (const aside of asides) {
      const box = movedInto(around([point[0] + aside, point[1] + shift], ...size), sheet.frame);
      if (!sheet.isFree(box, lines) || !this.isClear(tieBetween(point, box))) continue;
      this.tie(point, box, ink);
      return box;
    }
    return null;
  }

  private tie(point: Point, box: Box, ink: string): void {
    const line = tieBetween(point, box);
    if (this.isClear(line)) this.sheet.back.push({ shapes: [{ kind: "line", at: line.flat(), ink, width: 0.07 }] });
  }

  private isClear(line: Line): boolean {
    return !this.obstacles.some((box) => crosses(line, box));
  }

  private label({ label, reach }: Link, way: Way, lines: Line[]): void {
    const text = label?.shapes.map((shape) => shape.text).join("") ?? "";
    if (!label || this.said.has(text)) return;
    const box = this.near(way, reach < 1 ? [reach, 0.78, 0.4] : [0.5, 0.35, 0.65], [0.2, 0.8, -1], [label.width, label.height], lines);
    if (!box) return;
    this.said.add(text);
    this.sheet.write([label], box);
  }

  private upToBorder(link: Link): Link {
    const { source, destination, head } = link;
    if (head !== "cross" || !areApart(this.groups, source, destination)) return link;
    const way = this.way(source, destination, BENDS, []);
    for (let part = 2; part < PARTS; part++) {
      const aways = this.centers.map((center) => distance(along(way, (part + 0.5) / PARTS), center));
      if (areApart(this.groups, source, aways.indexOf(min(...aways)))) return { ...link, reach: part / PARTS };
    }
    return link;
  }

  private messages(given: Link[]): void {
    const links = given.map((link) => this.upToBorder(link));
    const ways = links.map((link) => this.line(link));
    if (ways.length <= (this.table ? MOST_PLAIN : MOST_PILLS)) this.lines.push(...ways.flatMap(linesOf));
    const said = new Set<Pill>();
    links.forEach((link, at) => {
      const [{ row, reach }, way] = [link, ways[at]!];
      const [pill, share] = [this.pills(row), 0.55 * reach];
      if (pill.holds && reach < 1) {
        const box = around(along(way, share), 1.3, 1.3);
        this.sheet.back.push({ shapes: this.token, at: along(way, share), box, row, start: way[0] });
        this.sheet.taken.push(box);
      }
      for (const lines of this.table ? [this.lines] : [this.lines, []]) this.label(link, way, lines);
      if (said.has(pill) || said.size >= MOST_PILLS) return;
      said.add(pill);
      this.say(link, way, share);
    });
  }

  private say({ row, pen }: Link, way: Way, share: number): void {
    const sayings = this.pills(row).sayings.filter(({ width }) => this.table || width <= WIDEST_PILL);
    const isColumn = this.table && !this.table.is_row;
    const shares = isColumn ? [] : [share, share - 0.15, share + 0.15];
    const points = this.table ? [along(way, share)] : [along(way, share), along(way, share / 2)];
    const nearest = isColumn ? [CLOSE, FAR] : [this.table ? ABOVE : CLOSE];
    const tries: [number[], Line[]][] = [...nearest.map((shifts): [number[], Line[]] => [shifts, this.lines]), [FAR, []]];
    const uncut = sayings.filter(({ text }) => isColumn && !text.endsWith("…"));
    for (const ways of [uncut, sayings.slice(uncut.length)]) for (const [shifts, lines] of tries) for (const saying of ways) {
      const box = this.near(way, shares, GAPS, sizeOf(saying), lines) ?? this.apart(points, sizeOf(saying), shifts, lines, pen.ink!);
      if (box) return this.pill(row, saying, box, pen.ink!, way[0]);
    }
    const { whole, taken } = this.sheet;
    for (const saying of this.pills(row).sayings) {
      const box = movedInto([Infinity, Infinity, ...sizeOf(saying)], whole);
      if (box[2] > whole[2] || taken.some((other) => overlaps(box, other))) continue;
      this.tie(along(way, share), box, pen.ink!);
      return this.pill(row, saying, box, pen.ink!, way[0]);
    }
  }

  private pill(row: number, { text, marks, second }: Saying, box: Box, ink: string, source?: Point): void {
    const [[x, y, width, height], isSolid] = [box, source && !marks.shapes.length];
    const shapes: Shape[] = [
      { kind: "box", at: [0, 0, width, height, 0.4], ink, fill: isSolid ? ink : "surface" },
      ...(second ? [text, second] : [text]).map((text, line): Shape =>
        ({ kind: "text", at: [width / 2, 0.8 + line * SECOND], ink: isSolid ? "on_color" : ink, text, bold: !!source, anchor: "middle" })),
      ...marks.shapes.map((shape) => ({ ...shape, at: shape.at.map((number, at) =>
        at > 1 && ["box", "disc"].includes(shape.kind) ? number : number + (at % 2 ? height - marks.height - 0.25 : (width - marks.width) / 2)) })),
    ];
    const start = source && partWay([x, y], [source[0] - width / 2, source[1] - height / 2], 0.7);
    this.sheet.front.push({ shapes, at: [x, y], box, row, start });
    this.sheet.taken.push(grown(box, 0.2));
  }

  private flights(flights: Flight[], chosen: number) {
    const [sheet, aside, isPlain] = [this.sheet, this.table ? 0 : 0.6, flights.length <= MOST_PLAIN];
    const before = new Map<string, number>();
    return flights.map(([source, destination, row]) => {
      const [ends, ink, way] = [`${source} ${destination}`, `device ${source}`, this.way(source, destination, isPlain ? BENDS : [0])];
      const rank = before.get(ends) ?? 0;
      const isClear = isPlain || chosen === source || chosen === destination;
      if (!rank && isBent(way) && isClear) sheet.back.push({ shapes: [{ kind: "curve", at: way.flat(), ink: "lane", width: 0.07 }] });
      before.set(ends, rank + 1);
      const share = 0.08 + 0.34 / (1 + rank / 3);
      const spot = along(way, share, aside);
      const head = arrowHead(towards(spot, along(way, share + 0.02, aside), 0.5), spot, 1).flat();
      const opacity = isClear ? 1 : 0.3;
      const box = around(spot, 0.9, 0.9);
      sheet.back.push(this.pills(row).holds ? { shapes: this.token, at: spot, box, row } :
        { shapes: [{ kind: "polygon", at: head, fill: ink, opacity }], box, row });
      if (flights.length <= MOST_PILLS) sheet.taken.push(box);
      return { row, way, share, spot, ink };
    });
  }
}
