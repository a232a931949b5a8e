/**
 * A student's program for one lecture, as one tab sees it. Every change is stored at once. Other
 * tabs may change the program too, so a text that would otherwise be lost is saved as a version.
 */

import { computeFingerprint, findChange, normalizeNewlines } from "./program_text.js";
import { createRandomId, parseStoredObject, type PrefixedStorage } from "./storage.js";
import { type Version, VERSION_WORTH, type VersionStore } from "./versions.js";

/** The places in which programs are stored. */
export interface ProgramStores {
  courseStorage: PrefixedStorage;
  legacyStorage: Pick<PrefixedStorage, "get">;
  versions: VersionStore;
}

/** An event that the student should be told about. Each one has left a version behind. */
export type StorageIncident =
  /** This tab and another one have both changed the program. */
  | "conflict"
  /** An earlier release of the site has stored a different program. */
  | "legacy program"
  /** The stored program could not be parsed. */
  | "damaged"
  /** The storage had no space for the program that has just been replaced. */
  | "storage full";

/** What the browser stores of a program, as JSON. */
interface ProgramState {
  text: string;
  /** The fingerprint of the template that the text is based on. */
  template: string;
  /** The fingerprints of templates not to offer, because they were declined or left behind. */
  passed: string[];
  /** A vector clock: how many changes of each tab the text includes. */
  clock: Record<string, number>;
}

/** While the student types, a version is saved this often. */
const TYPING_VERSION_INTERVAL_MS = 3 * 60_000;
/** A deletion of this many characters is large. So is one of half the text, unless it is tiny. */
const LARGE_DELETION = 150;
const TINY_DELETION = 10;
/** How many other tabs the vector clock remembers. */
const MAX_CLOCK_ENTRIES = 50;

export class StudentProgram {
  /** The template that the site has now. */
  readonly template: string;
  readonly #templateFingerprint: string;
  readonly #tabId = createRandomId();
  #changeCount = 0;
  #state: ProgramState;
  /** The JSON that this tab has last read from the storage, or written to it. */
  #lastSeenJson: string | null = null;
  #isSaved = true;
  /** The text before the current series of deletions, or null once that is saved as a version. */
  #textBeforeDeletions: string | null = null;
  #lastVersionTime = 0;
  /**
   * The template of each text on either side of a replacement, to which Undo or Redo may return.
   */
  readonly #templateByText = new Map<string, string>();

