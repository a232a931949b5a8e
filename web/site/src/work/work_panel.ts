/** The controls for the student's work: the "saved" label, the File menu, and the notices. */

import { createElement } from "../elements.js";
import { connectMenu } from "../menu.js";
import {
  isEmbeddedCrossOrigin,
  isInFrame,
  requestPersistentStorage,
} from "./browser_environment.js";
import { FileCommands } from "./file_commands.js";
import { type ButtonTable, createButtons, NoticeArea } from "./notices.js";
import type { StorageIncident, StudentProgram } from "./program.js";
import { courseStorage } from "./storage.js";
import { type ProgramEditor, Workspace } from "./workspace.js";

const INCIDENT_MESSAGES: Record<StorageIncident, string> = {
  conflict:
    "Another tab changed this program too. " +
    "You are seeing its changes; this tab's program is kept as a version.",
  "legacy program":
    "An older version of this site stored a different program for this lecture. " +
    "It is kept under Earlier versions.",
  damaged:
    "The copy of this program stored in your browser is damaged. An earlier version may help.",
  "storage full":
    "Browser storage is full: your previous program is kept only while this page is open.",
};

export class WorkPanel {
  readonly workspace: Workspace;
  readonly commands: FileCommands;
  readonly #notices: NoticeArea;
  readonly #statusLabel = createElement("span", { id: "kept" });
  readonly #menuButton = createElement(
    "button",
    { type: "button", id: "file-menu" },
    "File",
    createElement("span", { ariaHidden: "true" }, " ▾"),
  );
  readonly #fileInput = createElement("input", {
    id: "chosen",
    type: "file",
    accept: ".py,.txt,text/*",
    hidden: true,
  });
  #hasRequestedPersistence = false;

  /** Add the controls to `container`. `getLinkParameters` supplies the rest of a shared link. */
  constructor(
    container: HTMLElement,
    editor: ProgramEditor,
    getLinkParameters: () => URLSearchParams,
  ) {
    this.#notices = new NoticeArea(this.#menuButton);
    this.workspace = new Workspace(editor, this.#notices, {
      onUpdate: () => this.#refresh(),
      onIncident: (program, incident, versionKey) =>
        this.#showIncident(program, incident, versionKey),
    });
    this.commands = new FileCommands(this.workspace, this.#notices, {
      getLinkParameters,
      onDownload: () => this.#refresh(),
    });
    container.append(this.#statusLabel, this.#menuButton, this.#createMenu(), this.#fileInput);
    this.#fileInput.onchange = () => this.#openChosenFile();
    addEventListener("keydown", (event) => this.#handleSaveShortcut(event));
  }

  /** Create the list of the File menu. Its items are rebuilt each time that it opens. */
  #createMenu(): HTMLElement {
    const list = createElement("div", {
      className: "menu work-menu",
      popover: "auto",
      role: "group",
      ariaLabel: "File",
    });
    connectMenu(this.#menuButton, list, () => {
      this.workspace.synchronize();
      const program = this.workspace.currentProgram;
      const items = program ? this.#listMenuItems(program) : {};
      list.replaceChildren(...createButtons(items));
    });
    return list;
  }

  #listMenuItems(program: StudentProgram): ButtonTable {
    const { commands } = this;
    const items: ButtonTable = {
      "Save as file": () => commands.download(program),
      "Open file": () => this.#fileInput.click(),
      "Earlier versions": () => commands.showVersions(program),
    };
    if (program.hasOutdatedTemplate) {
      items["Newer template"] = () => commands.showNewerTemplate(program);
    }
    items["Copy link"] = () => commands.copyLink();
    if (isInFrame) {
      items["Open in its own tab"] = () => commands.openInOwnTab();
    }
    items["Start over"] = () => commands.startOver(program);
    return items;
  }

  async #openChosenFile(): Promise<void> {
    const file = this.#fileInput.files?.[0];
    try {
      if (file) await this.commands.openFile(file);
    } finally {
      this.#fileInput.value = ""; // so that choosing the same file again fires another event
    }
  }

  /** Take over Ctrl+S, with which the browser would save the whole page. */
  #handleSaveShortcut(event: KeyboardEvent): void {
    // The events that autofill sends have no `key`.
    const isSaveShortcut =
      event.key?.toLowerCase() === "s" &&
      (event.ctrlKey || event.metaKey) &&
      !event.altKey &&
      !event.shiftKey;
    if (!isSaveShortcut) return;
    event.preventDefault();
    const program = this.workspace.currentProgram;
    if (program && !event.repeat) this.commands.save(program);
  }

  /** Tell the student of an incident, and offer a look at the version that it has left behind. */
  #showIncident(program: StudentProgram, incident: StorageIncident, versionKey: string): void {
    const buttons = { Compare: () => this.commands.showVersions(program, versionKey) };
    this.#notices.show("incident", INCIDENT_MESSAGES[incident], { buttons });
  }

  /** Update everything that depends on the current program, or on whether work is saved. */
  #refresh(): void {
    const program = this.workspace.currentProgram;
    this.#menuButton.hidden = !program;
    this.#updateStatusLabel(program);
    this.#updateStorageNotice(program);
    this.#updateTemplateNotice(program);
    this.#updateUnloadWarning();
    if (program?.isModified && !this.#hasRequestedPersistence) {
      this.#hasRequestedPersistence = true;
      requestPersistentStorage();
    }
  }

  #updateStatusLabel(program: StudentProgram | null): void {
    const isUnsaved = courseStorage.isBlocked || Boolean(program?.hasUnsavedWork);
    let text = "";
    if (program && isUnsaved) {
      text = "not saved";
    } else if (program?.isModified) {
      text = isEmbeddedCrossOrigin() ? "saved for now" : "saved";
    }
    this.#statusLabel.textContent = text;
    this.#statusLabel.className = isUnsaved ? "work-unsaved" : "";
  }

  /** Warn the student if the browser cannot store the work, or may not keep it for long. */
  #updateStorageNotice(program: StudentProgram | null): void {
    const { unsavedPrograms } = this.workspace;
    if (!program) {
      this.#notices.hide("storage");
    } else if (courseStorage.isBlocked) {
      this.#warnOfBlockedStorage();
    } else if (unsavedPrograms.length > 0) {
      this.#warnOfFullStorage(unsavedPrograms);
    } else if (isEmbeddedCrossOrigin()) {
      const text =
        "This site is embedded in another page, " +
        "so your work may be lost when you close the browser.";
      this.#notices.showIfNew("storage", text, { buttons: this.#ownTabButton });
    } else {
      this.#notices.hide("storage");
    }
  }

  get #ownTabButton(): ButtonTable {
    return { "Open in its own tab": () => this.commands.openInOwnTab() };
  }

  #warnOfBlockedStorage(): void {
    // The notice stays when the student moves on, so look up the program only at the click.
    const downloadCurrentProgram = () => {
      const program = this.workspace.currentProgram;
      if (program) this.commands.download(program);
    };
    const buttons = isInFrame ? this.#ownTabButton : { "Save as file": downloadCurrentProgram };
    const text = "Nothing can be saved here: your work will be lost when this page closes.";
    this.#notices.showIfNew("storage", text, { buttons });
  }

  #warnOfFullStorage(unsavedPrograms: StudentProgram[]): void {
    const files = unsavedPrograms.map((program) => program.file).join(", ");
    const text = `This browser's storage is full, so your changes to ${files} are not saved.`;
    const buttons = {
      "Save as file": () => unsavedPrograms.forEach((program) => this.commands.download(program)),
    };
    this.#notices.showIfNew("storage", text, { buttons, isClosable: false });
  }

  #updateTemplateNotice(program: StudentProgram | null): void {
    if (!program?.shouldOfferTemplate) {
      this.#notices.hide("template");
      return;
    }
    const text = `There is a newer template for ${program.file}.`;
    const buttons = {
      "See what changed": () => this.commands.showNewerTemplate(program),
      "Keep mine": () => this.commands.declineTemplate(program),
    };
    this.#notices.showIfNew("template", text, { buttons, isClosable: false });
  }

  /**
   * Have the browser ask before it leaves the page, if some work is neither stored nor in a file.
   */
  #updateUnloadWarning(): void {
    const { unsavedPrograms } = this.workspace;
    const wouldLoseWork = unsavedPrograms.some((program) => !this.commands.isDownloaded(program));
    window.onbeforeunload = wouldLoseWork ? (event) => event.preventDefault() : null;
  }
}
