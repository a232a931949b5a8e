/**
 * Fits the board of a step into a frame, so that nothing covers a text. Lengths are in em.
 *
 * The devices stand in a table if the board has one that fits, and otherwise they are spread over the frame.
 * `layout.py` and `table_layout.py` in `emulators/views/visualization/network` do the same for the window, and
 * tests/network.test.ts checks that the two pictures agree shape by shape.
 */

import { type Board, isCrowd, type Pill, type Table, type Tile } from "./board";
import { deduplicate } from "./collections";
import { NOBODY } from "./description";
import type { Shape } from "./drawing";
import { type Box, createBoxAround, createSquareAround, growBox, type Point, type Size } from "./geometry";
import { LinkLayout, type MessageInTransit } from "./link_layout";
import { LinkRouter } from "./link_routing";
import { CardPlacer, fillPanel, getDiscShapes, LARGE_FRAME_WIDTH } from "./network_cards";
import { type Arrangement, arrangeDevices, type Circle, DISC_MARGIN, MAX_AVOIDED_DISCS } from "./placement";
import { drawRegions } from "./regions";
import { type DeviceDiscs, drawFailureBand, scaleDisc, Sheet, TEXT_LINE_HEIGHT } from "./sheet";

const PICTURE_MARGIN = 0.3;
const NOTE_GAP = 1;
/** The share of the height that a tree of blocks may take. */
const MAX_TREE_SHARE = 0.3;
/** The height of the panel below a crowd. */
const PANEL_HEIGHT = 7.8;
const LARGE_SIDE_PANEL_WIDTH = 12.8;
const SIDE_PANEL_GAP = 0.6;
const SUMMARY_WIDTH = 10.8;
/** The summary of a crowd leaves a part of the panel to single devices, unless the panel is low. */
const SUMMARY_HEIGHT_SHARE = 0.6;
const MIN_SUMMARY_HEIGHT = 13;
/** The height to keep free above a column for the label of a message. */
const PILL_HEIGHT = 1.9;
/** The gap between a disc and its strip of a table. */
const STRIP_GAP = 0.6;
/** The most extra space between two devices of a column. */
const MAX_EXTRA_PITCH = 4;
/** The width in front of a column, for arcs and messages. */
const MIN_ARC_WIDTH = 3;
const MAX_GUTTER_WIDTH = 23;
const RING_ORIGIN_LABEL: Tile = {
  width: 2.2,
  height: 1.2,
  shapes: [{ kind: "text", at: [1.1, 0.6], ink: "muted", text: "id 0", anchor: "middle" }],
};

export interface NetworkOptions {
  messagesInTransit: MessageInTransit[];
  /** Return the label of the message in a row. */
  getPill: (row: number) => Pill;
  /** The number of events so far. The rows of the board's messages are relative to it. */
  rowCount: number;
  selectedDevice: number;
  /** Whether a broadcast counts as a single step. */
  mergesBroadcasts: boolean;
}

export class NetworkPicture implements DeviceDiscs {
  readonly sheet: Sheet;
  readonly centers: Point[];
  /** The radius of the discs as they are drawn. */
  radius: number;
  readonly router: LinkRouter;
  /** The selected device, the one that acts, and those involved in the failure, in this order. */
  private readonly foregroundDevices: number[];
  private readonly table: Table | undefined;
  /** The area in which the foreground devices are shown enlarged. */
  private panel: Box = [0, 0, 0, 0];

  constructor(private readonly board: Board, [width, height]: Size, options: NetworkOptions) {
    const { stage } = board;
    this.sheet = new Sheet(growBox([0, 0, width, height], -PICTURE_MARGIN));
    this.radius = stage.radius;
    this.foregroundDevices = deduplicate([options.selectedDevice, ...board.front]).filter(
      (device) => device in board.cards,
    );
    if (board.score) this.putScore(board.score);
    this.putBlockTree();
    this.table = board.tables.find((table) => this.canFitTable(table));
    this.layOutBottomLine(height - PICTURE_MARGIN - TEXT_LINE_HEIGHT);

    const arrangement = this.table ? this.arrangeInTable(this.table) : this.arrangeFreely();
    this.centers = arrangement.centers;
    this.drawPartitionRegions();
    this.drawChannels();
    this.drawDiscs(options.selectedDevice, arrangement.radius < stage.radius);
    if (this.table) this.putTableStrips(this.table);
    else this.putCards(arrangement);
    if (arrangement.ring) this.drawRing(arrangement.ring);

    this.router = new LinkRouter(this.sheet, arrangement, this.table !== undefined, stage.groups);
    this.drawLinks(options);
  }