  /** Start with the template. Call `synchronize` to load what the browser has stored. */
  constructor(
    private readonly stores: ProgramStores,
    readonly file: string,
    template: string,
    private readonly onIncident: (incident: StorageIncident, versionKey: string) => void,
  ) {
    this.template = normalizeNewlines(template);
    this.#templateFingerprint = computeFingerprint(this.template);
    this.#state = {
      text: this.template,
      template: this.#templateFingerprint,
      passed: [],
      clock: {},
    };
  }

  get text(): string {
    return this.#state.text;
  }

  /** Whether the program differs from the site's template. */
  get isModified(): boolean {
    return this.text !== this.template;
  }

  /** Whether there is work that would be lost with the page. */
  get hasUnsavedWork(): boolean {
    return this.isModified && !this.#isSaved;
  }

  /** The earlier versions of the program, the newest first. */
  get versions(): Version[] {
    return this.stores.versions.list(this.file);
  }

  /** Whether the work is known to be based on another template than the one the site has now. */
  get hasOutdatedTemplate(): boolean {
    const baseFingerprint = this.#state.template;
    return (
      this.isModified && baseFingerprint !== "" && baseFingerprint !== this.#templateFingerprint
    );
  }

  /** Whether the site has a newer template that the student has not declined. */
  get shouldOfferTemplate(): boolean {
    return this.hasOutdatedTemplate && !this.#state.passed.includes(this.#templateFingerprint);
  }

  /** The text of the template that the work is based on, or null if it is no longer stored. */
  get baseTemplate(): string | null {
    const baseFingerprint = this.#state.template;
    const text = this.stores.courseStorage.get(getTemplateKey(baseFingerprint));
    const isIntact = text !== null && computeFingerprint(text) === baseFingerprint;
    return isIntact ? text : null;
  }

  /** Call `onChange` whenever another tab stores this program. */
  watch(onChange: () => void): void {
    watchStoredProgram(this.stores.courseStorage, this.file, onChange);
  }

  /** Load what others have stored, and store again what the browser has refused or dropped. */
  synchronize(): void {
    this.#loadChanges();
    this.#importLegacyProgram();
    if (!this.#isSaved) this.#save();
  }

  /**
   * Store a text that the student has typed. If another tab has changed the program in the
   * meantime, that tab's text stays, and the typed one becomes a version.
   */
  edit(text: string): void {
    const previousText = this.text;
    this.#loadChanges();
    if (text === this.text) return;
    if (this.text !== previousText) {
      const reason = "Typed while another tab had newer work";
      this.onIncident("conflict", this.#saveVersion(reason, VERSION_WORTH.replacement, text));
      return;
    }
    this.#saveVersionBeforeEdit(text);
    this.#save({ text, template: this.#templateByText.get(text) ?? this.#state.template });
  }

  /**
   * Replace the whole text, and save the old one as a version with the given `reason`.
   * `baseFingerprint` identifies the template that the new text is based on.
   */
  replace(text: string, reason: string, baseFingerprint = this.#state.template): void {
    this.#loadChanges();
    let versionKey = "";
    if (text !== this.text) {
      versionKey = this.#saveVersion(reason, VERSION_WORTH.replacement, this.text);
    }
    this.#templateByText.set(this.text, this.#state.template);
    this.#templateByText.set(text, baseFingerprint);
    this.#textBeforeDeletions = text;
    this.#save({ text, template: baseFingerprint });

    const { courseStorage } = this.stores;
    if (courseStorage.isUnsaved(versionKey) && !courseStorage.isBlocked) {
      this.onIncident("storage full", versionKey);
    }
  }

  /** Replace the whole text with one that is based on the site's current template. */
  switchToCurrentTemplate(text: string, reason: string): void {
    this.replace(text, reason, this.#templateFingerprint);
  }

  /** Stop offering the site's current template. */
  declineTemplate(): void {
    this.#loadChanges();
    this.#save({ passed: [...this.#state.passed, this.#templateFingerprint] });
  }

  /** Save a text as a long-lived version, for a reason such as "Task 1 passed". */
  saveMilestone(reason: string, text: string): void {
    this.#saveVersion(reason, VERSION_WORTH.milestone, text);
  }

  /**
   * Save a version if an edit completes a large deletion, or if the last version is some time ago.
   */
  #saveVersionBeforeEdit(newText: string): void {
    // A deletion can be large in one step, or add up over many keystrokes.
    const earlierTexts = [this.text, this.#textBeforeDeletions ?? this.text];
    const lostText = earlierTexts.find((earlierText) => isLargeDeletion(earlierText, newText));
    if (lostText !== undefined) {
      this.#saveVersion("Before a large deletion", VERSION_WORTH.deletion, lostText);
      this.#textBeforeDeletions = null;
    } else if (Date.now() - this.#lastVersionTime >= TYPING_VERSION_INTERVAL_MS) {
      this.#saveVersion("While typing", VERSION_WORTH.typing, this.text);
    }
    const endsDeletions = findChange(this.text, newText).inserted !== "";
    if (endsDeletions) this.#textBeforeDeletions = newText;
  }

  /**
   * Adopt the stored program if another tab has changed it. Rewrite it if it is gone or damaged.
   */
  #loadChanges(): void {
    const json = this.stores.courseStorage.get(getProgramKey(this.file));
    if (json === this.#lastSeenJson) return;
    const storedState = parseState(json);
    if (storedState) {
      this.#adoptState(storedState);
      this.#lastSeenJson = json;
      return;
    }
    if (json) {
      const reason = "Damaged in the browser's storage";
      this.onIncident("damaged", this.#saveVersion(reason, VERSION_WORTH.replacement, json));
    }
    this.#save();
  }

  /**
   * Replace this tab's state with the state that another tab has stored. If that state lacks
   * changes made in this tab, first save this tab's text as a version and report the conflict.
   */
  #adoptState(otherState: ProgramState): void {
    // The vector clocks count how many of this tab's changes each state includes.
    const ownChanges = this.#state.clock[this.#tabId] ?? 0;
    const includedChanges = otherState.clock[this.#tabId] ?? 0;
    if (includedChanges < ownChanges && this.isModified && otherState.text !== this.text) {
      const reason = "Changed in two tabs at once";
      this.onIncident("conflict", this.#saveVersion(reason, VERSION_WORTH.replacement, this.text));
    }
    if (isUnchangedTemplate(otherState)) {
      // There is no work to lose, so move on to the site's current template.
      this.#state = { ...otherState, text: this.template, template: this.#templateFingerprint };
    } else {
      this.#state = otherState;
    }
    this.#isSaved = true;
    this.#textBeforeDeletions = this.text;
  }

  /**
   * Import a program that an earlier release has stored: as the program if there is none yet, and
   * otherwise as a version. Its template is unknown, so it counts as based on the current one.
   */
  #importLegacyProgram(): void {
    const { courseStorage, legacyStorage } = this.stores;
    const text = normalizeNewlines(legacyStorage.get(this.file) ?? "");
    const importMarkerKey = `inherited ${this.file}`;
    if (!text || courseStorage.get(importMarkerKey) === computeFingerprint(text)) return;

    let destinationKey = getProgramKey(this.file);
    if (this.#lastSeenJson === null) {
      this.#textBeforeDeletions = text;
      this.#save({ text });
    } else if (text !== this.text && text !== this.template) {
      const isKnown = this.versions.some((version) => version.text === text);
      const reason = "Written in an older version of the site";
      destinationKey = this.#saveVersion(reason, VERSION_WORTH.replacement, text);
      if (!isKnown) this.onIncident("legacy program", destinationKey);
    }
    // If the copy exists only in memory, the next visit has to import the program again.
    if (!courseStorage.isUnsaved(destinationKey)) {
      courseStorage.set(importMarkerKey, computeFingerprint(text));
    }
  }

  /**
   * Save a text as a version, and return the version's key. A blank text or the unchanged template
   * is not worth saving; the key is then "".
   */
  #saveVersion(reason: string, worth: number, text: string): string {
    if (text === this.template || !text.trim()) return "";
    this.#lastVersionTime = Date.now();
    const { template } = this.#state;
    return this.stores.versions.add({ file: this.file, reason, worth, text, template });
  }

  /** Apply some changes to the state, and write it to the storage. */
  #save(changes: Partial<ProgramState> = {}): void {
    const previousTemplate = this.#state.template;
    const state = { ...this.#state, ...changes };
    if (state.text === this.template) state.template = this.#templateFingerprint;
    const usesCurrentTemplate = state.template === this.#templateFingerprint;
    // `passed` lists the templates that must not be offered to the student as an update.
    if (state.template !== previousTemplate) {
      // After a switch, a tab of an older edition must not offer its template as the newer one.
      // When a switch is undone, the current template is to be offered again.
      state.passed = usesCurrentTemplate ? [...state.passed, previousTemplate] : [];
    }
    state.clock = this.#advanceClock(state.clock);

    const { courseStorage } = this.stores;
    this.#state = state;
    this.#lastSeenJson = JSON.stringify(state);
    this.#isSaved = courseStorage.set(getProgramKey(this.file), this.#lastSeenJson);
    // A later edition needs this template as the base for a merge.
    if (usesCurrentTemplate && this.baseTemplate === null) {
      courseStorage.set(getTemplateKey(this.#templateFingerprint), this.template);
    }
  }

  /**
   * Count a change of this tab in a vector clock, and drop the tabs that have been idle longest.
   */
  #advanceClock(clock: Record<string, number>): Record<string, number> {
    this.#changeCount++;
    const otherTabs = Object.entries(clock).filter(([tabId]) => tabId !== this.#tabId);
    const recentTabs = Object.fromEntries(otherTabs.slice(-MAX_CLOCK_ENTRIES));
    return { ...recentTabs, [this.#tabId]: this.#changeCount };
  }
}

/** Return the student's stored program for a file, or null if nothing but a template is stored. */
export function readStoredProgram(
  stores: Omit<ProgramStores, "versions">,
  file: string,
): string | null {
  const state = parseState(stores.courseStorage.get(getProgramKey(file)));
  if (!state) return stores.legacyStorage.get(file) || null; // an empty one is never imported
  return isUnchangedTemplate(state) ? null : state.text;
}

/** Call `onChange` whenever another tab stores the program for a file. */
export function watchStoredProgram(
  storage: PrefixedStorage,
  file: string,
  onChange: () => void,
): void {
  storage.watch(getProgramKey(file), onChange);
}

function getProgramKey(file: string): string {
  return `program ${file}`;
}

function getTemplateKey(fingerprint: string): string {
  return `template ${fingerprint}`;
}

/** Parse a stored program. Return null without a text; other damaged fields get default values. */
function parseState(json: string | null): ProgramState | null {
  const { text, template, passed, clock } = parseStoredObject(json);
  if (typeof text !== "string") return null;
  return {
    text: normalizeNewlines(text),
    template: typeof template === "string" ? template : "",
    passed: Array.isArray(passed) ? passed : [],
    clock: typeof clock === "object" ? { ...clock } : {},
  };
}

function isUnchangedTemplate(state: ProgramState): boolean {
  return computeFingerprint(state.text) === state.template;
}

/** Return whether an edit loses much of a text. Indenting or commenting out lines loses nothing. */
function isLargeDeletion(before: string, after: string): boolean {
  const { removed, inserted } = findChange(before, after);
  const remainingLines = new Set(splitIntoBareLines(inserted));
  const lostLines = splitIntoBareLines(removed).filter((line) => !remainingLines.has(line));
  const halfOfText = Math.max(before.length / 2, TINY_DELETION);
  return lostLines.join("").length >= Math.min(LARGE_DELETION, halfOfText);
}

/** Split a text into lines, without their indentation and their leading comment signs. */
function splitIntoBareLines(text: string): string[] {
  return text.split("\n").map((line) => line.replace(/^[\s#]+/, ""));
}
