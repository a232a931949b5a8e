/**
 * Positions the devices of a network that is not shown as a table, and ranks the sides on which their cards can stand.
 *
 * Both depend only on the stage and the frame, so nothing jumps from one step to the next. The Python counterpart is
 * `emulators/views/visualization/network/placement.py`.
 */

import { isCrowd, type Stage } from "./board";
import { clamp, deduplicate, range, sum } from "./collections";
import {
  type Box, createBoxAround, createSquareAround, crosses, findNearestPoint, getCenter, growBox, interpolate,
  measureDistance, moveInto, moveTowards, overlaps, type Point, type Segment, type Size,
} from "./geometry";
import { TEXT_LINE_HEIGHT } from "./sheet";

/** The space around a disc for its halo and its badges. */
export const DISC_MARGIN = 0.35;
/** Among more devices than this, nothing tries to avoid their discs. */
export const MAX_AVOIDED_DISCS = 100;
/** The share of the frame's height that the cards above the devices get at most. The same holds for those below. */
const MAX_CARD_SHARE = 0.24;
/** The margins for cards that are tried: at the sides in em, and at the top and bottom in card heights. */
const HORIZONTAL_MARGINS = [1, 3.5, 5.5, 7.7];
const VERTICAL_MARGINS = [0.3, 0.7, 1];
/** The devices get at least this share of the frame's width. */
const MIN_WIDTH_SHARE = 0.42;
const MAX_WIDTH_TO_HEIGHT = 1.5;
const MAX_HEIGHT_TO_WIDTH = 1.4;
/** In a low frame, the devices may take this much width even if that squashes their circle. */
const WIDTH_PER_DEVICE = 2.5;
const MAX_SEPARATION_ROUNDS = 60;
const MIN_DOT_RADIUS = 0.1;
const MAX_DOT_RADIUS = 0.5;
const CROWD_CARD_SIZE: Size = [5, TEXT_LINE_HEIGHT];

/** The quality of a card's position, where 1 is the best: off a corner of its disc, over a line, or over a neighbor. */
const DIAGONAL_QUALITY = 0.75;
const ON_LINE_QUALITY = 0.55;
const OVERLAPPING_QUALITY = 0.35;

/** The position of a card along one axis, relative to its disc. The negative of a value means the other direction. */
const CENTERED = 0;
const FLUSH_WITH_EDGE = 1;
const BEYOND_EDGE = 2;
const CLEAR_OF_CENTER = 3;

/** The position of a card relative to its disc. */
export type Side = [horizontal: number, vertical: number];

/** Among equally good sides, the earlier one wins. */
const SIDES: Side[] = [
  [BEYOND_EDGE, CENTERED],
  [-BEYOND_EDGE, CENTERED],
  [CENTERED, BEYOND_EDGE],
  [CENTERED, -BEYOND_EDGE],
  ...mirrorIntoQuadrants(FLUSH_WITH_EDGE, BEYOND_EDGE),
  ...mirrorIntoQuadrants(BEYOND_EDGE, FLUSH_WITH_EDGE),
  ...mirrorIntoQuadrants(CLEAR_OF_CENTER, BEYOND_EDGE),
];

export interface Circle {
  center: Point;
  radius: number;
}

export interface Arrangement {
  centers: Point[];
  /** The radius of the discs. It is less than that of the stage if there is only space for dots. */
  radius: number;
  /** The ring of addresses, if the network has one. */
  ring: Circle | null;
}

export interface SideRanking {
  /** For each device, all sides from the best to the worst. */
  sidesByDevice: Side[][];
  /** The product of the qualities of all best sides, between 0 and 1. */
  quality: number;
}

function mirrorIntoQuadrants(horizontal: number, vertical: number): Side[] {
  return [[horizontal, vertical], [-horizontal, vertical], [horizontal, -vertical], [-horizontal, -vertical]];
}

// Devices

