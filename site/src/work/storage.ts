/** What the browser keeps for this course. What it refuses is held for as long as the page is open. */

/** The names in one of the browser's storages that begin with a prefix. Nothing here throws. */
export class Store {
  /** Returns the names whose values give way when the storage is full, in that order. */
  spare = (): string[] => [];
  /** What the browser has refused, and what it had under that name at the time. */
  readonly #held = new Map<string, { value: string; before: string | null }>();

  constructor(private readonly open: () => Storage, private readonly prefix: string) {}

  get(key: string): string | null {
    const value = this.#read(key);
    const held = this.#held.get(key);
    return held?.before === value ? held.value : value;
  }

  /** Store a value; return whether it will outlast the page. */
  set(key: string, value: string): boolean {
    if (this.#write(key, value)) return true;
    const moved: [string, string][] = [];
    for (const other of this.spare().filter((name) => name !== key && !this.isHeld(name))) {
      const spared = this.get(other) ?? "";
      this.remove(other);
      this.#hold(other, spared);
      moved.push([other, spared]);
      if (this.#write(key, value)) return true;
    }
    for (const [other, spared] of moved) this.#write(other, spared); // they gave way in vain
    this.#hold(key, value);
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
    return this.#held.get(key)?.before === this.#read(key);
  }

  /** Whether the browser gives this page no storage at all. One that is only full has something in it. */
  get isBlocked(): boolean {
    if (this.#try((storage) => storage.length)) return false;
    const works = this.#write("probe", "");
    this.remove("probe");
    return !works;
  }

  /** Hear when another tab changes a value. */
  watch(key: string, changed: (value: string | null) => void): void {
    addEventListener("storage", (event) => {
      if (event.key === null || event.key === this.prefix + key) changed(this.get(key));
    });
  }

  #read(key: string): string | null {
    return this.#try((storage) => storage.getItem(this.prefix + key)) ?? null;
  }

  #write(key: string, value: string): boolean {
    return this.#try((storage) => {
      storage.setItem(this.prefix + key, value);
      this.#held.delete(key);
      return true;
    }) ?? false;
  }

  #hold(key: string, value: string): void {
    this.#held.set(key, { value, before: this.#read(key) });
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

/** Return the object that a stored value describes, with no fields if that is damaged. */
export function fieldsOf(value: string | null): Record<string, unknown> {
  try {
    return { ...JSON.parse(value ?? "") };
  } catch {
    return {};
  }
}

const PREFIX = prefixOf(globalThis.document?.baseURI ?? "");

export const stored = new Store(() => localStorage, PREFIX);
/** For one tab. */
export const forReload = new Store(() => sessionStorage, PREFIX);
/** Programs by their files, as sites of earlier releases keep them for all courses of a host. They are only read. */
export const inherited: Pick<Store, "get"> = new Store(() => localStorage, "program:");
