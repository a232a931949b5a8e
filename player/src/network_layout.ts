/** Puts the board of a step into a frame. `emulators/visualization/network/layout.py` explains it. */

import type { Board, Pill, Rows, Table, Tile } from "./board";
import type { RunningTimer } from "./description";
import type { Shape } from "./drawing";
import { type Flight, LinkLayout } from "./link_layout";
import { arranged, beside, linesOf, MOST_DISCS, RIM, sidesOf } from "./placing";
import { regionsOf } from "./regions";
import { putScore } from "./score_tile";
import { abs, around, type Box, centerOf, distance, grown, LEADING, type Line, LINE, max, min, movedInto, type Piece, type Point, Sheet } from "./sheet";
import { ringOf } from "./timer_rings";

const [FEW, WHOLE, EDGE, PANEL, WIDE_PANEL, LARGE, PILL] = [6, 3, 0.3, 3.9, 14, 39, 1.9];
const [ABOVE_ROW, MOST_AIR, DIVIDER, HEAL, NEARER, WIDEST_GUTTER] = [2.6, 4, 1.9, 3.6, 0.5, 23];
const TALL_CARD = 3;
const ZERO: Tile = { width: 2.2, height: 1.2, shapes: [{ kind: "text", at: [1.1, 0.6], ink: "muted", text: "id 0", anchor: "middle" }] };

export function emOf(width: number, height: number, least: number): number {
  return max(Math.round(least), Math.floor(Math.sqrt(16 * min(width / 34, height / 30))));
}

export class NetworkPicture {
  readonly links: LinkLayout;
  readonly centers: Point[];
  readonly sheet: Sheet;
  radius: number;
  private readonly divider: number;
  private readonly radii = new Map<number, number>();
  private readonly front: number[];
  private panel: Box = [0, 0, 0, 0];
  private ring: number[] = [];

  constructor(private readonly board: Board, size: Point, flights: Flight[], pills: (row: number) => Pill, rows: number,
    selected: number, together: boolean) {
    this.front = [...new Set([selected, ...board.front])].filter((index) => board.cards[index]);
    const sheet = (this.sheet = new Sheet(grown([0, 0, ...size], -EDGE)));
    if (board.score) putScore(sheet, board.score);
    this.trees();
    const table = board.tables.find((table) => this.spare(table) + (board.partition ? 0 : this.roomOfNotes) >= 0);
    this.divider = table ? this.dividerOf(table) : 0;
    if (table && this.spare(table) < (this.divider ? DIVIDER : 0)) sheet.frame = [sheet.frame[0], sheet.frame[1], sheet.frame[2], sheet.frame[3] + LINE];
    else this.notes(size[1] - EDGE - LINE, !table || table.rests.some((ways) => ways.length));
    this.radius = board.stage.radius;
    this.centers = table ? this.inLine(table) : this.spread();
    this.ground(table);
    this.discs(selected);
    if (table) this.strips(table);
    else this.cards();
    const chosen = this.front[0] ?? -1;
    this.links = new LinkLayout(sheet, this.centers, this.radius, table, pills, board.stage.token, board.stage.groups);
    this.links.draw([...new Set([...board.stage.cuts, ...board.links, ...(board.routes[chosen] ?? [])])],
      (together && board.together.length ? board.together : board.messages).map((link) => ({ ...link, row: rows + link.row })), flights, chosen);
  }

  /** Return the rings of timers at a time. */
  rings(timers: RunningTimer[], time: number): Piece[] {
    return timers.map((timer) => ({ shapes: ringOf(timer, time, this.radii.get(timer.device) ?? this.radius), at: this.centers[timer.device] }))
      .filter(({ shapes }) => shapes.length);
  }

