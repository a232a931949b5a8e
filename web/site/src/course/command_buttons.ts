/** Replaces the example commands in a rendered text with buttons that run them. */

import { createButton, createElement } from "../elements.js";
import { extractCommand, getCommandOffer } from "./commands.js";

/** What the buttons in a text do. */
export interface ButtonActions {
  run(words: string[]): void;
  /**
   * Shortcuts for `grade` and `watch` in the current lecture. A text that may be about another
   * lecture has neither, so its buttons `run` these commands like any other.
   */
  check?(): void;
  watch?(): void;
  /** Whether the text is in a task's card, which has little room and its own Grade button. */
  inTask: boolean;
}

/** A backslash at the end of a line, with the spaces around it. */
const LINE_CONTINUATION = / *\\\n */g;
const TRAILING_COMMENT = /\s+#.*$/;

/** Replace each command in the inline code and the code blocks of a text with its button. */
export function addCommandButtons(text: DocumentFragment, actions: ButtonActions): void {
  for (const code of text.querySelectorAll("code")) {
    if (code.closest("pre, a")) continue;
    const command = extractCommand(code.textContent ?? "");
    if (command) {
      const content = renderCommand(command, actions);
      code.replaceWith(createElement("span", { className: "command" }, ...content));
    }
  }
  for (const block of text.querySelectorAll("pre")) {
    const source = block.textContent ?? "";
    const lines = source.replace(LINE_CONTINUATION, " ").trimEnd().split("\n");
    if (lines.some(extractCommand)) block.replaceWith(...splitCodeBlock(lines, actions));
  }
}

/** Turn the lines of a code block into a row for each command, and blocks for the other lines. */
function splitCodeBlock(lines: string[], actions: ButtonActions): HTMLElement[] {
  const elements: HTMLElement[] = [];
  for (const line of lines) {
    const command = extractCommand(line);
    const previousElement = elements.at(-1);
    if (command) {
      if (actions.inTask && !isUsefulInTask(command)) continue;
      const className = actions.inTask ? "command in-task" : "command";
      elements.push(createElement("div", { className }, ...renderCommand(command, actions)));
    } else if (previousElement?.tagName === "PRE") {
      previousElement.append(`\n${line}`);
    } else if (line.trim()) {
      elements.push(createElement("pre", {}, line));
    }
  }
  return elements;
}

/**
 * A task's card leaves out commands that cannot run here, and `grade`, for which it has a button.
 */
function isUsefulInTask(command: string): boolean {
  const { kind } = getCommandOffer(command);
  return kind !== "none" && kind !== "check";
}

/** Return a command's button and its text, or its text and the reason why it has no button. */
function renderCommand(command: string, actions: ButtonActions): HTMLElement[] {
  const offer = getCommandOffer(command);
  const code = createElement("code", {}, command.replace(TRAILING_COMMENT, ""));
  if (offer.kind === "none") return [code, createElement("em", {}, `(${offer.reason})`)];

  const button = createButton(offer.label, () => {
    if (offer.kind === "check" && actions.check) {
      actions.check();
    } else if (offer.kind === "watch" && actions.watch) {
      actions.watch();
    } else {
      actions.run(offer.words);
    }
  });
  button.title = command;
  return actions.inTask ? [button] : [button, code];
}
