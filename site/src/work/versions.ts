/** Earlier versions of a course's programs. Each has a name of its own in the storage, so no tab overwrites another's. */

import { fieldsOf, type Store } from "./storage.js";
import { randomName } from "./text.js";

/** How long versions of each kind last, relative to each other, when room is short. */
export const WORTH = { typed: 1, deleted: 10, replaced: 100, reached: 300 };

/** `template` is the fingerprint of the template that the text began from. */
export interface Version { key: string; file: string; time: number; reason: string; worth: number; text: string; template: string }

const PREFIX = "version ";
/** The share of a host's storage, about 5 million characters, that the versions of one course may take. */
const MOST_CHARACTERS = 1_500_000;
const MINUTE = 60_000;

export class Versions {
  constructor(private readonly store: Store) {
    store.spare = () => this.#byWorth().map(({ key }) => key).reverse();
  }

  /** Return the versions of a file, the newest first. */
  of(file: string): Version[] {
    return this.#all().filter((version) => version.file === file).sort((a, b) => b.time - a.time);
  }

  /** Keep a version; return its name in the storage. */
  keep(content: Omit<Version, "key" | "time">): string {
    const others = this.of(content.file);
    const twins = others.filter(({ text }) => text === content.text);
    if (twins[0] && content.worth === WORTH.typed) return twins[0].key;
    for (const { key, reason, worth } of twins) if (reason === content.reason || worth === WORTH.typed) this.store.remove(key);
    const key = PREFIX + randomName();
    this.store.set(key, JSON.stringify({ ...content, time: Math.max(Date.now(), (others[0]?.time ?? 0) + 1) }));
    this.#thin(content.file, key);
    return key;
  }

  /** Of what was kept while typing, leave two versions for each doubling of age; and keep to the share of the storage. */
  #thin(file: string, newest: string): void {
    const periods = new Set<number>();
    for (const version of this.of(file).filter(({ worth }) => worth === WORTH.typed).reverse()) {
      const period = Math.floor(2 * Math.log2(age(version) / MINUTE));
      if (periods.has(period) && version.key !== newest) this.store.remove(version.key);
      periods.add(period);
    }
    let room = MOST_CHARACTERS;
    for (const { key, text } of this.#byWorth()) {
      if (text.length <= room) room -= text.length;
      else if (key !== newest) this.store.remove(key);
    }
  }

  /** Return all versions, those first that would be missed most. */
  #byWorth(): Version[] {
    return this.#all().sort((a, b) => age(a) / a.worth - age(b) / b.worth || b.time - a.time);
  }

  #all(): Version[] {
    return this.store.keys().filter((key) => key.startsWith(PREFIX)).flatMap((key) => {
      const { file, time, reason, worth, text, template } = fieldsOf(this.store.get(key));
      const isWhole = typeof file === "string" && typeof reason === "string" && typeof text === "string" && typeof template === "string" &&
        typeof worth === "number" && typeof time === "number" && !Number.isNaN(new Date(time).getTime());
      return isWhole ? [{ key, file, time, reason, worth, text, template }] : [];
    });
  }
}

const age = ({ time }: Version): number => Math.max(Date.now() - time, 1000);
