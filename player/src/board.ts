/** The network at a step, whatever its frame. `emulators/visualization/network/board.py` and its imports explain each field. */

import type { Shape } from "./drawing";

export interface Tile { width: number; height: number; shapes: Shape[] }
export type Rows = Tile[];
export interface Card { disc: Shape[]; ink: string; front: Rows[]; back: Rows[] }
export interface Spot { tile: Tile; x: number; y: number }
export interface Table {
  is_row: boolean; legend: Tile; size: [number, number]; strips: Spot[][]; rests: Rows[][]; band: number[]; pitch: number; radius: number;
  folded: number;
}

export interface Link {
  source: number; destination: number; pen: Shape; head: string; reach: number; label: Tile | null; row: number;
}

export interface Saying { text: string; width: number; marks: Tile; second: string }
export interface Pill { sayings: Saying[]; holds: boolean }
export interface Stage {
  places: [number, number][]; radius: number; channels: Link[]; room: number[]; ring: number[]; token: Shape[];
  groups: number[][]; cuts: Link[]; order: number[];
}

export interface LaneBoard {
  discs: Shape[][]; radius: number; order: number[]; tables: Table[]; groups: number[][]; is_cut: boolean;
  legend: Tile | null; score: Tile | null; least_width: number; is_focused: boolean;
}

export interface Board {
  stage: Stage; cards: Card[]; front: number[]; acting: Shape[]; messages: Link[]; together: Link[]; notes: Tile[]; links: Link[];
  routes: Link[][]; tables: Table[]; trees: Tile[]; hints: Tile[]; score: Tile | null; partition: Tile | null; legend: Tile[];
  lane_board?: LaneBoard | null;
}
