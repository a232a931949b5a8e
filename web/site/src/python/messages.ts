/** The messages between the page and Python. The other side is `emulators/ui/website/messages.py`. */

import type { Why } from "../../../player/src/why.js";

/** Whether a result is a success, a failure, or undecided. It selects a colour and a sign. */
export type Tone = "good" | "bad" | "open";

/** A line of a program. */
export interface SourceLocation {
  /** A path in the course, such as `exercises/demo.py`. */
  file: string;
  line: number;
}

/** How a job has ended. */
export interface Verdict {
  /** One sentence. */
  text: string;
  tone: Tone;
  /** What the student could try. It may be empty. */
  hint: string;
  /** The line that the verdict is about. */
  place: SourceLocation | null;
}

/** A run to show. */
export interface Run {
  /** The JSON that the player reads. It is escaped so that it can stand in a script element. */
  data: string;
  /** The step at which the player opens. With null, the player chooses. */
  step: number | null;
  /** All that Python needs to repeat the run. It is empty if the student cannot act in the run. */
  handle: string;
}

/** Something that the student does to the network, such as losing a message. */
export interface Action {
  kind: string;
  /** The number of a message, a device, or the two ends of a link. */
  subjects: number[];
  text?: string;
}

/** Figures that a command has measured. */
export interface Table {
  columns: string[];
  rows: TableRow[];
}

export interface TableRow {
  cells: string[];
  tone: Tone;
  /** The command that a click on the row runs. */
  request: OptionsCommand | null;
}

/** A command that a form has put together. Its options are named as in the Python API. */
export interface OptionsCommand {
  kind: "options";
  command: "run" | "explore" | "stress";
  options: Record<string, unknown>;
  live?: boolean;
}

/** A command: either the words that follow `exercise_runner.py`, or the choices of a form. */
export type Command = { kind: "command"; words: string[] } | OptionsCommand;

/** The result of one case of a suite. */
export interface CaseResult {
  state: "passed" | "failed" | "to do" | "blocked" | "could not run";
  points: number;
  /** A sentence about what has happened in the case. */
  happened: string;
  hint: string;
  /** A few words about how many runs have failed. */
  runs: string;
  /** A few words about which runs were tried. */
  lookedAt: string;
  /** For a blocked case, the name of the case that has to pass first. */
  blocker: string;
  place: SourceLocation | null;
  run: Run | null;
  /** Whether a search for the faulty line can help. A stored result may not say. */
  canLocate?: boolean;
  /** For a failure without a run to show, the chain of its causes as text. It may be empty. */
  chain: string;
}

/** The result of a search for the line that makes a case fail. */
export interface LineSearchResult {
  text: string;
  /** The line, or null if none was found. */
  place: SourceLocation | null;
  /** The code at that line, or an empty string. */
  listing: string;
}

export type Request =
  | Command
  /** Grade the cases with these names, and those that they depend on. */
  | { kind: "check"; lecture: number; cases: string[] }
  /** Search for the line that makes a case fail. */
  | { kind: "locate"; lecture: number; case: string }
  /** Repeat a run with an action after `step` steps. Any later actions are dropped. */
  | { kind: "act"; handle: string; step: number; action: Action }
  /** Explain something at a step of a run. The player has encoded the `question`. */
  | { kind: "ask"; handle: string; step: number; question: string };

/** The student's programs, by their paths in the course. */
export type ProgramFiles = Record<string, string>;

/** A request, with the files that replace the course's own while it is handled. */
export interface Job {
  request: Request;
  files: ProgramFiles;
}

/** What Python reports while it works on a job. */
export type JobUpdate =
  | { kind: "output"; lines: string[] }
  /** The command line that is equivalent to the request. */
  | { kind: "command"; words: string[] }
  /** `share` is the fraction of the job that is done, if that is known. */
  | { kind: "progress"; text: string; share: number | null }
  /** The names of the files that a job's results depend on. This comes before those results. */
  | { kind: "imports"; names: string[] }
  /** A case has started, if `result` is null, or else it has finished. */
  | { kind: "case"; name: string; result: CaseResult | null };

/** The answer to a why-question, with that question in words. */
export interface Answer {
  question: string;
  why: Why;
}

/** What Python returns at the end of a job. */
export interface Outcome {
  verdict: Verdict | null;
  run: Run | null;
  table: Table | null;
  answer?: Answer | null;
  located?: LineSearchResult | null;
  /** Whether an action was refused, so that the run stays as it is. */
  isRefusal?: boolean;
  /** Whether the student has pressed Stop. The page sets this itself. */
  isStopped?: boolean;
}

/** What the worker posts to the page. */
export type WorkerMessage =
  | Exclude<JobUpdate, { kind: "output" }>
  /** A piece of output, which need not be a whole line. */
  | { kind: "printed"; text: string }
  /** The heartbeat. */
  | { kind: "alive" }
  /** Python has loaded. */
  | { kind: "ready" }
  /** The student's program is at this line. */
  | { kind: "seen"; place: SourceLocation }
  /** The program may have changed Python itself, so this worker must not run a different one. */
  | { kind: "tainted" }
  /** The verdict to show if the student presses Stop from now on. */
  | { kind: "if stopped"; verdict: Verdict | null }
  /** The job's final verdict. It holds even if Stop is pressed before the job is done. */
  | { kind: "judged"; verdict: Verdict }
  | { kind: "done"; outcome: Outcome; needsReplacement: boolean }
  /** Python has crashed, or could not be loaded. The worker can do no further job. */
  | { kind: "ended"; verdict: Verdict };
