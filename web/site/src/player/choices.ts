/**
 * Works out what the user can do to each message, device and link at a step.
 * `emulators/engine/simulation/faults/interventions.py` carries the actions out, and has the last word on what is
 * allowed.
 */

import { range } from "../../../player/src/collections.js";
import {
  type Arrow, hasStopped, NOBODY, type RequestView, type Sentence, type SentencePart, type Step,
} from "../../../player/src/description.js";
import type { ActionTarget } from "../../../player/src/network.js";
import { areSeparated } from "../../../player/src/partitions.js";
import type { Direction, Run } from "../../../player/src/run.js";
import {
  createDevicePart,
  createMessagePart,
  createTextPart,
  formatDeviceName,
} from "../../../player/src/sentences.js";
import type { Action } from "./messages.js";
import { type DeviceMenuItem, parseCommand } from "./offers.js";

/** An action with the text of its button. */
export interface ActionOption {
  label: string;
  action: Action;
  /** Why the action is not possible now. Its button is then disabled, but keeps its place among the others. */
  refusal?: string;
  /** The request that the action sends, if the user may edit its values. */
  request?: RequestView | null;
  /** Whether the user has to edit them. */
  needsValues?: boolean;
  /** Options of one group belong together. */
  group?: string;
}

/** A message, a device or a link, and what can be done to it. */
export interface Choice {
  name: Sentence;
  /** Its condition in a few words, such as "held back". May be empty. */
  status: string;
  options: ActionOption[];
}

export class StepChoices {
  /** `deviceMenus` has the menu of each device at the step. Python provides it, and the titles of the actions. */
  constructor(
    private readonly run: Run,
    private readonly step: Step,
    private readonly deviceMenus: DeviceMenuItem[][] = [],
    private readonly titleByKind = new Map<string, string>(),
  ) {}

  /** Whether some message in transit could be delivered next. */
  get hasDeliverableMessage(): boolean {
    if (this.step.is_end) return false;
    return this.run.listMessagesInTransit(this.step).some((arrow) => this.explainUndeliverable(arrow) === "");
  }

  /** Return the messages in transit from or to a device. With `NOBODY`, return all of them. */
  listMessages(device: number): ActionTarget[] {
    const arrows = this.run.listMessagesInTransit(this.step);
    const matchingArrows = arrows.filter(({ source, destination }) => matchesFilter([source, destination], device));
    return matchingArrows.map((arrow) => ({ kind: "flying", arrow }));
  }

  /** Return just the given device. With `NOBODY`, return all devices. */
  listDevices(device: number): ActionTarget[] {
    const matchingDevices = this.step.devices.filter(({ index }) => matchesFilter([index], device));
    return matchingDevices.map(({ index }) => ({ kind: "device", device: index }));
  }

  /** Return the links of a device. With `NOBODY`, return all links. */
  listLinks(device: number): ActionTarget[] {
    const links = this.step.network.edges ?? listPairs(this.step.devices.length, device);
    const matchingLinks = links.filter(([first, second]) => first !== second && matchesFilter([first, second], device));
    return matchingLinks.map((link) => ({ kind: "link", link }));
  }

  /** Return those devices and messages that can be resumed or released. */
  listRepairable(device: number): ActionTarget[] {
    const targets = [...this.listDevices(device), ...this.listMessages(device)];
    return targets.filter((target) => this.getChoice(target).options.some(isRepair));
  }

  getChoice(target: ActionTarget): Choice {
    // Python has already decided which items of a device's menu are possible at the end.
    if (target.kind === "device") return this.getDeviceChoice(target.device);
    const choice = target.kind === "link" ? this.getLinkChoice(target.link) : this.getMessageChoice(target.arrow);
    if (!this.step.is_end) return choice;
    const refusedOptions = choice.options.map((option) => ({ ...option, refusal: "the run is over" }));
    return { ...choice, options: refusedOptions };
  }

  private getDeviceChoice(device: number): Choice {
    const view = this.step.devices[device]!;
    const menuItems = this.deviceMenus[device] ?? [];
    const options = menuItems.map(({ title, line, request, needs_values: needsValues, group }) => (
      { label: title, action: parseCommand(line), request, needsValues, group }
    ));
    return { name: [createDevicePart(view)], status: view.condition, options };
  }

