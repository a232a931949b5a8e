/** The editor: Python, with the framework's names and the errors at their lines. */

import { autocompletion, type Completion, type CompletionContext } from "@codemirror/autocomplete";
import { indentWithTab } from "@codemirror/commands";
import { globalCompletion, localCompletionSource, python, pythonLanguage } from "@codemirror/lang-python";
import { HighlightStyle, indentUnit, syntaxHighlighting } from "@codemirror/language";
import { setDiagnostics } from "@codemirror/lint";
import { EditorState } from "@codemirror/state";
import { EditorView, keymap } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { basicSetup } from "codemirror";

/** The framework's names by what stands before the dot: `self`, `self.medium`, or nothing. */
export type Names = Record<string, { label: string; detail: string; info: string }[]>;

const colours = HighlightStyle.define([
  { tag: [tags.keyword, tags.self], color: "var(--accent)" },
  { tag: [tags.string, tags.number, tags.bool, tags.null], color: "var(--good)" },
  { tag: [tags.comment], color: "var(--soft)", fontStyle: "italic" },
  { tag: [tags.definition(tags.variableName), tags.className], fontWeight: "600" },
]);
const look = EditorView.theme({
  "&": { color: "var(--ink)", backgroundColor: "var(--card)" },
  ".cm-content": { caretColor: "var(--ink)", fontFamily: "ui-monospace, monospace" },
  ".cm-gutters": { backgroundColor: "var(--card)", color: "var(--soft)", borderColor: "var(--line)" },
  ".cm-activeLine, .cm-activeLineGutter": { backgroundColor: "color-mix(in srgb, var(--accent) 9%, transparent)" },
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

export class Editor {
  readonly #view: EditorView;
  readonly #extensions;

  constructor(place: HTMLElement, names: Names, changed: (text: string) => void, run: () => void) {
    this.#extensions = [
      keymap.of([{ key: "Mod-Enter", run: () => { run(); return true; } }, indentWithTab]),
      basicSetup, python(), indentUnit.of("    "), look, syntaxHighlighting(colours),
      autocompletion({ override: [completions(names), localCompletionSource, globalCompletion] }),
      pythonLanguage.data.of({ closeBrackets: { brackets: ["(", "[", "{", "'", '"'] } }),
      EditorView.contentAttributes.of({ "aria-label": "Program", tabindex: "0" }),
      EditorView.updateListener.of((update) => { if (update.docChanged) changed(this.text); }),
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

  /** Underline the lines in which something went wrong, and show the first. */
  mark(errors: { line: number; message: string }[]): void {
    const lines = this.#view.state.doc;
    const found = errors.filter(({ line }) => line >= 1 && line <= lines.lines).map(({ line, message }) => {
      const { from, to, text } = lines.line(line);
      return { from: from + (text.length - text.trimStart().length), to, severity: "error" as const, message };
    });
    this.#view.dispatch(setDiagnostics(this.#view.state, found));
    if (found[0]) this.#view.dispatch({ selection: { anchor: found[0].from }, effects: EditorView.scrollIntoView(found[0].from, { y: "center" }) });
  }
}
