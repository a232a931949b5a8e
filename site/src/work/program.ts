/** A student's program of one file, as one of several tabs knows it. Every change is stored at once. */

import { fieldsOf, type Store } from "./storage.js";
import { fingerprint, randomName, withNewlines } from "./text.js";
import { WORTH, type Version, type Versions } from "./versions.js";

/** Where programs are kept. */
export interface Shelf { stored: Store; inherited: Pick<Store, "get">; versions: Versions }

/** What the student should hear of: both tabs had changed the program, a site of an earlier release has stored another one,
 * the stored one was damaged, or a full storage had no room for the one that was replaced. Each has left a version. */
export type Incident = "clash" | "inherited" | "damaged" | "crowded";

/** What is stored. `template` is the fingerprint of the template that the text began from, and `passed` has those
 * that were declined or left behind. `clock` is a vector clock: how many changes of each tab the text has seen. */
interface State { text: string; template: string; passed: string[]; clock: Record<string, number> }

const TYPING_INTERVAL = 3 * 60_000;
const LARGE_DELETION = 150;
const MOST_TABS = 50;

const keyOf = (file: string) => `program ${file}`;
const isUntouched = ({ text, template }: State) => fingerprint(text) === template;

function stateOf(value: string | null): State | null {
  const { text, template, passed, clock } = fieldsOf(value);
  if (typeof text !== "string") return null;
  return { text: withNewlines(text), template: typeof template === "string" ? template : "", passed: Array.isArray(passed) ? passed : [],
    clock: typeof clock === "object" ? { ...clock } : {} };
}

/** Return what the student has written of a file; null if that is only its template. */
export function storedProgram({ stored, inherited }: Pick<Shelf, "stored" | "inherited">, file: string): string | null {
  const state = stateOf(stored.get(keyOf(file)));
  if (!state) return inherited.get(file);
  return isUntouched(state) ? null : state.text;
}

/** Return what a change removes and what it inserts: the two texts without their common beginning and end. */
function change(before: string, after: string): [string, string] {
  let start = 0, end = 0;
  const shorter = Math.min(before.length, after.length);
  while (start < shorter && before[start] === after[start]) start++;
  while (start + end < shorter && before.at(-1 - end) === after.at(-1 - end)) end++;
  return [before.slice(start, before.length - end), after.slice(start, after.length - end)];
}

