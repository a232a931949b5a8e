/** How the editor draws lines: a wrapped line keeps its indentation, and a marked one has a note below it. */

import { StateEffect, StateField, type EditorState } from "@codemirror/state";
import { Decoration, EditorView, ViewPlugin, WidgetType, type DecorationSet } from "@codemirror/view";
import { findBreakOffsets } from "../../../player/src/code_breaks.js";
import { make } from "../elements.js";

export interface LineMark { line: number; note: string; isFailure: boolean; isFaint?: boolean }

/** The most characters by which the rest of a wrapped line is indented: a phone has few. */
const DEEPEST = 14;
const indentOf = (text: string) => Math.min(DEEPEST, text.length - text.trimStart().length);

/** A line does not wrap behind its indentation or within an arrow, but may between two names. */
const UNBROKEN = Decoration.mark({ class: "unbroken" });
const BEFORE_BREAK = Decoration.mark({ class: "before-break" });

function indents({ state, viewport }: EditorView): DecorationSet {
  const found = [];
  for (let position = viewport.from; position <= viewport.to;) {
    const { from, to, text } = state.doc.lineAt(position);
    const width = indentOf(text) + 2;
    found.push(Decoration.line({ attributes: { style: `padding-left: calc(${width}ch + 4px); text-indent: -${width}ch` } }).range(from));
    const start = text.search(/\S/);
    if (start > 0) found.push(UNBROKEN.range(from, from + start + (text.codePointAt(start)! > 0xffff ? 2 : 1)));
    for (const { index } of text.matchAll(/->/g)) found.push(UNBROKEN.range(from + index, from + index + 2));
    for (const offset of findBreakOffsets(text)) found.push(BEFORE_BREAK.range(from + offset - 1, from + offset));
    position = to + 1;
  }
  return Decoration.set(found, true);
}

export const hangingIndent = ViewPlugin.define((view) => ({
  lines: indents(view),
  update({ docChanged, viewportChanged }) {
    if (docChanged || viewportChanged) this.lines = indents(view);
  },
}), { decorations: ({ lines }) => lines });

const lookOf = ({ isFailure, isFaint }: LineMark) => (isFailure ? " failure" : isFaint ? " faint" : "");

class Note extends WidgetType {
  constructor(private readonly mark: LineMark, private readonly indent: number) {
    super();
  }

  toDOM(): HTMLElement {
    const note = make("div", { className: `line-note${lookOf(this.mark)}` }, `↑ ${this.mark.note}`);
    note.style.paddingLeft = `calc(${this.indent}ch + 4px)`;
    return note;
  }
}

function decorated(state: EditorState, marks: LineMark[]): DecorationSet {
  return Decoration.set(marks.flatMap((mark) => {
    const { from, to, text } = state.doc.line(mark.line);
    const note = Decoration.widget({ widget: new Note(mark, indentOf(text)), block: true, side: 1 });
    return [Decoration.line({ class: `marked-line${lookOf(mark)}` }).range(from), ...mark.note ? [note.range(to)] : []];
  }), true);
}

export const setMarks = StateEffect.define<LineMark[]>();

/** The marked lines. An edit takes the marks away: what they say may no longer be true. */
export const markedLines = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(before, { effects, state, docChanged }) {
    const effect = effects.find((found) => found.is(setMarks));
    return effect ? decorated(state, effect.value) : docChanged ? Decoration.none : before;
  },
  provide: (field) => EditorView.decorations.from(field),
});
