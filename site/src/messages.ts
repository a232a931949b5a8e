/** What the page and the worker with Python say to each other. */

export interface Job {
  /** What would be typed behind `exercise_runner.py`, once or several times. */
  commands: string[][];
  /** What the commands read from standard input. */
  input: string[];
  /** Files that differ from the course's own, by their path. */
  files: Record<string, string>;
}

/** The run that the page plays at first. */
export interface Example { lecture: number; algorithm: string; type: string; devices: number }

export type Tone = "good" | "bad" | "open";
/** The last line of a run or a search, and its tone. */
export type Verdict = [string, Tone];

export type Answer =
  | { kind: "ready"; milliseconds: number }
  | { kind: "output"; lines: string[] }
  | { kind: "done"; status: number; milliseconds: number; page: string | null; verdict: Verdict | null }
  | { kind: "broken"; reason: string };
