/** What a person can do to the network at a step, as `emulators/simulation/faults/interventions.py` allows it. No DOM here. */

import { type Arrow, type DeviceView, NOBODY, type Part, type RequestView, type Sentence, type Step } from "./description";
import type { Thing } from "./network";
import { type Offer, typed } from "./offers";
import { areApart } from "./partitions";
import { nameOf, type Run } from "./run";
import type { Action } from "./site_messages";

/** Something that can be done. One with a `refusal` cannot be done now, for that reason, but keeps its place among the others.
 * A request is still possible with other values, unless it has a `formRefusal`. Options of one `group` belong together. */
export interface Option { words: string; action: Action; request?: RequestView | null; refusal?: string; formRefusal?: string; group?: string }

/** A message, a device or a link: its name, a word on how it is, and what can be done to it. */
export interface Choice { name: Sentence; remark: string; offers: Option[] }

const plain = (text: string): Part => ({ text, device: NOBODY, is_message: false });
const named = (view: DeviceView): Part => ({ text: nameOf(view), device: view.index, is_message: false });
const isRunning = ({ flags }: DeviceView) => !flags.some((flag) => ["ended", "crashed", "failed"].includes(flag));

/** Return the partitions that keep two devices apart at a step. */
function splitsBetween({ network }: Step, [one, other]: number[]): number[][][] {
  return network.splits.filter((groups) => areApart(groups, one!, other!));
}

export class Choices {
  /** `menus` are those of the devices, as Python has made them. */
  constructor(private readonly run: Run, private readonly step: Step, private readonly menus: Offer[][] = []) {}

  of(thing: Thing): Choice {
    if ("device" in thing) return this.ofDevice(thing.device);
    const choice = "link" in thing ? this.ofLink(thing.link) : this.ofMessage(thing.arrow);
    if (!this.step.is_end) return choice;
    return { ...choice, offers: choice.offers.map((offer) => ({ ...offer, refusal: "the run is over" })) };
  }

  /** Return the messages on their way, the devices and the links: all, or those of one device. */
  things(device: number): [messages: Thing[], devices: Thing[], links: Thing[]] {
    const { devices, network } = this.step;
    const isWanted = (...ends: number[]) => device === NOBODY || ends.includes(device);
    const indices = devices.map(({ index }) => index);
    const pairs = (first: number) => indices.filter((other) => (device === NOBODY ? other > first : other !== first))
      .map((other): [number, number] => [Math.min(first, other), Math.max(first, other)]);
    const links = network.edges ?? indices.filter((index) => isWanted(index)).flatMap(pairs);
    return [
      this.run.inTransit(this.step).filter(({ source, destination }) => isWanted(source, destination)).map((arrow) => ({ arrow })),
      indices.filter((index) => isWanted(index)).map((index) => ({ device: index })),
      links.filter((link) => link[0] !== link[1] && isWanted(...link)).map((link) => ({ link })),
    ];
  }

  /** Whether some message can be picked. */
  get hasPick(): boolean {
    return !this.step.is_end && this.run.inTransit(this.step).some((arrow) => !this.obstacleOf(arrow));
  }

  /** Return why a message cannot be received now, if it cannot. */
  private obstacleOf({ source, destination, start }: Arrow): string {
    const { rows, steps } = this.run.story;
    const receiver = this.step.devices[destination]!;
    if (!isRunning(receiver)) return `${nameOf(receiver)} has ${receiver.condition}`;
    const isHeld = [this.step, steps[this.run.placeOf(rows[start]!.step)]!].every((step) => splitsBetween(step, [source, destination]).length);
    return isHeld ? "its link is cut" : "";
  }

  private ofMessage(arrow: Arrow): Choice {
    const { message, source, destination, start } = arrow;
    const [from, to] = [source, destination].map((end) => (this.step.devices[end] ? named(this.step.devices[end]) : plain("nobody")));
    const [remark, subjects] = [this.obstacleOf(arrow), [message]];
    const name = [{ text: this.run.story.rows[start]!.text, device: source, is_message: true }, plain(" "), from!, plain(" → "), to!];
    const isHeld = this.run.story.rows.some((row) => row.kind === "delay" && row.message === message && row.step <= this.step.number);
    const offers: Option[] = [
      { words: "Deliver next", action: { kind: "pick", subjects }, refusal: remark },
      { words: "Lose", action: { kind: "drop", subjects } },
      { words: "Duplicate", action: { kind: "repeat", subjects } },
      isHeld ? { words: "Release", action: { kind: "release", subjects } } : { words: "Hold back", action: { kind: "hold", subjects } },
    ];
    return { name, remark: remark || (isHeld ? "held back" : ""), offers };
  }

  private ofDevice(device: number): Choice {
    const view = this.step.devices[device]!;
    const offers = (this.menus[device] ?? []).map(({ title, line, request, refusal, form_refusal, group }) =>
      ({ words: title, action: typed(line), request, refusal, formRefusal: form_refusal, group }));
    return { name: [named(view)], remark: view.condition, offers };
  }

  /** Only a link that was cut by itself can be mended; those across a partition heal together. */
  private ofLink(subjects: [number, number]): Choice {
    const [first, second] = subjects.map((end) => named(this.step.devices[end]!));
    const name = [first!, plain(" – "), second!];
    const splits = splitsBetween(this.step, subjects);
    const toggle = { kind: "cut", subjects };
    if (!splits.length) return { name, remark: "", offers: [{ words: "Cut", action: toggle }] };
    if (splits.some((groups) => groups.flat().length === 2)) return { name, remark: "cut", offers: [{ words: "Restore", action: toggle }] };
    return { name, remark: "cut by a partition", offers: [{ words: "Heal", action: { kind: "heal", subjects: [] } }] };
  }
}

/** Return the nearest place in a direction at which a message can be picked, or -1. */
export function placeWithPick(run: Run, from: number, direction: 1 | -1): number {
  const { steps } = run.story;
  for (let place = from + direction; steps[place]; place += direction) if (new Choices(run, steps[place]!).hasPick) return place;
  return -1;
}
