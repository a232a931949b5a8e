/** The log: what a command prints, and the line in which commands are typed. */

import { get } from "../elements.js";

const [FIRST_LINES, LAST_LINES] = [2000, 50];

export class Log {
  #first: string[] = [];
  #last: string[] = [];
  #count = 0;

  /** Begin the log of a command. */
  begin(words: string[]): void {
    [this.#first, this.#last, this.#count] = [[], [], 0];
    this.showCommand(words);
    this.add([]);
  }

  /** Show the command of this log, so that it can be changed and given again. */
  showCommand(words: string[]): void {
    const quoted = (word: string) => !/[^\w./:=@,-]/.test(word) ? word : word.includes("'") ? `"${word}"` : `'${word}'`;
    get<HTMLInputElement>("command").value = words.map(quoted).join(" ");
  }

  /** Add lines. Of very many the middle is left out. */
  add(lines: string[]): void {
    const room = FIRST_LINES - this.#first.length;
    this.#first.push(...lines.slice(0, room));
    this.#last = this.#last.concat(lines.slice(room)).slice(-LAST_LINES);
    this.#count += lines.length;
    const missing = this.#count - this.#first.length - this.#last.length;
    const output = get("output");
    output.textContent = [...this.#first, ...missing ? [`… ${missing.toLocaleString("en")} more lines`] : [], ...this.#last].join("\n");
    output.scrollTop = output.scrollHeight;
    get("lines").textContent = this.#count ? `${this.#count.toLocaleString("en")} line${this.#count === 1 ? "" : "s"}` : "";
  }
}
