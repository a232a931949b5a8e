/** The card with the code: the student's program, and beside it the files that are given. */

import type { Lecture, Names, Task } from "../course/course.js";
import { get } from "../elements.js";
import { fileName } from "../file_name.js";
import type { Place } from "../python/messages.js";
import { Work } from "../work/work.js";
import "./code.css";
import type { Editor, Viewer } from "./editor.js";
import { sameLine } from "./same_line.js";
import { isPhone } from "./screen_size.js";

/** A marked line. The editor never scrolls to one that `isPassive`. */
export interface Mark { place: Place; note: string; isFailure: boolean; isFaint?: boolean; isPassive?: boolean }
export interface CodeEvents { changed(): void; link(): URLSearchParams }

export class Code {
  readonly work: Work;
  readonly #editor: Editor;
  readonly #viewer: Viewer;
  #lecture!: Lecture;

  /** Return the card once its editor is loaded, which is most of the page's code. */
  static async load(names: Names, events: CodeEvents): Promise<Code> {
    return new Code(await import("./editor.js"), names, events);
  }

  private constructor(editors: typeof import("./editor.js"), names: Names, events: CodeEvents) {
    const editor = this.#editor = new editors.Editor(get("editor"), names, () => {
      this.work.changed();
      events.changed();
    });
    this.#viewer = new editors.Viewer(get("given"));
    this.work = new Work(get("work"), {
      get text() { return editor.text; },
      open: (text) => { editor.open(text); events.changed(); },
      replace: (text) => { this.#showTab("program"); editor.replace(text); },
    }, events.link);
    get("file").onclick = () => this.#showTab("program");
    get("given-tab").onclick = get("given-file").onchange = () => this.showFile(get<HTMLSelectElement>("given-file").value);
  }

  get text(): string {
    return this.#editor.text;
  }

  show(lecture: Lecture): void {
    this.#lecture = lecture;
    const given = Object.keys(lecture.given);
    get("file").textContent = lecture.file || "No program";
    get("given-tab").hidden = !given.length;
    get("given-file").replaceChildren(...given.map((path) => new Option(path)));
    this.#showTab("program");
    this.work.show(lecture);
  }

  /** Show the program or a given file, by its path in the course; return whether there is one. */
  showFile(path: string): boolean {
    const text = this.#lecture.given[path];
    if (text === undefined) {
      if (fileName(path) === this.#lecture.file) this.#showTab("program");
      return fileName(path) === this.#lecture.file;
    }
    get<HTMLSelectElement>("given-file").value = path;
    this.#showTab("given");
    this.#viewer.open(text);
    return true;
  }

  /** Show the place at which the work of a task begins, or else its class. */
  goTo({ line, algorithm }: Task): void {
    const { source } = this.#lecture;
    const lines = source.split("\n");
    const header = this.text.split("\n").findIndex((text) => algorithm && text.startsWith(`class ${algorithm}(`)) + 1;
    const definition = lines.slice(0, line).findLastIndex((text) => /^\s*(def|class) /.test(text)) + 1;
    const found = sameLine(line, source, this.text) ?? sameLine(definition, source, this.text) ?? header;
    if (found) this.#editor.goTo(found);
  }

  /** Mark the lines of a run that was made with some text of the program, as far as the editor still has them. */
  mark(marks: Mark[], program: string): void {
    const { text } = this;
    const found = marks.flatMap((mark) => {
      const line = fileName(mark.place.file) === this.#lecture.file ? sameLine(mark.place.line, program, text) : null;
      return line ? [{ ...mark, line }] : [];
    });
    const target = found.find((mark) => !mark.isPassive);
    if (target?.isFailure) this.#showTab("program");
    this.#editor.mark(found, target);
  }

  /** Bring the program into sight. */
  reveal(): void {
    this.#showTab("program");
    if (isPhone()) get("program").scrollIntoView({ block: "start" });
  }

  #showTab(name: "program" | "given"): void {
    for (const tab of get("program").querySelectorAll<HTMLElement>("[role=tab]")) {
      tab.setAttribute("aria-selected", String(tab.dataset.tab === name));
      get(tab.getAttribute("aria-controls")!).hidden = tab.dataset.tab !== name;
    }
  }
}
