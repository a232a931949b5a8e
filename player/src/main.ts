/** Starts the player with the run that the page carries: alone, or in a frame of the course's web site. */

import { connect, followLinks } from "./controls";
import type { Story } from "./description";
import { type Playing, WATCHING } from "./offers";
import { unpacked } from "./packing";
import { Player } from "./player";
import { FRAME_NAME_PREFIX } from "./site_messages";
import { SitePlayer } from "./site_player";

const data = JSON.parse(document.getElementById("run")!.textContent!);
const story = unpacked<Story>(data.story);
if (window.name.startsWith(FRAME_NAME_PREFIX)) {
  const playing = data.playing ? unpacked<Playing>(data.playing) : WATCHING;
  const player = new SitePlayer(story, data.why ?? null, JSON.parse(window.name.slice(FRAME_NAME_PREFIX.length)), playing);
  connect(player);
  player.open();
} else {
  const player = new Player(story, data.why ?? null);
  connect(player);
  followLinks(player);
}
