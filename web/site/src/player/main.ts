/**
 * The entry point of the site's player, which is a page of its own. ../screen/stage.ts puts a run into that page, and
 * opens it in a sandboxed frame.
 *
 * site_player.ts extends the player of exported pages, and messages.ts has what it exchanges with the stage.
 */

import { connectControls } from "../../../player/src/controls.js";
import { readRunData, readStory, type RunData } from "../../../player/src/embedded_run.js";
import { type Packed, unpack } from "../../../player/src/packing.js";
import type { Opening } from "./messages.js";
import { type InteractionData, NO_INTERACTION } from "./offers.js";
import { SitePlayer } from "./site_player.js";

/** What `emulators/ui/website/player_data.py` sends. */
interface SiteRunData extends RunData {
  /** What a student can do in the run. */
  playing?: Packed;
}

const data: SiteRunData = readRunData();
const opening: Opening = JSON.parse(window.name);
const interaction = data.playing ? unpack<InteractionData>(data.playing) : NO_INTERACTION;
const player = new SitePlayer(readStory(data), data.why ?? null, opening, interaction);
connectControls(player);
player.start();
