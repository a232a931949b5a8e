/**
 * The messages between the course's website and the player in its frame. The other side is `web/site/src/screen/stage.ts`.
 */

import type { Why } from "../../../player/src/why.js";

/** A command of the stepping terminal, in three parts. Python parses it, and rejects anything that is not a command. */
export interface Action {
  kind: string;
  /** The devices or messages that it is about. */
  subjects: number[];
  /** The rest of the command, as it was typed. */
  text?: string;
}

/** A line of the program that the editor highlights, with a few words on what happens there. */
export interface LineMark {
  place: { file: string; line: number };
  note: string;
  isFailure: boolean;
  /** Whether the line is only context, and should not stand out. */
  isFaint?: boolean;
}

/** How the player opens a run. Its JSON is the frame's name, so that the very first picture is the right one. */
export interface Opening {
  /** The number of the step to show, or null to let the player choose. */
  step: number | null;
  /** The line that the site's verdict on the run names. */
  verdictLine: LineMark | null;
  /** The text of that verdict. It is empty for an example. */
  verdictText: string;
  /** Whether the site's verdict describes the failure, so that the player need not repeat it. */
  verdictShowsFailure: boolean;
  /** Whether Python can answer questions about the run and carry out actions in it. */
  canAct: boolean;
  autoplay: boolean;
  /** The `view` that the previous page sent with its action, so that this one can continue as it was. May be empty. */
  view: string;
}

export type ToPlayer =
  /** Python is at work, and takes no actions or questions meanwhile. */
  | { kind: "busy"; isBusy: boolean }
  | { kind: "focus" }
  /** The site no longer shows its verdict on this run, and may show one on another. */
  | { kind: "verdict gone" }
  | { kind: "answer"; question: string; why: Why };

export type FromPlayer =
  /** The first picture is on the screen. `devices` is their number. */
  | { kind: "drawn"; devices: number }
  /** The lines to highlight have changed. The first is the main one, and `isChosen` if the student clicked on it. */
  | { kind: "moved"; marks: LineMark[]; isChosen: boolean }
  /** The Why card was opened or closed. */
  | { kind: "explaining"; isOn: boolean }
  /** `question` is JSON, which only Python reads. */
  | { kind: "ask"; step: number; question: string }
  /** `view` is JSON, which only the player reads. */
  | { kind: "act"; step: number; action: Action; view: string }
  /** The student pressed Ctrl+Enter, which is a shortcut of the site. */
  | { kind: "enter"; shiftKey: boolean };
