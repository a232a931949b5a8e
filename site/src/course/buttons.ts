/** Puts buttons in the place of the commands in a text. */

import { make } from "../elements.js";
import { commandIn, offerFor } from "./commands.js";

/** What the buttons of a text do. A text that may be about another lecture has no `check` and no `watch`, and runs these commands.
 * `inTask` is for the card of a task, whose main button checks it. */
export interface ButtonActions { run(words: string[]): void; check?(): void; watch?(): void; inTask: boolean }

export function addButtons(text: DocumentFragment, actions: ButtonActions): void {
  for (const code of text.querySelectorAll("code")) {
    const command = code.closest("pre, a") ? null : commandIn(code.textContent ?? "");
    if (command) code.replaceWith(make("span", { className: "command" }, ...elementsFor(command, actions)));
  }
  for (const block of text.querySelectorAll("pre")) {
    const lines = (block.textContent ?? "").replace(/ *\\\n */g, " ").trimEnd().split("\n");
    if (lines.some(commandIn)) block.replaceWith(...partsOf(lines, actions));
  }
}

/** The elements for the lines of a block: its commands, and blocks with the lines between them. */
function partsOf(lines: string[], actions: ButtonActions): HTMLElement[] {
  const parts: HTMLElement[] = [];
  for (const line of lines) {
    const command = commandIn(line);
    const last = parts.at(-1);
    if (command) {
      if (actions.inTask && ["check", "none"].includes(offerFor(command).kind)) continue;
      parts.push(make("div", { className: actions.inTask ? "command in-task" : "command" }, ...elementsFor(command, actions)));
    } else if (last?.tagName === "PRE") last.append(`\n${line}`);
    else if (line.trim()) parts.push(make("pre", {}, line));
  }
  return parts;
}

function elementsFor(command: string, actions: ButtonActions): HTMLElement[] {
  const offer = offerFor(command);
  const print = make("code", {}, command.replace(/\s+#.*$/, ""));
  if (offer.kind === "none") return [print, make("em", {}, `(${offer.reason})`)];
  const { kind, label, words } = offer;
  const onclick = () => (kind !== "run" && actions[kind] ? actions[kind]() : actions.run(words));
  const button = make("button", { type: "button", title: command, onclick }, label);
  return actions.inTask ? [button] : [button, print];
}
