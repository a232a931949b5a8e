/** The table whose rows continue as the lanes of the diagram. `emulators/visualization/network/lane_table.py` explains it. */

import type { LaneBoard, Table } from "./board";
import type { RunningTimer } from "./description";
import { scaled } from "./network_layout";
import { around, type Box, max, min, type Piece, type Point, Sheet } from "./sheet";
import { ringOf } from "./timer_rings";

const DISC_MARGIN = 0.75;
const [HEADINGS_TOP, ROWS_TOP, EDGE] = [0.15, 1.8, 0.2];
const [ROW_AIR, COMFORTABLE_AIR] = [0.15, 0.35];
const [MOST_MARGIN, MOST_PITCH] = [3.2, 12];
const [LEGEND_HEIGHT, STRIP_HEIGHT, SCORE_HEIGHT] = [1.7, 2.6, 3.2];
const [MOST_SHARE, ENLARGED_SHARE] = [0.52, 0.44];
const [LARGEST_TYPE, CARD_WIDTH, CARD_HEIGHT] = [26, 61, 23];

/** A table, and the size of its type in pixels. */
export interface Fit { em: number; table: Table }

export function tableWidth(board: LaneBoard, table: Table): number {
  return max(2 * (board.radius + DISC_MARGIN) + table.size[0], board.least_width + 4 * EDGE);
}

function tableHeight(board: LaneBoard, table: Table): number {
  const score = board.least_width ? SCORE_HEIGHT : 0;
  return ROWS_TOP + board.order.length * (table.pitch + ROW_AIR) + score + EDGE;
}

/** Choose the size of the type and the table for a card of so many pixels, if any fits. */
export function fitTable(board: LaneBoard, width: number, height: number, wanted: number, least: number): Fit | null {
  const roomy = min(LARGEST_TYPE, Math.floor(min(width / CARD_WIDTH, height / CARD_HEIGHT)));
  const wantedHeight = board.order.length * COMFORTABLE_AIR + (board.legend ? LEGEND_HEIGHT : 0);
  let best: Fit | null = null;
  let leastFolded = Infinity;
  for (let em = max(wanted, roomy); em >= least; em--) {
    const room = width / em * (em > wanted ? ENLARGED_SHARE : MOST_SHARE);
    for (const table of board.tables) {
      const spareHeight = height / em - tableHeight(board, table);
      if (tableWidth(board, table) > room || spareHeight < 0) continue;
      const folded = table.folded + (spareHeight < wantedHeight ? 0.5 : 0);
      if (folded < leastFolded) [best, leastFolded] = [{ em, table }, folded];
    }
  }
  return best;
}

export class LaneTable {
  readonly sheet: Sheet;
  readonly centers: Point[];
  readonly radius: number;
  private readonly width: number;
  private readonly left: number;
  private readonly pitch: number;

  constructor(private readonly board: LaneBoard, private readonly table: Table, height: number, selected: number) {
    const { order } = board;
    this.width = tableWidth(board, table);
    this.left = 2 * (board.radius + DISC_MARGIN);
    this.sheet = new Sheet([0, 0, this.width, height]);
    const room = this.putFooter(height) - ROWS_TOP;
    const margin = min(room / order.length / 2, MOST_MARGIN);
    this.pitch = order.length > 1 ? min(MOST_PITCH, (room - 2 * margin) / (order.length - 1)) : MOST_PITCH;
    this.centers = board.discs.map((_, device) => [this.left / 2, ROWS_TOP + margin + order.indexOf(device) * this.pitch]);
    this.radius = min(board.radius, max(table.radius, this.pitch / 2 - 0.5));
    this.putHeadings();
    this.putPartition();
    for (const device of order) this.putRow(device, device === selected);
  }

  /** Return the rings of timers at a time. */
  rings(timers: RunningTimer[], time: number): Piece[] {
    const rings = timers.map((timer) => ({ shapes: ringOf(timer, time, this.radius), at: this.centers[timer.device] }));
    return rings.filter(({ shapes }) => shapes.length);
  }

  /** Put the score and the legend at the bottom, and return where the rows have to end. */
  private putFooter(height: number): number {
    const { board, sheet, width } = this;
    const spare = height - tableHeight(board, this.table);
    let bottom = height - EDGE;
    if (board.least_width) {
      bottom -= SCORE_HEIGHT;
      if (board.score) sheet.put(board.score, (width - board.score.width) / 2, bottom);
    }
    if (board.legend && spare >= LEGEND_HEIGHT && board.legend.width + 1 <= width) {
      bottom -= LEGEND_HEIGHT;
      sheet.put(board.legend, DISC_MARGIN, bottom + EDGE);
    }
    const hasStrip = board.is_focused && spare >= STRIP_HEIGHT + board.order.length * COMFORTABLE_AIR;
    return hasStrip ? min(bottom, height - EDGE - STRIP_HEIGHT) : bottom;
  }

  private putHeadings(): void {
    const { table, sheet } = this;
    sheet.put(table.legend, this.left, HEADINGS_TOP);
    const [left, width] = table.band;
    if (left === undefined || width === undefined) return;
    const bottom = max(...this.centers.map(([, y]) => y)) + table.pitch / 2;
    const at = [this.left + left, HEADINGS_TOP, width, bottom - HEADINGS_TOP, 0.3];
    sheet.back.push({ shapes: [{ kind: "box", at, fill: "bad", opacity: 0.13 }] });
  }

  private putPartition(): void {
    const { groups, order } = this.board;
    const sideOf = (device: number) => groups.findIndex((group) => group.includes(device));
    const grouped = order.filter((device) => sideOf(device) >= 0);
    for (const [place, upper] of grouped.slice(0, -1).entries()) {
      if (sideOf(upper) === sideOf(grouped[place + 1]!)) continue;
      const y = this.centers[upper]![1] + this.pitch / 2;
      this.sheet.back.push({ shapes: [{ kind: "line", at: [EDGE, y, this.width, y], ink: "bad", width: 0.13, dash: "dashed" }] });
    }
  }

  private rowBox(middle: number): Box {
    const content = max(this.table.size[1], 2 * this.radius + 0.4);
    const height = min(this.pitch, content + 0.7);
    return [EDGE, middle - height / 2, this.width - 2 * EDGE, height];
  }

  private putRow(device: number, isSelected: boolean): void {
    const { board, table, sheet, radius, width } = this;
    const center = this.centers[device]!;
    const y = center[1];
    const laneStart = this.left + table.legend.width + 0.7;
    if (laneStart < width - 1) sheet.back.push({ shapes: [{ kind: "line", at: [laneStart, y, width, y], ink: "lane", width: 0.12 }] });
    if (isSelected) sheet.back.push({ shapes: [{ kind: "box", at: [...this.rowBox(y), 0.6], ink: "text", width: 0.11 }] });
    const disc = scaled(board.discs[device]!, radius / board.radius);
    sheet.front.push({ shapes: disc, at: center, box: around(center, 2 * radius, 2 * radius), device });
    for (const spot of table.strips[device]!) sheet.put(spot.tile, this.left + spot.x, y - table.size[1] / 2 + spot.y, device);
  }
}
