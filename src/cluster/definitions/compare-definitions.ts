import { type ObjectKind, objectKinds } from './object-kinds.js';
import { canonicalJson, type DefinedObject, type DefinedObjects } from './read-definitions.js';

/** An object that differs between two sets of definitions. */
export interface Difference {
  readonly object: DefinedObject;
  /** `removed`: only in the first; `added`: only in the second. */
  readonly change: 'removed' | 'added' | 'changed';
  /** A changed object's differing fields, with both values. */
  readonly fields: readonly FieldDifference[];
}

export interface FieldDifference {
  readonly field: string;
  readonly from: unknown;
  readonly to: unknown;
}

export interface CompareOptions {
  /** Ignores password hashes, which change each time a password is set. */
  readonly ignorePasswords?: boolean;
  readonly ignore?: ReadonlySet<ObjectKind>;
}

/** Returns all differences, sorted by kind, virtual host and name. Input order does not matter. */
export function compareDefinitions(
  first: DefinedObjects,
  second: DefinedObjects,
  { ignorePasswords = false, ignore = new Set() }: CompareOptions = {},
): readonly Difference[] {
  const differences: Difference[] = [];
  for (const [id, object] of first) {
    const other = second.get(id);
    if (other === undefined) differences.push({ object, change: 'removed', fields: [] });
    else {
      const fields = differingFields(object, other).filter(({ field }) => !(ignorePasswords && isPassword(field)));
      if (fields.length > 0) differences.push({ object: other, change: 'changed', fields });
    }
  }
  for (const [id, object] of second) {
    if (!first.has(id)) differences.push({ object, change: 'added', fields: [] });
  }
  return differences.filter(({ object }) => !ignore.has(object.kind)).toSorted(byImportOrder);
}

/** Returns the fields that differ between two objects with the same name. */
export function differingFields(first: DefinedObject, second: DefinedObject): readonly FieldDifference[] {
  const names = [...new Set([...Object.keys(first.fields), ...Object.keys(second.fields)])];
  return names
    .map((field) => ({ field, from: first.fields[field], to: second.fields[field] }))
    .filter(({ from, to }) => canonicalJson(from ?? null) !== canonicalJson(to ?? null));
}

/** True for fields that describe a password or its hash. */
export const isPassword = (field: string): boolean =>
  ['password', 'password_hash', 'hashing_algorithm'].includes(field);

/** Sorts in the server's import order, then by name. */
function byImportOrder({ object: one }: Difference, { object: other }: Difference): number {
  const rank = objectKinds.indexOf(one.kind) - objectKinds.indexOf(other.kind);
  return rank || compare(one.vhost ?? '', other.vhost ?? '') || compare(one.name, other.name);
}

const compare = (one: string, other: string): number => (one < other ? -1 : one > other ? 1 : 0);
