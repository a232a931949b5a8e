/**
 * The parts of the network picture that Python draws in advance, because they do not depend on the size of the page.
 * `emulators/views/visualization/network/board.py` and its imports define the format. Lengths are in em.
 */

import type { Shape } from "./drawing";
import type { Point, Size } from "./geometry";

/** A small finished drawing, with its upper left corner at the origin. */
export interface Tile {
  width: number;
  height: number;
  shapes: Shape[];
}

export interface PlacedTile {
  tile: Tile;
  x: number;
  y: number;
}

/** One way to show the annotations of a device, with a tile for each line. */
export type CardVariant = Tile[];

/** A device's disc, and the annotations beside it. The variants are ordered from the fullest to the shortest. */
export interface Card {
  disc: Shape[];
  ink: string;
  /** The variants for a device in the foreground: one that is selected, acts, or is involved in the failure. */
  front: CardVariant[];
  /** The variants for any other device. */
  back: CardVariant[];
}

/** The annotations of all devices, aligned as a table. */
export interface Table {
  /** The headings. */
  legend: Tile;
  /** The size of the strip that holds one device's annotations. */
  size: Size;
  /** The content of each device's strip. */
  strips: PlacedTile[][];
  /** The highlighted part of all strips, if any. */
  band: [left: number, width: number] | [];
  /** The minimum distance from one device to the next. */
  pitch: number;
  /** The minimum radius of the discs. */
  radius: number;
  /** A penalty for what the table leaves out. */
  folded: number;
}

/** A line between two devices: a channel, a pointer or a message. */
export interface Link {
  source: number;
  destination: number;
  /** The style of the line, as a shape without coordinates. */
  pen: Shape;
  /** `solid`, `open`, `cross` for a lost message, or empty. */
  head: string;
  /** The share of the way at which the head is drawn. */
  reach: number;
  label: Tile | null;
  /** The row of a message, relative to the step's number of rows. */
  row: number;
}

/** One way to write the content of a message. */
export interface PillVariant {
  text: string;
  /** The second line of text, if any. */
  second: string;
  /** The width of the text. */
  width: number;
  /** The annotations of the message. */
  marks: Tile;
}

/** The rounded label of a message. */
export interface Pill {
  /** The variants, from the longest to the shortest. */
  sayings: PillVariant[];
  /** Whether the message carries a token. */
  holds: boolean;
  is_copy?: boolean;
}

/** The parts of a board that seldom change. */
export interface Stage {
  /** The pairs of devices between which messages are likely to travel, whatever the partition. */
  paths?: [source: number, destination: number][];
  /** The position of each device. Coordinates range from -0.5 to 0.5, or from 0 to 1 if there is a ring. */
  places: Point[];
  /** The radius of a device's disc. */
  radius: number;
  channels: Link[];
  /** The usual size of a card. Empty if there are too many devices for cards. */
  room: Size | [];
  /** The devices that stand on a ring of addresses. */
  ring: number[];
  /** The symbol of a token. */
  token: Shape[];
  /** The groups of the partition that is in force. */
  groups: number[][];
  cuts: Link[];
}

/** The table whose rows continue as the lanes of the space-time diagram. */
export interface LaneBoard {
  discs: Shape[][];
  radius: number;
  /** Alternative tables of different sizes. */
  tables: Table[];
  groups: number[][];
  legend: Tile | null;
  score: Tile | null;
  /** The width to reserve for the score of a game, or 0. */
  least_width: number;
  /** The devices that have crashed or are switched off. */
  down: number[];
}

/** The network at a step. */
export interface Board {
  stage: Stage;
  cards: Card[];
  /** The device that acts, followed by those involved in the failure. */
  front: number[];
  /** The disc of the device that acts, if one does. */
  acting: Shape[];
  /** The messages of this step. */
  messages: Link[];
  /** The messages of the whole broadcast that this step belongs to. */
  together: Link[];
  /** Links that are always drawn. */
  links: Link[];
  /** For each device, links that are drawn only while it is selected or acts. */
  routes: Link[][];
  /** Alternative tables. The first that fits is shown. */
  tables: Table[];
  /** Alternative drawings of a blockchain's tree of blocks. The first that fits is shown. */
  trees: Tile[];
  score: Tile | null;
  /** The name of the partition that is in force. */
  partition: Tile | null;
  /** The legend, the notes and the hints share the bottom line. Hints appear only with cards. */
  legend: Tile[];
  notes: Tile[];
  hints: Tile[];
  /** What the devices of a crowd have in common. The first variant that fits is shown. */
  summaries: Tile[][];
  lane_board?: LaneBoard | null;
}

/** Return whether there are too many devices for each of them to have a card. */
export function isCrowd(stage: Stage): boolean {
  return stage.room.length === 0;
}
