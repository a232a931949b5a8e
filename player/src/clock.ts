/** The simulated time of a story, which Play can follow. No DOM here. */

import type { Step } from "./description";
import { lastUpTo, type Run } from "./run";

const TICKS_PER_SECOND = 1_000_000;
/** Virtual seconds per second. */
export const RATES = [0.02, 0.05, 0.1, 0.2, 0.5, 1, 2];
const LEAST_USUAL = 0.1;
/** Seconds that it takes at most to the next step if only timers run, or if nothing moves. */
const [ONLY_TIMERS, NOTHING] = [1.5, 0.5];

export class Clock {
  /** Whether the run has a time that can be followed: one in rounds has none. */
  readonly exists: boolean;

  constructor(private readonly run: Run) {
    const { rows, steps, captions } = run.story;
    this.exists = !captions.length && !rows.some(({ kind }) => kind === "round") && this.timeOf(steps.at(-1)!) > this.timeOf(steps[0]!);
  }

  /** The rate for a live run and for one with timers, at which a message takes about a second; for any other, 0. */
  get usualRate(): number {
    const { rows, steps, arrows } = this.run.story;
    if (!this.exists || !steps.some((step) => step.is_live || step.timers?.length)) return 0;
    const first = arrows.find(({ fate }) => fate === "received");
    const wanted = Math.max(LEAST_USUAL, first ? (rows[first.end!]!.time - rows[first.start]!.time) / TICKS_PER_SECOND : 0);
    return RATES.reduce((best, rate) => (Math.abs(rate - wanted) < Math.abs(best - wanted) ? rate : best));
  }

  /** Return the time of a step. A story of an earlier release has only that of its events. */
  timeOf({ time, rows }: Step): number {
    return time || (this.run.story.rows[rows - 1]?.time ?? 0);
  }

  /** Return the time and the place in the story some seconds later. Stretches in which no message flies pass more quickly. */
  after(time: number, place: number, seconds: number, rate: number): [time: number, place: number] {
    const { steps } = this.run.story, step = steps[place]!;
    const gap = this.timeOf(steps[place + 1] ?? step) - this.timeOf(step);
    const flies = this.run.inTransit(step).some(({ end, fate }) => fate === "received" && end! < (steps[place + 1]?.rows ?? 0));
    const later = time + seconds * Math.max(rate * TICKS_PER_SECOND, gap / (flies || step.timers?.length ? ONLY_TIMERS : NOTHING));
    return [later, Math.max(place, lastUpTo(steps, later, (other) => this.timeOf(other)))];
  }
}
