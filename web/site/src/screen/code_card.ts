/** The card with the code: one tab for the student's program, and one for the given files. */

import type { LineMark } from "../player/messages.js";
import type { CompletionTable, Lecture, Task } from "../course/course.js";
import { getElement } from "../elements.js";
import { getFileName } from "../paths.js";
import type { FileCommands } from "../work/file_commands.js";
import { WorkPanel } from "../work/work_panel.js";
import type { ProgramEditor, Workspace } from "../work/workspace.js";
import type { CodeEditor, CodeViewer } from "./editor.js";
import { trackLine } from "./line_tracking.js";
import { isPhoneScreen } from "./screen_size.js";

/** A marked line of any file in a run. */
export interface CodeMark extends LineMark {
  /** The editor never scrolls to a passive mark. */
  isPassive?: boolean;
}

export interface CodeCardHooks {
  /** The editor has a different text: after an edit, or because another program was opened. */
  onTextChange(): void;
  /** Return the lecture, task and options that a link to the program should have. */
  getLinkParameters(): URLSearchParams;
}

type EditorModule = typeof import("./editor.js");

const DEFINITION_LINE = /^\s*(def|class) /;

export class CodeCard {
  readonly workspace: Workspace;
  readonly fileCommands: FileCommands;
  readonly #editor: CodeEditor;
  readonly #viewer: CodeViewer;
  #lecture!: Lecture;

  /** Create the card. The editor is most of the page's code, so it is loaded separately. */
  static async load(completions: CompletionTable, hooks: CodeCardHooks): Promise<CodeCard> {
    return new CodeCard(await import("./editor.js"), completions, hooks);
  }

  private constructor(
    editorModule: EditorModule,
    completions: CompletionTable,
    hooks: CodeCardHooks,
  ) {
    this.#editor = new editorModule.CodeEditor(getElement("editor"), completions, () => {
      this.workspace.saveEditorText();
      hooks.onTextChange();
    });
    this.#viewer = new editorModule.CodeViewer(getElement("given"));
    const programEditor = this.#createProgramEditor(hooks);
    const panel = new WorkPanel(getElement("work"), programEditor, hooks.getLinkParameters);
    this.workspace = panel.workspace;
    this.fileCommands = panel.commands;

    const fileSelect = getElement<HTMLSelectElement>("given-file");
    fileSelect.onchange = () => this.showFile(fileSelect.value);
    getElement("given-tab").onclick = () => this.showFile(fileSelect.value);
    getElement("file").onclick = () => this.#selectTab("program");
  }

  /** The text of the student's program in the editor. */
  get text(): string {
    return this.#editor.text;
  }

  /** Show the student's program for a lecture, and offer that lecture's given files. */
  show(lecture: Lecture): void {
    this.#lecture = lecture;
    const givenPaths = Object.keys(lecture.given);
    getElement("file").textContent = lecture.file || "No program";
    getElement("given-tab").hidden = givenPaths.length === 0;
    getElement("given-file").replaceChildren(...givenPaths.map((path) => new Option(path)));
    this.#selectTab("program");
    this.workspace.open(lecture.file, lecture.source);
  }

  /** Show a given file or the student's program, by its path in the course. */
  showFile(path: string): void {
    const givenText = this.#lecture.given[path];
    if (givenText !== undefined) {
      getElement<HTMLSelectElement>("given-file").value = path;
      this.#selectTab("given");
      this.#viewer.open(givenText);
    } else if (this.#isProgram(path)) {
      this.#selectTab("program");
    }
  }

  /**
   * Move the cursor to where the work on a task begins. If the student has changed that line, go to
   * the definition around it, or else to the task's class.
   */
  goToTask(task: Task): void {
    const template = this.#lecture.source;
    const definitionLine = findPrecedingDefinition(template, task.line);
    const line =
      trackLine(task.line, template, this.text) ??
      trackLine(definitionLine, template, this.text) ??
      findClassLine(this.text, task.algorithm);
    if (line !== null) this.#editor.goToLine(line);
  }

  /**
   * Mark the lines of a run, and scroll to the first. They refer to `programOfRun`, which may have
   * been edited since, so lines that the editor no longer has are skipped.
   */
  showMarks(marks: CodeMark[], programOfRun: string): void {
    const currentProgram = this.text;
    const editorMarks = [];
    for (const mark of marks) {
      if (!this.#isProgram(mark.place.file)) continue;
      const line = trackLine(mark.place.line, programOfRun, currentProgram);
      if (line !== null) editorMarks.push({ ...mark, line });
    }
    const mainMark = editorMarks.find((mark) => !mark.isPassive);
    if (mainMark?.isFailure) this.#selectTab("program");
    this.#editor.setMarks(editorMarks);
    if (mainMark) this.#editor.scrollToLine(mainMark.line);
  }

  /** Bring the student's program into view. */
  reveal(): void {
    this.#selectTab("program");
    if (isPhoneScreen()) getElement("program").scrollIntoView({ block: "start" });
  }

  /** Wrap the editor for the workspace, so that the page notices the texts that it puts in. */
  #createProgramEditor(hooks: CodeCardHooks): ProgramEditor {
    const editor = this.#editor;
    return {
      get text() {
        return editor.text;
      },
      open: (text) => {
        editor.open(text);
        hooks.onTextChange();
      },
      replace: (text) => {
        this.#selectTab("program");
        editor.replace(text);
      },
      clearHistory: () => editor.clearHistory(),
    };
  }

  #isProgram(path: string): boolean {
    return getFileName(path) === this.#lecture.file;
  }

  #selectTab(name: "program" | "given"): void {
    for (const tab of getElement("program").querySelectorAll<HTMLElement>("[role=tab]")) {
      const isSelected = tab.dataset.tab === name;
      const panel = getElement(tab.getAttribute("aria-controls")!);
      tab.setAttribute("aria-selected", String(isSelected));
      panel.hidden = !isSelected;
    }
  }
}

/**
 * Return the number of the last `def` or `class` line up to a given line, or 0 if there is none.
 */
function findPrecedingDefinition(source: string, lineNumber: number): number {
  const lines = source.split("\n").slice(0, lineNumber);
  return lines.findLastIndex((line) => DEFINITION_LINE.test(line)) + 1;
}

/** Return the number of the line on which a top-level class is defined, or null. */
function findClassLine(source: string, className: string): number | null {
  if (!className) return null;
  const index = source.split("\n").findIndex((line) => line.startsWith(`class ${className}(`));
  return index < 0 ? null : index + 1;
}