  private notes(y: number, isFolded: boolean): void {
    const { sheet, board } = this;
    let x = EDGE + 0.2;
    if (board.partition && !this.divider) {
      this.namePartition(board.partition, x, y + LINE / 2);
      x += board.partition.width + 1;
    }
    for (const note of [...board.legend, ...board.notes, ...(isFolded ? board.hints : [])]) {
      if (x + note.width > EDGE + sheet.frame[2]) continue;
      sheet.put(note, x, y);
      x += note.width + 1;
    }
  }

  private namePartition(name: Tile, x: number, middle: number): void {
    this.sheet.put({ ...name, shapes: [{ kind: "box", at: [-0.3, 0, name.width + 0.6, LINE, 0.3], fill: "surface" }, ...name.shapes] }, x, middle - LINE / 2);
  }

  private dividerOf(table: Table): number {
    const { order, groups: [first] } = this.board.stage;
    if (table.is_row || !first || this.spare(table) + this.roomOfNotes < DIVIDER) return 0;
    return first.every((device, at) => order[at] === device) ? first.length : 0;
  }

  private ground(table: Table | undefined): void {
    const { sheet, centers, board: { stage: { groups, channels, order } } } = this;
    if (groups.length) sheet.back.unshift({ shapes: regionsOf(groups, centers, sheet.frame) });
    for (const { source, destination, pen } of channels) {
      if (!table || (table.is_row && abs(order.indexOf(source) - order.indexOf(destination)) === 1))
        sheet.back.push({ shapes: [{ ...pen, kind: "line", at: [...centers[source]!, ...centers[destination]!] }], link: [source, destination] });
    }
  }

  private get roomOfNotes(): number {
    return this.board.trees.length ? 0 : LINE;
  }

  private trees(): void {
    const { sheet, board } = this;
    const [left, top, width] = sheet.frame;
    let height = sheet.frame[3] - LINE;
    const tree = board.trees.find((tree) => tree.width <= width && tree.height <= 0.3 * height);
    if (tree) {
      height -= tree.height + 0.3;
      sheet.put(tree, left, top + height + 0.3);
    }
    sheet.frame = [left, top, width, height - 0.1];
  }

  private spare({ size: [wide, high], strips, legend, is_row, pitch }: Table): number {
    const [[, , width, height], disc] = [this.sheet.frame, 2 * this.board.stage.radius];
    if (is_row) return legend.width + strips.length * wide <= width ? height - ABOVE_ROW - disc - high : -Infinity;
    return wide + disc + 3 <= width ? height - LINE - strips.length * pitch : -Infinity;
  }

  private inLine(table: Table): Point[] {
    const [{ sheet, radius, board: { partition, stage: { order } } }, { strips, legend, band }] = [this, table];
    const [[left, , width], [wide, high], count, gap] = [sheet.frame, table.size, strips.length, this.divider ? DIVIDER : 0];
    const spare = this.spare(table) - gap;
    let [, top, , height] = sheet.frame;
    if (spare >= PANEL + 2 * PILL) {
      height -= PANEL;
      this.panel = [left, top + height, width, PANEL];
    }
    if (table.is_row) {
      const x = left + (width - legend.width - count * wide) / 2;
      const y = top + min(0.42 * height, height - high - radius - 0.5);
      sheet.put(legend, x, y + radius + 0.5);
      return strips.map((_, index) => [x + legend.width + (order.indexOf(index) + 0.5) * wide, y]);
    }
    if (spare >= PILL) [top, height] = [top + PILL, height - PILL];
    const pitch = min(table.pitch + MOST_AIR, (height - LINE - gap) / count);
    const whole = LINE + gap + count * pitch;
    const [x, centers] = [left + min(width - wide, WIDEST_GUTTER), [] as Point[]];
    let y = top + (height - whole) / 2;
    if (band.length) sheet.back.push({ shapes: [{ kind: "box", at: [x + band[0]!, y, band[1]!, whole, 0.3], fill: "bad", opacity: 0.13 }] });
    sheet.put(legend, x, y);
    y += LINE;
    order.forEach((index, rank) => {
      if (gap && rank === this.divider && partition) {
        this.namePartition(partition, min(x, left + width - partition.width - HEAL - 0.8), y + gap / 2);
        y += gap;
      }
      this.radii.set(index, min(radius, max(table.radius, pitch / 2 - RIM - 0.15)));
      centers[index] = [x - radius - 0.6, y + pitch / 2];
      y += pitch;
    });
    return centers;
  }

