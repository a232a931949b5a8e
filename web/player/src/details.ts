/** Fills the cards below the pictures: the state of a device, its code, and the table of events. */

import { insertBreakOpportunities } from "./code_breaks";
import type { DeviceView, EventRow, Excerpt, SourceLocation, StateLine, Step } from "./description";
import { createElement, getArrowKeyOffset, getElement, renderSentence } from "./elements";
import type { Run } from "./run";
import { createDevicePart } from "./sentences";
import { getLastRevealedStep } from "./spoilers";

/** How many lines of code and how many events are rendered on each side of the current one. */
const CONTEXT_LINES = 40;
const CONTEXT_EVENTS = 60;
/** The pixels of a card's height that its lines leave free. */
const CARD_BOTTOM_MARGIN = 3;

/** Asks why a line in the state of a device has its value. */
export type StateLineHandler = (device: DeviceView, lineIndex: number) => void;

// The state

/** Show the state of a device as a tree, with its changes in view. With `onLineClick`, each line is a button. */
export function showState(device: DeviceView, onLineClick?: StateLineHandler): void {
  const card = getElement("#state");
  const heading = card.querySelector("h2")!;
  heading.replaceChildren("State of ", ...renderSentence([createDevicePart(device)]));
  if (onLineClick && device.state.length > 0) heading.append(" ", createElement("small", "", "click to ask why"));

  const previousTexts = new Map(device.changed.map(({ line, before }) => [line, before]));
  const rows = device.state.map((line, index) => {
    const row = onLineClick ? createWhyButton(() => onLineClick(device, index)) : createElement("div");
    fillStateRow(row, line, previousTexts.get(index));
    return row;
  });
  const list = resizeLineList(card);
  list.classList.toggle("soft", device.flags.includes("crashed") || device.flags.includes("off"));
  replaceRowsInPlace(list, rows.length > 0 ? rows : [createElement("div", "soft", "Nothing at this step")]);
  list.onkeydown = onLineClick ? (event) => moveFocusWithArrowKeys(event, rows) : null;
  scrollToChanges(list, rows, device);
}

/** Create the button for a line of the state. Tab skips it, because the arrow keys go from line to line. */
function createWhyButton(onClick: () => void): HTMLElement {
  const button = createElement("button");
  button.title = "Why?";
  button.tabIndex = -1;
  button.onclick = onClick;
  return button;
}

/**
 * Write a line of the state into a row.
 * `previousText` is undefined if the line has not changed, and empty if it is new.
 */
function fillStateRow(row: HTMLElement, line: StateLine, previousText: string | undefined): void {
  const name = line.is_function
    ? createElement("span", "function", `in ${line.name}`)
    : createElement("span", "soft", line.name);
  const value = previousText === undefined ? line.text : createElement("ins", "", line.text);
  row.append(name, " ", value);
  if (previousText) row.append(" ", createElement("span", "was", `was ${previousText}`));
  row.style.marginLeft = `${2 * line.depth}ch`;
}

/** Replace the rows of a list, keeping its scroll position and the position of the focus. */
function replaceRowsInPlace(list: HTMLElement, rows: HTMLElement[]): void {
  const { scrollTop } = list;
  const focusIndex = [...list.children].indexOf(document.activeElement!);
  list.replaceChildren(...rows);
  if (focusIndex >= 0) {
    const row = rows[focusIndex];
    const focusTarget = row instanceof HTMLButtonElement ? row : list;
    focusTarget.focus({ preventScroll: true });
  }
  list.scrollTop = scrollTop;
}

function moveFocusWithArrowKeys(event: KeyboardEvent, rows: HTMLElement[]): void {
  const offset = getArrowKeyOffset(event);
  if (offset === 0) return;
  event.preventDefault();
  const currentIndex = rows.indexOf(event.target as HTMLElement);
  rows[Math.max(0, currentIndex + offset)]?.focus();
}

/**
 * Scroll the changed rows of a device's state into view. The state is a tree, so if there is space, also show the
 * top-level variable that contains the first change.
 */
function scrollToChanges(list: HTMLElement, rows: HTMLElement[], { state, changed }: DeviceView): void {
  if (changed.length === 0) return;
  const firstIndex = changed[0]!.line;
  const firstRow = rows[firstIndex]!;
  const lastRow = rows[changed.at(-1)!.line]!;
  const rootIndex = state.findLastIndex((line, index) => index <= firstIndex && line.depth === 0);
  const rootRow = rows[rootIndex]!;
  const rootFits = getBottom(firstRow) - rootRow.offsetTop <= list.clientHeight;
  scrollRowsToMiddle(list, rootFits ? rootRow : firstRow, lastRow);
}

// The code

