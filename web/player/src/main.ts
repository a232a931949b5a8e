/**
 * The entry point of exported pages and reports. It starts a player for the run that is embedded in the page.
 *
 * description.ts has the types of a run, and player.ts ties the views together. network.ts and spacetime.ts are the
 * views of the two pictures.
 */

import { connectControls, followLinks } from "./controls";
import { readRunData, readStory } from "./embedded_run";
import { Player } from "./player";

const data = readRunData();
const player = new Player(readStory(data), data.why ?? null);
connectControls(player);
followLinks(player);
