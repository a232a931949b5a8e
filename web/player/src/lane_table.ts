/**
 * Lays out the table whose rows continue as the lanes of the space-time diagram. It shows no messages, because the
 * diagram beside it does. The Python counterpart is `emulators/views/visualization/network/lane_table.py`.
 */

import type { LaneBoard, Table } from "./board";
import { clamp, pairwise } from "./collections";
import { drawPartitionBorder } from "./drawing";
import { type Box, createSquareAround, type Point } from "./geometry";
import { areSeparated, drawGroupBand, findGroup, isInAnyGroup } from "./partitions";
import { type DeviceDiscs, drawFailureBand, scaleDisc, Sheet } from "./sheet";

/** The space on both sides of a disc, for its timer ring and its badges. */
const DISC_PADDING = 0.75;
const HEADINGS_TOP = 0.15;
const ROWS_TOP = 1.8;
const MARGIN = 0.2;
const MIN_ROW_GAP = 0.15;
/** The extra gap between rows that makes them comfortable to read. */
const COMFORTABLE_ROW_GAP = 0.35;
/** The most space above the middle of the first row, and below that of the last one. */
const MAX_OUTER_SPACE = 3.2;
const MAX_PITCH = 12;
const LEGEND_HEIGHT = 1.7;
const SCORE_HEIGHT = 3.2;

/** Font sizes in pixels. The font grows only as far as the card stays `MIN_CARD_WIDTH` by `MIN_CARD_HEIGHT` em. */
const USUAL_FONT_SIZE = 16;
const MAX_FONT_SIZE = 26;
const MIN_CARD_WIDTH = 61;
const MIN_CARD_HEIGHT = 23;
/** The share of the card's width that a table may take: at the usual font size, and at a larger one. */
const MAX_WIDTH_SHARE = 0.52;
const MAX_ENLARGED_WIDTH_SHARE = 0.44;
/** This is less than the penalty for leaving anything out, but still a reason to choose a smaller font. */
const CRAMPED_PENALTY = 0.5;

/** One of the tables of a board, with its font size in pixels. */
export interface FittedTable {
  board: LaneBoard;
  table: Table;
  em: number;
}

function measureDiscColumn(board: LaneBoard): number {
  return 2 * (board.radius + DISC_PADDING);
}

/** Return the width of a table in em, including the discs. */
export function measureTableWidth(board: LaneBoard, table: Table): number {
  const [stripWidth] = table.size;
  return Math.max(measureDiscColumn(board) + stripWidth, board.least_width + 4 * MARGIN);
}

/** Return the minimum height of a table in em, without its legend. */
function measureTableHeight(board: LaneBoard, table: Table): number {
  const scoreHeight = board.least_width > 0 ? SCORE_HEIGHT : 0;
  return ROWS_TOP + board.discs.length * (table.pitch + MIN_ROW_GAP) + scoreHeight + MARGIN;
}

/**
 * Choose the table that leaves out the least, and the largest font size at which it fits into a card.
 * The size of the card is in pixels. Return null if no table fits.
 */
export function fitTable(board: LaneBoard, cardWidth: number, cardHeight: number): FittedTable | null {
  const generousFontSize = Math.floor(Math.min(cardWidth / MIN_CARD_WIDTH, cardHeight / MIN_CARD_HEIGHT));
  const legendHeight = board.legend ? LEGEND_HEIGHT : 0;
  const comfortableSpareHeight = board.discs.length * COMFORTABLE_ROW_GAP + legendHeight;
  let bestFit: FittedTable | null = null;
  let bestPenalty = Infinity;
  for (let em = clamp(generousFontSize, USUAL_FONT_SIZE, MAX_FONT_SIZE); em >= USUAL_FONT_SIZE; em--) {
    const widthShare = em > USUAL_FONT_SIZE ? MAX_ENLARGED_WIDTH_SHARE : MAX_WIDTH_SHARE;
    const maxWidth = cardWidth / em * widthShare;
    for (const table of board.tables) {
      const spareHeight = cardHeight / em - measureTableHeight(board, table);
      if (measureTableWidth(board, table) > maxWidth || spareHeight < 0) continue;
      const isCramped = spareHeight < comfortableSpareHeight;
      const penalty = isCramped ? table.folded + CRAMPED_PENALTY : table.folded;
      if (penalty < bestPenalty) {
        bestFit = { board, table, em };
        bestPenalty = penalty;
      }
    }
  }
  return bestFit;
}

export class LaneTable implements DeviceDiscs {
  readonly sheet: Sheet;
  readonly centers: Point[];
  readonly radius: number;
  private readonly width: number;
  /** The x at which the annotations start, after the discs. */
  private readonly stripLeft: number;
  /** The distance from one row to the next. */
  private readonly pitch: number;

