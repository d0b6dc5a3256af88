import { parseJson, printJson } from '../../api/json.js';
import { visible } from '../../format/visible.js';
import { redactText } from '../../ssh/redact.js';
import { type Difference, type FieldDifference, isPassword } from './compare-definitions.js';
import { canonicalJson, type DefinedObject } from './defined-objects.js';
import type { LazyList } from './lazy-list.js';
import { kindSpecs } from './object-kinds.js';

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
  fields.length === 0 ? objectText(object) : `${objectText(object)}: ${fieldsText(fields)}`;

/** Returns the report for JSON output. Its list is lazy. */
export function differencesJson([first, second]: readonly [string, string], differences: LazyList<Difference>): object {
  const equal = differences.length === 0;
  return { version: 1, equal, first, second, differences: differences.map(differenceJson) };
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
    ...(secret ? ['different password or salt'] : []),
  ].join(', ');
}

const fieldText = ({ field, from, to }: FieldDifference): string => `${field} ${shortText(from)} → ${shortText(to)}`;

function splitByKey({ field, from, to }: FieldDifference): readonly FieldDifference[] {
  if (!isPlainObject(from) || !isPlainObject(to)) return [{ field, from, to }];
  const [before, after] = [new Map(Object.entries(from)), new Map(Object.entries(to))];
  const names = [...new Set([...before.keys(), ...after.keys()])];
  return names
    .map((name) => ({ field: `${field}.${name}`, from: before.get(name), to: after.get(name) }))
    .filter((difference) => canonicalJson(difference.from ?? null) !== canonicalJson(difference.to ?? null));
}

const isPlainObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

function shortText(value: unknown): string {
  if (value === undefined || value === null) return 'none';
  const text = redactText(printJson(value));
  return text.length <= 120 ? text : `${text.slice(0, 119)}…`;
}

/** Returns a difference as JSON: the object, the kind of change, and old and new values. Hides passwords and hashes. */
export function differenceJson({ object, change, fields }: Difference): object {
  const { kind, vhost, name } = object;
  return {
    ...{ kind, ...(vhost !== undefined && { vhost }), name, change },
    ...(fields.length > 0 && { fields: Object.fromEntries(fields.map(fieldJson)) }),
  };
}

function fieldJson({ field, from, to }: FieldDifference): readonly [string, object] {
  if (isPassword(field)) return [field, { secret: true }];
  return [field, { from: withoutSecrets(from), to: withoutSecrets(to) }];
}

const withoutSecrets = (value: unknown): unknown =>
  value === undefined ? null : parseJson(redactText(printJson(value)));
