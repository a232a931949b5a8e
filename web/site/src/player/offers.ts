/**
 * The actions that the website offers in a run, and the commands that carry them out.
 * `emulators/ui/website/player_data.py` and `emulators/views/visualization/device_menu.py` define the format.
 */

import type { RequestView } from "../../../player/src/description.js";
import type { Action } from "./messages.js";

/** An item in the menu of a device. */
export interface DeviceMenuItem {
  title: string;
  /** The command, as it would be typed. That of a request has the suggested values. */
  line: string;
  request: RequestView | null;
  /** Whether a request's suggested values are refused, so that the user has to give others. */
  needs_values: boolean;
  /** Items of one group belong together. */
  group: string;
}

/** What a student can do in a story, and has done so far. */
export interface InteractionData {
  /** The menu of each device, by step index and device. */
  menus: DeviceMenuItem[][][];
  /** The actions so far. */
  deeds: [stepNumber: number, kind: string, description: string][];
  /** Whether the run has steps before or after those of this page. */
  has_earlier: boolean;
  has_later: boolean;
  /** Descriptions of the actions that Undo and Redo apply to. They are empty if there is none. */
  undo: string;
  redo: string;
  /** Each kind of action on a message, with the text of its button. */
  titles: [kind: string, title: string][];
}

export const NO_INTERACTION: InteractionData = {
  menus: [],
  deeds: [],
  has_earlier: false,
  has_later: false,
  undo: "",
  redo: "",
  titles: [],
};

/** Return the action for a command as it is typed in the terminal. Python parses everything after the first word. */
export function parseCommand(command: string): Action {
  const [, firstWord = "", rest = ""] = /^\s*(\S*)(.*)$/s.exec(command)!;
  return { kind: firstWord, subjects: [], text: rest };
}

/** Return the command that sends a request, given a value for each of its fields. */
export function formatRequestCommand({ device, name }: RequestView, values: string[]): string {
  const quotedValues = values.map((value) => JSON.stringify(value));
  return ["request", device, name, ...quotedValues].join(" ");
}

/** Return the command that separates groups of devices, such as `partition 0 1 | 2`. */
export function formatPartitionCommand(groups: number[][]): string {
  const sides = groups.map((group) => group.join(" "));
  return `partition ${sides.join(" | ")}`;
}
