/** Joins the cards of the devices and of the diagram, where a run has a table and the frame is wide enough for it. */

import type { LaneBoard } from "./board";
import { find } from "./elements";
import { type Fit, fitTable, tableWidth } from "./lane_table";

/** The least widths in pixels: of the frame, and of the card, which may have an answer beside it. */
const [LEAST_FRAME, LEAST_CARD] = [860, 700];
const TYPE = 16;

/** Join the cards and return the table for them, or part them and return null. */
export function joinCards(board: LaneBoard | null | undefined): Fit | null {
  const fit = board && innerWidth >= LEAST_FRAME ? fitIntoJoinedCard(board) : null;
  setJoined(fit !== null);
  if (board && fit) find("main").style.setProperty("--table", `${Math.ceil(fit.em * tableWidth(board, fit.table)) + 1}px`);
  return fit;
}

function fitIntoJoinedCard(board: LaneBoard): Fit | null {
  setJoined(true);
  const diagram = find("#spacetime svg").getBoundingClientRect();
  // A hidden diagram has no size. Then the network has to show the messages.
  const width = diagram.height ? diagram.right - find("#network svg").getBoundingClientRect().left : 0;
  return width >= LEAST_CARD ? fitTable(board, width, diagram.height, TYPE, TYPE) : null;
}

function setJoined(isJoined: boolean): void {
  const main = find("main");
  if (main.classList.contains("joined") === isJoined) return;
  main.classList.toggle("joined", isJoined);
  (isJoined ? main : find("#network")).append(find("#legend")); // under a table, it would make the rows lower than the lanes
  const label = isJoined ? "A row for each device, which continues as its lane" : "Devices and messages in transit";
  find("#network svg").setAttribute("aria-label", label);
}