  // The edges of the frame

  /** Put the score of a game at the top, and shrink the frame accordingly. */
  private putScore(score: Tile): void {
    const [left, top, width, height] = this.sheet.frame;
    this.sheet.putTile(score, left + (width - score.width) / 2, top);
    this.sheet.frame = [left, top + score.height, width, height - score.height];
  }

  /** Shrink the frame by the bottom line. Above that line, put the tree of blocks if the board has one that fits. */
  private putBlockTree(): void {
    const [left, top, width, fullHeight] = this.sheet.frame;
    let height = fullHeight - TEXT_LINE_HEIGHT;
    const tree = this.board.trees.find((tile) => tile.width <= width && tile.height <= MAX_TREE_SHARE * height);
    if (tree) {
      const gap = 0.3;
      height -= tree.height + gap;
      this.sheet.putTile(tree, left, top + height + gap);
    }
    this.sheet.frame = [left, top, width, height - 0.1];
  }

  /**
   * Decide what the bottom line of the picture is used for. If the table is short of height, the frame grows to include
   * that line. Otherwise, the line shows the notes. `y` is the top of the line.
   */
  private layOutBottomLine(y: number): void {
    const { table, sheet } = this;
    if (table && this.measureSpareHeight(table) < 0) {
      const [left, top, width, height] = sheet.frame;
      sheet.frame = [left, top, width, height + TEXT_LINE_HEIGHT];
    } else {
      this.putNotes(y);
    }
  }

  /** Put the name of the partition and as many notes as fit side by side, with their tops at `y`. */
  private putNotes(y: number): void {
    const { sheet, board, table } = this;
    let x = PICTURE_MARGIN + 0.2;
    if (board.partition) {
      sheet.putTile(board.partition, x, y);
      x += board.partition.width + NOTE_GAP;
    }
    const notes = [...board.legend, ...board.notes];
    if (!table) notes.push(...board.hints);
    const [frameLeft, , frameWidth] = sheet.frame;
    for (const note of notes) {
      if (x + note.width > frameLeft + frameWidth) continue;
      sheet.putTile(note, x, y);
      x += note.width + NOTE_GAP;
    }
  }

  // Devices in a table

  /** The height that a table gains by taking over the bottom line. It cannot if a tree of blocks lies in between. */
  private get reclaimableHeight(): number {
    return this.board.trees.length > 0 ? 0 : TEXT_LINE_HEIGHT;
  }

  /** Return whether a table fits, if necessary in place of the notes. The name of a partition is never given up. */
  private canFitTable(table: Table): boolean {
    const extraHeight = this.board.partition ? 0 : this.reclaimableHeight;
    return this.measureSpareHeight(table) + extraHeight >= 0;
  }

  /** Return how much of the frame's height a table leaves free. It is negative if the table is too high or too wide. */
  private measureSpareHeight(table: Table): number {
    const [, , frameWidth, frameHeight] = this.sheet.frame;
    const [stripWidth] = table.size;
    const deviceCount = table.strips.length;
    const discSize = 2 * this.board.stage.radius;
    if (stripWidth + discSize + MIN_ARC_WIDTH > frameWidth) return -Infinity;
    return frameHeight - TEXT_LINE_HEIGHT - deviceCount * table.pitch;
  }

