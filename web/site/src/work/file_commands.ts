/** The commands of the File menu, which move a program into and out of the editor. */

import type { Course } from "../course/course.js";
import { loadCourse } from "../course/loading.js";
import { formatList } from "../phrases.js";
import {
  askForConfirmation,
  isEmbeddedCrossOrigin,
  mayBeSandboxed,
  tryCopyToClipboard,
  tryOpenTab,
} from "./browser_environment.js";
import { formatTime, showCopyDialog, showTemplateDialog, showVersionsDialog } from "./dialogs.js";
import { downloadProgram, isNamedAfter, readProgramFile } from "./files.js";
import { createLink, readProgramFromLink } from "./link.js";
import type { ButtonTable, NoticeArea } from "./notices.js";
import type { StudentProgram } from "./program.js";
import { UnusableProgramError } from "./program_text.js";
import { courseStorage } from "./storage.js";
import type { Workspace } from "./workspace.js";

/** A text from a file or a link that may replace the student's program. */
interface IncomingProgram {
  text: string;
  /** What to call it in a message. */
  name: string;
  /** The reason to give to the version that keeps the replaced program. */
  versionReason: string;
  /** A sentence on why the text may not belong here, which the student has to confirm. */
  warning?: string;
}

export interface FileCommandHooks {
  /** Return the lecture, task and options that a link to the program should have. */
  getLinkParameters(): URLSearchParams;
  onDownload(): void;
}

export class FileCommands {
  readonly #downloadedTexts = new Set<string>();

  constructor(
    private readonly workspace: Workspace,
    private readonly notices: NoticeArea,
    private readonly hooks: FileCommandHooks,
  ) {}

  /** Return whether a program's current text is known to have been saved as a file. */
  isDownloaded(program: StudentProgram): boolean {
    return this.#downloadedTexts.has(program.text);
  }

