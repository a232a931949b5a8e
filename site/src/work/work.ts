/** What a student has written: kept in this browser, as a file, or in a link. */

import { make } from "../elements.js";
import { unpacked } from "./link.js";
import { stored } from "./storage.js";

export interface Text { readonly text: string; open(text: string): void; replace(text: string): void }
export interface Template { number: number; file: string; source: string }

export class Work {
  #lecture: Template = { number: 0, file: "", source: "" };
  readonly #saved = make("span", { id: "saved" });

  constructor(place: HTMLElement, private readonly editor: Text, readonly link: () => URLSearchParams) {
    const chosen = make("input", { id: "chosen", type: "file", hidden: true });
    chosen.onchange = async () => {
      editor.replace(await chosen.files![0]!.text());
      chosen.value = "";
    };
    place.append(this.#saved, make("button", { onclick: () => chosen.click() }, "File ▾"), chosen);
  }

  show(lecture: Template): void {
    this.#lecture = lecture;
    this.editor.open(this.programOf(lecture.file) ?? lecture.source);
  }

  changed(): void {
    this.#saved.textContent = stored.set(`draft ${this.#lecture.file}`, this.editor.text) ? "saved" : "not saved";
  }

  /** Keep the program as an earlier version. */
  remember(reason: string): void {
    stored.set(`draft ${this.#lecture.file} ${reason}`, this.editor.text);
  }

  programOf(file: string): string | null {
    return stored.get(`draft ${file}`);
  }

  async takeLink(parameters: URLSearchParams): Promise<boolean> {
    const program = await unpacked(parameters.get("program") ?? "").catch(() => "");
    if (program) this.editor.replace(program);
    return program !== "";
  }
}
