/** The CodeMirror editors: one for the student's program, and a read-only one for provided code. */

import {
  autocompletion,
  type Completion,
  type CompletionContext,
  type CompletionResult,
} from "@codemirror/autocomplete";
import { indentWithTab, isolateHistory } from "@codemirror/commands";
import {
  globalCompletion,
  localCompletionSource,
  python,
  pythonLanguage,
} from "@codemirror/lang-python";
import { HighlightStyle, indentUnit, syntaxHighlighting } from "@codemirror/language";
import { EditorState, type Extension } from "@codemirror/state";
import { type BlockInfo, EditorView, keymap } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { basicSetup } from "codemirror";
import type { CompletionTable } from "../course/course.js";
import { findChange } from "../work/program_text.js";
import { type EditorMark, hangingIndent, markedLines, setMarks } from "./editor_lines.js";
import { trackLine } from "./line_tracking.js";

/** Matches the name that is being typed, with what qualifies it: `self.medium.se`, for example. */
const DOTTED_NAME = /(?:\w+\.)*\w*/;
const ATTRIBUTE_OF_SELF = /\bself\.(\w+)/g;
/** Matches a text that has more than just a line break. */
const SEVERAL_LINES = /.\r?\n|\n./;
/** How many pixels must be visible below a line for it to count as in view. */
const SCROLL_MARGIN = 8;
const MAX_SCROLL_RETRIES = 3;

const highlightStyle = HighlightStyle.define([
  { tag: [tags.keyword, tags.self], color: "var(--accent)", fontWeight: "600" },
  { tag: [tags.string, tags.number, tags.bool, tags.null], color: "var(--good)" },
  { tag: [tags.comment], color: "var(--soft)", fontStyle: "italic" },
  { tag: [tags.definition(tags.variableName), tags.className], fontWeight: "600" },
]);

const theme = EditorView.theme({
  "&": { color: "var(--ink)", backgroundColor: "var(--card)" },
  ".cm-scroller": { fontFamily: "var(--code)", lineHeight: "1.3" },
  ".cm-content": { caretColor: "var(--ink)" },
  ".cm-gutters": { backgroundColor: "var(--card)", color: "var(--soft)", border: "0" },
  ".cm-activeLine, .cm-activeLineGutter": {
    backgroundColor: "color-mix(in srgb, var(--accent) 6%, transparent)",
  },
  ".cm-cursor": { borderLeftColor: "var(--ink)" },
  "&.cm-focused .cm-selectionBackground, .cm-selectionBackground": {
    backgroundColor: "color-mix(in srgb, var(--accent) 30%, transparent) !important",
  },
  ".cm-tooltip, .cm-panels": {
    backgroundColor: "var(--card)",
    color: "var(--ink)",
    borderColor: "var(--line)",
  },
});

const sharedExtensions = [
  basicSetup,
  python(),
  indentUnit.of("    "),
  theme,
  syntaxHighlighting(highlightStyle),
  EditorView.lineWrapping,
  hangingIndent,
];

/** The editor for the student's program. */
export class CodeEditor {
  readonly #view: EditorView;
  readonly #extensions: Extension;

