import { setImmediate } from 'node:timers/promises';
import { type ObjectKind, objectKinds } from '../api/definitions.ts';
import { parseJson, printJson } from '../api/json.ts';
import { visible } from '../format/visible.ts';
import type { definitionsDiff } from '../output/answers/reports.ts';
import { asReport, type Report } from '../output/report.ts';

import { hideInJson } from '../text/hide-secrets.ts';
import { remembered } from '../text/remembered.ts';
import { canonicalJson, type DefinedObject, type DefinedObjects } from './defined-objects.ts';
import { kindSpecs } from './document.ts';
import { LazyList } from './lazy-list.ts';
import { haveSamePassword } from './password-hash.ts';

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
  readonly skips?: (difference: Difference) => boolean;
}

/** Returns all differences, sorted by kind, virtual host and name. Input order does not matter. */
export function compareDefinitions(
  first: DefinedObjects,
  second: DefinedObjects,
  options: CompareOptions = {},
): LazyList<Difference> {
  const steps = comparison(first, second, options);
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}

/** Like `compareDefinitions`, but lets the process see Ctrl-C. Throws the reason of the signal. */
export async function compareUntilAborted(
  first: DefinedObjects,
  second: DefinedObjects,
  options: CompareOptions,
  signal: AbortSignal,
): Promise<LazyList<Difference>> {
  const steps = comparison(first, second, options);
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
    await setImmediate();
    signal.throwIfAborted();
  }
}

const objectsPerStep = 5000;

function* comparison(
  first: DefinedObjects,
  second: DefinedObjects,
  { ignorePasswords = false, ignore = new Set(), skips }: CompareOptions,
): Generator<void, LazyList<Difference>> {
  // The objects of the second set are numbered after those of the first.
  const sideOf = (number: number) => (number < first.size ? first : second);
  const indexOf = (number: number) => (number < first.size ? number : number - first.size);
  const sharedFields = remembered((_, number: number, other: DefinedObject) =>
    differingFields(first.at(number), other).filter(({ field }) => !(ignorePasswords && isPassword(field))),
  );
  const change = (number: number, match: number, before = first.contentId(number), after = second.contentId(match)) => {
    const object = second.at(match, after);
    const { kind, vhost } = object;
    // All that the fields of the two objects depend on.
    const inputs = `${kind}\0${before}\0${after}\0${first.queueTypeIn(vhost)}\0${second.queueTypeIn(vhost)}`;
    return { object, change: 'changed', fields: sharedFields(inputs, number, object) } as const;
  };
  const differenceAt = (number: number): Difference => {
    if (number >= first.size) return { object: second.at(indexOf(number)), change: 'added', fields: [] };
    const match = first.indexIn(second, number);
    return match === -1 ? { object: first.at(number), change: 'removed', fields: [] } : change(number, match);
  };
  const numbers: number[] = [];
  const sameTypes = first.hasSameQueueTypes(second);
  const consider = (number: number) => {
    const match = number < first.size ? first.indexIn(second, number) : -1;
    if (match === -1) return keep(number, differenceAt(number));
    const before = first.contentId(number);
    const after = second.contentId(match);
    if (sameTypes && first.contentOf(before) === second.contentOf(after)) return;
    const difference = change(number, match, before, after);
    if (difference.fields.length > 0) keep(number, difference);
  };
  const keep = (number: number, difference: Difference) => {
    if (!skips?.(difference)) numbers.push(number);
  };
  const kinds = objectKinds.filter((kind) => !ignore.has(kind));
  let count = 0;
  for (const index of first.indexes(kinds)) {
    consider(index);
    if (++count % objectsPerStep === 0) yield;
  }
  for (const index of second.indexes(kinds)) {
    if (second.indexIn(first, index) === -1) consider(first.size + index);
    if (++count % objectsPerStep === 0) yield;
  }
  numbers.sort((one, other) => sideOf(one).order(indexOf(one), sideOf(other), indexOf(other)));
  return new LazyList(numbers, differenceAt);
}

/** Returns the fields that differ between two objects with the same name. */
export function differingFields(
  { kind, fields: first }: DefinedObject,
  { fields: second }: DefinedObject,
): readonly FieldDifference[] {
  const samePassword = kind === 'users' && haveSamePassword(first, second) === true;
  return Object.keys({ ...first, ...second })
    .filter((field) => !(samePassword && isPassword(field)))
    .map((field) => ({ field, from: first[field], to: second[field] }))
    .filter(({ from, to }) => from !== to && canonicalJson(from ?? null) !== canonicalJson(to ?? null));
}

/** True for fields that describe a password or its hash. */
export const isPassword = (field: string): boolean =>
  ['password', 'password_hash', 'hashing_algorithm'].includes(field);

