/**
 * Lays out the arrows of the space-time diagram: where each message runs, and how much it stands out.
 * diagram_arrow_shapes.ts draws them. The Python counterpart is `emulators/views/visualization/diagram/arrows.py`.
 */

import { clamp, minBy } from "./collections";
import type { Arrow, Fate } from "./description";
import type { VisibleEvents } from "./diagram_visible";
import { getDeviceColor } from "./drawing";
import { findPointAtX, interpolate, type Point, type Segment } from "./geometry";
import { areSeparated } from "./partitions";
import type { CausalRelation } from "./run";

/** How much an arrow stands out, from least to most. */
export enum Emphasis {
  None,
  /** The message contributes to the failure. */
  Involved,
  /** The current step is about the message. */
  Current,
  /** The message completes the failure. */
  Decisive,
}

/** A diagram with more arrows than this is crowded. It draws ordinary arrows as hairlines, and has fewer labels. */
export const CROWDED_ARROW_COUNT = 50;
/** Half the size of the cross at the end of a lost message. */
export const CROSS_RADIUS = 0.28;
/** The age of an arrow is the number of columns from its end to the newest column in view. */
export const OPACITY_BY_AGE = [0.75, 0.58, 0.45, 0.35];
const IN_TRANSIT_OPACITY = 0.45;
const CONCURRENT_OPACITY = 0.13;
/** The most messages in transit that are drawn although they were sent before the first column in view. */
const MAX_OVERDUE_ARROWS = 24;
const ARC_HEIGHT = 0.5;
/** How far the middle of a copy's arrow bends away from the straight line. */
const COPY_BOW = 0.9;
/** How far to the right of the original's head that of a copy stands while it is in transit. */
const COPY_TIP_SHIFT = 1;
/** How far into the newest column the arrow of a message reaches that a fault keeps on its way. */
const HELD_UP_REACH = 0.6;
/** How far an arrow stops short of a lane that it does not reach. */
const MAX_LANE_GAP = 1.1;
const MAX_STUB_WIDTH = 2;

/** An arrow as it appears at a step. */
export interface PlacedArrow {
  arrow: Arrow;
  /** The fate of the message so far. */
  fate: Fate;
  /** The ends, clipped to the area of the lanes. */
  tail: Point;
  tip: Point;
  /** Whether each end is in view, rather than clipped. */
  hasTail: boolean;
  hasTip: boolean;
  /** How far the middle lies above the straight line, for a copy or an arrow along its lane. */
  arcHeight: number;
  relation: CausalRelation;
  emphasis: Emphasis;
  opacity: number;
}

/** Return the point halfway along an arrow, which is the top of an arc. */
export function getMidpoint(arrow: PlacedArrow): Point {
  return getPointOnArrow(arrow, 0.5);
}

/** Return the point that lies a share of the way from an arrow's tail (0) to its tip (1). */
export function getPointOnArrow({ tail, tip, arcHeight }: PlacedArrow, share: number): Point {
  const [x, y] = interpolate(tail, tip, share);
  return [x, y - 4 * share * (1 - share) * arcHeight];
}

export function isUndelivered({ fate }: PlacedArrow): boolean {
  return fate === "lost" || fate === "nobody";
}

/** Return the color of the sender, or red if the message is lost or completes a failure. */
export function getArrowColor(placedArrow: PlacedArrow): string {
  const isBad = isUndelivered(placedArrow) || placedArrow.emphasis === Emphasis.Decisive;
  return isBad ? "bad" : getDeviceColor(placedArrow.arrow.source);
}

/** Return the arrows that begin or end in view or are still in transit, the oldest first. */
export function layOutArrows(visible: VisibleEvents): PlacedArrow[] {
  const emphases = assignEmphases(visible);
  const copyCounts = new Map<number, number>();
  return selectArrows(visible)
    .map((arrow) => {
      const copyNumber = arrow.origin === arrow.start ? 0 : (copyCounts.get(arrow.origin) ?? 0) + 1;
      copyCounts.set(arrow.origin, copyNumber);
      return placeArrow(visible, arrow, emphases.get(arrow.message) ?? Emphasis.None, copyNumber);
    })
    .filter((placedArrow) => placedArrow !== null);
}

