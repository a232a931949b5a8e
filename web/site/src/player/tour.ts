/**
 * Plays a captioned run as a guided tour, which pauses wherever there is something to read. Times are in milliseconds.
 */

import { clamp } from "../../../player/src/collections.js";
import type { Player } from "../../../player/src/player.js";
import { FORWARD } from "../../../player/src/run.js";

/** The delay before the first move, and between checks whether a postponed move can be made. */
const RETRY_DELAY = 400;
const MAX_STEP_TIME = 1100;
const MIN_STEP_TIME = MAX_STEP_TIME / 4;
/** Steps get shorter so that all those between two captions take about this long. */
const TIME_BETWEEN_CAPTIONS = 9000;
const THINKING_TIME = 2500;
const BASE_READING_TIME = 1500;
const READING_TIME_PER_CHARACTER = 55;

export class Tour {
  private timerId: number | null = null;
  /** The time by which the caption at which the tour started has been read. */
  private readingDeadline = 0;
  private isOnScreen = true;

  /** `onToggle` is called when the tour starts or stops. */
  constructor(private readonly player: Player, private readonly onToggle: () => void) {
    const observer = new IntersectionObserver((entries) => {
      this.isOnScreen = entries.at(-1)!.isIntersecting;
    });
    observer.observe(document.body);
  }

  get isRunning(): boolean {
    return this.timerId !== null;
  }

  /** Start moving almost at once. The current caption is not replaced until there has been time to read it. */
  start(): void {
    this.readingDeadline = performance.now() + this.estimateCaptionTime();
    this.scheduleMove(RETRY_DELAY);
    this.onToggle();
  }

  stop(): void {
    this.cancelMove();
    this.onToggle();
  }

  private cancelMove(): void {
    if (this.timerId !== null) clearTimeout(this.timerId);
    this.timerId = null;
  }

  private scheduleMove(delay: number): void {
    this.cancelMove();
    this.timerId = window.setTimeout(() => this.moveOn(), delay);
  }

  /**
   * Move one step forward and schedule the next move. Postpone the move while the page is out of sight, or if it would
   * replace a caption that the viewer has not had time to read.
   */
  private moveOn(): void {
    const { player } = this;
    const nextStepHasCaption = player.story.captions.some(({ step }) => step === player.step.number + 1);
    const replacesCaption = player.hasOpenQuestion || nextStepHasCaption;
    const isStillReading = replacesCaption && performance.now() < this.readingDeadline;
    if (document.hidden || !this.isOnScreen || isStillReading) {
      this.scheduleMove(RETRY_DELAY);
      return;
    }
    player.move(FORWARD);
    if (player.stepIndex === player.lastIndex && !player.hasOpenQuestion) this.stop();
    else this.scheduleMove(player.caption ? this.estimateCaptionTime() : this.computeStepTime());
  }

  /**
   * Return the time needed to read the current caption, and to think about it if it is a question. It is 0 without one.
   */
  private estimateCaptionTime(): number {
    const { caption, hasOpenQuestion, stepsPerSecond } = this.player;
    if (!caption) return 0;
    const time = hasOpenQuestion
      ? estimateReadingTime(caption.text) + THINKING_TIME
      : estimateReadingTime(caption.answer || caption.text);
    return time / stepsPerSecond;
  }

  /**
   * Return how long a step without a caption is shown. The more steps lie between the captions before and after it, the
   * less time each step gets.
   */
  private computeStepTime(): number {
    const { run, step, stepsPerSecond } = this.player;
    const stops = [0, ...run.story.captions.map((caption) => caption.step), run.lastStep.number];
    const nextStopIndex = stops.findIndex((stepNumber) => stepNumber > step.number);
    const stepCount = stops[nextStopIndex]! - stops[nextStopIndex - 1]!;
    return clamp(TIME_BETWEEN_CAPTIONS / stepCount, MIN_STEP_TIME, MAX_STEP_TIME) / stepsPerSecond;
  }
}

function estimateReadingTime(text: string): number {
  return BASE_READING_TIME + READING_TIME_PER_CHARACTER * text.length;
}
