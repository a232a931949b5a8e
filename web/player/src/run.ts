/** Looks up steps, events and messages in a story. */

import { clamp, countLeading } from "./collections";
import type { Arrow, EventRow, Step, Story } from "./description";
import { formatSentence } from "./sentences";
import { type StepFilter, stopsAt } from "./step_filter";

export const FORWARD = 1;
export const BACKWARD = -1;
export type Direction = typeof FORWARD | typeof BACKWARD;

/** How an event is causally related to the selected one. It is empty if that is unknown. */
export type CausalRelation = "" | "selected" | "past" | "future" | "concurrent";

export class Run {
  constructor(readonly story: Story) {}

  /** The last step of the story. It knows all devices, and the failure if there is one. */
  get lastStep(): Step {
    return this.story.steps.at(-1)!;
  }

  get hasCaptions(): boolean {
    return this.story.captions.length > 0;
  }

  getEvent(row: number): EventRow {
    return this.story.rows[row]!;
  }

  /** Return the index of the step with a number. If the story lacks that step, return the index of the closest one. */
  findStepIndex(stepNumber: number): number {
    const stepsSoFar = countLeading(this.story.steps, (step) => step.number <= stepNumber);
    return Math.max(0, stepsSoFar - 1);
  }

  /** Return the step with a number. If the story lacks that step, return the closest one. */
  findStep(stepNumber: number): Step {
    return this.story.steps[this.findStepIndex(stepNumber)]!;
  }

  /** Return whether the story has a step. The story of a long run may begin late or end early. */
  hasStep(stepNumber: number): boolean {
    return this.findStep(stepNumber).number === stepNumber;
  }

  /** Return what a step is called: "step 7" or "end". */
  formatStepName(stepNumber: number): string {
    const isEnd = this.hasStep(stepNumber) && this.findStep(stepNumber).is_end;
    return isEnd ? "end" : `step ${stepNumber}`;
  }

  /**
   * Return the index of the step that contains an event, or the last index if there is no such event.
   * Events are numbered from 0 as in a recording, which does not count rounds and picks.
   */
  findStepIndexOfEvent(eventNumber: number): number {
    const events = this.story.rows.filter(({ kind }) => kind !== "round" && kind !== "pick");
    const event = events[Math.max(0, eventNumber)];
    return event ? this.findStepIndex(event.step) : this.story.steps.length - 1;
  }

  /** Return the index of the next step at which a filter stops. If there is none, return the first or last index. */
  findNextStop(startIndex: number, direction: Direction, filter: StepFilter): number {
    const { steps, rows } = this.story;
    let index = startIndex + direction;
    for (; index >= 0 && index < steps.length; index += direction) {
      const step = steps[index]!;
      if (stopsAt(filter, step, rows[step.event])) break;
    }
    return clamp(index, 0, steps.length - 1);
  }

  get hasKeyMoments(): boolean {
    return this.story.steps.some((step) => step.key_moment);
  }

  /** Return the index of the next step with a key moment, the failure or a question, or else the first or last index. */
  findNextKeyMoment(startIndex: number, direction: Direction): number {
    const { steps, captions } = this.story;
    const questionSteps = captions.filter(({ answer }) => answer).map(({ step }) => step);
    let index = startIndex + direction;
    for (; index >= 0 && index < steps.length; index += direction) {
      const step = steps[index]!;
      if ([step.key_moment?.step, step.failure?.step, ...questionSteps].includes(step.number)) break;
    }
    return clamp(index, 0, steps.length - 1);
  }

  /**
   * Return the index of the next step whose headline or events contain a text, or null if none does.
   * The search ignores case, and wraps around at the ends.
   */
  search(text: string, startIndex: number, direction: Direction): number | null {
    const { steps, words } = this.story;
    const query = text.trim().toLowerCase();
    if (!query) return null;
    for (let distance = 1; distance <= steps.length; distance++) {
      const index = (startIndex + direction * distance + steps.length) % steps.length;
      const step = steps[index]!;
      const firstRow = steps[index - 1]?.rows ?? 0;
      const texts = [formatSentence(step.sentence), ...words.slice(firstRow, step.rows)];
      if (texts.some((candidate) => candidate.toLowerCase().includes(query))) return index;
    }
    return null;
  }

  /** Return the messages that are in transit at a step, the oldest first. */
  listMessagesInTransit(step: Step): Arrow[] {
    // The messages of the last event that the story has would not go with the devices at the end.
    if (step.is_end && this.story.omits_events) return [];
    return this.story.arrows.filter(({ start, end, fate }) => {
      const isSent = start < step.rows && fate !== "nobody";
      return isSent && (end === null || end >= step.rows);
    });
  }

  /** Return whether the story knows which events happened before the one in a row. */
  knowsCausalPast(row: number): boolean {
    return Boolean(this.story.pasts[row]?.length);
  }

  /** Return how the event in a row is related to the selected event, whose causal past must be known. */
  getCausalRelation(row: number, selectedRow: number): CausalRelation {
    if (row === selectedRow) return "selected";
    if (!this.knowsCausalPast(row)) return "";
    if (this.happenedBefore(row, selectedRow)) return "past";
    if (this.happenedBefore(selectedRow, row)) return "future";
    return "concurrent";
  }

  /** Return whether one event happened before another in Lamport's sense. Both causal pasts must be known. */
  private happenedBefore(row: number, otherRow: number): boolean {
    const device = this.getEvent(row).device!;
    if (device === this.getEvent(otherRow).device) return row < otherRow;
    const lastRowInPast = this.story.pasts[otherRow]![device]!;
    return row <= lastRowInPast;
  }
}
