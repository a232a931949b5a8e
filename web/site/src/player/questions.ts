/** The "why" questions that a student can ask at a step. `emulators/ui/website/why_requests.py` answers them. */

import { type DeviceView, hasStopped, type Step } from "../../../player/src/description.js";
import type { Run } from "../../../player/src/run.js";

export type Question =
  /** Why does the last line of the state in `view` have its value? Python needs the view with all its fields. */
  | { about: "value"; view: DeviceView }
  /** Why does a device show this annotation? */
  | { about: "mark"; device: number; name: string }
  /** Where is a device waiting? */
  | { about: "device"; device: number }
  /** Why was a message sent? If `receiver` shows that receiving it changed nothing, the question is why it did not. */
  | { about: "message"; serial: number; receiver: DeviceView | null }
  /** What becomes of a message? */
  | { about: "effect"; serial: number };

/** A question with the text of its button. */
export interface QuestionOption {
  label: string;
  question: Question;
}

/** Return the question why a line in a device's state has its value. */
export function createValueQuestion(device: DeviceView, lineIndex: number): Question {
  return { about: "value", view: { ...device, state: device.state.slice(0, lineIndex + 1) } };
}

/** Return the question why a message was sent. */
export function createSendingQuestion(serial: number): Question {
  return { about: "message", serial, receiver: null };
}

/**
 * Return the question that a click on a message asks. It includes the receiver, if the message has arrived by `step`.
 */
export function createMessageQuestion(run: Run, step: Step, serial: number): Question {
  const eventsSoFar = run.story.rows.slice(0, step.rows);
  const receipt = eventsSoFar.findLast(({ kind, message }) => kind === "receive" && message === serial);
  if (!receipt) return createSendingQuestion(serial);
  const receiver = run.findStep(receipt.step).devices[receipt.device!] ?? null;
  return { about: "message", serial, receiver };
}

export function listMessageQuestions(serial: number): QuestionOption[] {
  return [
    { label: "Why was it sent?", question: createSendingQuestion(serial) },
    { label: "What becomes of it?", question: { about: "effect", serial } },
  ];
}

/** Return a question for each annotation of a device, and one about its position unless it has stopped. */
export function listDeviceQuestions(device: DeviceView): QuestionOption[] {
  const options = device.marks.map(({ kind, name, text }): QuestionOption => {
    const subject = kind === "role" && text ? `“${text}”` : name;
    return { label: `Why ${subject}?`, question: { about: "mark", device: device.index, name } };
  });
  if (!hasStopped(device)) {
    options.push({ label: "Where is it waiting?", question: { about: "device", device: device.index } });
  }
  return options;
}
