/** The line of the program that a step is about, with a few words on what happens there. No DOM here. */

import type { DeviceView, EventRow, Failure, Place, Step } from "./description";
import { nameOf, type Run } from "./run";
import type { LineMark } from "./site_messages";

/** What a device does at the line of an event, by its kind. The other kinds have no line of their own. */
const DEEDS: Record<string, string> = {
  send: "sends here", undeliverable: "sends to nobody here", receive: "receives here", ask: "asks to enter here",
  enter: "enters here", leave: "leaves here", cut: "records its state here", invoke: "begins an operation here",
  respond: "ends an operation here", log: "reports here", todo: "meets a todo here",
};

export class LineMarks {
  /** The file of which events have their lines: there a device stands at the line of its message. */
  private readonly mainFile: string | undefined;

  constructor(private readonly run: Run) {
    const { steps, rows } = run.story;
    const placeOf = ({ devices, actor }: Step) => devices[actor]?.place;
    const step = steps.find((step) => placeOf(step) && placeOf(step)!.line === rows[step.event]?.line);
    this.mainFile = step && placeOf(step)!.file;
  }

  /** Return the line of the selected device; without one, that of a failure or of the device that acts. */
  at(step: Step, selected: number): LineMark | null {
    const failure = step.is_focused ? step.failure : null;
    const guilty = failure && this.ofFailure(step, failure);
    if (guilty && (!step.devices[selected] || guilty[0] === selected)) return { ...guilty[1], isFailure: true };
    const view = step.devices[selected] ?? step.devices[step.actor];
    if (!view) return null;
    if (view.flags.includes("failed")) return standing(view, "fails here", true);
    if (view.index === step.actor) return this.ofEvent(step, this.run.story.rows[step.event]);
    return standing(view, step.is_end && failure?.title === "deadlock" ? "waits here for ever" : "stands here");
  }

  /** Return the guilty device and its line: where it fails or waits, else of a guilty event, else where it was last. */
  private ofFailure(step: Step, { title, devices, focus, step: number }: Failure): [number, LineMark] | undefined {
    const { rows, steps } = this.run.story;
    const then = steps[this.run.placeOf(number)]!;
    const views = devices.flatMap((device) => then.devices[device] ?? []);
    const ofDevices = (words: string) => views.map((view) => [view.index, standing(view, words)] as const);
    const ofEvents = (events: (EventRow | undefined)[]) => events.map((event) => [event?.device, this.ofEvent(step, event)] as const);
    const own = (device: number) => rows.slice(0, then.rows).filter((row) => row.device === device && row.line && DEEDS[row.kind]).at(-1);
    const marks = title === "error" ? ofDevices("fails here") : [
      ...title === "deadlock" ? ofDevices("waits here for ever") : [],
      ...ofEvents((focus?.guilty ?? []).map((row) => rows[row]).reverse()),
      ...then.is_end ? ofDevices("stands here when the run ends") : [],
      ...ofEvents(devices.slice(0, 1).map(own)),
    ];
    return marks.find(([, mark]) => mark) as [number, LineMark] | undefined;
  }

  private ofEvent(step: Step, event: EventRow | undefined): LineMark | null {
    const view = step.devices[event?.device ?? -1];
    if (!event || !view || !DEEDS[event.kind]) return null;
    const then = this.run.story.steps[this.run.placeOf(event.step)]!;
    const seen = then.devices[view.index];
    const inMain = this.mainFile && event.line ? { file: this.mainFile, line: event.line } : null;
    const place = (then.event === event.row && !seen?.flags.includes("failed") && seen?.place) || inMain;
    return marked(place, `${nameOf(view)} ${DEEDS[event.kind]}${event.step === step.number || then.is_end ? "" : `, at step ${event.step}`}`);
  }
}

function marked(place: Place | null, note: string, isFailure = false): LineMark | null {
  return place && { place: { file: place.file, line: place.line }, note, isFailure };
}

/** Return the line at which a device stands. One that has crashed or finished stands nowhere. */
function standing(view: DeviceView, words: string, isFailure = false): LineMark | null {
  const isGone = !view.flags.includes("failed") && view.flags.some((flag) => flag === "crashed" || flag === "ended");
  return isGone ? null : marked(view.place, `${nameOf(view)} ${words}`, isFailure);
}
