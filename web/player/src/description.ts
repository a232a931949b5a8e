/**
 * The description of a run that Python embeds in the page, as far as the player reads it.
 * `emulators/views/visualization/description.py` and `story.py` define the format.
 *
 * Three kinds of numbers locate something in a run:
 * - A *row* is the index of an event in `Story.rows`.
 * - A *step number* is what the user sees. Step 0 is the beginning of the run, and its end is a step too.
 * - A *step index* is the position of a step in `Story.steps`. It differs from the step number if the story has only a
 *   part of a long run.
 */

import type { Board, Pill } from "./board";
import type { Partition } from "./partitions";

/** Takes the place of a device's index where there is no device. */
export const NOBODY = -1;

/** A part of a sentence, in the color of a device. The name of a message has that color as its background. */
export interface SentencePart {
  text: string;
  device: number;
  is_message: boolean;
}

export type Sentence = SentencePart[];

/** Something that a device displays in the picture, such as its role or the value of a variable. */
export interface Annotation {
  kind: string;
  name: string;
  text: string;
}

/** A line in the tree of a device's state. Its children follow it, with a greater `depth`. */
export interface StateLine {
  depth: number;
  name: string;
  text: string;
  /** Whether the children are the local variables of a running function. */
  is_function: boolean;
}

/** A change of a device's state: the index of a state line, and its previous text if it had one. */
export interface StateChange {
  line: number;
  before: string;
}

export interface SourceLocation {
  file: string;
  line: number;
}

/** A device at a step. */
export interface DeviceView {
  index: number;
  /** The short text inside its disc. */
  label: string;
  /** Empty unless the program names the device. */
  name: string;
  /** Some of `inside`, `waiting`, `crashed`, `off`, `failed`, `paused`, `ended` and `liar`. */
  flags: string[];
  /** The first flag, in words. */
  condition: string;
  marks: Annotation[];
  state: StateLine[];
  /** The line of the program that the device has reached. */
  place: SourceLocation | null;
  changed: StateChange[];
  /** Explains the text that the device displays. */
  legend: string;
}

export interface Network {
  /** The channels, or null if every device reaches every other. */
  edges: [number, number][] | null;
  /** The groups of each partition that is in force. A cut link is a partition of two devices. */
  splits: number[][][];
}

/** An event of the run. */
export interface EventRow {
  row: number;
  kind: string;
  /** In ticks of simulated time. */
  time: number;
  device: number | null;
  /** The number of the step that it belongs to. */
  step: number;
  text: string;
  /** The serial number of the message that it is about, or 0. */
  message: number;
  source: number | null;
  destination: number | null;
  /** The class of the message. */
  type: string;
  begins_step?: boolean;
  /** Whether the user caused the event. */
  by_person?: boolean;
  /** Whether this is an operation that is drawn only if it explains a failure. */
  is_quiet?: boolean;
  /** If the message is a copy, the serial number of the one that was duplicated. Its `text` then says so too. */
  copy_of?: number;
  /** The menu's word for what has caused the event, if that is not the word for its kind. */
  action?: string;
}

/** What becomes of a message. `flying` means still in transit, and `nobody` that its destination does not exist. */
export type Fate = "flying" | "received" | "lost" | "nobody";

/** The journey of a message. */
export interface Arrow {
  /** The serial number of the message. */
  message: number;
  source: number;
  destination: number;
  /** The row in which the journey starts. */
  start: number;
  /** The row in which the message was sent. For a duplicate, this is earlier than `start`. */
  origin: number;
  fate: Fate;
  /** The row in which the message is received or lost. */
  end: number | null;
  /** Equal messages of one broadcast share a group, which is the row of the first of them. */
  group: number;
  /** The first row in which the message is delayed or changed, or comes about as a duplicate. */
  fault?: number | null;
}

/** Something that lasts from one row to another, such as an operation, a crash or a partition. */
export interface Span {
  kind: string;
  device: number | null;
  start: number;
  end: number | null;
  text: string;
  partition: Partition;
}

/** A timer of a device. The times are in ticks. */
export interface RunningTimer {
  device: number;
  began: number;
  due: number;
}

/** A request that a device accepts from the user, with a suggested value for each field. */
export interface RequestView {
  device: number;
  name: string;
  fields: string[];
  values: string[];
}

/** The verdict on a property so far. */
export interface PropertyStatus {
  title: string;
  /** Null while the property is undecided. */
  holds: boolean | null;
  text: string;
  /** The step at which it is violated. */
  step: number;
  /** Set if the property will neither hold nor be violated. */
  outcome?: string;
  /** What the property demands, if it is violated or blocked. */
  sentence?: string;
}

/** A text in the indicator of the properties. Its `tone` is a CSS class. */
export interface IndicatorLabel {
  text: string;
  tone: string;
}

/** The part of a run that the diagram of a failure highlights. */
export interface Focus {
  rows: number[];
  lanes: number[];
  /** The rows that contribute to the failure. */
  guilty: number[];
  /** The row that completes the failure, or -1. */
  decisive: number;
  /** Only stories of earlier releases have this text, and no view reads it. */
  folded: string;
  notes: [row: number, text: string][];
}

