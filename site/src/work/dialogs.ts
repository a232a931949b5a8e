/** The dialogs of the menu File: earlier versions, a newer template, and a text to copy by hand. */

import { make } from "../elements.js";
import { differences, listing } from "./differences.js";
import { isRewritten, merged, type Merged } from "./merge.js";
import { buttons, type Choices } from "./notices.js";
import type { Program } from "./program.js";
import type { Version } from "./versions.js";

/** Show a dialog, which every button closes. The first of the choices is the main one. */
function showDialog(title: string, content: Node[], choices: Choices = {}): void {
  const row = buttons({ ...choices, Close: () => undefined });
  if (row.length > 1) row[0]!.className = "main";
  const foot = make("div", { className: "work-buttons" }, ...row);
  const dialog = make("dialog", { className: "work-dialog", ariaLabel: title, onclose: () => dialog.remove() }, make("h2", {}, title), ...content, foot);
  for (const button of row) button.addEventListener("click", () => dialog.close(), { capture: true });
  document.body.append(dialog);
  dialog.showModal();
}

export function closeDialogs(): void {
  for (const dialog of document.querySelectorAll<HTMLDialogElement>(".work-dialog")) dialog.close();
}

export const when = (time: number): string =>
  new Date(time).toLocaleString("en-GB", { weekday: "short", day: "numeric", month: "short", hour: "2-digit", minute: "2-digit" });

function size(text: string): string {
  const lines = text.trimEnd().split("\n").length;
  return lines === 1 ? "1 line" : `${lines} lines`;
}

/** List the versions of a program, with the one named `first` chosen. */
export function showVersions(program: Program, first: string, restore: (version: Version) => void): void {
  const title = `Earlier versions of ${program.file}`;
  const { versions } = program;
  if (!versions[0]) return showDialog(title, [make("p", {}, "There are none yet. One is kept every few minutes while you type, and before your program is replaced.")]);
  let chosen = versions.find(({ key }) => key === first) ?? versions.find(({ text }) => text !== program.text) ?? versions[0];
  const whole = make("input", { type: "checkbox", onchange: () => show(chosen) });
  const legend = make("p");
  const view = make("div", { className: "work-view" });
  const show = (version: Version) => {
    chosen = version;
    legend.textContent = whole.checked ? "Your current program is kept as a version." : "Restoring adds the lines marked + and removes the lines marked −. Your current program is kept as a version.";
    view.replaceChildren(legend, whole.checked ? listing("The version", version.text) : differences(program.text, version.text));
  };
  const list = make("div", { className: "work-versions", role: "radiogroup", ariaLabel: "Versions" }, ...versions.map((version) =>
    make("label", {}, make("input", { type: "radio", name: "version", checked: version === chosen, autofocus: version === chosen, onchange: () => show(version) }),
      make("span", {}, version.reason, make("small", {}, `${when(version.time)} · ${size(version.text)}`)))));
  show(chosen);
  showDialog(title, [make("div", { className: "work-columns" }, list, view), make("label", {}, whole, " Show the whole version")],
    { "Restore this version": () => restore(chosen) });
}

/** What a student can do about a newer template. */
export interface Answers { merge(result: Merged): void; restart(): void; decline(): void }

export const atLines = (lines: number[]): string => `${lines.length === 1 ? "line" : "lines"} ${new Intl.ListFormat("en-GB").format(lines.map(String))}`;

export function showTemplate(program: Program, answers: Answers): void {
  const { origin, source, text } = program;
  if (origin !== null && isRewritten(origin, source)) return showRewrittenTemplate(program, answers);
  const result = origin === null ? null : merged(text, origin, source);
  const clashes = result?.clashes.length ?? 0;
  const legend = result ? "The template has changed since you started: lines marked + are new, and lines marked − were removed."
    : "The template that you started from is not stored, so nothing can be merged. Lines marked + are only in the new template, and lines marked − are only in your program.";
  const outlook = !result ? "" : !clashes ? "Your changes merge without conflicts. "
    : `In ${clashes === 1 ? "one place" : `${clashes} places`} you changed the same lines as the template. There, a merge keeps your lines. `;
  showDialog(`A newer template for ${program.file}`,
    [make("p", {}, legend), differences(origin ?? text, source), make("p", {}, `${outlook}Your current program is kept under Earlier versions.`)],
    { ...(result && { [clashes ? "Merge the rest" : "Merge with my changes"]: () => answers.merge(result) }), "Start over from it": answers.restart, "Keep mine": answers.decline });
}

function showRewrittenTemplate({ file, source }: Program, answers: Answers): void {
  const advice = "The template has been rewritten, so it cannot be merged with your changes. You can keep working on your program as it is.";
  showDialog(`A newer template for ${file}`,
    [make("p", {}, advice), listing("The newer template", source), make("p", {}, "If you start over, your current program is kept under Earlier versions.")],
    { "Keep mine": answers.decline, "Start over from it": answers.restart });
}

/** Show a text, selected, where the browser lets the page neither copy nor download it. */
export function showToCopy(title: string, advice: string, text: string): void {
  const field = make("textarea", { value: text, readOnly: true, rows: 10, ariaLabel: title });
  showDialog(title, [make("p", {}, advice), field]);
  field.select();
}
