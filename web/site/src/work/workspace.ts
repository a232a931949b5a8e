/** Keeps the editor and the stored programs in step, in both directions. */

import { closeDialogs } from "./dialogs.js";
import type { NoticeArea } from "./notices.js";
import {
  type ProgramStores,
  readStoredProgram,
  type StorageIncident,
  StudentProgram,
} from "./program.js";
import { courseStorage, legacyStorage } from "./storage.js";
import { VersionStore } from "./versions.js";

/** What the workspace needs of the editor. */
export interface ProgramEditor {
  readonly text: string;
  /** Show a text, with an empty undo history. */
  open(text: string): void;
  /** Replace the text, as a change that can be undone. */
  replace(text: string): void;
  clearHistory(): void;
}

export interface WorkspaceListener {
  /** The current program may have changed, or whether it is saved. */
  onUpdate(): void;
  onIncident(program: StudentProgram, incident: StorageIncident, versionKey: string): void;
}

/** The programs that the student has opened in this tab, of which the editor shows one. */
export class Workspace {
  readonly #stores: ProgramStores = {
    courseStorage,
    legacyStorage,
    versions: new VersionStore(courseStorage),
  };
  readonly #programsByFile = new Map<string, StudentProgram>();
  #currentProgram: StudentProgram | null = null;

  constructor(
    private readonly editor: ProgramEditor,
    private readonly notices: NoticeArea,
    private readonly listener: WorkspaceListener,
  ) {
    // A tab that has been frozen or hidden may have missed storage events.
    for (const eventType of ["focus", "pageshow", "visibilitychange"]) {
      addEventListener(eventType, () => this.synchronize());
    }
  }

  /** The program in the editor. It is null in a lecture without an exercise. */
  get currentProgram(): StudentProgram | null {
    return this.#currentProgram;
  }

  /** The programs with work that the browser has refused to store. */
  get unsavedPrograms(): StudentProgram[] {
    return Array.from(this.#programsByFile.values()).filter((program) => program.hasUnsavedWork);
  }

  /**
   * Show the student's program for a file, or else its template. An empty `file` has no program.
   */
  open(file: string, template: string): void {
    closeDialogs();
    this.notices.hide("answer");
    this.notices.hide("incident");
    this.#currentProgram = file ? this.#getOrCreateProgram(file, template) : null;
    this.#currentProgram?.synchronize();
    this.editor.open(this.#currentProgram?.text ?? template);
    this.listener.onUpdate();
  }

  /** Store the text that the editor has now. */
  saveEditorText(): void {
    const program = this.#currentProgram;
    if (!program || this.editor.text === program.text) return;
    this.notices.hide("answer");
    program.edit(this.editor.text);
    this.#showChangesOfOtherTabs();
  }

  /** Return the student's program for any lecture's file, or null if it is still the template. */
  getProgramText(file: string): string | null {
    const program = this.#currentProgram;
    if (program?.file === file && program.isModified) return program.text;
    return readStoredProgram(this.#stores, file);
  }

  /** Bring the current program and the editor up to date with the browser's storage. */
  synchronize(): void {
    this.#currentProgram?.synchronize();
    this.#showChangesOfOtherTabs();
  }

  /** Call `change` on the up-to-date program, and show the result as an edit that can be undone. */
  applyChange(program: StudentProgram, change: () => void): void {
    this.synchronize();
    this.notices.hide("answer");
    change();
    if (this.editor.text !== program.text) this.editor.replace(program.text);
    this.listener.onUpdate();
  }

  #getOrCreateProgram(file: string, template: string): StudentProgram {
    const existingProgram = this.#programsByFile.get(file);
    if (existingProgram) return existingProgram;

    const program: StudentProgram = new StudentProgram(
      this.#stores,
      file,
      template,
      (incident, versionKey) => this.listener.onIncident(program, incident, versionKey),
    );
    program.watch(() => {
      if (program === this.#currentProgram) this.synchronize();
    });
    this.#programsByFile.set(file, program);
    return program;
  }

  /** Update the editor if the current program has taken over the text of another tab. */
  #showChangesOfOtherTabs(): void {
    const program = this.#currentProgram;
    if (program && this.editor.text !== program.text) {
      closeDialogs();
      this.editor.replace(program.text);
      this.editor.clearHistory(); // so that Undo cannot take back the other tab's work
    }
    this.listener.onUpdate();
  }
}
