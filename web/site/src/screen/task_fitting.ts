/**
 * Fits the task's card above the editor without clipping or scrolling anything.
 *
 * Whatever has no room is folded away, in whole paragraphs and rows. A button then shows the whole
 * task beside the editor, in place of the player. A phone scrolls the whole page, so it folds
 * nothing.
 */

import { getElement, isDisplayed } from "../elements.js";
import { isPhoneScreen } from "./screen_size.js";

type CardPart = "text" | "checks";

/** The share of the column's height that the card may take. The editor gets the rest. */
const MAX_HEIGHT_SHARE = 0.38;
/** It may take this share if it would otherwise show none of its text. */
const FIRST_PARAGRAPH_SHARE = 0.56;

let priorityPart: CardPart = "text";

/**
 * Choose the part to fold last: the text while a task is read, and the checks once it is graded.
 */
export function prioritize(part: CardPart): void {
  priorityPart = part;
}

/** Show the whole task beside the editor, in place of the player. */
export function showWholeTask(): void {
  setWholeTaskShown(true);
}

/** Put the task's card back above the editor. */
export function hideWholeTask(): void {
  setWholeTaskShown(false);
}

function isWholeTaskShown(): boolean {
  return document.body.classList.contains("whole-task");
}

function setWholeTaskShown(isShown: boolean): void {
  if (isShown === isWholeTaskShown()) return;
  document.body.classList.toggle("whole-task", isShown);
  if (isShown) document.dispatchEvent(new Event("whole-task-shown"));
  getElement("whole-task").setAttribute("aria-expanded", String(isShown));
  getElement("task-body").tabIndex = isShown ? 0 : -1; // so that the keyboard can scroll it
  fitTaskCard();
}

/**
 * Connect the button that shows the whole task, and refit the card whenever its room or its content
 * changes size. `clearPlayerArea` must hide anything else that covers the player's place.
 */
export function connectTaskFitting(clearPlayerArea: () => void): void {
  getElement("whole-task").onclick = () => setWholeTaskShown(!isWholeTaskShown());
  document.addEventListener("whole-task-shown", clearPlayerArea);

  const observer = new ResizeObserver(() => {
    if (isPhoneScreen()) hideWholeTask();
    fitTaskCard();
  });
  observer.observe(getElement("workplace"));
  observer.observe(getElement("run"));

  // A picture's `load` and a section's `toggle` do not bubble.
  const text = getElement("task-text");
  text.addEventListener("load", handleContentChange, { capture: true });
  text.addEventListener("toggle", handleContentChange, { capture: true });
}

/**
 * Refit the card. If that folds away a section that the student has just opened, show everything.
 */
function handleContentChange({ target }: Event): void {
  fitTaskCard();
  if (target instanceof HTMLDetailsElement && target.open && !isDisplayed(target)) showWholeTask();
}

/** Unfold the whole card, and then fold as much as is necessary. The focus stays inside it. */
export function fitTaskCard(): void {
  const card = getElement("task");
  const focusedElement = document.activeElement as HTMLElement;
  const hadFocus = card.contains(focusedElement);

  for (const element of card.querySelectorAll(".folded")) {
    element.classList.remove("folded");
  }
  const button = getElement("whole-task");
  button.textContent = "Back to the run";
  button.hidden = !isWholeTaskShown();
  if (!isWholeTaskShown() && !isPhoneScreen()) foldToFit(card, button);

  const isTextVisible = !getElement("task-text").matches("[hidden], .folded");
  getElement("fold").setAttribute("aria-expanded", String(isTextVisible));
  if (hadFocus) {
    const focusTarget = isDisplayed(focusedElement) ? focusedElement : getElement("task-body");
    focusTarget.focus({ preventScroll: true });
  }
}

/** Fold parts of the card until it is low enough. The button that unfolds them takes room too. */
function foldToFit(card: HTMLElement, unfoldButton: HTMLElement): void {
  const columnHeight = getElement("workplace").clientHeight;
  const maxHeight = MAX_HEIGHT_SHARE * columnHeight;
  if (card.scrollHeight <= maxHeight) return;
  unfoldButton.hidden = false;
  const keepsText = priorityPart === "text" && !getElement("task-text").hidden;
  const foldableElements = keepsText ? listFoldablesKeepingText() : listFoldablesKeepingChecks();
  for (const element of foldableElements) {
    const isFirstParagraph = element.matches("#task-text > :first-child");
    if (isFirstParagraph && card.scrollHeight <= FIRST_PARAGRAPH_SHARE * columnHeight) {
      unfoldButton.hidden = card.querySelector(".folded") === null;
      return;
    }
    element.classList.add("folded");
    unfoldButton.textContent = getUnfoldLabel();
    if (card.scrollHeight <= maxHeight) return;
  }
}

/** Return what to fold, in order: the checklist, and then the text's blocks from the bottom up. */
function listFoldablesKeepingText(): Element[] {
  const blockSelector = ":scope > *, :scope > :is(ul, ol) > li:not(:first-child)";
  const blocks = Array.from(getElement("task-text").querySelectorAll(blockSelector)).reverse();
  const checklist = getElement("checklist");
  // A task without cases has only a tick box there, which always stays.
  const hasCases = checklist.querySelector("button") !== null;
  return hasCases ? [checklist, ...blocks] : blocks;
}

/**
 * Return the elements to hide, in order, when the checklist has priority: the task's text, the rows
 * of passed cases, and then the other rows. The selected row is never hidden.
 */
function listFoldablesKeepingChecks(): Element[] {
  const rowsBottomUp = Array.from(getElement("checklist").children).reverse();
  const rows = rowsBottomUp.filter((row) => !row.querySelector("[aria-current=true]"));
  const passedRows = rows.filter((row) => row.querySelector("[data-state=passed]"));
  const otherRows = rows.filter((row) => !passedRows.includes(row));
  const text = getElement("task-text");
  return text.hidden ? [...passedRows, ...otherRows] : [text, ...passedRows, ...otherRows];
}

/** Return the label for the button that shows what is folded now. */
function getUnfoldLabel(): string {
  const body = getElement("task-body");
  const isTextFolded = body.querySelector("#task-text.folded, #task-text .folded") !== null;
  const isChecklistFolded = body.querySelector("#checklist.folded, #checklist .folded") !== null;
  const caseCount = getElement("checklist").querySelectorAll("button").length;
  if (caseCount === 0 || !isChecklistFolded) return "Show the whole task";
  const checks = describeAllChecks(caseCount);
  return isTextFolded ? `Show the whole task and ${checks}` : `Show ${checks}`;
}

function describeAllChecks(count: number): string {
  if (count === 1) return "its check";
  if (count === 2) return "both checks";
  return `all ${count} checks`;
}
