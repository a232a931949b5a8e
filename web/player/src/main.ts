/**
 * The entry point. It starts a player for the run that is embedded in the page, either standalone or in a frame of the
 * course's website.
 *
 * description.ts has the types of a run, and player.ts ties the views together. network.ts and spacetime.ts are the
 * views of the two pictures.
 */

import { connectControls, followLinks } from "./controls";
import type { EventKinds, Story } from "./description";
import { getElement } from "./elements";
import { type InteractionData, NO_INTERACTION } from "./offers";
import { type Packed, unpack } from "./packing";
import { Player } from "./player";
import { FRAME_NAME_PREFIX, type Opening } from "./site_messages";
import { SitePlayer } from "./site_player";
import type { Why } from "./why";

/** What `emulators/export/html_page.py` embeds in the page. */
interface PageData {
  story: Packed;
  /** The explanation of the run's failure. */
  why?: Why;
  /** What a student can do in the run. Only the website's pages have it. */
  playing?: Packed;
}

function readStory(data: PageData): Story {
  const kinds: EventKinds = JSON.parse(getElement("#kinds").textContent!);
  return { ...unpack<Story>(data.story), kinds };
}

function startStandalonePlayer(data: PageData): void {
  const player = new Player(readStory(data), data.why ?? null);
  connectControls(player);
  followLinks(player);
}

function startSitePlayer(data: PageData, opening: Opening): void {
  const interaction = data.playing ? unpack<InteractionData>(data.playing) : NO_INTERACTION;
  const player = new SitePlayer(readStory(data), data.why ?? null, opening, interaction);
  connectControls(player);
  player.start();
}

const pageData: PageData = JSON.parse(getElement("#run").textContent!);
if (window.name.startsWith(FRAME_NAME_PREFIX)) {
  startSitePlayer(pageData, JSON.parse(window.name.slice(FRAME_NAME_PREFIX.length)));
} else {
  startStandalonePlayer(pageData);
}
