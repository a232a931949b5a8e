/** Starts the player with the run that the page carries. */

import { connect } from "./controls";
import type { Story } from "./description";
import { unpacked } from "./packing";
import { Player } from "./player";

const data = JSON.parse(document.getElementById("run")!.textContent!);
connect(new Player(unpacked<Story>(data.story)));