/**
 * Spread the devices over a frame, as far apart as possible while leaving space for their cards. Several sizes are
 * tried. Each is scored by its area times the quality of the places that remain for the cards.
 */
export function arrangeDevices(stage: Stage, frame: Box): Arrangement {
  if (isCrowd(stage)) {
    const [, , width, height] = getAreaOfCenters(stage, frame);
    return spreadDevices(stage, frame, [width, height]);
  }
  let bestArrangement: Arrangement | undefined;
  let bestScore = -1;
  for (const size of listSpreadSizes(stage, frame)) {
    const [width, height] = size;
    const area = stage.ring.length > 0 ? Math.min(width, height) ** 2 : width * height;
    // The score is at most the area, so a smaller size cannot win.
    if (area <= bestScore + 0.01) continue;
    const arrangement = spreadDevices(stage, frame, size);
    const hasFullDiscs = arrangement.radius === stage.radius;
    const score = hasFullDiscs ? area * rankSides(stage, arrangement, frame).quality : 0;
    if (score > bestScore * 1.001) {
      bestArrangement = arrangement;
      bestScore = score;
    }
  }
  return bestArrangement!;
}

/** Return the minimum distance from the center of a disc to the edge of the frame. */
function getEdgeDistance(stage: Stage): number {
  return stage.radius + DISC_MARGIN + 0.1;
}

function getAreaOfCenters(stage: Stage, frame: Box): Box {
  return growBox(frame, -getEdgeDistance(stage));
}

/** Return the sizes over which the devices could be spread. They leave different margins for the cards. */
function listSpreadSizes(stage: Stage, frame: Box): Size[] {
  const [, , frameWidth] = frame;
  const [, , maxWidth, maxHeight] = getAreaOfCenters(stage, frame);
  const [, cardHeight] = getUsualCardSize(stage, frame);
  const sizes: Size[] = [];
  for (const horizontalMargin of HORIZONTAL_MARGINS) {
    const width = Math.min(maxWidth, Math.max(MIN_WIDTH_SHARE * frameWidth, maxWidth - 2 * horizontalMargin));
    for (const verticalMargin of VERTICAL_MARGINS) {
      const height = maxHeight - 2 * verticalMargin * cardHeight - 0.6;
      sizes.push(limitAspectRatio([width, height], stage));
    }
  }
  return sizes;
}

/** Shrink a size until it is roughly square, unless the devices stand in a row. Neither side is less than 1. */
function limitAspectRatio([rawWidth, rawHeight]: Size, stage: Stage): Size {
  const width = Math.max(1, rawWidth);
  const height = Math.max(1, rawHeight);
  if (stage.places.every(([, y]) => y === 0)) return [width, height];
  const maxWidth = Math.max(MAX_WIDTH_TO_HEIGHT * height, WIDTH_PER_DEVICE * stage.places.length);
  return [Math.min(width, maxWidth), Math.min(height, MAX_HEIGHT_TO_WIDTH * width)];
}

/** Spread the devices over an area in the middle of a frame. If their discs cannot be kept apart, they become dots. */
function spreadDevices(stage: Stage, frame: Box, maxSize: Size): Arrangement {
  const size = limitAspectRatio(maxSize, stage);
  const ring = stage.ring.length > 0 ? placeRing(stage, frame, size) : null;
  const centers = ring ? scalePlacesToRing(stage, frame, ring) : scalePlaces(stage, frame, size);
  if (centers.length <= MAX_AVOIDED_DISCS) {
    const separatedCenters = separateDiscs(centers, stage.radius, getAreaOfCenters(stage, frame));
    if (separatedCenters) return { centers: separatedCenters, radius: stage.radius, ring };
  }
  const [width, height] = size;
  const dotRadius = clamp((width + height) / (2 * centers.length), MIN_DOT_RADIUS, MAX_DOT_RADIUS);
  return { centers, radius: dotRadius, ring };
}

