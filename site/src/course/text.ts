/** Markdown of the course as elements, in which commands are buttons and links lead to what the site has. */

import { marked } from "marked";
import { make } from "../elements.js";
import { commandIn, offerFor } from "./commands.js";
import "./text.css";

export { words } from "./commands.js";

/** What the buttons and links of a text do. `inTask` is for the card of a task, whose main button checks it. */
export interface TextActions {
  run(words: string[]): void; check(): void; watch(): void;
  showFile(path: string): boolean; hasFile(path: string): boolean; hasLecture(number: number): boolean;
  inTask: boolean;
}

const elementsOf = (html: string) => make("template", { innerHTML: html }).content;

/** A title or a sentence. */
export const inline = (markdown: string): DocumentFragment => elementsOf(marked.parseInline(markdown, { async: false }));

/** A text of a lecture, for an element of the class `prose`. */
export function rendered(markdown: string, actions: TextActions): DocumentFragment {
  const text = elementsOf(marked(markdown, { async: false }));
  for (const picture of text.querySelectorAll("img")) picture.setAttribute("src", `pictures/docs/lectures/${picture.getAttribute("src")}`);
  for (const link of text.querySelectorAll("a")) link.replaceWith(...link.childNodes);
  for (const block of text.querySelectorAll("pre")) {
    for (const command of (block.textContent ?? "").split("\n").map(commandIn)) {
      const offer = command && offerFor(command);
      if (offer && offer.kind === "run") block.before(make("button", { type: "button", title: command, onclick: () => actions.run(offer.words) }, offer.label));
    }
  }
  return text;
}
