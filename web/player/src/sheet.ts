/**
 * Collects the pieces of the network picture during layout, and tracks which areas they occupy. Lengths are in em.
 * The Python counterpart is `emulators/views/visualization/network/layout_canvas.py`.
 */

import type { Tile } from "./board";
import type { Shape } from "./drawing";
import { type Box, crosses, growBox, isInside, overlaps, type Point, type Segment } from "./geometry";

export const TEXT_LINE_HEIGHT = 1.4;
/** The vertical gap between the lines of a card. */
export const LINE_GAP = 0.15;
/** How far a box may stick out of the frame because of rounding. */
const FRAME_TOLERANCE = 0.01;
const LINE_CLEARANCE = 0.15;

/** Shapes that belong together, and what they stand for. */
export interface Piece {
  shapes: Shape[];
  /** The origin of the shapes' coordinates, if it is not that of the picture. */
  at?: Point;
  /** The area in which a click hits the piece. */
  box?: Box;
  /** The device whose disc this is. */
  device?: number;
  /** The ends of the channel that this is. */
  link?: [number, number];
  /** The row of the message that this is. */
  row?: number;
  /** Where the piece comes from, if it slides into place. */
  start?: Point;
  /** The device whose annotations this shows. */
  owner?: number;
}

/** Where the devices of a picture stand, and how large their discs are. */
export interface DeviceDiscs {
  readonly centers: Point[];
  readonly radius: number;
}

export class Sheet {
  readonly background: Piece[] = [];
  readonly foreground: Piece[] = [];
  /** The areas that nothing else may cover. */
  readonly occupiedBoxes: Box[] = [];
  /** The areas of cards and labels, which arrows try to avoid. */
  readonly textBoxes: Box[] = [];
  /** The area that is left for the devices. It shrinks as other things are put along the edges. */
  frame: Box;

  constructor(readonly bounds: Box) {
    this.frame = bounds;
  }

  isOccupied(box: Box): boolean {
    return this.occupiedBoxes.some((other) => overlaps(box, other));
  }

  /** Return whether a box lies inside the frame, covers nothing, and keeps clear of some lines. */
  isFree(box: Box, avoidedLines: Segment[] = []): boolean {
    if (!isInside(box, growBox(this.frame, FRAME_TOLERANCE)) || this.isOccupied(box)) return false;
    const paddedBox = growBox(box, LINE_CLEARANCE);
    return !avoidedLines.some((line) => crosses(line, paddedBox));
  }

  addToBackground(...shapes: Shape[]): void {
    this.background.push({ shapes });
  }

  /** Put a tile with its upper left corner at a point. `owner` is the device whose annotations it shows, if any. */
  putTile({ shapes, width, height }: Tile, x: number, y: number, owner?: number): void {
    this.foreground.push({ shapes, at: [x, y], owner });
    this.occupiedBoxes.push([x, y, width, height]);
  }

  /**
   * Stack tiles in a box, each on an opaque background. `alignment` is 0 for flush left, 0.5 for centered and 1 for
   * flush right. `owner` is the device whose annotations they show, if any.
   */
  stackTiles(tiles: Tile[], box: Box, alignment = 0, owner?: number): void {
    const [left, top, boxWidth, boxHeight] = box;
    let y = top;
    for (const { shapes, width, height } of tiles) {
      const background: Shape = { kind: "box", at: [0, 0, width, height + LINE_GAP, 0.3], fill: "surface" };
      const x = left + alignment * (boxWidth - width);
      this.foreground.push({ shapes: [background, ...shapes], at: [x, y], owner });
      y += height + LINE_GAP;
    }
    this.textBoxes.push(box);
    const marginX = 0.5;
    const marginY = 0.2;
    this.occupiedBoxes.push([left - marginX, top - marginY, boxWidth + 2 * marginX, boxHeight + 2 * marginY]);
  }
}

/** Scale the shapes of a device's disc. If the size changes, its text gets the usual font size. */
export function scaleDisc(shapes: Shape[], factor: number): Shape[] {
  if (factor === 1) return shapes;
  return shapes.map((shape) => ({ ...shape, at: shape.at.map((length) => factor * length), size: 1 }));
}

/** Draw the tinted band behind the column of a table that is involved in a failure. */
export function drawFailureBand(box: Box): Shape {
  return { kind: "box", at: [...box, 0.3], fill: "bad", opacity: 0.13 };
}
