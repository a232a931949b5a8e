/** The lines of the program that a step is about, each with a few words on what happens there. No DOM here. */

import { type DeviceView, type EventRow, type Failure, NOBODY, type Place, type Step } from "./description";
import { nameOf, type Run } from "./run";
import type { LineMark } from "./site_messages";
import type { WhyLine } from "./why";
import type { Answer } from "./why_card";

/** What a device does at the line of an event, by its kind. The other kinds have no line of their own. */
const DEEDS: Record<string, string> = {
  send: "sends here", undeliverable: "sends to nobody here", receive: "receives here", ask: "asks to enter here",
  enter: "enters here", leave: "leaves here", cut: "records its state here", invoke: "starts an operation here",
  respond: "ends an operation here", log: "reports here", todo: "reaches a todo here",
};

export class LineMarks {
  /** `verdictLine` is the line that the verdict on the run names. */
  constructor(private readonly run: Run, private readonly verdictLine: LineMark | null) {}

  /** Return the lines of a step; the first is the one to look at.
   *
   * An answer has all its lines at its own step, and elsewhere those that ran there. Without any, it is the line of the
   * selected device, or of one that has failed or waits for ever, or of the one that acts. That of an exception is never left out. */
  at(step: Step, selected: number, answer?: Answer): LineMark[] {
    const lines = answer?.why.lines.filter((line) => step.number === answer.home || step.number === line.step) ?? [];
    const marks = oncePerLine(lines).map((line) => this.ofAnswer(line, step.number));
    const own = this.ofStep(step, selected);
    const isMissing = step.failure?.title === "error" && own?.isFailure && !marks.some(({ place }) => place.line === own.place.line);
    return own && (isMissing || !marks.length) ? [own, ...marks] : marks;
  }

  /** Return a line of an answer with its values, as it is shown at a `position`. Only a marked line stands out.
   *
   * That one, and one whose values are from another step, also says who has run it, and when. */
  ofAnswer({ file, line, values, is_marked, device, step }: WhyLine, position: number): LineMark {
    const view = this.run.story.steps.at(-1)!.devices[device ?? NOBODY];
    const who = view && (is_marked || step !== position) ? `${nameOf(view)}, ${this.run.nameOfStep(step)}` : "";
    return { place: { file, line }, note: [who, values].filter(Boolean).join(": "), isFailure: false, isFaint: !is_marked };
  }

  private ofStep(step: Step, selected: number): LineMark | null {
    if (step.devices[selected]) return this.ofDevice(step, step.devices[selected]);
    const stopped = step.is_focused && step.failure && this.ofFailure(step.failure);
    if (stopped) return stopped;
    const actor = step.devices[step.actor];
    return (actor && this.ofDevice(step, actor)) ?? (step.is_end || step.number === this.run.story.start ? this.verdictLine : null);
  }

  private ofDevice(step: Step, view: DeviceView): LineMark | null {
    if (view.flags.includes("failed")) return standing(view, "fails here", true);
    if (view.index === step.actor) return this.ofEvent(step, this.run.story.rows[step.event]);
    const isStuck = step.is_end && step.failure?.title === "deadlock";
    return standing(view, isStuck ? "waits here forever" : "is here", isStuck);
  }

  /** Return where a device raises an exception or waits for ever. Any other failure has no line of its own. */
  private ofFailure({ title, devices, step }: Failure): LineMark | null {
    const words = title === "error" ? "fails here" : title === "deadlock" ? "waits here forever" : "";
    const then = this.run.story.steps[this.run.placeOf(step)]!;
    const marks = words ? devices.flatMap((device) => then.devices[device] ?? []).flatMap((view) => standing(view, words, true) ?? []) : [];
    const named = this.verdictLine?.place;
    return marks.find(({ place }) => named && isSame(place, named)) ?? (title === "error" ? this.verdictLine : null) ?? marks[0] ?? null;
  }

  /** Return the line of the event that a step is about. */
  private ofEvent(step: Step, event: EventRow | undefined): LineMark | null {
    const view = step.devices[event?.device ?? NOBODY];
    return event && view && DEEDS[event.kind] ? marked(view.place, `${nameOf(view)} ${DEEDS[event.kind]}`) : null;
  }
}

/** Return the lines of an answer, the marked ones first and then the latest. A line that has run in several steps comes once. */
function oncePerLine(lines: WhyLine[]): WhyLine[] {
  const ordered = [...lines].reverse().sort((a, b) => Number(b.is_marked) - Number(a.is_marked));
  return ordered.filter((line) => line === ordered.find((other) => other.file === line.file && other.line === line.line));
}

/** Whether a place of a story, which names no more folders than it must, is one in the course. */
function isSame({ file, line }: Place, inCourse: Place): boolean {
  return line === inCourse.line && `/${inCourse.file}`.endsWith(`/${file}`);
}

function marked(place: Place | null, note: string, isFailure = false): LineMark | null {
  return place && { place: { file: place.file, line: place.line }, note, isFailure };
}

/** Return the line at which a device stands. One that has crashed or finished stands nowhere. */
function standing(view: DeviceView, words: string, isFailure = false): LineMark | null {
  const isGone = !view.flags.includes("failed") && view.flags.some((flag) => flag === "crashed" || flag === "ended");
  return isGone ? null : marked(view.place, `${nameOf(view)} ${words}`, isFailure);
}