/** Formats differences like `diff`: - only in the first, + only in the second, ~ changed. Empty if there are none. */
export function* differencesText(
  names: readonly [string, string],
  differences: LazyList<Difference>,
): Iterable<string> {
  if (differences.length > 0) yield `--- ${visible(names[0])}\n+++ ${visible(names[1])}\n`;
  for (const difference of differences) yield `${marks[difference.change]} ${visible(differenceLine(difference))}\n`;
}

const marks: Readonly<Record<Difference['change'], string>> = { removed: '-', added: '+', changed: '~' };

const differenceLine = ({ object, fields }: Difference): string =>
  fields.length === 0 ? objectText(object) : `${objectText(object)}: ${sharedText(fields)}`;

const sharedText = oncePerList(fieldsText);
const sharedJson = oncePerList((fields) => Object.fromEntries(fields.map(fieldJson)));

/** Objects that have changed in the same way share one list of fields, and mostly follow each other. */
function oncePerList<Made>(make: (fields: readonly FieldDifference[]) => Made): typeof make {
  let last: { readonly fields: readonly FieldDifference[]; readonly made: Made } | undefined;
  return (fields) => {
    if (last?.fields !== fields) last = { fields, made: make(fields) };
    return last.made;
  };
}

/** Returns the report for JSON output. Its list is lazy. */
export function differencesJson(
  [first, second]: readonly [string, string],
  differences: LazyList<Difference>,
): Report<typeof definitionsDiff> {
  const equal = differences.length === 0;
  return asReport({ version: 1, equal, first, second, differences: differences.map(differenceJson) });
}

/** `queue orders in shop`, `user bob`. */
export function objectText({ kind, vhost, name }: DefinedObject): string {
  const { noun } = kindSpecs[kind];
  return `${noun} ${name}${vhost === undefined ? '' : ` in ${vhost}`}`;
}

/**
 * Formats changes as `priority 0 → 1`. Shows only the differing keys of arguments and definitions, and hides passwords
 * and hashes.
 */
export function fieldsText(fields: readonly FieldDifference[]): string {
  const shown = fields.flatMap(splitByKey);
  const secret = shown.some(({ field }) => isPassword(field));
  return [
    ...shown.filter(({ field }) => !isPassword(field)).map(fieldText),
    ...(secret ? [passwordText(shown)] : []),
  ].join(', ');
}

const fieldText = ({ field, from, to }: FieldDifference): string =>
  `${field} ${shortText(from, field)} → ${shortText(to, field)}`;

function passwordText(fields: readonly FieldDifference[]): string {
  if (!fields.some(({ field }) => field === 'password')) return 'different password or salt';
  const side = (name: 'from' | 'to') => Object.fromEntries(fields.map((one) => [one.field, one[name]]));
  return haveSamePassword(side('from'), side('to')) === false
    ? 'different password'
    : 'a password that cannot be checked against its hash';
}

function splitByKey({ field, from, to }: FieldDifference): readonly FieldDifference[] {
  if (!isPlainObject(from) || !isPlainObject(to)) return [{ field, from, to }];
  const [before, after] = [new Map(Object.entries(from)), new Map(Object.entries(to))];
  const names = [...new Set([...before.keys(), ...after.keys()])];
  return names
    .map((name) => ({ field: `${field}.${name}`, from: before.get(name), to: after.get(name) }))
    .filter((difference) => canonicalJson(difference.from ?? null) !== canonicalJson(difference.to ?? null));
}

export const isPlainObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

function shortText(value: unknown, field: string): string {
  if (value === undefined || value === null) return 'none';
  const text = hideInJson(printJson(value), field);
  return text.length <= 120 ? text : `${text.slice(0, 119)}…`;
}

/** Returns a difference as JSON: the object, the kind of change, and old and new values. Hides passwords and hashes. */
export function differenceJson({ object, change, fields }: Difference) {
  const { kind, vhost, name } = object;
  return {
    kind,
    ...(vhost !== undefined && { vhost }),
    name,
    change,
    ...(kind === 'bindings' && { binding: bindingJson(object) }),
    ...(fields.length > 0 && { fields: sharedJson(fields) }),
  };
}

export const removalJson = (object: DefinedObject): object => differenceJson({ object, change: 'removed', fields: [] });

const bindingJson = ({ record }: DefinedObject) => ({
  source: String(record.source ?? ''),
  destination: String(record.destination ?? ''),
  destination_type: String(record.destination_type ?? ''),
  routing_key: String(record.routing_key ?? ''),
  arguments: isPlainObject(record.arguments) ? record.arguments : {},
});

function fieldJson({ field, from, to }: FieldDifference): readonly [string, object] {
  if (isPassword(field)) return [field, { secret: true }];
  return [field, { from: withoutSecrets(from, field), to: withoutSecrets(to, field) }];
}

const withoutSecrets = (value: unknown, field: string): unknown =>
  value === undefined ? null : parseJson(hideInJson(printJson(value), field));
