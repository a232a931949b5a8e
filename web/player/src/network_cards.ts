/**
 * Places the cards with the annotations of devices: beside their discs, or enlarged in a panel.
 * The Python counterparts are `card_layout.py` and `detail_panel.py` in `emulators/views/visualization/network`.
 */

import { type Board, type CardVariant, isCrowd, type PlacedTile, type Tile } from "./board";
import { deduplicate, sum } from "./collections";
import type { Shape } from "./drawing";
import { type Box, findNearestPoint, measureDistance, type Point, type Segment, type Size } from "./geometry";
import { type Arrangement, DISC_MARGIN, listAvoidedLines, placeBesideDisc, rankSides, type Side } from "./placement";
import { LINE_GAP, type Sheet } from "./sheet";

/** A frame that is wider than this shows more annotations. */
export const LARGE_FRAME_WIDTH = 39;
/** Up to this many devices show all their annotations. */
const FEW_DEVICES = 6;
/** This many of a card's first variants are complete, and differ only in width. The later ones leave something out. */
const COMPLETE_VARIANT_COUNT = 3;
/** A card with at least this many lines is tall. */
const TALL_CARD_LINES = 3;
/** How much nearer to its own device than to any other a card should be. */
const OWNERSHIP_MARGIN = 0.5;
/** In a panel that is wider than this, the annotations stand beside the disc and beside each other. */
const WIDE_PANEL_WIDTH = 14;
const PANEL_TILE_GAP = 0.8;
const PANEL_ENTRY_GAP = 0.4;

/** One way to show a card. */
interface CardAttempt {
  tiles: CardVariant;
  side: Side;
  avoidedLines: Segment[];
}

export interface PanelEntry {
  device: number;
  variants: CardVariant[];
}

/** Return the shapes of a device's disc, which is highlighted if the device acts. */
export function getDiscShapes({ acting, front, cards }: Board, device: number): Shape[] {
  const isActing = acting.length > 0 && device === front[0];
  return isActing ? acting : cards[device]!.disc;
}

/** Puts a card beside the disc of each device. */
export class CardPlacer {
  private readonly sidesByDevice: Side[][];
  private readonly avoidedLines: Segment[];

  /** The cards of the `foregroundDevices` show more, and get the first choice of places. */
  constructor(
    private readonly sheet: Sheet,
    private readonly board: Board,
    private readonly arrangement: Arrangement,
    private readonly foregroundDevices: number[],
  ) {
    this.sidesByDevice = rankSides(board.stage, arrangement, sheet.frame).sidesByDevice;
    this.avoidedLines = listAvoidedLines(board.stage, arrangement);
  }

  placeAll(): void {
    // In a crowd, the panel shows the foreground devices instead.
    const detailedDevices = isCrowd(this.board.stage) ? [] : this.foregroundDevices;
    for (const device of deduplicate([...detailedDevices, ...this.board.cards.keys()])) {
      this.placeCard(device, detailedDevices.includes(device));
    }
  }

  /** Show as much of a device's card as has space. If not even its shortest variant fits, it is left out. */
  private placeCard(device: number, isDetailed: boolean): void {
    const card = this.board.cards[device]!;
    const variants = isDetailed ? card.front : card.back;
    const attempts = this.listPreferredAttempts(device, variants, isDetailed);
    // Among few devices, first look for a place where it is obvious whose card it is.
    const { centers } = this.arrangement;
    const otherCenters = centers.filter((_, other) => other !== device);
    if (centers.length <= FEW_DEVICES && this.placeFirstThatFits(device, attempts, otherCenters)) return;
    if (this.placeFirstThatFits(device, attempts)) return;
    for (const tiles of variants.slice(COMPLETE_VARIANT_COUNT)) {
      const attemptsOnAllSides = this.listAttempts(device, [tiles], [tiles], []);
      if (this.placeFirstThatFits(device, attemptsOnAllSides)) return;
    }
  }

  /**
   * Return the combinations of side and variant to try first for a device's card, from the best to the worst. All of
   * them show the card completely or nearly so. The combinations that avoid the lines between devices come first.
   */
  private listPreferredAttempts(device: number, variants: CardVariant[], isDetailed: boolean): CardAttempt[] {
    const { avoidedLines } = this;
    const completeVariants = variants.slice(0, COMPLETE_VARIANT_COUNT);
    const bestSideVariants = this.chooseVariantsForBestSide(device, variants, isDetailed);
    // A tall card in the background leaves out one annotation rather than covering a line. That has two widths.
    const lineCount = variants[0]?.length ?? 0;
    const canShorten = lineCount >= TALL_CARD_LINES && !this.foregroundDevices.includes(device);
    const shortenedVariants = canShorten ? variants.slice(COMPLETE_VARIANT_COUNT, COMPLETE_VARIANT_COUNT + 2) : [];
    return [
      ...this.listAttempts(device, bestSideVariants.slice(0, COMPLETE_VARIANT_COUNT), completeVariants, avoidedLines),
      ...this.listAttempts(device, shortenedVariants, shortenedVariants, avoidedLines),
      ...this.listAttempts(device, bestSideVariants, completeVariants, []),
    ];
  }

