/**
 * Adds the messages and the faults of a failure's report to what its diagram highlights.
 * The Python counterpart is `emulators/views/visualization/failure/chain_focus.py`.
 */

import { sortNumbers } from "./collections";
import type { Step, Story } from "./description";
import type { Why } from "./why";

/** Return a step whose failure also highlights the events that its explanation uses, unless it shows a user's fault. */
export function focusOnChain(step: Step, { rows, kinds }: Story, why: Why | null): Step {
  const { failure } = step;
  if (!why || !step.is_focused || !failure?.focus || failure.follows_user_fault) return step;
  const faultSteps = why.steps.filter((part) => part.is_fault).map((part) => part.step);
  const faults = rows.filter((row) => faultSteps.includes(row.step) && kinds.highlighted_faults.includes(row.kind));
  const messages = new Set([
    ...faults.map((fault) => fault.message),
    ...why.steps.flatMap((part) => [part.message, ...(part.messages ?? [])]),
  ]);
  const events = [...faults, ...rows.filter((row) => row.message && messages.has(row.message))];

  const usedRows = events.filter((event) => event.step <= failure.step).map((event) => event.row);
  const devices = why.steps.map((part) => part.device).filter((device) => device !== null);
  // The device that suffers, for example by waiting forever, is often not the one at fault.
  const suspects = usedRows.filter((row) =>
    why.steps.some((part) => part.is_omission && part.step === rows[row]!.step && part.device === rows[row]!.device)
  );
  const focus = {
    ...failure.focus,
    guilty: sortNumbers(new Set([...suspects, ...failure.focus.guilty])),
    notes: [...new Map([...suspects.map((row): [number, string] => [row, "look here"]), ...failure.focus.notes])],
    rows: sortNumbers(new Set([...usedRows, ...failure.focus.rows])),
    lanes: sortNumbers(new Set([...devices, ...failure.focus.lanes])),
  };
  return { ...step, failure: { ...failure, focus } };
}
