/**
 * The browser's storage for this course. A browser may refuse a value because the storage is full
 * or blocked. Such a value is kept in memory instead, for as long as the page is open.
 */

/** A value that the browser has refused to store. */
interface UnsavedValue {
  value: string;
  /** What the storage held at that time. If that changes, another tab has written a newer value. */
  storedValue: string | null;
}

const PROBE_KEY = "probe";

/** The keys of a `Storage` that begin with a prefix. No method of this class throws. */
export class PrefixedStorage {
  /** Returns the keys that may be evicted when the storage is full, the least valuable first. */
  listEvictableKeys = (): string[] => [];
  readonly #unsavedValues = new Map<string, UnsavedValue>();

  /** `openStorage` is a function because even reading `localStorage` can throw. */
  constructor(
    private readonly openStorage: () => Storage,
    private readonly prefix: string,
  ) {}

  get(key: string): string | null {
    const storedValue = this.#read(key);
    const unsaved = this.#unsavedValues.get(key);
    // The value in memory counts only as long as no other tab has stored a newer one.
    return unsaved?.storedValue === storedValue ? unsaved.value : storedValue;
  }

  /** Store a value, and return whether it will outlive the page. */
  set(key: string, value: string): boolean {
    const isSaved = this.#write(key, value) || this.#evictAndWrite(key, value);
    if (!isSaved) this.#keepInMemory(key, value);
    return isSaved;
  }

  remove(key: string): void {
    this.#unsavedValues.delete(key);
    this.#access((storage) => storage.removeItem(this.prefix + key));
  }

  /** Return the keys of all values, whether stored or in memory, without the prefix. */
  keys(): string[] {
    const allKeys = this.#access(listKeys) ?? [];
    const storedKeys = allKeys
      .filter((key) => key.startsWith(this.prefix))
      .map((key) => key.slice(this.prefix.length));
    return Array.from(new Set([...storedKeys, ...this.#unsavedValues.keys()]));
  }

  /** Return whether a key's value exists only in memory, and so will be lost with the page. */
  isUnsaved(key: string): boolean {
    const unsaved = this.#unsavedValues.get(key);
    return unsaved !== undefined && unsaved.storedValue === this.#read(key);
  }

  /** Whether the browser denies this page any storage, as opposed to the storage being full. */
  get isBlocked(): boolean {
    const entryCount = this.#access((storage) => storage.length) ?? 0;
    if (entryCount > 0) return false;
    const canWrite = this.#write(PROBE_KEY, "");
    this.remove(PROBE_KEY);
    return !canWrite;
  }

  /** Call `onChange` whenever another tab changes a key's value, or clears the storage. */
  watch(key: string, onChange: () => void): void {
    addEventListener("storage", (event) => {
      if (event.key === null || event.key === this.prefix + key) onChange();
    });
  }

  /**
   * Make room for a value in a full storage, and write it. Evictable values are moved into memory
   * one by one until the new value fits. If it never fits, store the evicted values again and
   * return false.
   */
  #evictAndWrite(key: string, value: string): boolean {
    const candidates = this.listEvictableKeys().filter(
      (candidate) => candidate !== key && !this.isUnsaved(candidate),
    );
    const evictedValues = new Map<string, string>();
    for (const candidate of candidates) {
      const evictedValue = this.get(candidate) ?? "";
      this.remove(candidate);
      this.#keepInMemory(candidate, evictedValue);
      evictedValues.set(candidate, evictedValue);
      if (this.#write(key, value)) return true;
    }
    for (const [evictedKey, evictedValue] of evictedValues) {
      this.#write(evictedKey, evictedValue);
    }
    return false;
  }

  #read(key: string): string | null {
    return this.#access((storage) => storage.getItem(this.prefix + key)) ?? null;
  }

  /** Write a value to the browser's storage, and return whether the browser has accepted it. */
  #write(key: string, value: string): boolean {
    try {
      this.openStorage().setItem(this.prefix + key, value);
    } catch {
      return false;
    }
    this.#unsavedValues.delete(key);
    return true;
  }

  #keepInMemory(key: string, value: string): void {
    this.#unsavedValues.set(key, { value, storedValue: this.#read(key) });
  }

  /** Apply an operation to the browser's storage. Return undefined if the browser forbids it. */
  #access<Result>(operation: (storage: Storage) => Result): Result | undefined {
    try {
      return operation(this.openStorage());
    } catch {
      return undefined;
    }
  }
}

function listKeys(storage: Storage): string[] {
  return Array.from({ length: storage.length }, (_, index) => storage.key(index) ?? "");
}

/**
 * Return the prefix for the keys of the course at a URL. It contains the URL's folder, so courses
 * on one host stay apart. The folder is normalized, so each spelling of it leads to the same work.
 */
export function getCoursePrefix(url: string): string {
  const folder = URL.canParse(".", url) ? new URL(".", url).pathname : "/";
  const asciiEscape = /%[0-7][\da-f]/gi;
  const normalizedFolder = folder
    .replace(asciiEscape, (escape) => decodeURI(escape))
    .replace(/%../g, (escape) => escape.toUpperCase())
    .replace(/\/+/g, "/");
  return `course ${normalizedFolder}#`;
}

/** Parse a stored JSON object. A missing or damaged value gives an object without fields. */
export function parseStoredObject(json: string | null): Record<string, unknown> {
  try {
    return { ...JSON.parse(json ?? "") };
  } catch {
    return {};
  }
}

/** Return a random string for a key or a tab, which no other tab will come up with. */
export function createRandomId(): string {
  return Math.random().toString(36).slice(2, 10);
}

// Unit tests import this module without a document.
const COURSE_PREFIX = getCoursePrefix(globalThis.document?.baseURI ?? "");

export const courseStorage = new PrefixedStorage(() => localStorage, COURSE_PREFIX);
/** Values that belong to one tab, and survive a reload of it. */
export const tabStorage = new PrefixedStorage(() => sessionStorage, COURSE_PREFIX);
/** The programs that earlier releases stored, by file name, for all courses on a host together. */
export const legacyStorage: Pick<PrefixedStorage, "get"> = new PrefixedStorage(
  () => localStorage,
  "program:",
);