  private spread(): Point[] {
    const { sheet, board: { stage } } = this;
    const [left, top, width, height] = sheet.frame;
    if (!stage.room.length && width > 0.9 * height) {
      const wide = width > LARGE ? 12.8 : min(8.2, width / 3);
      [this.panel, sheet.frame] = [[left + width - wide, top, wide, height], [left, top, width - wide - 0.3, height]];
    } else if (!stage.room.length)
      [this.panel, sheet.frame] = [[left, top + height - 2 * PANEL, width, 2 * PANEL], [left, top, width, height - 2 * PANEL]];
    const [centers, radius, ring] = arranged(stage, sheet.frame);
    [this.radius, this.ring] = [radius, ring];
    return centers;
  }

  private disc(index: number): Shape[] {
    const { acting, front, cards } = this.board;
    return acting.length && index === front[0] ? acting : cards[index]!.disc;
  }

  private discs(selected: number): void {
    const { sheet, board: { cards, stage } } = this, isWhole = this.radius === stage.radius;
    cards.forEach(({ ink }, device) => {
      const [at, radius] = [this.centers[device]!, this.radii.get(device) ?? this.radius];
      const box = around(at, 2 * radius, 2 * radius);
      sheet.front.push({ shapes: isWhole ? scaled(this.disc(device), radius / stage.radius) : [{ kind: "disc", at: [0, 0, radius], fill: ink }], at, box, device });
      if (cards.length <= MOST_DISCS) sheet.taken.push(grown(box, RIM));
      if (device === selected || (!isWhole && this.front.includes(device)))
        sheet.front.push({ shapes: [{ kind: "disc", at: [0, 0, radius + 0.45], ink: "text" }], at });
    });
  }

  private strips({ size: [wide, high], strips, rests, is_row }: Table): void {
    const away = this.radius + 0.5;
    this.centers.forEach(([x, y], index) => {
      const [left, top] = is_row ? [x - wide / 2, y + away] : [x + away + 0.1, y - high / 2];
      for (const spot of strips[index]!) this.sheet.front.push({ shapes: spot.tile.shapes, at: [left + spot.x, top + spot.y], owner: index });
      this.sheet.taken.push([left, top, wide, high]);
    });
    this.enlarge(this.front.filter((index) => rests[index]!.length), (index) => rests[index]!);
  }

  private cards(): void {
    const { sheet, board: { cards, stage } } = this;
    const front = stage.room.length ? this.front : [];
    if (this.radius === stage.radius) {
      const [sides] = sidesOf(stage, this.centers, sheet.frame, this.ring);
      const lines = linesOf(stage, this.centers, this.ring);
      const isLarge = stage.room.length && sheet.frame[2] > LARGE;
      for (const index of new Set([...front, ...cards.keys()])) {
        const ways = cards[index]![front.includes(index) ? "front" : "back"];
        const atHome = !front.includes(index) && cards.length > FEW ? ways : ways.slice(0, WHOLE);
        this.card(index, ways, isLarge ? [...cards[index]!.front.slice(0, 2), ...atHome] : atHome, sides[index]!, lines);
      }
    }
    if (!stage.room.length) this.enlarge(this.front, (index) => (cards[index]!.front.length ? cards[index]!.front : [[]]));
    const [x = 0, y = 0, radius] = this.ring;
    if (!radius) return;
    sheet.back.push({ shapes: [{ kind: "disc", at: this.ring, ink: "lane", width: 0.14 },
      { kind: "line", at: [x, y - radius - 0.35, x, y - radius + 0.35], ink: "muted" }] });
    const box = [1, -1, 2.5].map((down) => around([x, y - radius + down], 2.2, 1.2)).find((box) => sheet.isFree(box));
    if (box) sheet.put(ZERO, box[0], box[1]);
  }

