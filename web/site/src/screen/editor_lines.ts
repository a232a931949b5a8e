/** Two extensions for the editor: wrapped lines keep their indentation, and lines can be marked. */

import {
  type EditorState,
  type Line,
  type Range,
  StateEffect,
  StateField,
} from "@codemirror/state";
import {
  Decoration,
  type DecorationSet,
  EditorView,
  ViewPlugin,
  WidgetType,
} from "@codemirror/view";
import { findBreakOffsets } from "../../../player/src/code_breaks.js";
import { createElement } from "../elements.js";

/** A highlighted line of the editor's text, with a note below it unless that is empty. */
export interface EditorMark {
  line: number;
  note: string;
  isFailure: boolean;
  isFaint?: boolean;
}

/** The limit on how many columns a note or a wrapped line is indented, since a phone has few. */
const MAX_INDENT = 14;
/** How many columns further than its line a continuation is indented. */
const CONTINUATION_INDENT = 2;
const ARROW = /->/g;
/** Matches a line's indentation together with the first character after it. */
const INDENT_AND_FIRST_CHARACTER = /^\s+\S/u;

const NO_BREAK_INSIDE = Decoration.mark({ class: "unbroken" });
const BREAK_ALLOWED_AFTER = Decoration.mark({ class: "before-break" });

/** Return a line's indentation in columns, up to `MAX_INDENT`. */
function measureIndent(text: string): number {
  return Math.min(MAX_INDENT, text.length - text.trimStart().length);
}

/** Return the decorations that control how the lines in the viewport wrap. */
function decorateWrapping({ state, viewport }: EditorView): DecorationSet {
  const decorations = [];
  let position = viewport.from;
  while (position <= viewport.to) {
    const line = state.doc.lineAt(position);
    decorations.push(createHangingIndent(line), ...createBreakRules(line));
    position = line.to + 1;
  }
  return Decoration.set(decorations, /* sort */ true);
}

/** Indent the continuation rows of a line a little more than the line itself. */
function createHangingIndent(line: Line): Range<Decoration> {
  const columns = measureIndent(line.text) + CONTINUATION_INDENT;
  const style = `padding-left: calc(${columns}ch + 4px); text-indent: -${columns}ch`;
  return Decoration.line({ attributes: { style } }).range(line.from);
}

/** Forbid a line to wrap after its indentation or inside `->`, and allow it between two names. */
function createBreakRules({ from, text }: Line): Range<Decoration>[] {
  const rules = [];
  const opening = INDENT_AND_FIRST_CHARACTER.exec(text)?.[0];
  if (opening) rules.push(NO_BREAK_INSIDE.range(from, from + opening.length));
  for (const match of text.matchAll(ARROW)) {
    const start = from + match.index;
    rules.push(NO_BREAK_INSIDE.range(start, start + match[0].length));
  }
  for (const offset of findBreakOffsets(text)) {
    rules.push(BREAK_ALLOWED_AFTER.range(from + offset - 1, from + offset));
  }
  return rules;
}

export const hangingIndent = ViewPlugin.define(
  (view) => ({
    decorations: decorateWrapping(view),
    update({ docChanged, viewportChanged }) {
      if (docChanged || viewportChanged) this.decorations = decorateWrapping(view);
    },
  }),
  { decorations: (plugin) => plugin.decorations },
);

/**
 * Return the CSS classes for a marked line or its note: `baseClass`, and one for the mark's kind.
 */
function getMarkClasses(baseClass: string, mark: EditorMark): string {
  if (mark.isFailure) return `${baseClass} failure`;
  if (mark.isFaint) return `${baseClass} faint`;
  return baseClass;
}

/** The note below a marked line. */
class NoteWidget extends WidgetType {
  constructor(
    private readonly mark: EditorMark,
    private readonly indent: number,
  ) {
    super();
  }

  toDOM(): HTMLElement {
    const className = getMarkClasses("line-note", this.mark);
    const element = createElement("div", { className }, `↑ ${this.mark.note}`);
    element.style.paddingLeft = `calc(${this.indent}ch + 4px)`;
    return element;
  }
}

/** Return the decorations that highlight the marked lines and show their notes. */
function decorateMarks(state: EditorState, marks: EditorMark[]): DecorationSet {
  const decorations = [];
  for (const mark of marks) {
    const line = state.doc.line(mark.line);
    const highlight = Decoration.line({ class: getMarkClasses("marked-line", mark) });
    decorations.push(highlight.range(line.from));
    if (mark.note) {
      const widget = new NoteWidget(mark, measureIndent(line.text));
      decorations.push(Decoration.widget({ widget, block: true, side: 1 }).range(line.to));
    }
  }
  return Decoration.set(decorations, /* sort */ true);
}

export const setMarks = StateEffect.define<EditorMark[]>();

/** Holds the marked lines. An edit removes all marks, because their notes may no longer be true. */
export const markedLines = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(decorations, transaction) {
    for (const effect of transaction.effects) {
      if (effect.is(setMarks)) return decorateMarks(transaction.state, effect.value);
    }
    return transaction.docChanged ? Decoration.none : decorations;
  },
  provide: (field) => EditorView.decorations.from(field),
});