  /** `height` is in em. The row of the selected device gets a frame. */
  constructor(
    private readonly board: LaneBoard,
    private readonly table: Table,
    height: number,
    selectedDevice: number,
  ) {
    const { discs } = board;
    this.width = measureTableWidth(board, table);
    this.stripLeft = measureDiscColumn(board);
    this.sheet = new Sheet([0, 0, this.width, height]);

    const rowsHeight = this.putFooter(height) - ROWS_TOP;
    const outerSpace = Math.min(rowsHeight / discs.length / 2, MAX_OUTER_SPACE);
    const gapCount = discs.length - 1;
    this.pitch = gapCount > 0 ? Math.min(MAX_PITCH, (rowsHeight - 2 * outerSpace) / gapCount) : MAX_PITCH;
    const firstRowY = ROWS_TOP + outerSpace;
    const x = this.stripLeft / 2;
    this.centers = discs.map((_, device) => [x, firstRowY + device * this.pitch]);
    this.radius = Math.min(board.radius, Math.max(table.radius, this.pitch / 2 - 0.5));

    this.sheet.putTile(table.legend, this.stripLeft, HEADINGS_TOP);
    this.drawBand();
    this.drawPartition();
    for (const device of discs.keys()) {
      this.drawLaneStart(device);
      if (device === selectedDevice) this.drawSelectionFrame(device);
      this.putRow(device);
    }
  }

  private getRowY(device: number): number {
    const [, y] = this.centers[device]!;
    return y;
  }

  /** Put the score and the legend at the bottom, and return the y at which the rows have to end. */
  private putFooter(height: number): number {
    const { board, sheet, width } = this;
    const spareHeight = height - measureTableHeight(board, this.table);
    let bottom = height - MARGIN;
    if (board.least_width > 0) {
      bottom -= SCORE_HEIGHT;
      if (board.score) sheet.putTile(board.score, (width - board.score.width) / 2, bottom);
    }
    if (board.legend && spareHeight >= LEGEND_HEIGHT && board.legend.width + 1 <= width) {
      bottom -= LEGEND_HEIGHT;
      sheet.putTile(board.legend, DISC_PADDING, bottom + MARGIN);
    }
    return bottom;
  }

  /** Highlight the column that is involved in a failure, if there is one. */
  private drawBand(): void {
    const { band, pitch } = this.table;
    if (band.length === 0) return;
    const [left, width] = band;
    const bottom = this.getRowY(this.centers.length - 1) + pitch / 2;
    this.sheet.addToBackground(drawFailureBand([this.stripLeft + left, HEADINGS_TOP, width, bottom - HEADINGS_TOP]));
  }

  private drawPartition(): void {
    const { groups } = this.board;
    const groupedDevices = [...this.centers.keys()].filter((device) => isInAnyGroup(groups, device));
    for (const device of groupedDevices) {
      const group = findGroup(groups, device);
      this.sheet.addToBackground(drawGroupBand(group, [MARGIN, this.width], this.getRowY(device), this.pitch));
    }
    for (const [upperDevice, lowerDevice] of pairwise(groupedDevices)) {
      if (!areSeparated(groups, upperDevice, lowerDevice)) continue;
      const y = this.getRowY(upperDevice) + this.pitch / 2;
      this.sheet.addToBackground(drawPartitionBorder([MARGIN, y], [this.width, y]));
    }
  }

  /** Extend a device's lane into the part of the table that is not in use yet. A solid line says "running". */
  private drawLaneStart(device: number): void {
    const left = this.stripLeft + this.table.legend.width + 0.7;
    if (left >= this.width - 1 || this.board.down.includes(device)) return;
    const y = this.getRowY(device);
    this.sheet.addToBackground({ kind: "line", at: [left, y, this.width, y], ink: "lane", width: 0.12 });
  }

  private drawSelectionFrame(device: number): void {
    const [, stripHeight] = this.table.size;
    const contentHeight = Math.max(stripHeight, 2 * this.radius + 0.4);
    const height = Math.min(this.pitch, contentHeight + 0.7);
    const top = this.getRowY(device) - height / 2;
    const box: Box = [MARGIN, top, this.width - 2 * MARGIN, height];
    this.sheet.addToBackground({ kind: "box", at: [...box, 0.6], ink: "text", width: 0.11 });
  }

  /** Put a device's disc and its strip of annotations. */
  private putRow(device: number): void {
    const { board, table, sheet, radius } = this;
    const center = this.centers[device]!;
    const shapes = scaleDisc(board.discs[device]!, radius / board.radius);
    sheet.foreground.push({ shapes, at: center, box: createSquareAround(center, radius), device });
    const [, stripHeight] = table.size;
    const stripTop = this.getRowY(device) - stripHeight / 2;
    for (const { tile, x, y } of table.strips[device]!) sheet.putTile(tile, this.stripLeft + x, stripTop + y, device);
  }
}