/** Return the largest ring within a size. In a crowd, it moves to the right to make way for the devices outside it. */
function placeRing(stage: Stage, frame: Box, [width, height]: Size): Circle {
  const outsiderCount = stage.places.length - stage.ring.length;
  const outsiderWidth = isCrowd(stage) && outsiderCount > 2 ? 2 * getEdgeDistance(stage) : 0;
  const diameter = Math.max(1, Math.min(width - outsiderWidth, height));
  const [x, y] = getCenter(frame);
  return { center: [x + outsiderWidth / 2, y], radius: diameter / 2 };
}

/** Return the centers of the devices, spread over an area of some size in the middle of a frame. */
function scalePlaces(stage: Stage, frame: Box, [width, height]: Size): Point[] {
  const [centerX, centerY] = getCenter(frame);
  return stage.places.map(([x, y]) => [centerX + x * width, centerY + y * height]);
}

/** Return the centers of the devices on a ring. Those that are not on it stand along the left edge of the frame. */
function scalePlacesToRing(stage: Stage, frame: Box, { center: [centerX, centerY], radius }: Circle): Point[] {
  const [left, top, , height] = getAreaOfCenters(stage, frame);
  const diameter = 2 * radius;
  return stage.places.map(([x, y], device) => {
    if (!stage.ring.includes(device)) return [left, top + y * height];
    return [centerX + (x - 0.5) * diameter, centerY + (y - 0.5) * diameter];
  });
}

/** Push discs apart within an area until none touch, and return their new centers. Return null if that fails. */
function separateDiscs(initialCenters: Point[], radius: number, area: Box): Point[] | null {
  const centers = [...initialCenters];
  const minDistance = 2 * radius + 0.2;
  const pushAway = (point: Point, origin: Point) =>
    findNearestPoint(area, moveTowards(origin, point, 0.53 * minDistance));
  for (let round = 0; round < MAX_SEPARATION_ROUNDS; round++) {
    let hasMoved = false;
    for (let i = 0; i < centers.length; i++) {
      for (let j = i + 1; j < centers.length; j++) {
        if (measureDistance(centers[i]!, centers[j]!) >= minDistance) continue;
        // A tiny nudge gives discs at the same point a direction to move in.
        const [x, y] = centers[j]!;
        const nudgedCenter: Point = [x + 0.01, y + 0.003 * (j % 5)];
        const midpoint = interpolate(centers[i]!, nudgedCenter, 0.5);
        centers[i] = pushAway(centers[i]!, midpoint);
        centers[j] = pushAway(nudgedCenter, midpoint);
        hasMoved = true;
      }
    }
    if (!hasMoved) return centers;
  }
  return null;
}

// Cards

/** Return the box of a card on one side of a disc, moved into the frame. */
export function placeBesideDisc(disc: Circle, [horizontal, vertical]: Side, [width, height]: Size, frame: Box): Box {
  const [discX, discY] = disc.center;
  const x = discX + Math.sign(horizontal) * computeCardDistance(Math.abs(horizontal), width, disc.radius);
  const y = discY + Math.sign(vertical) * computeCardDistance(Math.abs(vertical), height, disc.radius);
  return moveInto(createBoxAround([x, y], width, height), frame);
}

/** Return the distance along one axis between the center of a disc and that of a card in some position beside it. */
function computeCardDistance(position: number, cardLength: number, discRadius: number): number {
  switch (position) {
    case FLUSH_WITH_EDGE:
      return Math.max(0, cardLength / 2 - 0.6 * discRadius);
    case BEYOND_EDGE:
      return discRadius + DISC_MARGIN + 0.3 + cardLength / 2;
    case CLEAR_OF_CENTER:
      return 0.5 + cardLength / 2;
    default:
      return 0;
  }
}

/** Return the size to reserve for a card. In a low frame it is lower, down to a single line. */
function getUsualCardSize({ radius, room }: Stage, [, , , frameHeight]: Box): Size {
  const [width, height] = room.length === 0 ? CROWD_CARD_SIZE : room;
  const maxHeight = MAX_CARD_SHARE * frameHeight - radius - DISC_MARGIN - 0.2;
  return [width, clamp(height, TEXT_LINE_HEIGHT, maxHeight)];
}

