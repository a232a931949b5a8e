/** Joins the cards of the network and the diagram into one, if the run has a table and the page is wide enough. */

import type { LaneBoard } from "./board";
import { getElement } from "./elements";
import { fitTable, type FittedTable, measureTableWidth } from "./lane_table";

/** In pixels. The joined card can be much narrower than the page, because the Why card may be beside it. */
const MIN_PAGE_WIDTH = 860;
const MIN_CARD_WIDTH = 700;

/** Join the cards and return the table to show. If there is none that fits, separate the cards and return null. */
export function joinCardsIfPossible(board: LaneBoard | null | undefined): FittedTable | null {
  const fit = board && innerWidth >= MIN_PAGE_WIDTH ? fitIntoJoinedCard(board) : null;
  setJoined(fit !== null);
  if (fit) {
    const tableWidth = Math.ceil(fit.em * measureTableWidth(fit.board, fit.table));
    const borderWidth = 1;
    getElement("main").style.setProperty("--table", `${tableWidth + borderWidth}px`);
  }
  return fit;
}

/** Join the cards in order to measure them, and return the table that fits, if any. */
function fitIntoJoinedCard(board: LaneBoard): FittedTable | null {
  setJoined(true);
  const diagramBounds = getElement("#spacetime svg").getBoundingClientRect();
  // If the diagram is hidden, the network picture has to show the messages.
  if (diagramBounds.height === 0) return null;
  const cardWidth = diagramBounds.right - getElement("#network svg").getBoundingClientRect().left;
  return cardWidth >= MIN_CARD_WIDTH ? fitTable(board, cardWidth, diagramBounds.height) : null;
}

function setJoined(isJoined: boolean): void {
  const main = getElement("main");
  if (main.classList.contains("joined") === isJoined) return;
  main.classList.toggle("joined", isJoined);
  // Inside the card of a table, the legend would take height from the rows but not from the lanes.
  const legendParent = isJoined ? main : getElement("#network");
  legendParent.append(getElement("#legend"));
  const label = isJoined ? "A row for each device, which continues as its lane" : "Devices and messages in transit";
  getElement("#network svg").setAttribute("aria-label", label);
}
