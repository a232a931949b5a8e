/**
 * Earlier versions of the student's programs. Each has its own key, so tabs never overwrite one.
 */

import { createRandomId, parseStoredObject, type PrefixedStorage } from "./storage.js";

/**
 * What a version is worth, by the occasion on which it was saved. When space runs out, a version
 * that is worth ten times as much lasts ten times as long.
 */
export const VERSION_WORTH = { typing: 1, deletion: 10, replacement: 100, milestone: 300 };

/** A version of a program. All fields but the key are stored as JSON. */
export interface Version {
  key: string;
  file: string;
  time: number;
  /** Why it was saved, in words for the student. */
  reason: string;
  worth: number;
  text: string;
  /** The fingerprint of the template that the text is based on. */
  template: string;
}

const KEY_PREFIX = "version ";
/**
 * How much of a host's storage, about 5 million characters, the versions of one course may take.
 */
const MAX_TOTAL_CHARACTERS = 1_500_000;
/** How many of the versions that were saved while typing remain for each doubling of their age. */
const VERSIONS_PER_DOUBLING = 2;
const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;

export class VersionStore {
  /** Keep versions in a storage, and let it evict them when it needs their space. */
  constructor(private readonly storage: PrefixedStorage) {
    storage.listEvictableKeys = () => {
      const leastValuableFirst = this.#listByValue().reverse();
      return leastValuableFirst.map((version) => version.key);
    };
  }

  /** Return the versions of a file, the newest first. */
  list(file: string): Version[] {
    const versions = this.#readAll().filter((version) => version.file === file);
    return versions.sort((a, b) => b.time - a.time);
  }

  /**
   * Save a version, and return its key. An older version with the same text is removed if it has
   * the same reason, or was only saved while typing. A version that is saved while typing is not
   * added if its text is stored already; the existing key is returned instead.
   */
  add(content: Omit<Version, "key" | "time">): string {
    const versions = this.list(content.file);
    const duplicates = versions.filter((version) => version.text === content.text);
    if (duplicates[0] && content.worth === VERSION_WORTH.typing) return duplicates[0].key;
    for (const duplicate of duplicates) {
      if (duplicate.reason === content.reason || duplicate.worth === VERSION_WORTH.typing) {
        this.storage.remove(duplicate.key);
      }
    }

    const key = KEY_PREFIX + createRandomId();
    // The new version must sort first, even if the clock has not advanced or was set back.
    const latestTime = versions[0]?.time ?? 0;
    const time = Math.max(Date.now(), latestTime + 1);
    this.storage.set(key, JSON.stringify({ ...content, time }));
    this.#thinOutTypingVersions(content.file, key);
    this.#enforceSizeLimit(key);
    return key;
  }

  /**
   * Thin out the versions of a file that were saved while typing, so that fewer remain the older
   * they are. They are grouped by the logarithm of their age, and each group keeps its oldest
   * version. The version with `protectedKey` always stays.
   */
  #thinOutTypingVersions(file: string, protectedKey: string): void {
    const typingVersions = this.list(file).filter(
      (version) => version.worth === VERSION_WORTH.typing,
    );
    const occupiedBuckets = new Set<number>();
    for (const version of typingVersions.reverse()) {
      const bucket = Math.floor(VERSIONS_PER_DOUBLING * Math.log2(getAge(version) / MINUTE_MS));
      if (occupiedBuckets.has(bucket) && version.key !== protectedKey) {
        this.storage.remove(version.key);
      }
      occupiedBuckets.add(bucket);
    }
  }

  /** Keep the most valuable versions that fit into the course's share, and remove the others. */
  #enforceSizeLimit(protectedKey: string): void {
    let freeCharacters = MAX_TOTAL_CHARACTERS;
    for (const { key, text } of this.#listByValue()) {
      if (text.length <= freeCharacters) {
        freeCharacters -= text.length;
      } else if (key !== protectedKey) {
        this.storage.remove(key);
      }
    }
  }

  /** Return the versions of all files, starting with the one that would be missed most. */
  #listByValue(): Version[] {
    const getWeightedAge = (version: Version) => getAge(version) / version.worth;
    return this.#readAll().sort((a, b) => getWeightedAge(a) - getWeightedAge(b) || b.time - a.time);
  }

  /** Return the versions of all files, except damaged ones. */
  #readAll(): Version[] {
    const versions = [];
    for (const key of this.storage.keys()) {
      if (!key.startsWith(KEY_PREFIX)) continue;
      const version = parseVersion(key, this.storage.get(key));
      if (version) versions.push(version);
    }
    return versions;
  }
}

/** Parse the JSON that is stored under a version's key. Return null if it is damaged. */
function parseVersion(key: string, json: string | null): Version | null {
  const { file, time, reason, worth, text, template } = parseStoredObject(json);
  const isValid =
    typeof file === "string" &&
    typeof reason === "string" &&
    typeof text === "string" &&
    typeof template === "string" &&
    typeof worth === "number" &&
    typeof time === "number" &&
    !Number.isNaN(new Date(time).getTime());
  return isValid ? { key, file, time, reason, worth, text, template } : null;
}

/** Return a version's age in milliseconds. It is at least a second, so its logarithm is defined. */
function getAge(version: Version): number {
  return Math.max(Date.now() - version.time, SECOND_MS);
}
