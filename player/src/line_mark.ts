/** The line of the program that a step is about, with a few words on what happens there. No DOM here. */

import { type DeviceView, type EventRow, type Failure, NOBODY, type Place, type Step } from "./description";
import { nameOf, type Run } from "./run";
import type { LineMark } from "./site_messages";

/** What a device does at the line of an event, by its kind. The other kinds have no line of their own. */
const DEEDS: Record<string, string> = {
  send: "sends here", undeliverable: "sends to nobody here", receive: "receives here", ask: "asks to enter here",
  enter: "enters here", leave: "leaves here", cut: "records its state here", invoke: "begins an operation here",
  respond: "ends an operation here", log: "reports here", todo: "meets a todo here",
};

export class LineMarks {
  /** `blamed` is the line that the verdict on the run names. */
  constructor(private readonly run: Run, private readonly blamed: LineMark | null) {}

  /** Return the line of the selected device; without one, that of a failure or of the device that acts. */
  at(step: Step, selected: number): LineMark | null {
    if (step.devices[selected]) return this.ofDevice(step, step.devices[selected]);
    const guilty = step.is_focused && step.failure && this.ofFailure(step, step.failure);
    if (guilty) return { ...guilty, isFailure: true };
    const actor = step.devices[step.actor];
    return (actor && this.ofDevice(step, actor)) ?? (step.is_end || step.number === this.run.story.start ? this.blamed : null);
  }

  private ofDevice(step: Step, view: DeviceView): LineMark | null {
    if (view.flags.includes("failed")) return standing(view, "fails here", true);
    if (view.index === step.actor) return this.ofEvent(step, this.run.story.rows[step.event]);
    const isStuck = step.is_end && step.failure?.title === "deadlock";
    return standing(view, isStuck ? "waits here for ever" : "stands here", isStuck);
  }

  /** Return the blamed line, in the words of the story if it has any; else where a guilty device fails, waits or has acted. */
  private ofFailure(step: Step, { title, devices, focus, step: number }: Failure): LineMark | null {
    const { rows, steps } = this.run.story;
    const then = steps[this.run.placeOf(number)]!;
    const ofDevices = (words: string) => devices.flatMap((device) => then.devices[device] ?? []).map((view) => standing(view, words));
    const marks = (title === "error" ? ofDevices("fails here") : [
      ...title === "deadlock" ? ofDevices("waits here for ever") : [],
      ...(focus?.guilty ?? []).map((row) => this.ofEvent(step, rows[row])).reverse(),
      ...then.is_end ? ofDevices("stands here when the run ends") : [],
    ]).filter((mark) => mark !== null);
    const { blamed } = this;
    return blamed ? marks.find(({ place }) => isSame(place, blamed.place)) ?? blamed : marks[0] ?? null;
  }

  /** Return the line of an event. Only that which its step is about has one. */
  private ofEvent(step: Step, event: EventRow | undefined): LineMark | null {
    if (!event || !DEEDS[event.kind]) return null;
    const then = this.run.story.steps[this.run.placeOf(event.step)]!;
    const view = then.devices[event.device ?? NOBODY];
    if (!view || then.event !== event.row || view.flags.includes("failed")) return null;
    return marked(view.place, `${nameOf(view)} ${DEEDS[event.kind]}${then === step ? "" : `, at step ${event.step}`}`);
  }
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