/**
 * Return the arrows to draw, the oldest first. These are the arrows of the events in view, plus a limited number of
 * messages that were sent before the left edge and are still in transit.
 */
function selectArrows({ eventIndex, grid, rows }: VisibleEvents): Arrow[] {
  const { axis } = grid;
  const arrows = rows.map((row) => eventIndex.findArrow(row, axis.rowCount)).filter((arrow) => arrow !== undefined);
  if (rows.length > 0 && !grid.isFitted && !axis.isDense) {
    const arrowsInTransit = eventIndex.findArrowsInTransit(axis.rowCount);
    const overdueArrows = arrowsInTransit.filter((arrow) => grid.getEventX(arrow.origin) < grid.left);
    arrows.push(...overdueArrows.slice(0, MAX_OVERDUE_ARROWS));
  }
  return [...new Set(arrows)].sort((a, b) => a.start - b.start);
}

/** Return the emphasis of each message that stands out, by its serial number. */
function assignEmphases(visible: VisibleEvents): Map<number, Emphasis> {
  const { focus, grid, eventIndex } = visible;
  const emphases = new Map<number, Emphasis>();
  const emphasize = (rows: number[], emphasis: Emphasis) => {
    for (const row of rows) {
      if (row >= 0 && row < grid.axis.rowCount) emphases.set(eventIndex.getEvent(row).message, emphasis);
    }
  };
  // A stronger emphasis overwrites a weaker one.
  emphasize([...focus.guilty, ...visible.causes], Emphasis.Involved);
  if (!grid.isFitted) emphasize(listCurrentRows(visible), Emphasis.Current);
  emphasize([focus.decisive], Emphasis.Decisive);
  return emphases;
}

/** Return the rows that the current step is about: a fault, its broadcast, its batch, or its single event. */
function listCurrentRows({ step, options, currentRow }: VisibleEvents): number[] {
  if (currentRow !== step.event) return [currentRow];
  if (options.mergesBroadcasts && step.broadcast) return step.broadcast.rows;
  return step.batch?.length ? step.batch : [step.event];
}

/** Return how an arrow appears at the current step, or null if it is not drawn. An original is copy number 0. */
function placeArrow(visible: VisibleEvents, arrow: Arrow, emphasis: Emphasis, copyNumber: number): PlacedArrow | null {
  const { grid } = visible;
  const hasEnded = arrow.end !== null && arrow.end < grid.axis.rowCount;
  const latestRow = hasEnded ? arrow.end! : arrow.start;
  // The story knows the final fate, but until the message has ended, it is shown as in transit.
  const fate = hasEnded || arrow.fate === "nobody" ? arrow.fate : "flying";
  const isOnOneLane = staysOnOneLane(visible, arrow);
  if (isOnOneLane && emphasis === Emphasis.None && isClutter(visible, arrow, fate)) return null;

  const ends = computeEnds(visible, arrow, fate, latestRow);
  if (!ends) return null;
  const [tail, [originalTipX, tipY]] = ends;
  const [tailX, tailY] = tail;
  const tipX = originalTipX + (fate === "flying" ? copyNumber * COPY_TIP_SHIFT : 0);
  const tip: Point = [tipX, tipY];
  if (tipX <= grid.left || tailX >= grid.width) return null;

  const relation = getMessageRelation(visible, arrow, fate);
  const hasTail = tailX >= grid.left;
  const hasTip = tipX <= grid.width;
  // An arrow from before the left edge still leaves its sender's lane, and not mid-air.
  const clippedTail: Point = hasTail ? tail : [grid.left, tailY];
  const clippedTip = hasTip ? tip : findPointAtX(clippedTail, tip, grid.width);
  const arcHeight = isOnOneLane && fate === "received" ? chooseArcHeight(emphasis, grid.laneSpacing) : 0;
  return {
    arrow,
    fate,
    tail: clippedTail,
    tip: clippedTip,
    hasTail,
    hasTip,
    arcHeight: arcHeight + Math.sqrt(copyNumber) * computeCopyArcHeight(clippedTail, clippedTip),
    relation,
    emphasis,
    opacity: chooseOpacity(visible, latestRow, fate, relation, emphasis),
  };
}

