/** What a student can do in a story. `emulators/website/site_page.py` and `emulators/visualization/device_menu.py` explain each field. */

import type { RequestView } from "./description";
import type { Action } from "./site_messages";

export interface Offer { title: string; line: string; request: RequestView | null; refusal: string; form_refusal: string; group: string }
export interface Playing {
  menus: Offer[][][]; deeds: [step: number, kind: string, words: string][]; has_earlier: boolean; has_later: boolean; undo: string; redo: string;
}

export const WATCHING: Playing = { menus: [], deeds: [], has_earlier: false, has_later: false, undo: "", redo: "" };

/** Return the action of a line, as it is typed in the terminal. */
export function typed(line: string): Action {
  const [, kind = "", text = ""] = /^\s*(\S*)(.*)$/s.exec(line)!;
  return { kind, subjects: [], text };
}

/** Return the action of a request, with a text for each of its fields. */
export function withValues({ device, name }: RequestView, values: string[]): Action {
  return typed(["request", device, name, ...values.map((value) => JSON.stringify(value))].join(" "));
}

export const partitionOf = (groups: number[][]): string => `partition ${groups.map((group) => group.join(" ")).join(" | ")}`;