/** Return the lines that cards should not cover, because messages are likely to travel along them. */
export function listAvoidedLines(stage: Stage, { centers, ring }: Arrangement): Segment[] {
  if (ring) return listSpokes(stage, centers, ring);
  return isCrowd(stage) ? [] : listChannelLines(stage, centers);
}

/** Return lines from the middle of a ring to points all around it, and to the devices outside it. */
function listSpokes(stage: Stage, centers: Point[], { center, radius }: Circle): Segment[] {
  const [x, y] = center;
  const spokesPerRadian = 3;
  const angles = range(0, Math.ceil(2 * Math.PI * spokesPerRadian)).map((index) => index / spokesPerRadian);
  const rimPoints = angles.map((angle): Point => [x + radius * Math.sin(angle), y + radius * Math.cos(angle)]);
  const outsiders = centers.filter((_, device) => !stage.ring.includes(device));
  return [...rimPoints, ...outsiders].map((end) => [center, end]);
}

function listChannelLines({ paths = [] }: Stage, centers: Point[]): Segment[] {
  return paths.map(([source, destination]) => [centers[source]!, centers[destination]!]);
}

/**
 * For each device, order the sides of its disc by how well a card of the usual size fits there. The first side is the
 * best one that overlaps neither a disc nor the card of an earlier device, if there is such a side. Also return the
 * quality of the whole arrangement, which is the product of the qualities of the first sides.
 */
export function rankSides(stage: Stage, arrangement: Arrangement, frame: Box): SideRanking {
  const { centers } = arrangement;
  const cardSize = getUsualCardSize(stage, frame);
  const avoidedLines = listAvoidedLines(stage, arrangement);
  const occupiedBoxes = centers.map((center) => createSquareAround(center, stage.radius + DISC_MARGIN));
  const sidesByDevice: Side[][] = [];
  let totalQuality = 1;
  for (const center of centers) {
    const candidates = SIDES.map((side) => {
      const box = placeBesideDisc({ center, radius: stage.radius }, side, cardSize, frame);
      const quality = rateSide(side, box, avoidedLines);
      return { side, box, quality, crowding: measureCrowding(center, side, centers) };
    });
    candidates.sort((a, b) => b.quality - a.quality || a.crowding - b.crowding);
    const freeCandidate = candidates.find(({ box }) => !occupiedBoxes.some((other) => overlaps(box, other)));
    const best = freeCandidate ?? candidates[0]!;
    totalQuality *= freeCandidate?.quality ?? OVERLAPPING_QUALITY;
    occupiedBoxes.push(best.box);
    sidesByDevice.push(deduplicate([best, ...candidates]).map(({ side }) => side));
  }
  return { sidesByDevice, quality: totalQuality };
}

/** Return the quality of a side on which a card has the given box. The best is 1. */
function rateSide([horizontal]: Side, cardBox: Box, avoidedLines: Segment[]): number {
  if (avoidedLines.some((line) => crosses(line, cardBox))) return ON_LINE_QUALITY;
  return Math.abs(horizontal) === CLEAR_OF_CENTER ? DIAGONAL_QUALITY : 1;
}

/**
 * Return how close the devices are to one side of the disc at `center`; lower is better.
 * The result is rounded, so that symmetric sides tie in spite of rounding errors.
 */
function measureCrowding(center: Point, [horizontal, vertical]: Side, allCenters: Point[]): number {
  const [x, y] = center;
  const probe = moveTowards(center, [x + horizontal, y + vertical], 2);
  const closeness = sum(allCenters.map((other) => 1 / (1 + measureDistance(probe, other))));
  const offCenterPenalty = horizontal === CENTERED || vertical === CENTERED ? 0 : 0.005;
  return Math.floor(1000 * (closeness + offCenterPenalty));
}
