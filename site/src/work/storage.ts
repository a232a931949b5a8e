/** What the browser keeps for this course. What it refuses is held for as long as the page is open. */

/** The names in one of the browser's storages that begin with a prefix. Nothing here throws. */
export class Store {
  /** Removes something that can be spared, when the storage is full; returns whether there was anything. */
  makeRoom = (): boolean => false;
  /** What the browser has refused, and what it had under that name at the time. */
  readonly #held = new Map<string, { value: string; before: string | null }>();

  constructor(private readonly open: () => Storage, private readonly prefix: string) {}

  get(key: string): string | null {
    const value = this.#try((storage) => storage.getItem(this.prefix + key)) ?? null;
    const held = this.#held.get(key);
    return held?.before === value ? held.value : value;
  }

  /** Store a value; return whether it will outlast the page. */
  set(key: string, value: string): boolean {
    this.#held.delete(key);
    do if (this.#try((storage) => (storage.setItem(this.prefix + key, value), true))) return true;
    while (!this.isBlocked && this.makeRoom());
    this.#held.set(key, { value, before: this.get(key) });
    return false;
  }

  remove(key: string): void {
    this.#held.delete(key);
    this.#try((storage) => storage.removeItem(this.prefix + key));
  }

  keys(): string[] {
    const all = this.#try((storage) => Array.from({ length: storage.length }, (_, index) => storage.key(index) ?? "")) ?? [];
    const own = all.filter((key) => key.startsWith(this.prefix)).map((key) => key.slice(this.prefix.length));
    return [...new Set([...own, ...this.#held.keys()])];
  }

  /** Whether a value will be gone with the page. */
  isHeld(key: string): boolean {
    return this.#held.has(key);
  }

  /** Whether the browser gives this page no storage at all. */
  get isBlocked(): boolean {
    return !this.#try((storage) => storage.length > 0 || (storage.setItem(this.prefix, ""), storage.removeItem(this.prefix), true));
  }

  /** Hear when another tab changes a value. */
  watch(key: string, changed: (value: string | null) => void): void {
    addEventListener("storage", (event) => {
      if (event.key === null || event.key === this.prefix + key) changed(this.get(key));
    });
  }

  #try<Result>(action: (storage: Storage) => Result): Result | undefined {
    try {
      return action(this.open());
    } catch {
      return undefined;
    }
  }
}

/** Return what the names of a course begin with: the folder of its address, however that is spelled. */
export function prefixOf(address: string): string {
  const path = URL.canParse(".", address) ? new URL(".", address).pathname : "/";
  const plain = path.replace(/%[0-7][\da-f]/gi, decodeURI).replace(/%../g, (code) => code.toUpperCase());
  return `course ${plain.replace(/\/+/g, "/")}#`;
}

const PREFIX = prefixOf(globalThis.document?.baseURI ?? "");

export const stored = new Store(() => localStorage, PREFIX);
/** For one tab. */
export const forReload = new Store(() => sessionStorage, PREFIX);
