/**
 * Every result belongs to the program that has produced it. This module tells whether that is still
 * the student's program. It compares with the browser's storage, which gets every change at once,
 * so it does not matter how the program has changed, or in which tab.
 */

import type { Course, LectureEntry } from "../course/course.js";
import { getProgramPath } from "../paths.js";
import type { ProgramFiles } from "../python/messages.js";
import { readStoredProgram } from "./program.js";
import { hashText, normalizeNewlines } from "./program_text.js";
import { courseStorage, legacyStorage } from "./storage.js";

/** What a result depends on. Earlier releases stored only the `program`. */
export interface ResultOrigin {
  /** The lecture's program, as `identifyProgram` identifies it. */
  program: string;
  /** The same for the programs of other lectures that it uses, by their file names. */
  imports?: Record<string, string>;
  /** The `version` of the lecture. */
  version?: string;
}

/** A result is "earlier" if it is not current, but the student may not have edited anything. */
export type ResultAge = "current" | "before an edit" | "earlier";

/** The programs that a job in a lecture has been given. */
export class ProgramSnapshot {
  /** The files that the job uses. Until Python has named them, all count. */
  usedFiles: string[];
  readonly #lecture: LectureEntry;

  constructor(
    private readonly course: Course,
    private readonly lectureNumber: number,
    readonly files: ProgramFiles,
  ) {
    this.#lecture = findEntry(course, lectureNumber);
    this.usedFiles = course.lectures.map(({ file }) => file);
  }

  /** The lecture's own program. */
  get text(): string {
    return this.files[getProgramPath(this.#lecture)] ?? "";
  }

  get origin(): ResultOrigin {
    const imports: Record<string, string> = {};
    for (const other of this.course.lectures) {
      if (other === this.#lecture || !this.usedFiles.includes(other.file)) continue;
      imports[other.file] = identifyWork(other, this.files[getProgramPath(other)] ?? null);
    }
    return { program: identifyProgram(this.text), imports, version: this.#lecture.version };
  }

  /** Whether these are the programs that the student has now. */
  get isCurrent(): boolean {
    return createAgeCheck(this.course, this.lectureNumber)(this.origin) === "current";
  }
}

/** Return a function that tells the age of a lecture's results. It misses later edits. */
export function createAgeCheck(
  course: Course,
  lectureNumber: number,
): (origin: ResultOrigin) => ResultAge {
  const lecture = findEntry(course, lectureNumber);
  const presentProgram = identifyStoredWork(lecture);
  return ({ program, imports, version = lecture.version }) => {
    if (!program) return "earlier";
    const hasEditedImport = course.lectures.some(
      (other) => imports?.[other.file] && imports[other.file] !== identifyStoredWork(other),
    );
    if (program !== presentProgram || hasEditedImport) return "before an edit";
    return version === lecture.version ? "current" : "earlier";
  };
}

/**
 * Return a short string that identifies a program in stored results. Its format must not change.
 */
export function identifyProgram(program: string): string {
  return `${program.length}-${hashText(program)}`;
}

/** Identify the student's program for a lecture. Without a `text`, that is the template. */
function identifyWork(lecture: LectureEntry, text: string | null): string {
  return text === null ? lecture.template : identifyProgram(normalizeNewlines(text));
}

function identifyStoredWork(lecture: LectureEntry): string {
  return identifyWork(lecture, readStoredProgram({ courseStorage, legacyStorage }, lecture.file));
}

function findEntry(course: Course, lectureNumber: number): LectureEntry {
  return course.lectures.find(({ number }) => number === lectureNumber)!;
}