  /**
   * Return the variants of a card to try on the best side of its device, before any other side is tried. Among many
   * devices, these include the shortened variants, because a shorter card is better than one on a worse side. In a wide
   * frame, they start with the more detailed variants that are otherwise reserved for foreground devices.
   */
  private chooseVariantsForBestSide(device: number, variants: CardVariant[], isDetailed: boolean): CardVariant[] {
    const { cards, stage } = this.board;
    const canShorten = !isDetailed && cards.length > FEW_DEVICES;
    const usualVariants = canShorten ? variants : variants.slice(0, COMPLETE_VARIANT_COUNT);
    const [, , frameWidth] = this.sheet.frame;
    if (isCrowd(stage) || frameWidth <= LARGE_FRAME_WIDTH) return usualVariants;
    const detailedVariants = cards[device]!.front.slice(0, 2);
    return [...detailedVariants, ...usualVariants];
  }

  /** Combine each side of a device, from the best to the worst, with the variants to try there. */
  private listAttempts(
    device: number,
    bestSideVariants: CardVariant[],
    otherSideVariants: CardVariant[],
    avoidedLines: Segment[],
  ): CardAttempt[] {
    return this.sidesByDevice[device]!.flatMap((side, rank) => {
      const variants = rank === 0 ? bestSideVariants : otherSideVariants;
      return variants.map((tiles) => ({ tiles, side, avoidedLines }));
    });
  }

  /**
   * Place a card in the first way that fits, and return false if none does.
   * The card must be clearly nearer to its own device than to any of the `rivalCenters`.
   */
  private placeFirstThatFits(device: number, attempts: CardAttempt[], rivalCenters: Point[] = []): boolean {
    const { sheet } = this;
    const center = this.arrangement.centers[device]!;
    const disc = { center, radius: this.arrangement.radius };
    for (const { tiles, side, avoidedLines } of attempts) {
      const box = placeBesideDisc(disc, side, measureCard(tiles), sheet.frame);
      const minRivalDistance = measureDistanceToBox(center, box) + OWNERSHIP_MARGIN;
      const isUnambiguous = rivalCenters.every((rival) => measureDistanceToBox(rival, box) > minRivalDistance);
      if (isUnambiguous && sheet.isFree(box, avoidedLines)) {
        sheet.stackTiles(tiles, box, chooseAlignment(box, center), device);
        return true;
      }
    }
    return false;
  }
}

function measureCard(tiles: Tile[]): Size {
  const width = Math.max(...tiles.map((tile) => tile.width));
  const height = sum(tiles.map((tile) => tile.height + LINE_GAP)) - LINE_GAP;
  return [width, height];
}

function measureDistanceToBox(point: Point, box: Box): number {
  return measureDistance(point, findNearestPoint(box, point));
}

/** Return the alignment that makes the lines of a card hug its disc: 0 for left, 0.5 for centered, 1 for right. */
function chooseAlignment([left, , width]: Box, [discX]: Point): number {
  const discPosition = (discX - left) / (width || 1);
  if (discPosition < 0.4) return 0;
  if (discPosition > 0.6) return 1;
  return 0.5;
}

/**
 * Draw devices one below the other in a panel, each as its disc and its annotations. Each device gets the fullest
 * variant of its annotations that fits into the remaining height. Stop at the first device for which no variant fits.
 */
export function fillPanel(sheet: Sheet, board: Board, panel: Box, entries: PanelEntry[]): void {
  const [left, panelTop, width, panelHeight] = panel;
  const discSize = 2 * (board.stage.radius + DISC_MARGIN);
  const isWide = width > WIDE_PANEL_WIDTH;
  const textLeft = isWide ? discSize + 0.5 : 0.5;
  const textTop = isWide ? 0.4 : discSize;
  const measureEntry = (flow: TileFlow) => Math.max(discSize, textTop + flow.height + 0.45);

  let top = panelTop;
  let remainingHeight = panelHeight;
  for (const { device, variants } of entries) {
    const flows = variants.map((tiles) => flowTiles(tiles, width - textLeft - 0.3));
    const flow = flows.find((candidate) => measureEntry(candidate) <= remainingHeight + 0.01);
    if (!flow) return;
    const height = measureEntry(flow);
    const box: Box = [left, top, width, height];
    const discCenter: Point = [left + 0.2 + discSize / 2, top + discSize / 2];
    sheet.addToBackground({ kind: "box", at: [...box, 0.5], ink: "lane", width: 0.07 });
    sheet.foreground.push({ shapes: getDiscShapes(board, device), at: discCenter });
    for (const { tile, x, y } of flow.tiles) sheet.putTile(tile, left + textLeft + x, top + textTop + y, device);
    sheet.occupiedBoxes.push(box);
    top += height + PANEL_ENTRY_GAP;
    remainingHeight -= height + PANEL_ENTRY_GAP;
  }
}

interface TileFlow {
  tiles: PlacedTile[];
  /** Infinite if a tile is too wide, so that the flow fits nowhere. */
  height: number;
}

/** Lay out tiles like words in a paragraph. In a narrow width, each gets a line of its own. */
function flowTiles(tiles: Tile[], width: number): TileFlow {
  const placedTiles: PlacedTile[] = [];
  let x = 0;
  let y = 0;
  let height = 0;
  for (const tile of tiles) {
    if (tile.width > width) return { tiles: [], height: Infinity };
    const needsNewLine = x > 0 && (width < WIDE_PANEL_WIDTH || x + tile.width > width);
    if (needsNewLine) {
      x = 0;
      y = height + LINE_GAP;
    }
    placedTiles.push({ tile, x, y });
    x += tile.width + PANEL_TILE_GAP;
    height = Math.max(height, y + tile.height);
  }
  return { tiles: placedTiles, height };
}
