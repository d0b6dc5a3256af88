import { type ObjectKind, objectKinds } from '../../api/definitions.js';
import { canonicalJson, type DefinedObject, type DefinedObjects } from './defined-objects.js';
import { LazyList } from './lazy-list.js';
import { vhostKinds } from './object-kinds.js';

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
  /** Compares only the objects that the export of this virtual host has. */
  readonly vhost?: string | undefined;
}

/** Returns all differences, sorted by kind, virtual host and name. Input order does not matter. */
export function compareDefinitions(
  first: DefinedObjects,
  second: DefinedObjects,
  { ignorePasswords = false, ignore = new Set(), vhost }: CompareOptions = {},
): LazyList<Difference> {
  // The objects of the second set are numbered after those of the first.
  const sideOf = (number: number) => (number < first.size ? first : second);
  const indexOf = (number: number) => (number < first.size ? number : number - first.size);
  const differenceAt = (number: number): Difference => {
    const object = sideOf(number).at(indexOf(number));
    if (number >= first.size) return { object, change: 'added', fields: [] };
    const match = first.indexIn(second, number);
    if (match === -1) return { object, change: 'removed', fields: [] };
    const other = second.at(match);
    const fields = differingFields(object, other).filter(({ field }) => !(ignorePasswords && isPassword(field)));
    return { object: other, change: 'changed', fields };
  };
  const numbers: number[] = [];
  const consider = (number: number) => {
    const { object, change, fields } = differenceAt(number);
    if ((vhost === undefined || object.vhost === vhost) && (change !== 'changed' || fields.length > 0))
      numbers.push(number);
  };
  const kinds = (vhost === undefined ? objectKinds : vhostKinds).filter((kind) => !ignore.has(kind));
  for (const index of first.indexes(kinds)) consider(index);
  for (const index of second.indexes(kinds)) if (second.indexIn(first, index) === -1) consider(first.size + index);
  numbers.sort((one, other) => sideOf(one).order(indexOf(one), sideOf(other), indexOf(other)));
  return new LazyList(numbers, differenceAt);
}

/** Returns the fields that differ between two objects with the same name. */
export function differingFields(
  { fields: first }: DefinedObject,
  { fields: second }: DefinedObject,
): readonly FieldDifference[] {
  return Object.keys({ ...first, ...second })
    .map((field) => ({ field, from: first[field], to: second[field] }))
    .filter(({ from, to }) => from !== to && canonicalJson(from ?? null) !== canonicalJson(to ?? null));
}

/** True for fields that describe a password or its hash. */
export const isPassword = (field: string): boolean =>
  ['password', 'password_hash', 'hashing_algorithm'].includes(field);
