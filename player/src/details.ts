/** The texts beside the pictures: the sentence, the state of a device, its line of code, the events. */

import type { Part, Run } from "./run";
import { colour } from "./svg";

/** Make an HTML element; texts are always set as text. */
export function make<K extends keyof HTMLElementTagNameMap>(tag: K, className = "",
  ...inside: (Node | string)[]): HTMLElementTagNameMap[K] {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...inside);
  return element;
}

export function coloured(parts: Part[]): HTMLElement[] {
  return parts.map((part) => {
    const span = make("span", part.device < 0 ? "" : "device-name", part.text);
    if (part.device >= 0) span.style.color = colour(part.device);
    return span;
  });
}

export function showState(card: HTMLElement, run: Run, device: number, event: number): void {
  const title = make("h2", "", "State of ", ...coloured([{ text: run.name(device), device }]));
  const all = run.state(device, event);
  const fields = [...all.filter((one) => one.before !== undefined), ...all.filter((one) => one.before === undefined)];
  const table = make("table", "fields");
  for (const { name, value, before } of fields) {
    const row = table.insertRow();
    row.append(make("th", "", name.replace(/^_+/, "")));
    row.cells[0]!.scope = "row";
    const cell = row.insertCell();
    if (before === undefined) cell.append(value);
    else cell.append(...(before ? [make("del", "", before), " "] : []), make("ins", "", value));
  }
  card.replaceChildren(title, fields.length ? table : make("p", "soft", "It has no attributes."));
}

export function showCode(card: HTMLElement, run: Run, event: number, device: number): void {
  const { file, first, lines } = run.data.source;
  let line = run.line(event);
  for (let number = event; !line && number >= 0 && event - number < 5000; number--) {
    if (run.device(number) === device) line = run.line(number);
  }
  if (!line || !lines.length) {
    card.replaceChildren(make("h2", "", file || "Code"), make("p", "soft", "No line of the program belongs to this step."));
    return;
  }
  const near = Array.from({ length: 7 }, (_, index) => line - 3 + index)
    .filter((number) => lines[number - first] !== undefined);
  const indent = Math.min(...near.map((number) => lines[number - first]!)
    .filter((text) => text.trim()).map((text) => text.search(/\S/)), 99);
  const code = make("pre");
  for (const number of near) {
    const text = lines[number - first]!.slice(indent);
    const words = make("code", "", ...(text.trimStart() || " ").split(/(?<=[.(])/).flatMap((part) => [part, make("wbr")]));
    words.style.marginLeft = `${text.length - text.trimStart().length}ch`;  // also where a long line goes on
    const row = make("div", number === line ? "at" : "", make("span", "number", String(number)), words);
    if (number === line) row.setAttribute("aria-current", "true");
    code.append(row);
  }
  card.replaceChildren(make("h2", "", `${file}, line ${line}`), code);
  const here = code.querySelector<HTMLElement>(".at");
  if (!here) return;
  const title = card.querySelector("h2")!.offsetHeight;
  const top = here.offsetTop - (card.clientHeight - title - here.offsetHeight) / 2;
  const above = Array.from(code.children as HTMLCollectionOf<HTMLElement>).find((row) => row === here || row.offsetTop >= top)!;
  card.scrollTop = above.offsetTop - title;  // no line is cut by the title
}

const AROUND = 60;

/** Show the events around the one at hand as a table: for reading, and for screen readers. */
export function showEvents(body: HTMLTableSectionElement, run: Run, event: number,
  go: (event: number) => void): void {
  const first = Math.max(0, event - AROUND);
  const last = Math.min(run.length - 1, first + 2 * AROUND);
  const rows: HTMLTableRowElement[] = [];
  for (let number = first; number <= last; number++) {
    const link = make("a", "", ...coloured(run.sentence(number)));
    link.href = `#event=${number + 1}`;
    link.addEventListener("click", (click) => { click.preventDefault(); go(number); });
    const row = make("tr", number === event ? "at" : "", make("td", "", String(number + 1)),
      make("td", "", run.when(number)), make("td", "", link));
    if (number === event) row.setAttribute("aria-current", "step");
    rows.push(row);
  }
  body.replaceChildren(...rows);
  const here = rows[event - first];
  const box = body.closest<HTMLElement>(".events");
  if (here && box) box.scrollTop = here.offsetTop - box.clientHeight / 2;
}