/** Return whether a change drops much of a text. Lines that are only indented or made comments are not dropped. */
function dropsMuch(before: string, after: string): boolean {
  const [removed, inserted] = change(before, after).map((text) => text.split("\n").map((line) => line.replace(/^[\s#]+/, "")));
  const staying = new Set(inserted);
  return removed!.filter((line) => !staying.has(line)).join("").length >= Math.min(LARGE_DELETION, Math.max(before.length / 2, 10));
}

export class Program {
  /** The template of this edition. */
  readonly source: string;
  readonly #edition: string;
  readonly #tab = randomName();
  #changes = 0;
  #state: State;
  /** The stored value that this tab has read or written last. */
  #known: string | null = null;
  #isStored = true;
  /** The text with which the present series of deletions began; null once that is kept. */
  #beforeDeletions: string | null = null;
  #lastVersion = 0;
  /** The templates of texts that were replaced or put in, to which Undo and Redo lead back. */
  readonly #templates = new Map<string, string>();

  constructor(private readonly shelf: Shelf, readonly file: string, source: string, private readonly tell: (incident: Incident, version: string) => void) {
    this.source = withNewlines(source);
    this.#edition = fingerprint(this.source);
    this.#state = { text: this.source, template: this.#edition, passed: [], clock: {} };
  }

  get text(): string {
    return this.#state.text;
  }

  /** Whether the student has changed the template. */
  get isOwn(): boolean {
    return this.text !== this.source;
  }

  /** Whether there is work that would be gone with the page. */
  get isAtRisk(): boolean {
    return this.isOwn && !this.#isStored;
  }

  get versions(): Version[] {
    return this.shelf.versions.of(this.file);
  }

  /** Whether the work began from another template than that of this edition. */
  get isBehind(): boolean {
    return this.isOwn && ![this.#edition, ""].includes(this.#state.template);
  }

  get hasOffer(): boolean {
    return this.isBehind && !this.#state.passed.includes(this.#edition);
  }

  /** The template that the work began from, if that is still known. */
  get origin(): string | null {
    const source = this.shelf.stored.get(`template ${this.#state.template}`);
    return source !== null && fingerprint(source) === this.#state.template ? source : null;
  }

  /** Hear when another tab stores this program. */
  watch(changed: () => void): void {
    this.shelf.stored.watch(keyOf(this.file), changed);
  }

  /** Take in what others have stored, and store again what the browser has refused or dropped. */
  catchUp(): void {
    this.#follow();
    this.#inherit();
    if (!this.#isStored) this.#save({});
  }

  /** Take a typed text. If it was typed into an outdated program it becomes a version, and the newer program stays. */
  edit(text: string): void {
    const before = this.text;
    this.#follow();
    if (text === this.text) return;
    if (before !== this.text) return this.tell("clash", this.#keep("Typed while another tab had newer work", WORTH.replaced, text));
    const full = [before, this.#beforeDeletions ?? before].find((earlier) => dropsMuch(earlier, text));
    if (full !== undefined) {
      this.#keep("Before a large deletion", WORTH.deleted, full);
      this.#beforeDeletions = null;
    } else if (Date.now() - this.#lastVersion >= TYPING_INTERVAL) this.#keep("While typing", WORTH.typed);
    if (change(before, text)[1]) this.#beforeDeletions = text;
    this.#save({ text, template: this.#templates.get(text) ?? this.#state.template });
  }

  /** Put another text in place of the program, which becomes a version. */
  replace(text: string, reason: string, template = this.#state.template): void {
    this.#follow();
    const version = text === this.text ? "" : this.#keep(reason, WORTH.replaced);
    this.#templates.set(this.text, this.#state.template).set(text, template);
    this.#beforeDeletions = text;
    this.#save({ text, template });
    if (this.shelf.stored.isHeld(version) && !this.shelf.stored.isBlocked) this.tell("crowded", version);
  }

  /** Put in a text that builds on the template of this edition. */
  renew(text: string, reason: string): void {
    this.replace(text, reason, this.#edition);
  }

  /** Do not offer the template of this edition again. */
  decline(): void {
    this.#follow();
    this.#save({ passed: [...this.#state.passed, this.#edition] });
  }

  remember(reason: string, text: string): void {
    this.#keep(reason, WORTH.reached, text);
  }

  #follow(): void {
    const value = this.shelf.stored.get(keyOf(this.file));
    if (value === this.#known) return;
    const theirs = stateOf(value);
    if (!theirs) {
      if (value) this.tell("damaged", this.#keep("Damaged in the browser's storage", WORTH.replaced, value));
      return this.#save({});
    }
    const hasSeenMine = (theirs.clock[this.#tab] ?? 0) >= (this.#state.clock[this.#tab] ?? 0);
    if (!hasSeenMine && this.isOwn && theirs.text !== this.text) this.tell("clash", this.#keep("Changed in two tabs at once", WORTH.replaced));
    this.#known = value;
    this.#isStored = true;
    this.#state = isUntouched(theirs) ? { ...theirs, text: this.source, template: this.#edition } : theirs;
    this.#beforeDeletions = this.text;
  }

  /** Take a program of an earlier release once: as the program if there is none, and otherwise as a version.
   * Its template is unknown, so only what changes after this edition counts as newer. */
  #inherit(): void {
    const { stored, inherited } = this.shelf;
    const text = withNewlines(inherited.get(this.file) ?? "");
    const mark = `inherited ${this.file}`;
    if (!text || stored.get(mark) === fingerprint(text)) return;
    let holder = keyOf(this.file);
    if (this.#known === null) {
      this.#beforeDeletions = text;
      this.#save({ text });
    } else if (text !== this.text && text !== this.source) {
      const isNew = !this.versions.some((version) => version.text === text);
      holder = this.#keep("Written in an older version of the site", WORTH.replaced, text);
      if (isNew) this.tell("inherited", holder);
    }
    if (!stored.isHeld(holder)) stored.set(mark, fingerprint(text));
  }

  /** Keep a text as a version, unless there is no work in it; return the version's name. */
  #keep(reason: string, worth: number, text = this.text): string {
    if (text === this.source || !text.trim()) return "";
    this.#lastVersion = Date.now();
    return this.shelf.versions.keep({ file: this.file, reason, worth, text, template: this.#state.template });
  }

  #save(news: Partial<State>): void {
    const { stored } = this.shelf;
    const state = { ...this.#state, ...news };
    if (state.text === this.source) state.template = this.#edition;
    if (state.template !== this.#state.template)
      state.passed = state.template === this.#edition ? [...state.passed, this.#state.template] : [];
    const others = Object.entries(state.clock).filter(([tab]) => tab !== this.#tab).slice(-MOST_TABS);
    state.clock = Object.fromEntries([...others, [this.#tab, ++this.#changes]]);
    this.#state = state;
    this.#known = JSON.stringify(state);
    this.#isStored = stored.set(keyOf(this.file), this.#known);
    if (state.template === this.#edition && this.origin === null) stored.set(`template ${this.#edition}`, this.source);
  }
}
