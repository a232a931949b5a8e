/** How far a student is in a lecture: the last result of each case, kept in the browser. */

import type { Task, TaskOutline } from "../course/course.js";
import type { CaseResult } from "../python/messages.js";
import { stored } from "../work/storage.js";

/** The last result of a case, and the fingerprint of the program that had it. `points` are those that it keeps
 * without passing, because only a rule is broken. */
export interface Known { state: CaseResult["state"]; blocker: string; program: string; points?: number }
/** `task` is the one at hand, `done` are those without cases that the student has ticked, `hints` counts those that are
 * shown of each task, and `points` have no bonus. */
interface Kept { task: string; done: string[]; hints: Record<string, number>; cases: Record<string, Known>; points: number }

/** Return a short text that differs for different programs (FNV-1a). */
export function fingerprint(program: string): string {
  let hash = 0x811c9dc5;
  for (let index = 0; index < program.length; index++) hash = Math.imul(hash ^ program.charCodeAt(index), 0x01000193);
  return `${program.length}-${(hash >>> 0).toString(36)}`;
}

const keyOf = (lecture: number) => `progress:${lecture}`;

function read(lecture: number): Kept {
  try {
    const { task, done, hints, cases, points } = JSON.parse(stored.get(keyOf(lecture)) ?? "");
    return { task: String(task), done: [...done], hints: { ...hints }, cases: { ...cases }, points: Number(points) || 0 };
  } catch {
    return { task: "", done: [], hints: {}, cases: {}, points: 0 };
  }
}

export const watchProgress = (lecture: number, changed: () => void): void => stored.watch(keyOf(lecture), changed);

/** The progress in a lecture. The front page has only the outlines of its tasks. */
export class Progress<Own extends TaskOutline = Task> {
  readonly cases: Own["cases"][number][];

  constructor(readonly lecture: { number: number; tasks: Own[] }) {
    this.cases = lecture.tasks.flatMap((task): Own["cases"][number][] => task.cases);
  }

  get known(): Record<string, Known | undefined> {
    return read(this.lecture.number).cases;
  }

  /** The task that the student was at last; at first, the first one. */
  get task(): Own {
    const { task } = read(this.lecture.number);
    return this.lecture.tasks.find(({ label }) => label === task) ?? this.lecture.tasks[0]!;
  }

  taskOf(name: string): Own | undefined {
    return this.lecture.tasks.find((task) => task.cases.some((own) => own.name === name));
  }

  isDone(task: Own): boolean {
    const { done, cases } = read(this.lecture.number);
    return task.cases.length ? task.cases.every(({ name }) => cases[name]?.state === "passed") : done.includes(task.label);
  }

  /** Return the points that were earned and those that are possible, either the bonus or the others. */
  points(bonus: boolean, known = this.known): [number, number] {
    const cases = this.cases.filter((own) => own.bonus === bonus);
    const sum = (numbers: number[]) => Number(numbers.reduce((total, number) => total + number, 0).toFixed(2));
    const earned = sum(cases.map(({ name, points }) => known[name]?.state === "passed" ? points : known[name]?.points ?? 0));
    return [earned, sum(cases.map(({ points }) => points))];
  }

  hintsOf({ label, hints }: Task): number {
    return Math.min(hints.length, read(this.lecture.number).hints[label] ?? 0);
  }

  noteHints({ label }: Task, shown: number): void {
    this.#change((kept) => { kept.hints[label] = shown; });
  }

  choose({ label }: Task): void {
    this.#change((kept) => { kept.task = label; });
  }

  tick({ label }: Task, isDone: boolean): void {
    this.#change((kept) => { kept.done = [...kept.done.filter((other) => other !== label), ...isDone ? [label] : []]; });
  }

  enter(name: string, { state, blocker, points }: CaseResult, program: string): void {
    const partial = state !== "passed" && points ? { points } : {};
    this.#change((kept) => { kept.cases[name] = { state, blocker, program: fingerprint(program), ...partial }; });
  }

  /** Change what is stored now, which another tab may have written. */
  #change(change: (kept: Kept) => void): void {
    const kept = read(this.lecture.number);
    change(kept);
    stored.set(keyOf(this.lecture.number), JSON.stringify({ ...kept, points: this.points(false, kept.cases)[0] }));
  }
}
