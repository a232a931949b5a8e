/** The student's work on the page: the word "saved", the menu File, and the notices about both. */

import { loadCourse } from "../course/loading.js";
import { make } from "../elements.js";
import { connectMenu } from "../menu.js";
import { atLines, closeDialogs, showTemplate, showToCopy, showVersions, when } from "./dialogs.js";
import { download, isNamedAfter, read } from "./files.js";
import { linkTo, programIn } from "./link.js";
import { buttons, Notices, type Choices } from "./notices.js";
import { Program, storedProgram, type Incident, type Shelf } from "./program.js";
import { inherited, stored } from "./storage.js";
import { askToPersist, confirmed, isFramed, isGuest, mayBeSandboxed } from "./surroundings.js";
import { Refusal } from "./text.js";
import { Versions } from "./versions.js";
import "./work.css";

/** The editor. `open` begins an empty history, and `replace` can be undone. */
export interface Text { readonly text: string; open(text: string): void; replace(text: string): void }
export interface Template { file: string; source: string }

const INCIDENTS: Record<Incident, string> = {
  clash: "Another tab changed this program too. You are seeing its changes; this tab's program is kept as a version.",
  inherited: "An older version of this site stored a different program for this lecture. It is kept under Earlier versions.",
  damaged: "The copy of this program stored in your browser is damaged. An earlier version may help.",
  crowded: "Browser storage is full: your previous program is kept only while this page is open.",
};

/** Open a tab, and return whether that was allowed. Some browsers refuse with an exception. */
function opensTab(address: string): boolean {
  try {
    return window.open(address) !== null;
  } catch {
    return false;
  }
}

export class Work {
  readonly #shelf: Shelf = { stored, inherited, versions: new Versions(stored) };
  readonly #programs = new Map<string, Program>();
  /** The texts that were saved as files. */
  readonly #downloaded = new Set<string>();
  readonly #word = make("span", { id: "kept" });
  readonly #chosen = make("input", { id: "chosen", type: "file", accept: ".py,.txt,text/*", hidden: true });
  readonly #opener: HTMLElement;
  readonly #notices: Notices;
  /** The program in the editor; null in a lecture without one. */
  #program: Program | null = null;
  #hasAskedToPersist = false;

