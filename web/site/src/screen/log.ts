/** The output pane: what a command prints, and the input in which commands are typed. */

import { getElement } from "../elements.js";
import type { ProgramSnapshot } from "../work/program_snapshot.js";
import { setProgramOf } from "./earlier_results.js";

/** Of a long output, only this many lines at its beginning and at its end are kept. */
const MAX_HEAD_LINES = 2000;
const MAX_TAIL_LINES = 50;

export class OutputLog {
  /** The program whose output this is. */
  program: ProgramSnapshot | null = null;
  #head: string[] = [];
  #tail: string[] = [];
  #lineCount = 0;

  /** Clear the output for a new command, and show that command's words. */
  reset(program: ProgramSnapshot | null, commandWords: string[] = []): void {
    this.program = program;
    setProgramOf("output", program);
    this.#head = [];
    this.#tail = [];
    this.#lineCount = 0;
    this.showCommand(commandWords);
    this.#render();
  }

  /** Put a command into the input, so that the student can edit it and run it again. */
  showCommand(words: string[]): void {
    getElement<HTMLInputElement>("command").value = words.map(quoteForShell).join(" ");
  }

  append(lines: string[]): void {
    const freeHeadLines = MAX_HEAD_LINES - this.#head.length;
    this.#head.push(...lines.slice(0, freeHeadLines));
    this.#tail = this.#tail.concat(lines.slice(freeHeadLines)).slice(-MAX_TAIL_LINES);
    this.#lineCount += lines.length;
    this.#render();
  }

  /** Show the output, scrolled to its end, and its number of lines on the button that opens it. */
  #render(): void {
    const lines = [...this.#head];
    const omittedCount = this.#lineCount - this.#head.length - this.#tail.length;
    if (omittedCount > 0) lines.push(`… ${omittedCount.toLocaleString("en")} more lines`);
    lines.push(...this.#tail);

    const output = getElement("output");
    output.textContent = lines.join("\n");
    output.scrollTop = output.scrollHeight;
    getElement("lines").textContent = formatLineCount(this.#lineCount);
  }
}

/** Put quotes around a word if it has characters that are special to a shell. */
function quoteForShell(word: string): string {
  const needsQuotes = /[^\w./:=@,-]/.test(word);
  if (!needsQuotes) return word;
  return word.includes("'") ? `"${word}"` : `'${word}'`;
}

/** Return a text such as "1,200 lines", or an empty one for no lines. */
function formatLineCount(count: number): string {
  if (count === 0) return "";
  return count === 1 ? "1 line" : `${count.toLocaleString("en")} lines`;
}