/** Return the height of the arc that bends an arrow to the right, the side of what comes later. */
function computeCopyArcHeight([tailX, tailY]: Point, [tipX, tipY]: Point): number {
  const dx = Math.max(0.1, tipX - tailX);
  const dy = tipY - tailY;
  // A steep arrow needs more height for the same distance, but must not swing beyond its lanes.
  const height = Math.min(COPY_BOW * Math.hypot(dx, dy) / dx, Math.max(ARC_HEIGHT, Math.abs(dy) / 5));
  return dy < 0 ? -height : height;
}

function staysOnOneLane({ grid }: VisibleEvents, arrow: Arrow): boolean {
  return grid.findLaneY(arrow.source) === grid.findLaneY(arrow.destination);
}

/**
 * Return whether an arrow that stays on one lane is not worth drawing. That holds for messages between the devices of
 * the shared lane, and for the copy of a broadcast that is in transit to its own sender.
 */
function isClutter(visible: VisibleEvents, arrow: Arrow, fate: Fate): boolean {
  if (arrow.source !== arrow.destination) return true;
  return fate === "flying" && isPartOfBroadcast(visible, arrow);
}

/** Return whether a message is one of several equal messages that were sent together. */
function isPartOfBroadcast({ grid, eventIndex }: VisibleEvents, arrow: Arrow): boolean {
  const isFirstOfGroup = arrow.group === arrow.start;
  if (!isFirstOfGroup) return true;
  // A lone message is also the first of its group, so check whether a second message of the group follows.
  const nextRow = arrow.start + 1;
  if (nextRow >= grid.axis.rowCount) return false;
  const nextArrow = eventIndex.findArrow(nextRow, grid.axis.rowCount);
  return nextArrow !== arrow && nextArrow?.group === arrow.group;
}

function chooseArcHeight(emphasis: Emphasis, laneSpacing: number): number {
  const height = emphasis === Emphasis.None ? ARC_HEIGHT : 2 * ARC_HEIGHT;
  return Math.min(height, 0.3 * laneSpacing);
}

/**
 * Return the tail and the tip of an arrow before clipping, or null if it has no place in the diagram.
 * `latestRow` is the row in which the message ends, or else the one in which it starts.
 */
function computeEnds(visible: VisibleEvents, arrow: Arrow, fate: Fate, latestRow: number): Segment | null {
  const tail = visible.locateOnLane(arrow.origin, arrow.source, arrow.destination);
  const target = visible.locateOnLane(latestRow, arrow.destination, arrow.source);
  if (fate === "received" && target) {
    // A message from a hidden sender comes in from the upper left.
    const [targetX, targetY] = target;
    return [tail ?? [targetX - 1.5, targetY - 1.5 * getLaneGap(visible)], target];
  }
  if (!tail) return null;
  return [tail, computeUnreceivedTip(visible, arrow, fate, tail, target)];
}

/** Return how far an arrow stops short of a lane that it does not reach. */
function getLaneGap({ grid }: VisibleEvents): number {
  return Math.min(MAX_LANE_GAP, 0.3 * grid.laneSpacing);
}

/**
 * Return the tip of an arrow that does not reach its `target`, which is null if the receiver is hidden.
 *
 * A message in transit heads for the next column and stops short of its receiver's lane. It looks the same whether it
 * will arrive there, later or never, so the diagram gives nothing away. It never ends to the left of what has already
 * happened, and one that a fault keeps on its way reaches beyond the present.
 */
