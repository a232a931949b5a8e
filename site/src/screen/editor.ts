/** The editor: Python, with the framework's names and marks at the lines that a run is at. */

import { autocompletion, type Completion, type CompletionContext } from "@codemirror/autocomplete";
import { indentWithTab, isolateHistory } from "@codemirror/commands";
import { globalCompletion, localCompletionSource, python, pythonLanguage } from "@codemirror/lang-python";
import { HighlightStyle, indentUnit, syntaxHighlighting } from "@codemirror/language";
import { EditorState } from "@codemirror/state";
import { EditorView, keymap } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { basicSetup } from "codemirror";
import type { Names } from "../course/course.js";
import { hangingIndent, markedLines, setMarks, type LineMark } from "./editor_lines.js";

const colours = HighlightStyle.define([
  { tag: [tags.keyword, tags.self], color: "var(--accent)", fontWeight: "600" },
  { tag: [tags.string, tags.number, tags.bool, tags.null], color: "var(--good)" },
  { tag: [tags.comment], color: "var(--soft)", fontStyle: "italic" },
  { tag: [tags.definition(tags.variableName), tags.className], fontWeight: "600" },
]);
const look = EditorView.theme({
  "&": { color: "var(--ink)", backgroundColor: "var(--card)" },
  ".cm-scroller": { fontFamily: "var(--code)", lineHeight: "1.45" },
  ".cm-content": { caretColor: "var(--ink)" },
  ".cm-gutters": { backgroundColor: "var(--card)", color: "var(--soft)", border: "0" },
  ".cm-activeLine, .cm-activeLineGutter": { backgroundColor: "color-mix(in srgb, var(--accent) 6%, transparent)" },
  ".cm-cursor": { borderLeftColor: "var(--ink)" },
  "&.cm-focused .cm-selectionBackground, .cm-selectionBackground": {
    backgroundColor: "color-mix(in srgb, var(--accent) 30%, transparent) !important" },
  ".cm-tooltip, .cm-panels": { backgroundColor: "var(--card)", color: "var(--ink)", borderColor: "var(--line)" },
});

const completions = (names: Names) => (context: CompletionContext) => {
  const before = context.matchBefore(/(?:\w+\.)*\w*/);
  if (!before || (before.from === before.to && !context.explicit)) return null;
  const owner = before.text.slice(0, Math.max(0, before.text.lastIndexOf(".")));
  const options: Completion[] = (names[owner] ?? []).map((name) => ({ ...name, type: "method" }));
  if (owner === "self") {
    const own = new Set(Array.from(context.state.doc.toString().matchAll(/\bself\.(\w+)/g), (found) => found[1]!));
    for (const name of names.self ?? []) own.delete(name.label);
    options.push(...Array.from(own, (label) => ({ label, type: "property" })));
  }
  return options.length ? { from: before.to - (before.text.length - (owner ? owner.length + 1 : 0)), options } : null;
};

const reading = [basicSetup, python(), indentUnit.of("    "), look, syntaxHighlighting(colours), EditorView.lineWrapping, hangingIndent];

/** Take several lines that come as typed text, as from the keyboard of a phone: left to the browser, other lines may be joined. */
function insertLines({ inputType, data, isComposing }: InputEvent, view: EditorView): boolean {
  if (inputType !== "insertText" || isComposing || !data || !/.\r?\n|\n./.test(data)) return false;
  view.dispatch(view.state.replaceSelection(data), { scrollIntoView: true, userEvent: "input.paste" });
  return true;
}

/** Return how much of an element is above the end of the screen, as on a phone, where a button lies over that end. */
function heightInSight(element: HTMLElement): number {
  const end = innerHeight - (parseFloat(getComputedStyle(document.documentElement).scrollPaddingBottom) || 0);
  return Math.max(0, Math.min(element.clientHeight, end - element.getBoundingClientRect().top));
}

export class Editor {
  readonly #view: EditorView;
  readonly #extensions;

  constructor(place: HTMLElement, names: Names, changed: () => void) {
    this.#extensions = [
      keymap.of([{ key: "Mod-Enter", run: () => true }, indentWithTab]), // the page takes Ctrl+Enter
      reading, markedLines,
      autocompletion({ override: [completions(names), localCompletionSource, globalCompletion] }),
      pythonLanguage.data.of({ closeBrackets: { brackets: ["(", "[", "{", "'", '"'] } }),
      EditorView.contentAttributes.of({ "aria-label": "Program. To leave it, press Escape and then Tab", tabindex: "0" }),
      EditorView.domEventHandlers({ beforeinput: insertLines }),
      EditorView.updateListener.of((update) => { if (update.docChanged) changed(); }),
    ];
    this.#view = new EditorView({ parent: place });
  }

  get text(): string {
    return this.#view.state.doc.toString();
  }

  /** Show a program, with an empty history. */
  open(text: string): void {
    this.#view.setState(EditorState.create({ doc: text, extensions: this.#extensions }));
  }

  /** Show another program, as one change that can be undone. The cursor stays where the texts are equal. */
  replace(text: string): void {
    const [before, after] = [this.text, this.#view.state.toText(text).toString()];
    const most = Math.min(before.length, after.length);
    let [head, tail] = [0, 0];
    while (head < most && before[head] === after[head]) head++;
    while (tail < most - head && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
    this.#view.dispatch({
      changes: { from: head, to: before.length - tail, insert: after.slice(head, after.length - tail) },
      annotations: isolateHistory.of("full"),
    });
  }

  /** Put the cursor into a line, and show that line. */
  goTo(line: number): void {
    const { to } = this.#view.state.doc.line(line);
    this.#view.dispatch({ selection: { anchor: to }, effects: EditorView.scrollIntoView(to, { y: "center" }) });
  }

  /** Mark some lines, or none. Only the editor scrolls to the `target`, and not the page. */
  mark(marks: LineMark[], target?: LineMark): void {
    const view = this.#view;
    view.dispatch({ effects: setMarks.of(marks) });
    if (!target) return;
    const position = view.state.doc.line(target.line).from;
    const show = (tries: number) => view.requestMeasure({
      read: () => view.lineBlockAt(Math.min(position, view.state.doc.length)),
      write: ({ top, bottom }) => {
        const [{ scrollTop }, height] = [view.scrollDOM, heightInSight(view.scrollDOM)];
        if (top >= scrollTop && bottom + 8 <= scrollTop + height) return;
        view.scrollDOM.scrollTop = Math.min(top, (top + bottom - height) / 2);
        if (tries) requestAnimationFrame(() => show(tries - 1)); // the heights of wrapped lines are estimates until they are drawn
      },
    });
    show(3);
  }
}

/** A file that can only be read. */
export class Viewer {
  readonly #view: EditorView;

  constructor(place: HTMLElement) {
    this.#view = new EditorView({ parent: place });
  }

  open(text: string): void {
    const attributes = EditorView.contentAttributes.of({ "aria-label": "Given code", tabindex: "0" });
    this.#view.setState(EditorState.create({ doc: text, extensions: [reading, EditorState.readOnly.of(true), attributes] }));
  }
}
