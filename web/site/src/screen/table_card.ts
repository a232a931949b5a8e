/**
 * The card between the report and the player. It shows a table of figures, or a chain of causes.
 */

import { SIGNS } from "../../../player/src/names.js";
import { createElement, getElement, isDisplayed } from "../elements.js";
import type { OptionsCommand, Table, TableRow } from "../python/messages.js";
import type { ProgramSnapshot } from "../work/program_snapshot.js";
import { setProgramOf } from "./earlier_results.js";

/** Show a program's table. A click on a row that has a command calls `runCommand` with it. */
export function showTable(
  table: Table,
  program: ProgramSnapshot,
  runCommand: (command: OptionsCommand) => void,
): void {
  setProgramOf("table", program);
  const card = getElement("table");
  card.hidden = false;
  card.classList.remove("folded");

  const columnHeaders = table.columns.map((name) => createElement("th", { scope: "col" }, name));
  const head = createElement("thead", {}, createElement("tr", {}, ...columnHeaders));
  const showRunOfRow = (command: OptionsCommand) => {
    setTableFolded(true);
    runCommand(command);
  };
  const rows = table.rows.map((row) => createRow(row, showRunOfRow));
  const body = createElement("tbody", {}, ...rows);

  // The style sheet shows this button only on a screen that is too low for both table and player.
  const foldButton = createElement("button", { id: "fold-table" }, "Show the picture");
  foldButton.onclick = () => setTableFolded(!card.classList.contains("folded"));
  card.replaceChildren(createElement("table", {}, head, body), foldButton);
}

/** Hide the card, whatever it shows. */
export function hideTableCard(): void {
  setProgramOf("table", null);
  const card = getElement("table");
  card.hidden = true;
  card.classList.remove("folded");
  card.replaceChildren();
}

/** Show the chain of causes for a failure that has no run to play. */
export function showCauseChain(text: string, program: ProgramSnapshot): void {
  setProgramOf("table", program);
  const card = getElement("table");
  card.hidden = false;
  card.replaceChildren(createElement("pre", { id: "chain", tabIndex: 0 }, text));
}

/** Hide the card if it shows a chain of causes. A table stays. */
export function hideCauseChain(): void {
  if (document.getElementById("chain")) hideTableCard();
}

/** Create a row of the table. If it has a command, its first cell is a button that passes it on. */
function createRow(row: TableRow, onChoose: (command: OptionsCommand) => void): HTMLElement {
  const { tone, request: command } = row;
  const [name = "", ...figures] = row.cells;
  const label = `${SIGNS[tone]} ${name}`;
  const header = createElement("th", { scope: "row" });
  if (command) {
    const button = createElement(
      "button",
      { className: "plain", title: "Show an example run" },
      label,
    );
    button.onclick = () => onChoose(command);
    header.append(button);
  } else {
    header.append(label);
  }
  const cells = figures.map((figure) => createElement("td", {}, figure));
  const element = createElement("tr", {}, header, ...cells);
  element.dataset.tone = tone;
  return element;
}

/** Give a low screen's space to the player, or back to the table. */
function setTableFolded(isFolded: boolean): void {
  getElement("table").classList.toggle("folded", isFolded);
  const button = getElement("fold-table");
  button.textContent = isFolded ? "Show the table" : "Show the picture";
  if (isDisplayed(button)) button.focus();
}
