/** Reads the run that is embedded in the page. */

import type { EventKinds, Story } from "./description";
import { getElement } from "./elements";
import { type Packed, unpack } from "./packing";
import type { Why } from "./why";

/** What `emulators/views/export/html_page.py` embeds in the page. */
export interface RunData {
  story: Packed;
  /** The explanation of the run's failure. */
  why?: Why;
}

export function readRunData(): RunData {
  return JSON.parse(getElement("#run").textContent!);
}

export function readStory(data: RunData): Story {
  const kinds: EventKinds = JSON.parse(getElement("#kinds").textContent!);
  return { ...unpack<Story>(data.story), kinds };
}
