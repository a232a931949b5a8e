/** Decides at which steps the player stops, as `emulators/views/visualization/step_filter.py` does for the window. */

import { type EventRow, NOBODY, type Step } from "./description";

export interface StepFilter {
  /** Treat a broadcast as a single step. */
  broadcasts: boolean;
  /** Stop only where an annotation changes. */
  changes: boolean;
  /** Stop only at the events of this device, unless it is `NOBODY`. */
  device: number;
  /** Stop only at messages of this class, unless it is empty. */
  type: string;
}

export const EVERY_STEP: StepFilter = { broadcasts: false, changes: false, device: NOBODY, type: "" };

/** Return whether a filter stops at a step. `event` is the event that the step is about, if it has one. */
export function stopsAt(filter: StepFilter, step: Step, event: EventRow | undefined): boolean {
  // No filter skips the beginning, the end, a failure, an action of the user, or the waiting of a live run.
  if (!event || step.is_focused || event.by_person || event.kind === "idle") return true;
  if (filter.changes && !step.changes_mark) return false;
  if (filter.type && filter.type !== event.type) return false;

  // If a broadcast counts as one step, its inner steps are skipped. A filter for changes still stops at them, and so
  // does a filter for a device that is not the one acting.
  const isInsideBroadcast = filter.broadcasts && step.is_inner;
  if (filter.device === NOBODY) return filter.changes || !isInsideBroadcast;
  const involvesDevice = [event.source, event.destination, event.device].includes(filter.device);
  const isInsideItsBroadcast = isInsideBroadcast && step.actor === filter.device;
  return involvesDevice && !isInsideItsBroadcast;
}