  constructor(place: HTMLElement, private readonly editor: Text, private readonly link: () => URLSearchParams) {
    const opener = make("button", { type: "button", id: "file-menu" }, "File", make("span", { ariaHidden: "true" }, " ▾"));
    const list = make("div", { className: "menu work-menu", popover: "auto", role: "group", ariaLabel: "File" });
    connectMenu(opener, list, () => list.replaceChildren(...buttons(this.#program ? this.#choices(this.#program) : {})));
    this.#opener = opener;
    this.#notices = new Notices(opener);
    place.append(this.#word, opener, list, this.#chosen);
    this.#chosen.onchange = () => this.#telling(this.#openFile()).finally(() => { this.#chosen.value = ""; });
    for (const event of ["focus", "pageshow", "visibilitychange"]) addEventListener(event, () => this.#catchUp());
    addEventListener("keydown", (event) => {
      if (event.key?.toLowerCase() !== "s" || !(event.ctrlKey || event.metaKey) || event.altKey || event.shiftKey) return;
      event.preventDefault();
      if (this.#program && !event.repeat) this.#answerSave(this.#program);
    });
  }

  /** Open the student's program of a lecture. */
  show({ file, source }: Template): void {
    closeDialogs();
    for (const subject of ["answer", "incident"]) this.#notices.hide(subject);
    if (file && !this.#programs.has(file)) {
      const program: Program = new Program(this.#shelf, file, source, (incident, version) =>
        this.#notices.say("incident", INCIDENTS[incident], { Compare: () => this.#showVersions(program, version) }));
      this.#programs.set(file, program);
      program.watch(() => program === this.#program && this.#catchUp());
    }
    this.#program = this.#programs.get(file) ?? null;
    this.#program?.catchUp();
    this.editor.open(this.#program?.text ?? source);
    this.#showState();
  }

  /** Store what the editor has now. */
  changed(): void {
    if (!this.#program || this.editor.text === this.#program.text) return;
    this.#notices.hide("answer");
    this.#program.edit(this.editor.text);
    this.#showProgram();
  }

  /** Keep the program as a version that lasts long, for a reason such as "Task 1 passed". */
  remember(reason: string, text = this.editor.text): void {
    this.#program?.remember(reason, text);
  }

  /** Return what the student has written of a file; null if there is only its template. */
  programOf(file: string): string | null {
    return file === this.#program?.file && this.#program.isOwn ? this.#program.text : storedProgram(this.#shelf, file);
  }

  /** Take the program of a link, for the lecture that is shown; return whether it is in the editor now. */
  async takeLink(parameters: URLSearchParams): Promise<boolean> {
    const text = await this.#telling(programIn(parameters));
    const program = this.#program;
    if (typeof text !== "string") return false;
    if (!program) {
      this.#notices.say("answer", "This link contains a program, but its lecture has no exercise on this site.",
        { "Show it": () => showToCopy("The program in the link", "You can copy it from here.", text) });
      return false;
    }
    this.#offer(program, text, "the program in this link", "Before opening a link");
    return program.text === text;
  }

  // -- the editor and the storage

  #catchUp(): void {
    this.#program?.catchUp();
    this.#showProgram();
  }

  /** Follow another tab. `replace` lets the page hear of it; `open` then sees to it that Undo cannot take that tab's work back. */
  #showProgram(): void {
    if (this.#program && this.editor.text !== this.#program.text) {
      closeDialogs();
      this.editor.replace(this.#program.text);
      this.editor.open(this.#program.text);
    }
    this.#showState();
  }

  /** Make a change of the newest program, which Undo can take back. */
  #change(program: Program, change: () => void): void {
    this.#catchUp();
    this.#notices.hide("answer");
    change();
    if (this.editor.text !== program.text) this.editor.replace(program.text);
    this.#showState();
  }

  #showState(): void {
    const program = this.#program;
    const atRisk = [...this.#programs.values()].filter(({ isAtRisk }) => isAtRisk);
    const isUnsaved = stored.isBlocked || program?.isAtRisk;
    this.#opener.hidden = !program;
    this.#word.textContent = !program ? "" : isUnsaved ? "not saved" : !program.isOwn ? "" : isGuest() ? "saved for now" : "saved";
    this.#word.className = isUnsaved ? "work-unsaved" : "";

    const ownTab: Choices = isFramed ? { "Open in its own tab": () => this.#openTab() } : {};
    const save = { "Save as file": () => atRisk.forEach((unsaved) => this.#download(unsaved)) };
    if (!program) this.#notices.hide("storage");
    else if (stored.isBlocked) this.#notices.state("storage", "Nothing can be saved here: your work will be lost when this page closes.",
      isFramed ? ownTab : { "Save as file": () => this.#download(this.#program) }, true);
    else if (atRisk.length) this.#notices.state("storage", `This browser's storage is full, so your changes to ${atRisk.map(({ file }) => file).join(", ")} are not saved.`, save, false);
    else this.#notices.state("storage", isGuest() ? "This site is embedded in another page, so your work may be lost when you close the browser." : "", ownTab, true);

    this.#notices.state("template", program?.hasOffer ? `There is a newer template for ${program.file}.` : "",
      program ? { "See what changed": () => this.#showTemplate(program), "Keep mine": () => this.#change(program, () => program.decline()) } : {}, false);

    window.onbeforeunload = atRisk.some(({ text }) => !this.#downloaded.has(text)) ? (event) => event.preventDefault() : null;
    if (program?.isOwn && !this.#hasAskedToPersist) {
      this.#hasAskedToPersist = true;
      askToPersist();
    }
  }

  // -- the menu

  #choices(program: Program): Choices {
    this.#catchUp();
    return {
      "Save as file": () => this.#download(program),
      "Open file": () => this.#chosen.click(),
      "Earlier versions": () => this.#showVersions(program, ""),
      ...(program.isBehind && { "Newer template": () => this.#showTemplate(program) }),
      "Copy link": () => this.#copyLink(),
      ...(isFramed && { "Open in its own tab": () => this.#openTab() }),
      "Start over": () => this.#startAgain(program),
    };
  }

  #answerSave(program: Program): void {
    this.#catchUp();
    if (stored.isBlocked || program.isAtRisk || isGuest()) this.#download(program);
    else this.#notices.say("answer", "Your program is saved in this browser as you type.", { "Save as file": () => this.#download(program) });
  }

  #download(program: Program | null): void {
    if (!program) return;
    download(program.file, program.text);
    if (mayBeSandboxed) this.#notices.say("answer", "No file? This frame may forbid downloads.",
      { "Copy the program": () => showToCopy(program.file, `Copy this into a file named ${program.file}.`, program.text) });
    else this.#downloaded.add(program.text);
    this.#showState();
  }

  async #openFile(): Promise<void> {
    const program = this.#program;
    const file = this.#chosen.files?.[0];
    if (!program || !file) return;
    const [{ text, isGuessed }, { lectures }] = await Promise.all([read(file), loadCourse()]);
    if (program !== this.#program) return;
    const other = isNamedAfter(file.name, program.file) ? undefined : lectures.find((lecture) => isNamedAfter(file.name, lecture.file));
    this.#offer(program, text, file.name, `Before opening ${file.name}`, other && `Judging by its name, ${file.name} belongs to lecture ${other.number}. `);
    if (isGuessed && program.text === text) this.#notices.say("answer", `${file.name} is not UTF-8 and was read as Western European: check letters such as é.`);
  }

  /** Put in a text from outside: at once if nothing is against it, and otherwise after a question. */
  #offer(program: Program, text: string, name: string, reason: string, doubt = ""): void {
    this.#catchUp();
    const replace = () => this.#change(program, () => program.replace(text, reason));
    if (text === program.text) this.#notices.say("answer", `The editor already has ${name}.`);
    else if (program.isOwn || doubt) this.#ask(program, `${doubt}Replace your ${program.file} with ${name}?`, "Replace", replace);
    else replace();
  }

  #startAgain(program: Program): void {
    if (!program.isOwn) this.#notices.say("answer", "Your program is still the same as the template.");
    else this.#ask(program, `Reset ${program.file} to its template?`, "Start over",
      () => this.#change(program, () => program.renew(program.source, "Before starting over")));
  }

  /** Do something if the student agrees. Where the browser shows no question, a notice puts it. */
  #ask(program: Program, question: string, label: string, action: () => void): void {
    const answer = confirmed(program.isOwn ? `${question}\n\nYour current program is kept under File, Earlier versions.` : question);
    if (answer) action();
    else if (answer === null) this.#notices.say("answer", question, { [label]: action });
  }

  #showVersions(program: Program, first: string): void {
    this.#catchUp();
    showVersions(program, first, ({ text, time, template }) => {
      this.#change(program, () => program.replace(text, "Before restoring a version", template));
      this.#notices.say("answer", `The version from ${when(time)} is in the editor.`);
    });
  }

  #showTemplate(program: Program): void {
    this.#catchUp();
    const renew = (text: string) => this.#change(program, () => program.renew(text, "Before switching to the newer template"));
    showTemplate(program, {
      merge: ({ text, clashes }) => {
        renew(text);
        this.#notices.say("answer", clashes.length ? `Merged, except at ${atLines(clashes)}, where your lines were kept.` : "Your changes were merged into the newer template.");
      },
      restart: () => renew(program.source),
      decline: () => this.#change(program, () => program.decline()),
    });
  }

  #address(): Promise<string | undefined> {
    return this.#telling(linkTo(location.href, this.link(), this.#program?.isOwn ? this.#program.text : null));
  }

  async #copyLink(): Promise<void> {
    const address = await this.#address();
    if (!address) return;
    if (await navigator.clipboard?.writeText(address).then(() => true, () => false)) this.#notices.say("answer", "Link copied. It contains your program and its options.");
    else showToCopy("A link to this program", "The browser does not let this page copy it, so copy it from here.", address);
  }

  async #openTab(): Promise<void> {
    const address = await this.#address();
    if (address && !opensTab(address)) showToCopy("Open in its own tab", "This frame is not allowed to open a tab. Copy this address, which contains your program, into a new tab.", address);
  }

  /** Wait for a result; if it is refused, say why. */
  async #telling<Result>(result: Promise<Result>): Promise<Result | undefined> {
    try {
      return await result;
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      this.#notices.say("answer", error.message);
      return undefined;
    }
  }
}