/** Show the code around the line that a device has reached. */
export function showCode(location: SourceLocation | null, sources: Excerpt[]): void {
  const card = getElement("#code");
  const source = sources.find(({ file }) => file === location?.file);
  card.querySelector("h2")!.textContent = location && source ? `${location.file}, line ${location.line}` : "Code";
  const list = resizeLineList(card);
  if (location && source?.lines[location.line - source.first] !== undefined) {
    showExcerpt(list, source, location.line - source.first);
  } else {
    list.replaceChildren(createElement("div", "soft", "No line at this step"));
  }
}

/** Fill a list with the lines of an excerpt around one of them, and highlight that one. */
function showExcerpt(list: HTMLElement, source: Excerpt, currentIndex: number): void {
  const visibleRadius = Math.ceil(list.clientHeight / getLineHeight(list) / 2);
  const visibleLines = source.lines.slice(Math.max(0, currentIndex - visibleRadius), currentIndex + visibleRadius + 1);
  const commonIndent = Math.min(...visibleLines.filter((line) => line.trim()).map(measureIndent));

  const firstIndex = Math.max(0, currentIndex - CONTEXT_LINES);
  const lines = source.lines.slice(firstIndex, currentIndex + CONTEXT_LINES);
  const rows = lines.map((line, offset) => renderCodeLine(line, source.first + firstIndex + offset, commonIndent));
  const currentRow = rows[currentIndex - firstIndex]!;
  currentRow.setAttribute("aria-current", "true");
  list.replaceChildren(...rows);
  scrollRowsToMiddle(list, currentRow, currentRow);
}

/** Return the number of leading spaces, or -1 for a blank line. */
function measureIndent(line: string): number {
  return line.search(/\S/);
}

/** Return a numbered line of code. To save width, it loses `commonIndent` and half of its remaining indentation. */
function renderCodeLine(line: string, lineNumber: number, commonIndent: number): HTMLElement {
  const code = createElement("code", "", ...insertBreakOpportunities(line.trimStart() || " "));
  const indent = Math.max(0, measureIndent(line) - commonIndent);
  code.style.marginLeft = `min(${indent / 2}ch, 35%)`;
  return createElement("div", "", createElement("span", "number", String(lineNumber)), code);
}

// Lists of lines

function getLineHeight(element: HTMLElement): number {
  return parseFloat(getComputedStyle(element).lineHeight);
}

function getBottom(element: HTMLElement): number {
  return element.offsetTop + element.offsetHeight;
}

/** Limit a card's list of lines to the whole lines that fit below its heading, and return that list. */
function resizeLineList(card: HTMLElement): HTMLElement {
  const list = card.querySelector<HTMLElement>(".lines")!;
  const lineHeight = getLineHeight(list);
  const availableHeight = card.clientHeight - card.querySelector("h2")!.offsetHeight - CARD_BOTTOM_MARGIN;
  const lineCount = Math.max(1, Math.floor(availableHeight / lineHeight));
  list.style.maxHeight = `${lineCount * lineHeight}px`;
  return list;
}

/**
 * Scroll a range of rows to the middle of a list. The first one is always in view, and no row is cut off at the top.
 */
function scrollRowsToMiddle(list: HTMLElement, firstRow: HTMLElement, lastRow: HTMLElement): void {
  const bottom = getBottom(lastRow);
  const needsScrolling = bottom > list.clientHeight;
  const idealTop = needsScrolling ? (firstRow.offsetTop + bottom - list.clientHeight) / 2 : 0;
  const rows = [...list.children] as HTMLElement[];
  const topRow = rows.find((row) => row === firstRow || row.offsetTop >= idealTop)!;
  list.scrollTop = topRow.offsetTop;
}

// The events

/** Show the events around a step as a table. For a screen reader, it takes the place of the diagram. */
export function showEventTable(run: Run, step: Step): void {
  const card = getElement("#events");
  const firstRow = Math.max(0, step.rows - CONTEXT_EVENTS);
  const hidesLaterEvents = getLastRevealedStep(run.story, step.number) === step.number;
  const endRow = hidesLaterEvents ? step.rows : firstRow + 2 * CONTEXT_EVENTS;
  const tableRows = run.story.rows.slice(firstRow, endRow).map((event) => renderEventRow(run, event, step));
  card.querySelector("tbody")!.replaceChildren(...tableRows);
  const currentRowTop = card.querySelector<HTMLElement>("[aria-current]")?.offsetTop ?? 0;
  card.scrollTop = currentRowTop - card.clientHeight / 2;
}

/** Return the table row of an event: its step, its time, and a sentence that links to the step. */
function renderEventRow(run: Run, event: EventRow, currentStep: Step): HTMLElement {
  const step = run.findStep(event.step);
  const link = createElement("a", "", run.story.words[event.row] ?? "");
  link.href = `#step=${step.number}`;
  const cells = step.is_end ? ["end", "", link] : [String(step.number), step.detail, link];
  const row = createElement("tr", "", ...cells.map((content) => createElement("td", "", content)));
  row.dataset.step = String(step.number);
  if (step === currentStep) row.setAttribute("aria-current", "step");
  return row;
}
