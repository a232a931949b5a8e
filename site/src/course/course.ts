/** The course, as `emulators/handout/site_content.py` writes it. */

/** The framework's names by what stands before the dot: `self` or `self.medium`. */
export type Names = Record<string, { label: string; detail: string; info: string }[]>;

/** A number that students choose: the value of a constant, a number of devices, or both. */
export interface Field { label: string; range: [number, number]; value: number; constant: string; devices: boolean; names: string[] }
export interface Controls { field: Field[]; button: { label: string; command: string; purpose: string }[]; other_devices: number }

/** A case of a suite. `sentence` is Markdown. */
export interface Case { name: string; sentence: string; points: number; bonus: boolean }

/** A task. `label` is its number in the text, such as `2` or `2b`; `title`, `text` and `hints` are Markdown.
 * Each case that students get is in exactly one task.
 * `algorithm` is the class to run for it, and `line` where its work begins in the template; 0 if that is not known. */
export interface Task {
  label: string; title: string; level: string; bonus: boolean; text: string; hints: string[]; cases: Case[]; algorithm: string; line: number;
}

/** One lecture. `algorithm` is the one to begin with, `algorithms` are the classes of its template that can be run,
 * and `parts` those that cannot; those `in_rounds` are made for the synchronous network.
 * `given` has the code that the template builds on, by path.
 * `watch` is the address of a page with its captioned run or another right one, if there is any.
 * `hidden` says in words which cases students do not get, and `locate` whether they may search for a faulty line. */
export interface Lecture {
  number: number; title: string; text: string; file: string; source: string; algorithm: string; controls: Controls;
  algorithms: string[]; parts: string[]; in_rounds: string[]; tasks: Task[]; given: Record<string, string>; watch: string; hidden: string; locate: boolean;
}

/** As much of a task as its progress depends on. */
export interface TaskOutline { label: string; title: string; bonus: boolean; cases: Omit<Case, "sentence">[] }

/** A lecture on the front page. `summary` is plain text and may be empty. `points` are the most that its cases give, without bonus. */
export interface Entry { number: number; title: string; file: string; summary: string; points: number; tasks: TaskOutline[] }

export interface Course { version: string; title: string; lectures: Entry[]; names: Names }
