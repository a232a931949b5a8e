/**
 * Reads the compact format in which `emulators/views/visualization/packing.py` writes a description.
 *
 * Each distinct value is stored once, in a pool. An entry of the pool is a string, or a list that starts with the index
 * of its type and continues with its fields. Trailing fields that have their default values are left out.
 */

/** A string refers to an earlier entry of the pool, by its index in base 36. Anything else stands for itself. */
type PackedField = string | number | boolean | null;

interface PackedType {
  name: string;
  fields: string[];
  /** The default values of the last fields. */
  defaults: PackedField[];
}

export interface Packed {
  types: PackedType[];
  pool: (string | [type: number, ...fields: PackedField[]])[];
}

/** The type index of a plain list. */
const LIST_TYPE = -1;
const REFERENCE_RADIX = 36;

/** Return the packed value. Equal parts of it are the same object, so `===` tells whether something has changed. */
export function unpack<T>({ types, pool }: Packed): T {
  const values: unknown[] = [];
  const resolve = (field: PackedField | undefined) =>
    typeof field === "string" ? values[parseInt(field, REFERENCE_RADIX)] : field;
  // This is the hot path of loading a page. Copying a template is faster than adding the fields one by one.
  const templates: Record<string, unknown>[] = [];

  for (const entry of pool) {
    if (typeof entry === "string") {
      values.push(entry);
      continue;
    }
    const [typeIndex] = entry;
    const fieldValues = entry.slice(1).map(resolve);
    if (typeIndex === LIST_TYPE) {
      values.push(fieldValues);
      continue;
    }
    const type = types[typeIndex]!;
    templates[typeIndex] ??= createTemplate(type, resolve);
    const object = { ...templates[typeIndex] };
    for (let index = 0; index < fieldValues.length; index++) object[type.fields[index]!] = fieldValues[index];
    values.push(object);
  }
  return values.at(-1) as T;
}

/** Return an object with all fields of a type. Each has its default value, or else undefined. */
function createTemplate(
  { fields, defaults }: PackedType,
  resolve: (field: PackedField | undefined) => unknown,
): Record<string, unknown> {
  const requiredCount = fields.length - defaults.length;
  return Object.fromEntries(fields.map((name, index) => [name, resolve(defaults[index - requiredCount])]));
}
