/** What the course's web site and the player in its frame say to each other. The other side is `site/src/screen/stage.ts`. */

import type { Why } from "./why";

/** The name of a frame of the site is this, and then its `Opening` as JSON: so the first picture is the right one. */
export const FRAME_NAME_PREFIX = "site:";

/** A command of the stepping terminal, in three parts. `emulators/runs/stepping/action_syntax.py` reads it, and refuses what is none. */
export interface Action { kind: string; subjects: number[]; text?: string }

/** A line of the program that a step is about, and a few words on what happens there. One that `isFaint` is only shown, and not singled out. */
export interface LineMark { place: { file: string; line: number }; note: string; isFailure: boolean; isFaint?: boolean }

/** How a run opens. `verdictLine` is the line that its verdict names; the verdict `verdictShowsFailure` if it has the sentence of the failure.
 * `view` is what the player of the run before has said with its action, to go on as it was. */
export interface Opening { step: number | null; verdictLine: LineMark | null; verdictShowsFailure: boolean; canAct: boolean; autoplay: boolean; view: string }

export type ToPlayer =
  | { kind: "busy"; isBusy: boolean }
  | { kind: "focus" }
  /** The site no longer says what has gone wrong in this run, and may speak of another. */
  | { kind: "verdict gone" }
  | { kind: "answer"; question: string; why: Why };

export type FromPlayer =
  /** The first picture is on the screen, with so many devices. */
  | { kind: "drawn"; devices: number }
  /** The first of the lines is the one to look at; it `isChosen` if the student has clicked on it. */
  | { kind: "moved"; marks: LineMark[]; isChosen: boolean }
  /** The card "Why" is opened or closed. */
  | { kind: "explaining"; isOn: boolean }
  /** `question` is JSON, which only Python reads. */
  | { kind: "ask"; step: number; question: string }
  | { kind: "act"; step: number; action: Action; view: string }
  /** Ctrl+Enter, which is the site's key. */
  | { kind: "enter"; shiftKey: boolean };
