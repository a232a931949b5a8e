/**
 * Chooses the lines of the program that the site's editor highlights at a step, each with a note on what happens there.
 */

import { compareTrueFirst } from "../../../player/src/collections.js";
import {
  type DeviceView,
  type Failure,
  NOBODY,
  type SourceLocation,
  type Step,
} from "../../../player/src/description.js";
import type { Run } from "../../../player/src/run.js";
import { formatDeviceName } from "../../../player/src/sentences.js";
import type { WhyLine } from "../../../player/src/why.js";
import type { Answer } from "../../../player/src/why_card.js";
import type { LineMark } from "./messages.js";

/** What a device does at the line of an event, by the kind of event. Other kinds have no line. */
const EVENT_NOTES: Record<string, string> = {
  send: "sends here",
  undeliverable: "sends to nobody here",
  receive: "receives here",
  ask: "asks to enter here",
  enter: "enters here",
  leave: "leaves here",
  cut: "records its state here",
  invoke: "starts an operation here",
  respond: "ends an operation here",
  log: "reports here",
  todo: "reaches a todo here",
};
const EXCEPTION_NOTE = "fails here";
const DEADLOCK_NOTE = "waits here forever";

export class LineMarker {
  /** `verdictLine` is the line that the site's verdict on the run names. */
  constructor(private readonly run: Run, private readonly verdictLine: LineMark | null) {}

  /**
   * Return the lines of the program to highlight at a step, the most important first. If `answer`, the open
   * explanation, has lines for this step, they replace the step's own line. The line that raised an exception is never
   * replaced.
   */
  listMarks(step: Step, selectedDevice: number, answer?: Answer): LineMark[] {
    const answerLines = answer ? selectAnswerLines(answer, step.number) : [];
    const answerMarks = answerLines.map((line) => this.markAnswerLine(line, step.number));
    const stepMark = this.markStep(step, selectedDevice);
    if (!stepMark) return answerMarks;
    if (answerMarks.length === 0) return [stepMark];
    const isException = step.failure?.title === "error" && stepMark.isFailure;
    const isInAnswer = answerMarks.some(({ place }) => place.line === stepMark.place.line);
    return isException && !isInAnswer ? [stepMark, ...answerMarks] : answerMarks;
  }

  /**
   * Return the editor's mark for a line of an explanation. The note shows the line's values. It also names the device
   * and the step if the explanation emphasizes the line, or if the values are from another step than the current one.
   */
  markAnswerLine(answerLine: WhyLine, currentStepNumber: number): LineMark {
    const { file, line, values, step, is_marked: isSingledOut } = answerLine;
    const device = this.run.lastStep.devices[answerLine.device ?? NOBODY];
    const noteParts: string[] = [];
    if (device && (isSingledOut || (values && step !== currentStepNumber))) {
      noteParts.push(`${formatDeviceName(device)}, ${this.run.formatStepName(step)}`);
    }
    if (values) noteParts.push(values);
    return { place: { file, line }, note: noteParts.join(": "), isFailure: false, isFaint: !isSingledOut };
  }

  /** Mark the line of the selected device, else of the failure, else of the device that acts, else of the verdict. */
  private markStep(step: Step, selectedDevice: number): LineMark | null {
    const selected = step.devices[selectedDevice];
    if (selected) return this.markDevice(step, selected);
    const failureMark = step.is_focused && step.failure ? this.markFailure(step.failure) : null;
    if (failureMark) return failureMark;
    const actor = step.devices[step.actor];
    const actorMark = actor ? this.markDevice(step, actor) : null;
    if (actorMark) return actorMark;
    const showsVerdict = step.is_end || step.number === this.run.story.start;
    return showsVerdict ? this.verdictLine : null;
  }

  /** Mark the line that a device has reached at a step, or return null if it has none. */
  private markDevice(step: Step, device: DeviceView): LineMark | null {
    if (device.flags.includes("failed")) return markStuckDevice(device, EXCEPTION_NOTE);
    if (device.index === step.actor) return this.markEvent(step);
    if (step.is_end && step.failure?.title === "deadlock") return markStuckDevice(device, DEADLOCK_NOTE);
    return hasLeftProgram(device) ? null : markCurrentLine(device, "is here");
  }

  /**
   * Return the mark for the line at which a device raises an exception or is deadlocked. If several devices fail,
   * prefer the line that the site's verdict names. Return null for other kinds of failure, which have no line.
   */
  private markFailure({ title, devices, step: stepNumber }: Failure): LineMark | null {
    if (title !== "error" && title !== "deadlock") return null;
    const { verdictLine } = this;
    const note = title === "error" ? EXCEPTION_NOTE : DEADLOCK_NOTE;
    const views = this.run.findStep(stepNumber).devices;
    const marks = devices
      .filter((device) => device in views)
      .map((device) => markStuckDevice(views[device]!, note))
      .filter((mark) => mark !== null);
    if (verdictLine) {
      const markAtVerdictLine = marks.find(({ place }) => isSameLocation(place, verdictLine.place));
      if (markAtVerdictLine) return markAtVerdictLine;
      if (title === "error") return verdictLine;
    }
    return marks[0] ?? null;
  }

  /** Mark the line of the event that a step is about, or return null if it has none. */
  private markEvent(step: Step): LineMark | null {
    const event = this.run.story.rows[step.event];
    if (!event) return null;
    const device = step.devices[event.device ?? NOBODY];
    const note = EVENT_NOTES[event.kind];
    return device && note ? markCurrentLine(device, note) : null;
  }
}

/**
 * Return the lines of an explanation to highlight at a step. At the step of the question these are all its lines, and
 * at any other step only the lines that ran in that step. Emphasized lines come first, and otherwise later lines
 * precede earlier ones. A line that ran several times is returned once. A bare `def` is only a heading.
 */
function selectAnswerLines({ why, askedAt }: Answer, stepNumber: number): WhyLine[] {
  const lines = why.lines
    .filter((line) => stepNumber === askedAt || stepNumber === line.step)
    .filter((line) => line.is_marked || line.values || !/^\s*(async )?def /.test(line.code));
  lines.reverse().sort((a, b) => compareTrueFirst(a.is_marked, b.is_marked));
  const linesByLocation = new Map<string, WhyLine>();
  for (const line of lines) {
    const location = `${line.file}:${line.line}`;
    if (!linesByLocation.has(location)) linesByLocation.set(location, line);
  }
  return [...linesByLocation.values()];
}

/**
 * Return whether two locations are the same. The path in a story may lack leading folders that the course's path has.
 */
function isSameLocation(inStory: SourceLocation, inCourse: SourceLocation): boolean {
  return inStory.line === inCourse.line && `/${inCourse.file}`.endsWith(`/${inStory.file}`);
}

/** Return whether a device has crashed or finished, and so is at no line. One that raised an exception stays there. */
function hasLeftProgram({ flags }: DeviceView): boolean {
  return !flags.includes("failed") && (flags.includes("crashed") || flags.includes("ended"));
}

/** Mark the line that a device has reached, if that is known. The note is its name followed by `activity`. */
function markCurrentLine(device: DeviceView, activity: string): LineMark | null {
  if (!device.place) return null;
  const { file, line } = device.place;
  return { place: { file, line }, note: `${formatDeviceName(device)} ${activity}`, isFailure: false };
}

/** Mark as a failure the line that a device never gets past. */
function markStuckDevice(device: DeviceView, activity: string): LineMark | null {
  if (hasLeftProgram(device)) return null;
  const mark = markCurrentLine(device, activity);
  return mark ? { ...mark, isFailure: true } : null;
}
