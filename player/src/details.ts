/** The texts below the pictures: the state of a device, its line of code, and the table of events. */

import { breakable } from "./code_breaks";
import type { DeviceView, Excerpt, Place, Step } from "./description";
import { coloured, make } from "./elements";
import { nameOf, type Run } from "./run";
import { lastVisibleStep } from "./spoilers";

const LINES_AROUND = 40;
const EVENTS_AROUND = 60;

/** Show the state of a device as a tree, with what has changed in view; if there is room, also what that is part of.
 * With `ask`, each line is a button. */
export function showState(card: HTMLElement, view: DeviceView, ask?: (view: DeviceView, line: number) => void): void {
  const name = coloured([{ text: nameOf(view), device: view.index, is_message: false }]);
  card.querySelector("h2")!.replaceChildren("State of ", ...name, ...ask && view.state.length ? [" ", make("small", "", "click to ask why")] : []);
  const formerly = new Map(view.changed.map(({ line, before }) => [line, before]));
  const rows = view.state.map(({ depth, name, text, is_function }, line) => {
    const before = formerly.get(line);
    const row = make(ask ? "button" : "div", "", make("span", is_function ? "function" : "soft", is_function ? `in ${name}` : name), " ",
      before === undefined ? text : make("ins", "", text), ...before ? [" ", make("span", "was", `was ${before}`)] : []);
    row.style.marginLeft = `${2 * depth}ch`;
    if (ask) Object.assign(row, { title: "Why?", tabIndex: -1, onclick: () => ask(view, line) });
    return row;
  });
  const lines = linesOf(card);
  const [top, focused] = [lines.scrollTop, [...lines.children].indexOf(document.activeElement!)];
  lines.replaceChildren(...rows.length ? rows : [make("div", "soft", "Nothing at this step")]);
  lines.onkeydown = ask ? (press) => moveFocus(press, rows) : null;
  if (focused >= 0) (rows[focused] ?? lines).focus({ preventScroll: true });
  lines.scrollTop = top;
  const [first, last] = [view.changed[0]?.line, view.changed.at(-1)?.line];
  if (first === undefined || last === undefined) return;
  const fits = (row: HTMLElement) => rows[first]!.offsetTop + rows[first]!.offsetHeight - row.offsetTop <= lines.clientHeight;
  let root = first;
  while (view.state[root]!.depth) root--;
  bringIntoView(lines, rows[fits(rows[root]!) ? root : first]!, rows[last]!);
}

/** Let the keys up and down go from row to row: Tab passes them all at once. */
function moveFocus(press: KeyboardEvent, rows: HTMLElement[]): void {
  const distance = { ArrowDown: 1, ArrowUp: -1 }[press.key];
  if (!distance) return;
  press.preventDefault();
  rows[Math.max(0, rows.indexOf(press.target as HTMLElement) + distance)]?.focus();
}

/** Show the lines around the one at which a device stands. Long lines wrap. */
export function showCode(card: HTMLElement, place: Place | null, sources: Excerpt[]): void {
  const source = sources.find(({ file }) => file === place?.file);
  card.querySelector("h2")!.textContent = place && source ? `${place.file}, line ${place.line}` : "Code";
  const lines = linesOf(card);
  const lit = place && source ? place.line - source.first : -1;
  if (source?.lines[lit] === undefined) return lines.replaceChildren(make("div", "soft", "No line at this step"));
  const first = Math.max(0, lit - LINES_AROUND);
  const texts = source.lines.slice(first, lit + LINES_AROUND);
  const seen = Math.ceil(lines.clientHeight / parseFloat(getComputedStyle(lines).lineHeight) / 2);
  const indents = source.lines.slice(Math.max(0, lit - seen), lit + seen + 1).map((text) => text.search(/\S/));
  const margin = Math.min(...indents.filter((indent) => indent >= 0)); // which all lines in view have
  const rows = texts.map((text, at) => {
    const words = make("code", "", ...breakable(text.trimStart() || " "));
    words.style.marginLeft = `min(${Math.max(0, text.search(/\S/) - margin) / 2}ch, 35%)`; // a narrow card has no room for more
    return make("div", "", make("span", "number", String(source.first + first + at)), words);
  });
  const here = rows[lit - first]!;
  here.setAttribute("aria-current", "true");
  lines.replaceChildren(...rows);
  bringIntoView(lines, here, here);
}

/** Return the box of lines of a card, as high as the whole lines that have room below its heading. */
function linesOf(card: HTMLElement): HTMLElement {
  const lines = card.querySelector<HTMLElement>(".lines")!, row = parseFloat(getComputedStyle(lines).lineHeight);
  const room = card.clientHeight - card.querySelector("h2")!.offsetHeight - 3;
  lines.style.maxHeight = `${Math.max(1, Math.floor(room / row)) * row}px`;
  return lines;
}

/** Scroll some rows to the middle of their box, the first of them for sure. No row is cut at the top. */
function bringIntoView(box: HTMLElement, first: HTMLElement, last: HTMLElement): void {
  const bottom = last.offsetTop + last.offsetHeight;
  const top = bottom <= box.clientHeight ? 0 : (first.offsetTop + bottom - box.clientHeight) / 2;
  const rows = [...box.children] as HTMLElement[];
  box.scrollTop = rows.find((row) => row === first || row.offsetTop >= top)!.offsetTop;
}

/** Show the events around those of a step as a table: for reading, and for screen readers. */
export function showEvents(box: HTMLElement, run: Run, step: Step): void {
  const { rows, steps, words } = run.story;
  const first = Math.max(0, step.rows - EVENTS_AROUND);
  const end = lastVisibleStep(run.story, step.number) === step.number ? step.rows : first + 2 * EVENTS_AROUND;
  const tableRows = rows.slice(first, end).map((event) => {
    const own = steps[run.placeOf(event.step)]!;
    const link = Object.assign(make("a", "", words[event.row] ?? ""), { href: `#step=${own.number}` });
    const row = make("tr", "", make("td", "", own.is_end ? "end" : String(own.number)),
      make("td", "", own.is_end ? "" : own.detail), make("td", "", link));
    row.dataset.step = String(own.number);
    if (own === step) row.setAttribute("aria-current", "step");
    return row;
  });
  box.querySelector("tbody")!.replaceChildren(...tableRows);
  box.scrollTop = (box.querySelector<HTMLElement>("[aria-current]")?.offsetTop ?? 0) - box.clientHeight / 2;
}
