/** Starts the player with the run that the page carries. */

import type { Story } from "./description";
import { unpacked } from "./packing";
import { Player } from "./player";

const data = JSON.parse(document.getElementById("run")!.textContent!);
new Player(document.body, unpacked<Story>(data.story));
