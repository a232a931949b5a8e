/** At which steps a story stops: the twin of `emulators/visualization/step_filter.py`. */

import { type EventRow, NOBODY, type Step } from "./description";

export interface StepFilter { broadcasts: boolean; changes: boolean; device: number; type: string }

export const EVERY_STEP: StepFilter = { broadcasts: false, changes: false, device: NOBODY, type: "" };

/** Return whether a step is told; `event` is that of its message. */
export function stopsAt({ broadcasts, changes, device, type }: StepFilter, step: Step, event: EventRow | undefined): boolean {
  if (!event || step.is_focused || event.by_person || event.kind === "idle") return true;
  if ((changes && !step.changes_mark) || (type && type !== event.type)) return false;
  if (device !== NOBODY) {
    const isOwn = [event.source, event.destination, event.device].includes(device);
    return isOwn && !(broadcasts && step.is_inner && step.actor === device);
  }
  return changes || !(broadcasts && step.is_inner);
}
