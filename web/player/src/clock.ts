/** The simulated time of a story, which playback can follow instead of going step by step. */

import { countLeading, minBy } from "./collections";
import type { Step } from "./description";
import type { Run } from "./run";

const TICKS_PER_SECOND = 1_000_000;
/** The playback rates to choose from, in simulated seconds per real second. */
export const TIME_RATES = [0.02, 0.05, 0.1, 0.2, 0.5, 1, 2];
const MIN_DEFAULT_RATE = 0.1;
/** The longest wait for the next step in real seconds: while a message or timer moves, and while nothing does. */
const MAX_ACTIVE_WAIT = 1.5;
const MAX_IDLE_WAIT = 0.5;

/** A simulated time in ticks, and the index of the step that is shown at it. */
export interface PlaybackPosition {
  time: number;
  stepIndex: number;
}

export class Clock {
  /** Whether playback can follow simulated time. It cannot in a run with rounds or captions, or if no time passes. */
  readonly isAvailable: boolean;

  constructor(private readonly run: Run) {
    const { rows, steps } = run.story;
    const hasRounds = rows.some(({ kind }) => kind === "round");
    const takesTime = this.getTime(run.lastStep) > this.getTime(steps[0]!);
    this.isAvailable = takesTime && !hasRounds && !run.hasCaptions;
  }

  /**
   * The initial playback rate, in simulated seconds per real second. For a run that is live or has timers, it is chosen
   * so that a message travels for about one real second. For any other run it is 0, which means step by step.
   */
  get defaultRate(): number {
    const { run } = this;
    const dependsOnTime = run.story.steps.some((step) => step.is_live || step.timers?.length);
    if (!this.isAvailable || !dependsOnTime) return 0;
    const message = run.story.arrows.find(({ fate }) => fate === "received");
    const delay = message ? run.getEvent(message.end!).time - run.getEvent(message.start).time : 0;
    const idealRate = Math.max(MIN_DEFAULT_RATE, delay / TICKS_PER_SECOND);
    return minBy(TIME_RATES, (rate) => Math.abs(rate - idealRate))!;
  }

  /** Return the time of a step in ticks. In a story of an earlier release, only the events have times. */
  getTime(step: Step): number {
    if (step.time) return step.time;
    const lastEvent = this.run.story.rows[step.rows - 1];
    return lastEvent?.time ?? 0;
  }

  /** Return the position after some real seconds of playback at a rate. Long waits for the next step are sped up. */
  advance({ time, stepIndex }: PlaybackPosition, seconds: number, rate: number): PlaybackPosition {
    const { steps } = this.run.story;
    const step = steps[stepIndex]!;
    const nextStep = steps[stepIndex + 1] ?? step;
    const ticksToNextStep = this.getTime(nextStep) - this.getTime(step);
    const maxWait = this.isActiveBetween(step, nextStep) ? MAX_ACTIVE_WAIT : MAX_IDLE_WAIT;
    const ticksPerSecond = Math.max(rate * TICKS_PER_SECOND, ticksToNextStep / maxWait);
    const newTime = time + seconds * ticksPerSecond;
    const stepsSoFar = countLeading(steps, (candidate) => this.getTime(candidate) <= newTime);
    return { time: newTime, stepIndex: Math.max(stepIndex, stepsSoFar - 1) };
  }

  /** Return whether there is something to watch between two steps: a running timer, or a message about to arrive. */
  private isActiveBetween(step: Step, nextStep: Step): boolean {
    if (step.timers?.length) return true;
    return this.run.listMessagesInTransit(step).some(({ fate, end }) => fate === "received" && end! < nextStep.rows);
  }
}