  private card(index: number, ways: Rows[], atHome: Rows[], sides: Point[], lines: Line[]): void {
    const center = this.centers[index]!;
    const put = (rows: Rows, side: Point, avoided: Line[] = [], rivals: Point[] = []) => {
      const height = rows.reduce((sum, row) => sum + (row.height + LEADING), 0) - LEADING;
      const box = beside(center, this.radius, side, [max(...rows.map((row) => row.width)), height], this.sheet.frame);
      if (rivals.some((other) => gapBetween(other, box) <= gapBetween(center, box) + NEARER) || !this.sheet.isFree(box, avoided)) return false;
      const share = (center[0] - box[0]) / (box[2] || 1);
      this.sheet.write(rows, box, share < 0.4 ? 0 : share > 0.6 ? 1 : 0.5, index);
      return true;
    };
    const isTall = (ways[0]?.length ?? 0) >= TALL_CARD && !this.front.includes(index);
    const shortened = isTall ? ways.slice(WHOLE, WHOLE + 2) : [];
    const onAnySide = (atOwnSide: Rows[], elsewhere: Rows[], avoided: Line[], rivals: Point[]) =>
      sides.some((side, at) => (at ? elsewhere : atOwnSide).some((rows) => put(rows, side, avoided, rivals)));
    const whole = (rivals: Point[]) => onAnySide(atHome.slice(0, WHOLE), ways.slice(0, WHOLE), lines, rivals) ||
      onAnySide(shortened, shortened, lines, rivals) || onAnySide(atHome, ways.slice(0, WHOLE), [], rivals);
    const others = this.centers.filter((other) => other !== center);
    if ((others.length < FEW && whole(others)) || whole([])) return;
    ways.slice(WHOLE).some((rows) => sides.some((side) => put(rows, side)));
  }

  private enlarge(devices: number[], ways: (index: number) => Rows[]): void {
    const { sheet, board } = this;
    let [left, top, width, height] = this.panel;
    const size = 2 * (board.stage.radius + RIM);
    const [indent, drop] = width > WIDE_PANEL ? [size + 0.5, 0.4] : [0.5, size];
    for (const index of devices) {
      const fit = ways(index).map((rows) => flow(rows, width - indent - 0.3)).find(([, high]) => max(size, drop + high + 0.45) <= height + 0.01);
      if (!fit) return;
      const high = max(size, drop + fit[1] + 0.45);
      sheet.back.push({ shapes: [{ kind: "box", at: [left, top, width, high, 0.5], ink: "lane", width: 0.07 }] });
      sheet.front.push({ shapes: this.disc(index), at: [left + 0.2 + size / 2, top + size / 2] });
      for (const [row, x, y] of fit[0]) sheet.put(row, left + indent + x, top + drop + y, index);
      sheet.taken.push([left, top, width, high]);
      [top, height] = [top + high + 0.4, height - high - 0.4];
    }
  }
}

const gapBetween = (point: Point, box: Box) => distance(point, centerOf(movedInto([...point, 0, 0], box)));

/** Return a disc that is a share as large, with letters of the usual size. */
export function scaled(shapes: Shape[], share: number): Shape[] {
  return share === 1 ? shapes : shapes.map((shape) => ({ ...shape, at: shape.at.map((at) => share * at), size: 1 }));
}

function flow(rows: Rows, width: number): [[Tile, number, number][], number] {
  const placed: [Tile, number, number][] = [];
  let [x, y, bottom] = [0, 0, 0];
  for (const row of rows) {
    if (x && (width < WIDE_PANEL || x + row.width > width)) [x, y] = [0, bottom + LEADING];
    placed.push([row, x, y]);
    [x, bottom] = [x + row.width + 0.8, max(bottom, y + row.height)];
  }
  return [placed, rows.every((row) => row.width <= width) ? bottom : Infinity];
}
