/** The description of a run. `emulators/visualization/description.py` and `story.py` explain each field. */

import type { Board, Pill } from "./board";
import type { Partition } from "./partitions";

export const NOBODY = -1;

export interface Part { text: string; device: number; is_message: boolean }
export type Sentence = Part[];
export interface Cell { text: string; caption: string }
export interface Mark {
  kind: string; name: string; text: string; numbers: number[]; cells: Cell[];
  bold: boolean; changed: boolean; new: number[]; skipped: number; is_set: boolean;
  newly_final: number; replaced: string;
}
export interface StateLine { depth: number; name: string; text: string; is_function: boolean }
export interface Change { line: number; before: string }
export interface Place { file: string; line: number }

export interface DeviceView {
  index: number; label: string; name: string; flags: string[]; condition: string; marks: Mark[];
  state: StateLine[]; place: Place | null; changed: Change[]; changes: string[]; related: number[];
  text: string; color: string; shape: string; legend: string;
}

export interface Network { places: [number, number][]; edges: [number, number][] | null; splits: number[][][]; ring: number[] }

export interface EventRow {
  row: number; kind: string; time: number; device: number | null; step: number; text: string; line: number;
  message: number; source: number | null; destination: number | null; type: string; marks: Mark[]; operation: string;
  begins_step?: boolean; by_person?: boolean;
}

export interface Arrow {
  message: number; source: number; destination: number; start: number; origin: number;
  fate: "flying" | "received" | "lost" | "nobody"; end: number | null; group: number;
}

export interface Span { kind: string; device: number | null; start: number; end: number | null; text: string; partition: Partition; lanes: number[] }

export interface RunningTimer { device: number; began: number; due: number }
export interface RequestView { device: number; name: string; words: string; fields: string[]; values: string[]; of_client: boolean }

export interface Light { name: string; title: string; holds: boolean | null; text: string; step: number; outcome?: string }
export interface Label { text: string; tone: string; step: number }

export interface Focus {
  rows: number[]; lanes: number[]; guilty: number[]; decisive: number; folded: string; notes: [number, string][];
}

export interface Printed { step: number; device: number; text: string }

export interface Failure {
  title: string; sentence: Sentence; step: number; devices: number[]; focus: Focus | null; waits: [number, number][];
  heading: string; beyond?: string; printed?: Printed[];
}

export interface Broadcast { sentence: Sentence; rows: number[] }
export interface KeyMoment { sentence: Sentence; step: number }
export interface Score { points: number; most: number; reason: string; tone: string }
export interface Block { name: string; parent: string; height: number; miner: number; holders: number[] }

export interface Step {
  number: number; rows: number; event: number; actor: number; sentence: Sentence; detail: string; above: Sentence;
  devices: DeviceView[]; network: Network; lights: Light[]; is_rule: boolean; changes_mark: boolean;
  is_inner: boolean; broadcast: Broadcast | null; blocks: Block[]; failure: Failure | null; is_focused: boolean;
  tone: "" | "good" | "bad" | "open"; is_end: boolean; left_out: string; verdict: string; score: Score | null; batch?: number[];
  time?: number; timers?: RunningTimer[]; is_live?: boolean; clients?: number[]; key_moment?: KeyMoment | null;
}

export interface Excerpt { file: string; first: number; lines: string[] }
export interface Caption { step: number; text: string; answer: string }

export interface Story {
  title: string; about: string; steps: Step[]; rows: EventRow[]; start: number; arrows: Arrow[];
  words: string[]; pasts: number[][]; sources: Excerpt[]; captions: Caption[];
  spans: Span[]; times: string[]; unfolded: number[][]; others: string[]; boards: Board[]; pills: (Pill | null)[]; partitions: Span[];
  labels: Label[][][]; headed: Step | null; positions: number[];
}
