/** What a command prints, and what a student reads of it first. */

import type { Tone, Verdict } from "./messages.js";

const MOST_LINES = 2000;
const LAST_LINES = 20;
/** The line with the points of a grade or a game: those earned, and those possible. */
const POINTS = /^(?:Total: |Score: )?([\d.]+) of ([\d.]+)/;
/** What is wrong, where no other line says how it ended. */
const WRONG = /^exercise_runner\.py: (.+)|^(Device \d+ failed.*)/;
/** The line of a test that was graded. */
const TEST = /^ {2}(passed|not asked|failed|not yet implemented|could not run|framework error|suite error) /;

export class Output {
  #lines: string[] = [];
  #last: string[] = [];
  #left = 0;
  #tests = 0;
  readonly #began = performance.now();

  add(lines: string[]): void {
    const space = Math.max(0, MOST_LINES - this.#lines.length);
    this.#lines.push(...lines.slice(0, space));
    this.#left += Math.max(0, lines.length - space);
    if (this.#left) this.#last = [...this.#last, ...lines].slice(-LAST_LINES);
    this.#tests += lines.filter((line) => TEST.test(line)).length;
  }

  /** The command has ended: leave out lines about the file `hidden`, and add the last ones. */
  end(hidden: string): void {
    this.#lines = this.#lines.filter((line) => !line.includes(hidden));
    if (this.#left) this.#lines.push("…", ...this.#last);
    this.#left = 0;
  }

  get text(): string {
    return this.#lines.join("\n") + (this.#left ? `\n… ${this.#left} more lines` : "");
  }

  get seed(): string | undefined {
    return /^Seed (\d+)/m.exec(this.text)?.[1];
  }

  /** How far the command is. */
  get progress(): string {
    const seconds = Math.round((performance.now() - this.#began) / 1000);
    return ["Running …", this.#tests ? `${this.#tests} tests done,` : "", seconds ? `${seconds} s` : ""].filter(Boolean).join(" ");
  }

  /** How the command ended, and its tone. That of a run or a search is `told`; points are good only if none is missing. */
  verdict(status: number, milliseconds: number, told: Verdict | null): Verdict {
    const score = this.#lines.filter((line) => /^(Score|Consistency): /.test(line)).reverse().join(". ");
    const points = this.#lines.map((line) => POINTS.exec(line)).filter(Boolean).pop();
    const wrong = this.#lines.map((line) => WRONG.exec(line)).find(Boolean);
    const isFull = points && Number(points[1]) > 0 && points[1] === points[2];
    const tone: Tone = told?.[1] ?? (status ? "bad" : isFull ? "good" : "open");
    const answer = told?.[0] ?? points?.input ?? wrong?.[1] ?? wrong?.[2] ?? (status ? "Something is wrong" : "Done");
    return [score || `${answer} (${(milliseconds / 1000).toFixed(1)} s)`, status === 2 ? "bad" : tone];
  }

  /** The lines of a program that the output names, each with the text in which it does. */
  errors(file: string): { line: number; message: string }[] {
    const place = new RegExp(`${file.replace(".", "\\.")}"?(?::|, line )(\\d+)`);
    return this.#lines.flatMap((message, index) => {
      const found = place.exec(message);
      return found ? [{ line: Number(found[1]), message: [this.#lines[index - 1] ?? "", message].join("\n").trim() }] : [];
    });
  }
}
