/** What the course's web site and the player in its frame say to each other. The other side is `site/src/screen/stage.ts`. */

/** The name of a frame of the site is this, and then its `Opening` as JSON: so the first picture is the right one. */
export const SITE = "site:";

/** A command of the stepping terminal, in three parts. `emulators/runs/stepping/action_syntax.py` reads it, and refuses what is none. */
export interface Action { kind: string; subjects: number[]; text?: string }

/** The line of the program that a step is about, and a few words on what happens there. */
export interface LineMark { place: { file: string; line: number }; note: string; isFailure: boolean }

/** How a run opens. `blamed` is the line that its verdict names.
 * `view` is what the player of the run before has said with its action, to go on as it was. */
export interface Opening { step: number | null; blamed: LineMark | null; canAct: boolean; plays: boolean; view: string }

export type ToPlayer = { kind: "busy"; isBusy: boolean } | { kind: "focus" };

export type FromPlayer =
  /** The first picture is on the screen, with so many devices. */
  | { kind: "drawn"; devices: number }
  | { kind: "moved"; mark: LineMark | null }
  | { kind: "act"; step: number; action: Action; view: string }
  /** Ctrl+Enter, which is the site's key. */
  | { kind: "enter"; shiftKey: boolean };