  /** Put the headings of a table, shrink the discs to fit, and position them. Spare height is left for a message. */
  private arrangeInTable(table: Table): Arrangement {
    const { sheet } = this;
    const { radius } = this.board.stage;
    const [left, frameTop, width, frameHeight] = sheet.frame;
    const pillHeight = this.measureSpareHeight(table) >= PILL_HEIGHT ? PILL_HEIGHT : 0;
    const top = frameTop + pillHeight;
    const height = frameHeight - pillHeight;
    const [stripWidth] = table.size;
    const maxPitch = (height - TEXT_LINE_HEIGHT) / table.strips.length;
    const pitch = Math.min(table.pitch + MAX_EXTRA_PITCH, maxPitch);
    const tableHeight = TEXT_LINE_HEIGHT + table.strips.length * pitch;
    const tableLeft = left + Math.min(width - stripWidth, MAX_GUTTER_WIDTH);
    const tableTop = top + (height - tableHeight) / 2;
    this.radius = Math.min(radius, Math.max(table.radius, pitch / 2 - DISC_MARGIN - 0.15));
    if (table.band.length !== 0) {
      const [bandLeft, bandWidth] = table.band;
      sheet.addToBackground(drawFailureBand([tableLeft + bandLeft, tableTop, bandWidth, tableHeight]));
    }
    sheet.putTile(table.legend, tableLeft, tableTop);

    const x = tableLeft - radius - STRIP_GAP;
    const centers = table.strips.map((_, device): Point => [x, tableTop + TEXT_LINE_HEIGHT + (device + 0.5) * pitch]);
    return { centers, radius, ring: null };
  }

  /** Put each device's strip, which holds its annotations, beside its disc. */
  private putTableStrips(table: Table): void {
    const { sheet, board } = this;
    const [width, height] = table.size;
    for (const [device, [centerX, centerY]] of this.centers.entries()) {
      const left = centerX + board.stage.radius + STRIP_GAP;
      const top = centerY - height / 2;
      for (const { tile, x, y } of table.strips[device]!) {
        sheet.foreground.push({ shapes: tile.shapes, at: [left + x, top + y], owner: device });
      }
      sheet.occupiedBoxes.push([left, top, width, height]);
    }
  }

  // Devices spread over the frame

  private arrangeFreely(): Arrangement {
    const { stage } = this.board;
    if (isCrowd(stage)) this.reservePanelForCrowd();
    const arrangement = arrangeDevices(stage, this.sheet.frame);
    this.radius = arrangement.radius;
    return arrangement;
  }

  /** Split a panel off the frame: from its right side if it is wide, and else from its bottom. */
  private reservePanelForCrowd(): void {
    const [left, top, width, height] = this.sheet.frame;
    if (width > 0.9 * height) {
      const panelWidth = width > LARGE_FRAME_WIDTH ? LARGE_SIDE_PANEL_WIDTH : Math.min(SUMMARY_WIDTH, width / 2);
      this.panel = [left + width - panelWidth, top, panelWidth, height];
      this.sheet.frame = [left, top, width - panelWidth - SIDE_PANEL_GAP, height];
    } else {
      this.panel = [left, top + height - PANEL_HEIGHT, width, PANEL_HEIGHT];
      this.sheet.frame = [left, top, width, height - PANEL_HEIGHT];
    }
  }

  /** Put the cards beside the discs, unless those are mere dots. In a crowd, the panel shows the foreground devices. */
  private putCards(arrangement: Arrangement): void {
    const { sheet, board, foregroundDevices } = this;
    const hasFullDiscs = arrangement.radius === board.stage.radius;
    if (hasFullDiscs) new CardPlacer(sheet, board, arrangement, foregroundDevices).placeAll();
    if (!isCrowd(board.stage)) return;
    const entries = foregroundDevices.map((device) => {
      const { front } = board.cards[device]!;
      // A device without annotations gets one empty variant, so that the panel still shows its disc.
      return { device, variants: front.length > 0 ? front : [[]] };
    });
    fillPanel(sheet, board, this.putSummary(), entries);
  }

