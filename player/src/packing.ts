/** Reads a description as `emulators/visualization/packing.py` packs it. */

type Item = string | number | boolean | null;

const TUPLE = -1;

export interface Packed {
  types: { name: string; fields: string[]; defaults: Item[] }[];
  pool: (string | Item[])[];
}

/** Return the whole. Equal values are one object, so `===` tells whether something has changed. */
export function unpacked<T>({ types, pool }: Packed): T {
  const values: unknown[] = [];
  const value = (item: Item | undefined) => (typeof item === "string" ? values[parseInt(item, 36)] : item);
  const blanks: Record<string, unknown>[] = []; // of each type, with its defaults: a copy is made quickly
  for (const entry of pool) {
    if (typeof entry === "string") values.push(entry);
    else if (entry[0] === TUPLE) values.push(entry.slice(1).map(value));
    else {
      const { fields, defaults } = types[entry[0] as number]!;
      const made = { ...blanks[entry[0] as number] ??=
        Object.fromEntries(fields.map((field, at) => [field, value(defaults[at - fields.length + defaults.length])])) };
      for (let at = 1; at < entry.length; at++) made[fields[at - 1]!] = value(entry[at]);
      values.push(made);
    }
  }
  return values[values.length - 1] as T;
}