  private getMessageChoice(arrow: Arrow): Choice {
    const createOption = (kind: string) => (
      { label: this.titleByKind.get(kind) ?? kind, action: { kind, subjects: [arrow.message] } }
    );
    const refusal = this.explainUndeliverable(arrow);
    const isHeldBack = this.step.held?.includes(arrow.message);
    const options = [
      { ...createOption("pick"), refusal },
      createOption("drop"),
      createOption("repeat"),
      createOption(isHeldBack ? "release" : "hold"),
    ];
    const holdStatus = isHeldBack ? "held back" : "";
    return { name: this.nameMessage(arrow), status: refusal || holdStatus, options };
  }

  /** Return a name such as "Request device 0 → device 1". */
  private nameMessage({ source, destination, start }: Arrow): Sentence {
    const content = createMessagePart(this.run.getEvent(start).text, source);
    const sender = this.nameDevice(source);
    const receiver = this.nameDevice(destination);
    return [content, createTextPart(" "), sender, createTextPart(" → "), receiver];
  }

  private nameDevice(device: number): SentencePart {
    const view = this.step.devices[device];
    return view ? createDevicePart(view) : createTextPart("nobody");
  }

  /** Return why a message cannot be delivered now, or an empty string if it can. */
  private explainUndeliverable({ source, destination }: Arrow): string {
    const receiver = this.step.devices[destination]!;
    if (hasStopped(receiver)) return `${formatDeviceName(receiver)} has ${receiver.condition}`;
    if (receiver.flags.includes("paused")) return `${formatDeviceName(receiver)} is paused`;
    return findPartitionsBetween(this.step, source, destination).length > 0 ? "its link is cut" : "";
  }

  /**
   * Return what can be done to a link: cut it, restore it, or heal the partition that it crosses. A link across a
   * partition cannot be restored on its own.
   */
  private getLinkChoice(link: [number, number]): Choice {
    const [first, second] = link;
    const name = [this.nameDevice(first), createTextPart(" – "), this.nameDevice(second)];
    const partitions = findPartitionsBetween(this.step, first, second);
    const toggleCut = { kind: "cut", subjects: link };
    if (partitions.length === 0) return { name, status: "", options: [{ label: "Cut", action: toggleCut }] };
    // A single cut link is represented as a partition of just its two ends.
    const isCutOnItsOwn = partitions.some((groups) => groups.flat().length === link.length);
    if (isCutOnItsOwn) return { name, status: "cut", options: [{ label: "Restore", action: toggleCut }] };
    return { name, status: "cut by a partition", options: [{ label: "Heal", action: { kind: "heal", subjects: [] } }] };
  }
}

/** Return whether an option ends a pause or a hold. */
export function isRepair({ action }: ActionOption): boolean {
  return action.kind === "resume" || action.kind === "release";
}

/**
 * Return the index of the nearest step in a direction at which a message can be delivered, or null if there is none.
 */
export function findStepWithDeliverableMessage(run: Run, startIndex: number, direction: Direction): number | null {
  const { steps } = run.story;
  for (let index = startIndex + direction; index >= 0 && index < steps.length; index += direction) {
    if (new StepChoices(run, steps[index]!).hasDeliverableMessage) return index;
  }
  return null;
}

/** Return whether some devices include the one that a list is filtered by. `NOBODY` means that there is no filter. */
function matchesFilter(devices: number[], filterDevice: number): boolean {
  return filterDevice === NOBODY || devices.includes(filterDevice);
}

/** Return the pairs of devices that include a given one, or all pairs with `NOBODY`. Each has the lower index first. */
function listPairs(deviceCount: number, device: number): [number, number][] {
  const devices = range(0, deviceCount);
  if (device !== NOBODY) {
    if (device >= deviceCount) return [];
    const others = devices.filter((other) => other !== device);
    return others.map((other) => [Math.min(device, other), Math.max(device, other)]);
  }
  const pairs: [number, number][] = [];
  for (const first of devices) {
    for (let second = first + 1; second < deviceCount; second++) pairs.push([first, second]);
  }
  return pairs;
}

/** Return the groups of each partition that separates two devices at a step. */
function findPartitionsBetween({ network }: Step, device: number, otherDevice: number): number[][][] {
  return network.splits.filter((groups) => areSeparated(groups, device, otherDevice));
}
