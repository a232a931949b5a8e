/** The data of a course, as `emulators/teaching/handout/site_content.py` writes it. */

/** The content of `course.json`, which is all that the front page needs. */
export interface Course {
  version: string;
  title: string;
  lectures: LectureEntry[];
  names: CompletionTable;
}

/** The framework's members for code completion, by what precedes the dot: `self.medium`, say. */
export type CompletionTable = Record<string, { label: string; detail: string; info: string }[]>;

/** A lecture as the front page lists it. */
export interface LectureEntry {
  number: number;
  title: string;
  file: string;
  /** Plain text, which may be empty. */
  summary: string;
  /** The path of the first picture in its text. */
  picture: string | null;
  /** Its template, as `identifyProgram` identifies it. */
  template: string;
  /** Changes with the course's code and data that decide a program's results in this lecture. */
  version: string;
  /** The points of a full grade, without bonus points. */
  points: number;
  tasks: TaskOutline[];
}

/** The fields of a task that are needed to count a student's progress. */
export interface TaskOutline {
  label: string;
  title: string;
  bonus: boolean;
  cases: Omit<Case, "sentence">[];
}

/** The content of `lectures/NUMBER.json`. */
export interface Lecture {
  number: number;
  title: string;
  /** Markdown. */
  text: string;
  /** The name of the file that students edit. It is empty if the lecture has no exercise. */
  file: string;
  /** The template of that file. */
  source: string;
  /** The algorithm to begin with, or an empty string if the lecture prefers none. */
  algorithm: string;
  controls: LectureControls;
  /** The classes of the template that can be run. */
  algorithms: string[];
  /** The classes of the template that are only parts of an algorithm, and cannot be run. */
  parts: string[];
  /** The algorithms that are designed for the synchronous network. */
  in_rounds: string[];
  tasks: Task[];
  /** The code that the template builds on, by path. */
  given: Record<string, string>;
  /** The path of an example run's data for the player. It is empty if there is no example. */
  watch: string;
  /** A sentence about the cases that students do not get. It is empty if they get all. */
  hidden: string;
  /** Whether students may search for the line that makes a case fail. */
  locate: boolean;
}

/** The fields and buttons that a lecture adds to the page in its `site.toml`. */
export interface LectureControls {
  field: NumberField[];
  button: { label: string; command: string; purpose: string }[];
  /** How many devices a run has besides those that the fields count. */
  other_devices: number;
}

/** A number that students choose: the value of a constant, a number of devices, or both. */
export interface NumberField {
  label: string;
  range: [min: number, max: number];
  value: number;
  constant: string;
  devices: boolean;
  /** A name for each number of the range. With names, the field is shown as a list. */
  names: string[];
}

/** A task of a lecture. Its title, text and hints are Markdown. */
export interface Task {
  /** Its number in the lecture's text, such as `2` or `2b`. */
  label: string;
  title: string;
  level: string;
  bonus: boolean;
  text: string;
  hints: string[];
  /** Each case that students get belongs to exactly one task. */
  cases: Case[];
  /** The class to run for it. */
  algorithm: string;
  /** The line of the template at which its work begins, or 0 if that is not known. */
  line: number;
  /** The points of the task, or of its steps, that are marked by hand. */
  hand_points: number;
  /** Whether the student writes only an input for a provided algorithm, which grading follows. */
  is_counterexample: boolean;
}

/** A case of a lecture's test suite. */
export interface Case {
  name: string;
  /** What the case checks, in Markdown. */
  sentence: string;
  points: number;
  bonus: boolean;
}

export function hasLecture(course: Course, number: number): boolean {
  return course.lectures.some((lecture) => lecture.number === number);
}
