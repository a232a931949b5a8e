/**
 * Carries Python's output to the page. `OutputThrottle` runs in the worker and prevents a flood of
 * messages. `LineBuffer` runs in the page and assembles the pieces into lines.
 */

/** How much of the beginning of a job's output is shown. */
const MAX_HEAD_LINES = 5000;
const MAX_HEAD_CHARACTERS = 500_000;
/** Roughly how much of its end is shown, if the output is longer than that. */
const TAIL_CHARACTERS = 10_000;
const TRUNCATION_NOTE = "\n… (too much output to show; the last lines will appear at the end)\n";
/** How many writes after each flush are sent at once. The rest wait for the next flush. */
const MAX_UNBUFFERED_WRITES = 400;

const MAX_LINE_LENGTH = 5000;
/** How long complete lines are collected before they are shown together. */
const BATCH_DELAY_MS = 50;
/** How long the beginning of a line waits for its end. */
const PARTIAL_LINE_DELAY_MS = 1000;

/**
 * Sends a job's output to the page, and leaves out the middle of a very long one. It buffers as
 * little as it can, because Python may never return from its next call.
 */
export class OutputThrottle {
  #unsentText = "";
  #tail = "";
  #writesSinceFlush = 0;
  #headLines = 0;
  #headCharacters = 0;

  constructor(private readonly send: (text: string) => void) {}

  write(text: string): void {
    if (this.#isHeadFull) {
      this.#appendToTail(text);
      return;
    }
    const overflow = this.#appendToHead(text);
    this.#writesSinceFlush++;
    if (this.#isHeadFull) {
      this.#unsentText += TRUNCATION_NOTE;
      this.#tail = overflow.slice(-TAIL_CHARACTERS);
      this.#sendBuffer();
    } else if (this.#writesSinceFlush <= MAX_UNBUFFERED_WRITES) {
      this.#sendBuffer();
    }
  }

  /** Send what is buffered, and let the next writes through at once again. */
  flush(): void {
    this.#writesSinceFlush = 0;
    this.#sendBuffer();
  }

  /** Send all that is left at the end of a job, including the tail. */
  finish(): void {
    const mayStartMidLine = this.#tail.length >= TAIL_CHARACTERS;
    const start = mayStartMidLine ? this.#tail.indexOf("\n") + 1 : 0;
    this.#unsentText += this.#tail.slice(start);
    this.#tail = "";
    this.#sendBuffer();
  }

  get #isHeadFull(): boolean {
    return this.#headLines >= MAX_HEAD_LINES || this.#headCharacters >= MAX_HEAD_CHARACTERS;
  }

  /** Buffer as much of a text as the limits on the head allow, and return the rest. */
  #appendToHead(text: string): string {
    const charactersLeft = MAX_HEAD_CHARACTERS - this.#headCharacters;
    const linesLeft = MAX_HEAD_LINES - this.#headLines;
    const lines = text.slice(0, charactersLeft).split("\n", linesLeft + 1);
    const acceptedText = lines.join("\n");
    this.#headLines += lines.length - 1;
    this.#headCharacters += acceptedText.length;
    this.#unsentText += acceptedText;
    return text.slice(acceptedText.length);
  }

  #appendToTail(text: string): void {
    this.#tail += text;
    // Trim only now and then, because each trim copies the tail.
    if (this.#tail.length > 2 * TAIL_CHARACTERS) this.#tail = this.#tail.slice(-TAIL_CHARACTERS);
  }

  #sendBuffer(): void {
    if (this.#unsentText) this.send(this.#unsentText);
    this.#unsentText = "";
  }
}

/** Collects pieces of output, and passes them on as batches of whole lines. */
export class LineBuffer {
  #text = "";
  #batchTimer: number | undefined;
  #partialLineTimer: number | undefined;

  constructor(private readonly onLines: (lines: string[]) => void) {}

  add(text: string): void {
    this.#text += text;
    this.#batchTimer ??= window.setTimeout(() => this.#emitWholeLines(), BATCH_DELAY_MS);
    this.#partialLineTimer ??= this.#scheduleFlush();
  }

  /** Pass on everything, even a line that has no end yet. */
  flush(): void {
    if (this.#text && !this.#text.endsWith("\n")) this.#text += "\n";
    this.#emitWholeLines();
  }

  #scheduleFlush(): number {
    return window.setTimeout(() => this.flush(), PARTIAL_LINE_DELAY_MS);
  }

  /** Pass on the complete lines. An incomplete last line stays, and begins its wait anew. */
  #emitWholeLines(): void {
    window.clearTimeout(this.#batchTimer);
    this.#batchTimer = undefined;
    const lines = this.#text.split("\n");
    this.#text = lines.pop()!;
    if (lines.length === 0) return;
    window.clearTimeout(this.#partialLineTimer);
    this.#partialLineTimer = this.#text ? this.#scheduleFlush() : undefined;
    this.onLines(lines.map(truncateLine));
  }
}

function truncateLine(line: string): string {
  return line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)} …` : line;
}