function computeUnreceivedTip(
  visible: VisibleEvents,
  arrow: Arrow,
  fate: Fate,
  tail: Point,
  target: Point | null,
): Point {
  const { grid, eventIndex } = visible;
  const laneGap = getLaneGap(visible);
  const [tailX, tailY] = tail;
  // A stub reaches into view even if its tail is far beyond the left edge.
  const stubX = Math.max(tailX, grid.left) + Math.min(MAX_STUB_WIDTH, grid.axis.columnWidth / 2);
  // The receiver has no lane, so the arrow is a short stub that points down.
  if (!target) return [stubX, tailY + laneGap];
  const [targetX, targetY] = target;
  if (staysOnOneLane(visible, arrow)) return [fate === "lost" ? targetX : stubX, tailY - 0.6 * laneGap];

  const dy = targetY - tailY;
  const tipY = targetY - Math.sign(dy) * Math.min(laneGap, Math.abs(dy) / 2);
  if (fate === "lost") return findStopAtPartition(visible, arrow, tail, target) ?? [targetX, tipY];
  // Aim at the receiver's lane in the next column, and stop where that line reaches `tipY`.
  const isLate = isHeldUp(visible, arrow);
  const column = isLate ? grid.axis.visibleColumns.at(-1) ?? 0 : eventIndex.getColumn(arrow.start);
  let tipX = tailX + (grid.axis.positionToX(column + 1) - tailX) * (tipY - tailY) / dy;
  if (!grid.isFitted) tipX = Math.max(tipX, visible.latestX);
  if (isLate) tipX = Math.max(tipX, grid.axis.positionToX(column + HELD_UP_REACH));
  return [tailX >= grid.left ? tipX : Math.max(tipX, stubX), tipY];
}

/** Return whether a fault has struck a message in transit, or has paused its receiver. */
function isHeldUp({ grid: { axis }, spans, step }: VisibleEvents, arrow: Arrow): boolean {
  const { message, fault, destination, start } = arrow;
  if ((fault ?? Infinity) < axis.rowCount || step.held?.includes(message)) return true;
  return spans.some((span) => span.kind === "paused" && span.device === destination && axis.getEndRow(span) > start);
}

/**
 * Return the point at which a lost message hits the border of the partition that stopped it, or null if no partition
 * did. `tail` and `target` are where the arrow starts and where it would have arrived.
 */
function findStopAtPartition(visible: VisibleEvents, arrow: Arrow, tail: Point, target: Point): Point | null {
  const { grid } = visible;
  const lossRow = arrow.end ?? 0;
  const span = visible.partitions.find((candidate) => {
    const isInForce = candidate.start <= lossRow && lossRow < grid.axis.getEndRow(candidate);
    return isInForce && areSeparated(candidate.partition.groups, arrow.source, arrow.destination);
  });
  if (!span) return null;

  const [tailX, tailY] = tail;
  const [targetX, targetY] = target;
  const isOnTheWay = (y: number) => Math.min(tailY, targetY) < y && y < Math.max(tailY, targetY);
  const borders = grid.findPartitionBorders(span.partition).filter(isOnTheWay);
  const borderY = minBy(borders, (y) => Math.abs(y - tailY));
  if (borderY === undefined) return null;
  if (!grid.hasEnded(span)) return [targetX, borderY];
  // The cross has to lie on the border, which ends where the partition heals.
  const healX = grid.getEventX(grid.axis.getEndRow(span));
  const maxX = Math.max(tailX + 0.1, healX - CROSS_RADIUS);
  return [Math.min(targetX, maxX), borderY];
}

/** Return how a message is causally related to the current event. Only a received message can be one of its causes. */
function getMessageRelation(visible: VisibleEvents, arrow: Arrow, fate: Fate): CausalRelation {
  if (!visible.options.getRelation) return "";
  if (["selected", "future"].includes(visible.getRelation(arrow.origin))) return "future";
  const isCause = fate === "received" && ["selected", "past"].includes(visible.getRelation(arrow.end!));
  return isCause ? "past" : "concurrent";
}

/** Return the opacity of an arrow whose latest event is in `latestRow`. Ordinary arrows fade with age. */
function chooseOpacity(
  { grid, eventIndex, causes }: VisibleEvents,
  latestRow: number,
  fate: Fate,
  relation: CausalRelation,
  emphasis: Emphasis,
): number {
  if (relation === "concurrent") return CONCURRENT_OPACITY;
  if (relation !== "" || emphasis !== Emphasis.None) return 1;
  if (grid.isFitted) return OPACITY_BY_AGE[0]!;
  if (causes.length > 0) return OPACITY_BY_AGE.at(-1)!;
  if (fate === "flying") return IN_TRANSIT_OPACITY;
  const newestColumn = grid.axis.visibleColumns.at(-1) ?? 0;
  const age = newestColumn - eventIndex.getColumn(latestRow);
  return OPACITY_BY_AGE[clamp(age, 0, OPACITY_BY_AGE.length - 1)]!;
}