export interface PrintedLine {
  step: number;
  device: number;
  text: string;
}

/** The first thing that goes wrong in a run. */
export interface Failure {
  /** The name of a property, `deadlock`, or `error` for an exception. */
  title: string;
  sentence: Sentence;
  step: number;
  devices: number[];
  focus: Focus | null;
  /** Says what the checks assume, if the user's actions have gone beyond that. */
  beyond?: string;
  /** The last output before the failure. */
  printed?: PrintedLine[];
  /** Whether the user has caused a fault before it. Then it is explained only on request. */
  follows_user_fault?: boolean;
}

/** Messages of one class that a device sends in a row. */
export interface Broadcast {
  sentence: Sentence;
  rows: number[];
}

/** What a lecture says about an important step. */
export interface KeyMoment {
  sentence: Sentence;
  step: number;
}

export interface Step {
  number: number;
  /** The number of events up to and including this step. */
  rows: number;
  /** The row of the event that the step is about, or -1. */
  event: number;
  /** The device that acts, or `NOBODY`. */
  actor: number;
  /** The headline. */
  sentence: Sentence;
  /** The small text beside the headline. */
  detail: string;
  /** The aside that goes with the headline. */
  above: Sentence;
  tone: "" | "good" | "bad" | "open";
  devices: DeviceView[];
  network: Network;
  lights: PropertyStatus[];
  /** Whether the step changes an annotation. */
  changes_mark: boolean;
  /** Whether the step is in the middle of a broadcast or batch. */
  is_inner: boolean;
  broadcast: Broadcast | null;
  /** The rows so far of the messages that are shown as one. */
  batch?: number[];
  /** Present from the step of the failure on. */
  failure: Failure | null;
  /** Whether the pictures concentrate on the failure, as they do at its step and at the end. */
  is_focused: boolean;
  is_end: boolean;
  /** Says what is missing, if the states of the devices were not recorded at this step. */
  left_out: string;
  /** The score of a game. The board has its drawing. */
  score: object | null;
  time?: number;
  timers?: RunningTimer[];
  /** Whether the run waits for the user's requests. */
  is_live?: boolean;
  clients?: number[];
  /** The serial numbers of the messages that are held back. */
  held?: number[];
  /** The latest key moment up to this step. */
  key_moment?: KeyMoment | null;
}

/** Consecutive lines of a source file. `first` is the number of the first one. */
export interface Excerpt {
  file: string;
  first: number;
  lines: string[];
}

/** What the teacher says at a step. A caption with an `answer` is a question. */
export interface Caption {
  step: number;
  text: string;
  answer: string;
}

/** A whole run, or a part of a long one. */
export interface Story {
  title: string;
  about: string;
  steps: Step[];
  /** The number of the step at which the page opens. */
  start: number;
  /** The step of the failure once more, with the failure as its headline. */
  headed: Step | null;
  /** The network picture of each step. */
  boards: Board[];
  /** For each step, the wordings of the indicator, from the longest to the shortest. */
  labels: IndicatorLabel[][][];

  rows: EventRow[];
  /** Each event as a sentence. */
  words: string[];
  /** The time of each event as text. */
  times: string[];
  /** The horizontal position of each event in the diagram, in columns. */
  positions: number[];
  /** Whether events are missing before the end. Earlier releases did not store this. */
  omits_events?: boolean;
  /** For each event and device, the device's last row in the event's causal past. Empty for a large run. */
  pasts: number[][];
  /** The label of each event's message. */
  pills: (Pill | null)[];

  arrows: Arrow[];
  spans: Span[];
  partitions: Span[];
  /** In a run with many devices, those that have a lane of their own, by the number of events so far. */
  unfolded: number[][];
  /** The names of the lane that the other devices share, by the number of lanes added since the start. */
  others: string[];
  sources: Excerpt[];
  captions: Caption[];
  /** These are not stored with a story. The page has them once, and main.ts adds them. */
  kinds: EventKinds;
}

/** How the window shows each kind of event. `emulators/views/export/html_page.py` takes this from its tables. */
export interface EventKinds {
  /** Events that happen to a message in transit. */
  on_arrow: string[];
  /** Events that happen to links, such as a partition. */
  network_changes: string[];
  /** Events that an arrow, a bar or the background already shows. */
  without_marker: string[];
  errors: string[];
  /** What the user can do to a device, apart from crashing it. */
  device_actions: string[];
  /** The faults that the diagram of a failure highlights if its explanation names them. */
  highlighted_faults: string[];
  /** What the user's actions are called. A request has its own text. */
  action_labels: Record<string, string>;
  /** The kinds of events that begin or end a fault of a device or of the links. */
  structural_faults: string[];
}

/** Return whether a device has ended, crashed or raised an exception. */
export function hasStopped({ flags }: DeviceView): boolean {
  return flags.some((flag) => ["ended", "crashed", "failed"].includes(flag));
}