  /**
   * Respond to Ctrl+S: download the program if the browser may lose it, or say that it is saved.
   */
  save(program: StudentProgram): void {
    this.workspace.synchronize();
    if (courseStorage.isBlocked || program.hasUnsavedWork || isEmbeddedCrossOrigin()) {
      this.download(program);
    } else {
      this.#answer("Your program is saved in this browser as you type.", {
        "Save as file": () => this.download(program),
      });
    }
  }

  /** Save a program as a file. Where that may fail silently, also offer to copy its text. */
  download(program: StudentProgram): void {
    const { file } = program;
    downloadProgram(file, program.text);
    if (mayBeSandboxed) {
      const advice = `Copy this into a file named ${file}.`;
      this.#answer("No file? This frame may forbid downloads.", {
        "Copy the program": () => showCopyDialog(file, advice, program.text),
      });
    } else {
      this.#downloadedTexts.add(program.text);
    }
    this.hooks.onDownload();
  }

  /** Replace the current program with the content of a file, or tell the student why not. */
  async openFile(file: File): Promise<void> {
    const program = this.workspace.currentProgram;
    if (!program) return;
    try {
      const [content, course] = await Promise.all([readProgramFile(file), loadCourse()]);
      const hasLeftLecture = program !== this.workspace.currentProgram;
      if (hasLeftLecture) return;
      this.#offerReplacement(program, {
        text: content.text,
        name: file.name,
        versionReason: `Before opening ${file.name}`,
        warning: warnOfOtherLecture(file.name, program, course),
      });
      if (content.isGuessed && program.text === content.text) {
        this.#answer(
          `${file.name} is not UTF-8 and was read as Western European: check letters such as é.`,
        );
      }
    } catch (error) {
      this.#explainOrRethrow(error);
    }
  }

  /** Replace the current program with the one in a link's parameters, if they contain one. */
  async openLink(parameters: URLSearchParams): Promise<void> {
    const text = await readProgramFromLink(parameters).catch((error) =>
      this.#explainOrRethrow(error),
    );
    if (text === null) return;
    const program = this.workspace.currentProgram;
    if (program) {
      const name = "the program in this link";
      this.#offerReplacement(program, { text, name, versionReason: "Before opening a link" });
    } else {
      this.#answer("This link contains a program, but its lecture has no exercise on this site.", {
        "Show it": () =>
          showCopyDialog("The program in the link", "You can copy it from here.", text),
      });
    }
  }

  /** Reset a program to its template, after asking the student. */
  startOver(program: StudentProgram): void {
    if (!program.isModified) {
      this.#answer("Your program is still the same as the template.");
      return;
    }
    this.#confirm(program, `Reset ${program.file} to its template?`, "Start over", () =>
      this.#switchTemplate(program, program.template, "Before starting over"),
    );
  }

  /** Open the dialog with a program's earlier versions, at the one with `initialKey` if given. */
  showVersions(program: StudentProgram, initialKey = ""): void {
    this.workspace.synchronize();
    showVersionsDialog(program, initialKey, (version) => {
      this.workspace.applyChange(program, () =>
        program.replace(version.text, "Before restoring a version", version.template),
      );
      this.#answer(`The version from ${formatTime(version.time)} is in the editor.`);
    });
  }

  /** Open the dialog about a program's newer template, and carry out the student's choice. */
  showNewerTemplate(program: StudentProgram): void {
    this.workspace.synchronize();
    const reason = "Before switching to the newer template";
    showTemplateDialog(program, {
      merge: ({ text, conflictLines }) => {
        this.#switchTemplate(program, text, reason);
        this.#answer(describeMerge(conflictLines));
      },
      startOver: () => this.#switchTemplate(program, program.template, reason),
      decline: () => this.declineTemplate(program),
    });
  }

  declineTemplate(program: StudentProgram): void {
    this.workspace.applyChange(program, () => program.declineTemplate());
  }

  /** Copy a link to the current program, or show it if the browser forbids copying. */
  async copyLink(): Promise<void> {
    const link = await this.#createLink();
    if (link === null) return;
    if (await tryCopyToClipboard(link)) {
      this.#answer("Link copied. It contains your program and its options.");
    } else {
      const advice = "The browser does not let this page copy it, so copy it from here.";
      showCopyDialog("A link to this program", advice, link);
    }
  }

  /** Leave a frame: open the current program in a new tab, or show a link if that is forbidden. */
  async openInOwnTab(): Promise<void> {
    const link = await this.#createLink();
    if (link === null) return;
    const isOpened = tryOpenTab(link);
    if (!isOpened) {
      const advice =
        "This frame is not allowed to open a tab. " +
        "Copy this address, which contains your program, into a new tab.";
      showCopyDialog("Open in its own tab", advice, link);
    }
  }

  /**
   * Return a link to the current program and options. If it is too long, say so and return null.
   */
  async #createLink(): Promise<string | null> {
    const program = this.workspace.currentProgram;
    const text = program?.isModified ? program.text : null;
    try {
      return await createLink(location.href, this.hooks.getLinkParameters(), text);
    } catch (error) {
      return this.#explainOrRethrow(error);
    }
  }

  /**
   * Replace a program with an incoming one. Ask first if it has work in it, or there is a warning.
   */
  #offerReplacement(program: StudentProgram, incoming: IncomingProgram): void {
    const { text, name, versionReason, warning } = incoming;
    this.workspace.synchronize();
    if (text === program.text) {
      this.#answer(`The editor already has ${name}.`);
      return;
    }
    const replace = () =>
      this.workspace.applyChange(program, () => program.replace(text, versionReason));
    const question = `Replace your ${program.file} with ${name}?`;
    if (warning) {
      this.#confirm(program, `${warning} ${question}`, "Replace", replace);
    } else if (program.isModified) {
      this.#confirm(program, question, "Replace", replace);
    } else {
      replace();
    }
  }

  /** Replace a program with a text that is based on the current template, as an undoable edit. */
  #switchTemplate(program: StudentProgram, text: string, versionReason: string): void {
    this.workspace.applyChange(program, () => program.switchToCurrentTemplate(text, versionReason));
  }

  /**
   * Do an action if the student agrees. If the browser suppresses the question, a notice asks it.
   */
  #confirm(
    program: StudentProgram,
    question: string,
    buttonLabel: string,
    action: () => void,
  ): void {
    const reassurance = "Your current program is kept under File, Earlier versions.";
    const reply = askForConfirmation(
      program.isModified ? `${question}\n\n${reassurance}` : question,
    );
    if (reply === "yes") {
      action();
    } else if (reply === "suppressed") {
      this.#answer(question, { [buttonLabel]: action });
    }
  }

  /** Respond to the student's last command with a notice. */
  #answer(text: string, buttons: ButtonTable = {}): void {
    this.notices.show("answer", text, { buttons });
  }

  /** Show an error that is meant for the student, and return null. Throw any other error again. */
  #explainOrRethrow(error: unknown): null {
    if (!(error instanceof UnusableProgramError)) throw error;
    this.#answer(error.message);
    return null;
  }
}

/** Return a warning if a file is named after another lecture's program than the current one. */
function warnOfOtherLecture(
  fileName: string,
  program: StudentProgram,
  course: Course,
): string | undefined {
  if (isNamedAfter(fileName, program.file)) return undefined;
  const lecture = course.lectures.find((entry) => isNamedAfter(fileName, entry.file));
  if (!lecture) return undefined;
  return `Judging by its name, ${fileName} belongs to lecture ${lecture.number}.`;
}

/** Say how a merge has gone, given the lines at which its conflicts begin. */
function describeMerge(conflictLines: number[]): string {
  if (conflictLines.length === 0) return "Your changes were merged into the newer template.";
  const noun = conflictLines.length === 1 ? "line" : "lines";
  const numbers = formatList(conflictLines.map(String));
  return `Merged, except at ${noun} ${numbers}, where your lines were kept.`;
}
