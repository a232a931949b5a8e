/**
 * A student's progress in a lecture, which the browser stores: mainly each case's last result. Only
 * the results of the present program earn points or complete a task.
 */

import type { Course, Task, TaskOutline } from "../course/course.js";
import type { CaseResult } from "../python/messages.js";
import { watchStoredProgram } from "../work/program.js";
import { createAgeCheck, type ResultAge, type ResultOrigin } from "../work/program_snapshot.js";
import { courseStorage } from "../work/storage.js";

/** What is stored of a case's last result. */
export interface StoredResult extends ResultOrigin {
  state: CaseResult["state"];
  blocker: string;
  /** The points that a case earns without passing, because the program only breaks a rule. */
  points?: number;
}

export interface LastResult extends StoredResult {
  age: ResultAge;
}

/** What is stored for a lecture, as JSON. Tasks are identified by their labels. */
interface ProgressRecord {
  /** The task that the student was at last. */
  task: string;
  /** The tasks without cases that the student has ticked off. */
  done: string[];
  /** How many hints of each task are shown. */
  hints: Record<string, number>;
  cases: Record<string, StoredResult>;
}

export interface Score {
  /** The points of the present program. */
  earned: number;
  /** The points of earlier programs, in the cases for which the present one has no result. */
  earlier: number;
  max: number;
}

/** The share of its points that a case keeps if only a rule is broken, as in verdict.py. */
const SHARE_OF_GUARANTEES = 0.75;

/** Round points to two decimals, which hides the errors of floating-point sums. */
export function roundPoints(points: number): number {
  return Number(points.toFixed(2));
}

export function sumPoints(points: number[]): number {
  return roundPoints(points.reduce((total, value) => total + value, 0));
}

/** Call `onChange` whenever another tab changes the results or the program of any lecture. */
export function watchProgress(course: Course, onChange: () => void): void {
  for (const { number, file } of course.lectures) {
    courseStorage.watch(getProgressKey(number), onChange);
    watchStoredProgram(courseStorage, file, onChange);
  }
}

/**
 * Reads and updates the progress in one lecture. It caches nothing, since other tabs write to the
 * same record. The front page uses it with mere outlines of the tasks.
 */
export class LectureProgress<TaskType extends TaskOutline = Task> {
  /** The cases of all tasks. */
  readonly cases: TaskType["cases"][number][];

  constructor(
    private readonly course: Course,
    readonly lecture: { number: number; tasks: TaskType[] },
  ) {
    this.cases = lecture.tasks.flatMap((task): TaskType["cases"][number][] => task.cases);
  }

  /** The last result of each case that has been graded, by the case's name. */
  get results(): Record<string, LastResult | undefined> {
    const getAge = createAgeCheck(this.course, this.lecture.number);
    const results: Record<string, LastResult> = {};
    for (const [name, result] of Object.entries(this.#read().cases)) {
      if (result) results[name] = { ...result, age: getAge(result) };
    }
    return results;
  }

  /** The task that the student was at last, or else the first task. */
  get currentTask(): TaskType {
    const label = this.#read().task;
    return this.lecture.tasks.find((task) => task.label === label) ?? this.lecture.tasks[0]!;
  }

  setCurrentTask(task: Task): void {
    this.#update((record) => {
      record.task = task.label;
    });
  }

  /** Return the task that a case belongs to. A case that tests given code may have none. */
  findTaskOfCase(caseName: string): TaskType | undefined {
    return this.lecture.tasks.find((task) => task.cases.some(({ name }) => name === caseName));
  }

  /** Return whether the present program passes a task, or if it has no cases, it is ticked off. */
  isDone(task: TaskType, results = this.results): boolean {
    return this.hasPassed(task) && task.cases.every(({ name }) => results[name]?.age === "current");
  }

  /** Like `isDone`, but the results of earlier programs count too. */
  hasPassed(task: TaskType): boolean {
    const record = this.#read();
    if (task.cases.length === 0) return record.done.includes(task.label);
    return task.cases.every(({ name }) => record.cases[name]?.state === "passed");
  }

  /** Tick off a task that has no cases, or take that back. */
  setTicked(task: Task, isTicked: boolean): void {
    this.#update((record) => {
      record.done = record.done.filter((label) => label !== task.label);
      if (isTicked) record.done.push(task.label);
    });
  }

  countRegularPoints(results = this.results): Score {
    const regularCases = this.cases.filter((testCase) => !testCase.bonus);
    return computeScore(regularCases, results);
  }

  countBonusPoints(results = this.results): Score {
    const bonusCases = this.cases.filter((testCase) => testCase.bonus);
    return computeScore(bonusCases, results);
  }

  getShownHintCount(task: Task): number {
    const storedCount = this.#read().hints[task.label] ?? 0;
    return Math.min(storedCount, task.hints.length); // a new edition may have fewer hints
  }

  setShownHintCount(task: Task, count: number): void {
    this.#update((record) => {
      record.hints[task.label] = count;
    });
  }

  /** Store the result that a program has had in a case. */
  recordResult(caseName: string, result: CaseResult, origin: ResultOrigin): void {
    const { state, blocker, points } = result;
    const storedResult: StoredResult = { state, blocker, ...origin };
    if (state !== "passed" && points) storedResult.points = points;
    this.#update((record) => {
      record.cases[caseName] = storedResult;
    });
  }

  /** Read the lecture's record. A missing or damaged one counts as no progress. */
  #read(): ProgressRecord {
    try {
      const json = courseStorage.get(getProgressKey(this.lecture.number)) ?? "";
      const { task, done, hints, cases } = JSON.parse(json);
      return {
        task: String(task),
        done: [...done],
        hints: { ...hints },
        cases: { ...cases },
      };
    } catch {
      return { task: "", done: [], hints: {}, cases: {} };
    }
  }

  /** Read the record afresh, let `modify` change it in place, and store it. */
  #update(modify: (record: ProgressRecord) => void): void {
    const record = this.#read();
    modify(record);
    courseStorage.set(getProgressKey(this.lecture.number), JSON.stringify(record));
  }
}

function getProgressKey(lectureNumber: number): string {
  return `progress:${lectureNumber}`;
}

/** Add up the points that some cases have earned in their last results, and those they can earn. */
function computeScore(
  cases: TaskOutline["cases"],
  results: Record<string, LastResult | undefined>,
): Score {
  const currentPoints = [];
  const earlierPoints = [];
  for (const { name, points } of cases) {
    const result = results[name];
    if (!result) continue;
    // The course may have changed the points of the case since the result was stored.
    const partialPoints = result.points ? SHARE_OF_GUARANTEES * points : 0;
    const casePoints = result.state === "passed" ? points : partialPoints;
    if (result.age === "current") {
      currentPoints.push(casePoints);
    } else {
      earlierPoints.push(casePoints);
    }
  }
  return {
    earned: sumPoints(currentPoints),
    earlier: sumPoints(earlierPoints),
    max: sumPoints(cases.map(({ points }) => points)),
  };
}
