/** What the page asks Python, and what it answers. The other side is `emulators/website`. */

import type { Why } from "../../../player/src/why.js";

export type Tone = "good" | "bad" | "open";

/** A line of a program. `file` is a path in the course, such as `exercises/demo.py`. */
export interface Place { file: string; line: number }

/** How something has ended: one sentence, what to try, and the line that it is about. */
export interface Verdict { text: string; tone: Tone; hint: string; place: Place | null }

/** A run to show. `page` is its player, which opens at `step`, or else where its story begins.
 * `handle` is all that Python needs to act in it later; it is empty where nobody can act. */
export interface Run { page: string; step: number | null; handle: string }

/** What somebody does to the network. `subjects` are the number of a message, a device, or the two ends of a link. */
export interface Action { kind: string; subjects: number[]; text?: string }

/** Figures that a command has found. A click on a row does its `request`, if it has one. */
export interface Table { columns: string[]; rows: { cells: string[]; tone: Tone; request: WithOptions | null }[] }

/** A command with its options, by the names that they have in a script. */
export interface WithOptions { kind: "options"; command: "run" | "explore" | "stress"; options: Record<string, unknown>; live?: boolean }

/** A command: what was typed behind `exercise_runner.py`, or what a form has chosen. */
export type Command = { kind: "command"; words: string[] } | WithOptions;

/** The verdict on a case of a suite. A case is `blocked` by the one that it needs, which `blocker` names.
 * `runs` says in a few words how many runs fail, and `lookedAt` which runs were made.
 * One that has no run to show may have why it fails as the text `chain`. */
export interface CaseResult {
  state: "passed" | "failed" | "to do" | "blocked" | "could not run";
  points: number; happened: string; hint: string; runs: string; lookedAt: string; blocker: string;
  place: Place | null; run: Run | null; chain: string;
}

/** The result of a search for the line that makes a case fail. Only if one was found, there is a `place`, and a `listing` that shows it. */
export interface Located { text: string; place: Place | null; listing: string }

export type Request =
  | Command
  /** Test some cases of a suite, by their names, and those that they need. */
  | { kind: "check"; lecture: number; cases: string[] }
  /** Search for the line that makes a case fail. */
  | { kind: "locate"; lecture: number; case: string }
  /** The same run, in which something is done after so many steps; what was done later is forgotten. */
  | { kind: "act"; handle: string; step: number; action: Action }
  /** Why something is as it is at a step of a run. The player has written the `question`. */
  | { kind: "ask"; handle: string; step: number; question: string };

/** A request, with the files that differ from the course's own, by their paths. */
export interface Job { request: Request; files: Record<string, string> }

/** What Python says while it works. A case without a result has just been begun. */
export type News =
  | { kind: "output"; lines: string[] }
  | { kind: "command"; words: string[] }
  | { kind: "progress"; text: string; share: number | null }
  | { kind: "case"; name: string; result: CaseResult | null };

/** The answer to why, with the question in words. */
export interface Answer { question: string; why: Why }

/** What Python says at the end. After what `isRefusal`, the run stays as it is. The page itself adds `isStopped` after Stop. */
export interface Outcome { verdict: Verdict | null; run: Run | null; table: Table | null; answer?: Answer | null; isRefusal?: boolean; isStopped?: boolean; located?: Located | null }

/** What the worker says to the page, beside news. `if stopped` is the verdict that Stop would deserve from now on;
 * `judged` is that of the job, which Stop does not lose.
 * A worker that has `ended`, or that `isSpent`, can do no further job; one that is `tainted`, none with other files. */
export type Report =
  | Exclude<News, { kind: "output" }>
  | { kind: "printed"; text: string }
  | { kind: "alive" }
  | { kind: "ready" }
  | { kind: "seen"; place: Place }
  | { kind: "tainted" }
  | { kind: "if stopped"; verdict: Verdict | null }
  | { kind: "judged"; verdict: Verdict }
  | { kind: "done"; outcome: Outcome; isSpent: boolean }
  | { kind: "ended"; verdict: Verdict };