  /** `onEdit` is called after each change of the text, except one by `open`. */
  constructor(parent: HTMLElement, completions: CompletionTable, onEdit: () => void) {
    // The page handles Ctrl+Enter. This binding only keeps the editor from inserting a line.
    const ignoreControlEnter = { key: "Mod-Enter", run: () => true };
    const completeFramework = (context: CompletionContext) => completeMember(context, completions);
    this.#extensions = [
      keymap.of([ignoreControlEnter, indentWithTab]),
      sharedExtensions,
      markedLines,
      autocompletion({ override: [completeFramework, localCompletionSource, globalCompletion] }),
      pythonLanguage.data.of({ closeBrackets: { brackets: ["(", "[", "{", "'", '"'] } }),
      EditorView.contentAttributes.of({
        "aria-label": "Program. To leave it, press Escape and then Tab",
        tabindex: "0",
      }),
      EditorView.domEventHandlers({ beforeinput: handleMultilineInput }),
      EditorView.updateListener.of((update) => {
        if (update.docChanged) onEdit();
      }),
    ];
    this.#view = new EditorView({ parent });
  }

  get text(): string {
    return this.#view.state.doc.toString();
  }

  /** Show a program, with an empty undo history. */
  open(text: string): void {
    this.#view.setState(EditorState.create({ doc: text, extensions: this.#extensions }));
  }

  /** Replace the text as one undoable change. The cursor stays on its line, if that remains. */
  replace(text: string): void {
    const newDocument = this.#view.state.toText(text);
    const newText = newDocument.toString();
    const { start, removed, inserted } = findChange(this.text, newText);
    const end = start + removed.length;
    const { head } = this.#view.state.selection.main;
    const oldLine = this.#view.state.doc.lineAt(head);
    const isBetweenChanges = start < oldLine.from && oldLine.to < end;
    const lineNumber = isBetweenChanges ? trackLine(oldLine.number, this.text, newText) : null;
    const anchor = lineNumber && newDocument.line(lineNumber).from + head - oldLine.from;
    this.#view.dispatch({
      changes: { from: start, to: end, insert: inserted },
      selection: anchor === null ? undefined : { anchor },
      annotations: isolateHistory.of("full"),
    });
  }

  /** Forget what could be undone. The text, the cursor and the view stay as they are. */
  clearHistory(): void {
    const { doc, selection } = this.#view.state;
    const scrollPosition = this.#view.scrollSnapshot();
    this.#view.setState(EditorState.create({ doc, selection, extensions: this.#extensions }));
    this.#view.dispatch({ effects: scrollPosition });
  }

  /** Put the cursor at the end of a line, and scroll that line to the middle of the editor. */
  goToLine(lineNumber: number): void {
    const lineEnd = this.#view.state.doc.line(lineNumber).to;
    this.#view.dispatch({ selection: { anchor: lineEnd } });
    // CodeMirror's own `scrollIntoView` would scroll a phone's page too, away from the task.
    scrollToPosition(this.#view, lineEnd, MAX_SCROLL_RETRIES, { evenIfInView: true });
  }

  /** Replace all marks on lines. */
  setMarks(marks: EditorMark[]): void {
    this.#view.dispatch({ effects: setMarks.of(marks) });
  }

  /** Scroll a line into view if it is not. Only the editor scrolls, and never the page. */
  scrollToLine(lineNumber: number): void {
    const position = this.#view.state.doc.line(lineNumber).from;
    scrollToPosition(this.#view, position, MAX_SCROLL_RETRIES);
  }
}

/** A read-only editor for the code that a lecture provides. */
export class CodeViewer {
  readonly #view: EditorView;

  constructor(parent: HTMLElement) {
    this.#view = new EditorView({ parent });
  }

  open(text: string): void {
    const extensions = [
      sharedExtensions,
      EditorState.readOnly.of(true),
      EditorView.contentAttributes.of({ "aria-label": "Provided code", tabindex: "0" }),
    ];
    this.#view.setState(EditorState.create({ doc: text, extensions }));
  }
}

/** Complete a member of a framework object. After `self.`, offer the program's attributes too. */
function completeMember(
  context: CompletionContext,
  table: CompletionTable,
): CompletionResult | null {
  const typed = context.matchBefore(DOTTED_NAME);
  if (!typed || (typed.text === "" && !context.explicit)) return null;
  const lastDot = typed.text.lastIndexOf(".");
  const owner = lastDot < 0 ? "" : typed.text.slice(0, lastDot);

  const members = table[owner] ?? [];
  const options: Completion[] = members.map((member) => ({ ...member, type: "method" }));
  if (owner === "self") {
    for (const label of findAttributesOfSelf(context.state.doc.toString())) {
      const isFrameworkMember = members.some((member) => member.label === label);
      if (!isFrameworkMember) options.push({ label, type: "property" });
    }
  }
  return options.length > 0 ? { from: typed.from + lastDot + 1, options } : null;
}

/** Return the names that follow `self.` anywhere in a program. */
function findAttributesOfSelf(program: string): Set<string> {
  return new Set(Array.from(program.matchAll(ATTRIBUTE_OF_SELF), (match) => match[1]!));
}

/**
 * Insert several lines that arrive as typed text, as from a phone's keyboard, like a paste. The
 * browser's own handling can join other lines. Return whether the event was handled.
 */
function handleMultilineInput(event: InputEvent, view: EditorView): boolean {
  const text = event.data;
  const isTypedText = event.inputType === "insertText" && !event.isComposing;
  if (!isTypedText || !text || !SEVERAL_LINES.test(text)) return false;
  view.dispatch(view.state.replaceSelection(text), {
    scrollIntoView: true,
    userEvent: "input.paste",
  });
  return true;
}

/**
 * Centre the line at a position of the document, unless it is in view. The heights of wrapped lines
 * are estimates until they are drawn, so check again after scrolling, up to `retries` times.
 */
function scrollToPosition(
  view: EditorView,
  position: number,
  retries: number,
  { evenIfInView = false } = {},
): void {
  const scroller = view.scrollDOM;
  function scrollIfNeeded({ top, bottom }: BlockInfo): void {
    const visibleHeight = measureVisibleHeight(scroller);
    const isInView =
      top >= scroller.scrollTop && bottom + SCROLL_MARGIN <= scroller.scrollTop + visibleHeight;
    if (isInView && !evenIfInView) return;
    const centredScrollTop = (top + bottom - visibleHeight) / 2;
    scroller.scrollTop = Math.min(top, centredScrollTop); // of a very tall line, show the top
    if (retries > 0) requestAnimationFrame(() => scrollToPosition(view, position, retries - 1));
  }
  view.requestMeasure({
    read: () => view.lineBlockAt(Math.min(position, view.state.doc.length)),
    write: scrollIfNeeded,
  });
}

/** Return how much of an element lies above the screen's bottom, or above a phone's button bar. */
function measureVisibleHeight(element: HTMLElement): number {
  const { scrollPaddingBottom } = getComputedStyle(document.documentElement);
  const buttonBarHeight = parseFloat(scrollPaddingBottom) || 0;
  const availableHeight = innerHeight - buttonBarHeight - element.getBoundingClientRect().top;
  return Math.max(0, Math.min(element.clientHeight, availableHeight));
}
