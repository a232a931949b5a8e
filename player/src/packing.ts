/** Reads a description as `emulators/picture/packing.py` packs it. */

type Item = string | number | boolean | null;

export interface Packed {
  types: { name: string; fields: string[]; defaults: Item[] }[];
  pool: (string | Item[])[];
}

/** Return the whole. Equal values are one object, so `===` tells whether something has changed. */
export function unpacked<T>({ types, pool }: Packed): T {
  const values: unknown[] = [];
  const value = (item: Item | undefined) => (typeof item === "string" ? values[parseInt(item, 36)] : item);
  for (const entry of pool) {
    const type = typeof entry === "string" ? undefined : types[entry[0] as number];
    if (typeof entry === "string") values.push(entry);
    else if (!type) values.push(entry.slice(1).map(value));
    else {
      const made: Record<string, unknown> = {};
      const required = type.fields.length - type.defaults.length;
      type.fields.forEach((field, at) => {
        made[field] = value(at + 1 < entry.length ? entry[at + 1] : type.defaults[at - required]);
      });
      values.push(made);
    }
  }
  return values[values.length - 1] as T;
}