  /** Put the summary of a crowd into the corner of the panel, and return the rest of that. */
  private putSummary(): Box {
    const [left, top, width, height] = this.panel;
    const maxHeight = Math.min(height, Math.max(MIN_SUMMARY_HEIGHT, SUMMARY_HEIGHT_SHARE * height));
    const entries = this.board.summaries.find((tiles) => tiles.reduce((sum, tile) => sum + tile.height, 0) <= maxHeight);
    if (!entries || width < SUMMARY_WIDTH) return this.panel;
    let y = top;
    for (const entry of entries) {
      this.sheet.putTile(entry, left, y);
      y += entry.height;
    }
    if (width > LARGE_SIDE_PANEL_WIDTH) return [left + SUMMARY_WIDTH, top, width - SUMMARY_WIDTH, height];
    return [left, y, width, top + height - y];
  }

  /** Draw the ring of addresses, with a tick and a label at its top, where address 0 is. */
  private drawRing({ center: [x, y], radius }: Circle): void {
    const { sheet } = this;
    const top = y - radius;
    sheet.addToBackground(
      { kind: "disc", at: [x, y, radius], ink: "lane", width: 0.14 },
      { kind: "line", at: [x, top - 0.35, x, top + 0.35], ink: "muted" },
    );
    for (const labelY of [top + 1, top - 1, top + 2.5]) {
      const box = createBoxAround([x, labelY], RING_ORIGIN_LABEL.width, RING_ORIGIN_LABEL.height);
      if (!sheet.isFree(box)) continue;
      const [labelLeft, labelTop] = box;
      sheet.putTile(RING_ORIGIN_LABEL, labelLeft, labelTop);
      return;
    }
  }

  // Both arrangements

  private drawPartitionRegions(): void {
    const { groups } = this.board.stage;
    if (groups.length === 0) return;
    const { areas, borders } = drawRegions(groups, this.centers, this.sheet.frame);
    this.sheet.background.unshift({ shapes: [...areas, ...borders] });
  }

  /** Draw the channels. A table shows none. */
  private drawChannels(): void {
    const { table, centers } = this;
    if (table) return;
    for (const { source, destination, pen } of this.board.stage.channels) {
      const line: Shape = { ...pen, kind: "line", at: [...centers[source]!, ...centers[destination]!] };
      this.sheet.background.push({ shapes: [line], link: [source, destination] });
    }
  }

  /** Draw the devices, as discs or as mere dots. A circle marks the selected one, and any dot in the foreground. */
  private drawDiscs(selectedDevice: number, asDots: boolean): void {
    const { sheet, board, radius } = this;
    for (const [device, { ink }] of board.cards.entries()) {
      const center = this.centers[device]!;
      const box = createSquareAround(center, radius);
      const dot: Shape = { kind: "disc", at: [0, 0, radius], fill: ink };
      const shapes = asDots ? [dot] : scaleDisc(getDiscShapes(board, device), radius / board.stage.radius);
      sheet.foreground.push({ shapes, at: center, box, device });
      if (board.cards.length <= MAX_AVOIDED_DISCS) sheet.occupiedBoxes.push(growBox(box, DISC_MARGIN));
      const isCircled = device === selectedDevice || (asDots && this.foregroundDevices.includes(device));
      if (isCircled) {
        sheet.foreground.push({ shapes: [{ kind: "disc", at: [0, 0, radius + 0.45], ink: "text" }], at: center });
      }
    }
  }

  private drawLinks({ messagesInTransit, getPill, rowCount, mergesBroadcasts }: NetworkOptions): void {
    const { board } = this;
    const mainDevice = this.foregroundDevices[0] ?? NOBODY;
    const routes = this.foregroundDevices.map((device) => board.routes[device]).find((route) => route?.length) ?? [];
    const links = deduplicate([...board.stage.cuts, ...board.links, ...routes]);
    const boardMessages = mergesBroadcasts && board.together.length > 0 ? board.together : board.messages;
    const currentMessages = boardMessages.map((message) => ({ ...message, row: rowCount + message.row }));
    const layout = new LinkLayout(this.sheet, this.router, getPill, board.stage.token);
    layout.drawAll({ links, currentMessages, messagesInTransit, mainDevice });
  }
}
