/** The words above the picture: the last verdict with its advice, how far Python is, and a table of figures. */

import { SIGNS } from "../../../player/src/names.js";
import { get, make } from "../elements.js";
import type { Located, Table, Tone, WithOptions } from "../python/messages.js";
import "./report.css";

/** Say something, in the colour and with the sign of its tone. A `remark` follows it in grey. */
export function say(text: string | Node, tone: Tone | null, advice: (string | Node)[] = [], remark = ""): void {
  get("verdict").replaceChildren(make("b", {}, text), " ", make("span", {}, remark));
  get("verdict").dataset.tone = tone ?? "";
  get("verdict").style.setProperty("--sign", tone && `"${SIGNS[tone]} "`);
  get("advice").replaceChildren(...advice.filter(Boolean).flatMap((part) => [part, " "]));
  get("next-task").hidden = true;
  get("said").scrollTop = 0;
}

export const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Return a text with a full stop, and with a capital if it begins with a plain word. */
export function sentence(text: string): string {
  return text && text.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase()) + (/[.?!…]$/.test(text) ? "" : ".");
}

/** Return a text in which what stands between backticks is code. All else stays as it is. */
export function withCode(text: string): string | Node {
  const parts = text.split(/`([^`\n]+)`/);
  return text && make("span", {}, ...parts.map((part, index) => (index % 2 ? make("code", {}, part) : part)));
}

/** Return what to try as a part of the advice. */
export function hintOf(text: string): string | Node {
  return text && make("span", { className: "aside" }, withCode(`Hint: ${sentence(text)}`));
}

/** Return the result of a search for a line as a part of the advice. */
export function locatedOf({ text, listing }: Located): Node {
  return make("span", { id: "located" }, text, listing && make("code", {}, listing));
}

/** Offer a button beside what was said. */
export function offer(label: string, action: () => void): void {
  Object.assign(get("next-task"), { hidden: false, textContent: label, onclick: action });
}

/** Show what Python is doing, and which share of it is done if that is known; or with null that it is idle. */
export function showWorking(text: string | null, share: number | null = null): void {
  const [main, stop] = [get("main"), get("stop")];
  const hasFocus = document.activeElement === main || document.activeElement === stop;
  get("working").hidden = stop.hidden = text === null;
  main.hidden = text !== null;
  if (hasFocus) (text === null ? main : stop).focus({ preventScroll: true });
  get("doing").textContent = text;
  if (share === null) get("share").removeAttribute("value");
  else get<HTMLProgressElement>("share").value = share;
}

/** Show why a check fails as a text, in the place of a table; an empty one leaves a table alone. */
export function showChain(text: string): void {
  if (!text && !get("chain")) return;
  get("table").hidden = !text;
  get("table").replaceChildren(...text ? [make("pre", { id: "chain", tabIndex: 0 }, text)] : []);
}

export function showTable(table: Table | null, run: (request: WithOptions) => void): void {
  get("table").hidden = !table;
  get("table").classList.remove("folded");
  if (!table) return get("table").replaceChildren();
  // Only a low screen shows this button, and folds the table: it has room for the table or for the picture.
  const toggle = make("button", { id: "fold-table", onclick: () => fold(!get("table").classList.contains("folded")) }, "Show the picture");
  const fold = (isFolded: boolean) => {
    get("table").classList.toggle("folded", isFolded);
    toggle.textContent = isFolded ? "Show the table" : "Show the picture";
    if (toggle.offsetParent) toggle.focus();
  };
  const showRunOf = (request: WithOptions) => {
    fold(true);
    run(request);
  };
  const rows = table.rows.map(({ cells: [first = "", ...others], tone, request }) => {
    const name = `${SIGNS[tone]} ${first}`;
    const head = request ? make("button", { className: "plain", title: "Show an example run", onclick: () => showRunOf(request) }, name) : name;
    const row = make("tr", {}, make("th", { scope: "row" }, head), ...others.map((cell) => make("td", {}, cell)));
    row.dataset.tone = tone;
    return row;
  });
  const head = make("tr", {}, ...table.columns.map((column) => make("th", { scope: "col" }, column)));
  get("table").replaceChildren(make("table", {}, make("thead", {}, head), make("tbody", {}, ...rows)), toggle);
}
