/** What a person can ask why about at a step. `emulators/website/why_requests.py` reads a question. No DOM here. */

import type { DeviceView, Step } from "./description";
import type { Run } from "./run";

export type Question =
  /** The last line of the state of this view. */
  | { about: "value"; view: DeviceView }
  | { about: "mark"; device: number; name: string }
  | { about: "device"; device: number }
  /** With the `receiver` as it was after the message, it is "why not?" if that has changed nothing. */
  | { about: "message"; serial: number; receiver: DeviceView | null }
  | { about: "effect"; serial: number };

export type Offer = [words: string, question: Question];

export const aboutValue = (view: DeviceView, line: number): Question => ({ about: "value", view: { ...view, state: view.state.slice(0, line + 1) } });

export const aboutSending = (serial: number): Question => ({ about: "message", serial, receiver: null });

/** Return what a click on a message asks. */
export function aboutMessage(run: Run, step: Step, serial: number): Question {
  const { rows, steps } = run.story;
  const receipt = rows.slice(0, step.rows).filter(({ kind, message }) => kind === "receive" && message === serial).at(-1);
  return { about: "message", serial, receiver: (receipt && steps[run.placeOf(receipt.step)]!.devices[receipt.device!]) ?? null };
}

export function offersAboutMessage(serial: number): Offer[] {
  return [["Why was it sent?", aboutSending(serial)], ["What becomes of it?", { about: "effect", serial }]];
}

export function offersAboutDevice({ index: device, marks, flags }: DeviceView): Offer[] {
  const offers = marks.map(({ kind, name, text }): Offer => [`Why ${kind === "role" && text ? `“${text}”` : name}?`, { about: "mark", device, name }]);
  const isGone = flags.some((flag) => ["ended", "crashed", "failed"].includes(flag));
  return isGone ? offers : [...offers, ["Where is it waiting?", { about: "device", device }]];
}
