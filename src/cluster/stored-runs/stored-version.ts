import { asRecord } from '../../api/shapes.ts';
import { asUnknown, DataError } from '../../errors.ts';

/** The `version` of stored plans, locks and records. Raise it when an older rabbitctl would act wrongly on a new one. */
export const storedVersion = 1;

/** The version of a plan with --filter, wherever it is stored. An older rabbitctl would resume with all messages. */
export const filteredPlanVersion = 4;

/** A stored object is damaged, or a newer rabbitctl wrote it. */
export class UnreadableRecord extends DataError {}

export class NewerRecord extends UnreadableRecord {}

export interface StoredShape {
  /** Where the object is: a file's path, or `global parameter rabbitctl_plan`. */
  readonly origin: string;
  /** The fields that the reader needs, by path: `{ run: 'string', 'owner.pid': 'number', nodes: 'array' }`. */
  readonly fields: Readonly<Record<string, 'string' | 'number' | 'boolean' | 'array' | 'object'>>;
  /** What to do about damage. */
  readonly hint?: string;
  /** The newest version that the reader knows, if this object has versions of its own. */
  readonly newest?: number;
}

/** Checks a stored object or its JSON text. A missing version means 1. Throws NewerRecord, and UnreadableRecord for damage. */
export function checkStored<T>(stored: unknown, { origin, fields, hint, newest = storedVersion }: StoredShape): T {
  const damaged = (problem: string, cause?: unknown) =>
    new UnreadableRecord(`${origin} is damaged: ${problem}`, { cause, hint });
  let value = stored;
  try {
    if (typeof stored === 'string') value = JSON.parse(stored);
  } catch (error) {
    throw damaged('it is not valid JSON', error);
  }
  if (typeOf(value) !== 'object') throw damaged('it is not an object');
  const { version: format = 1 } = asRecord(value);
  if (typeof format !== 'number' || !Number.isInteger(format) || format < 1)
    throw damaged('its version is not a positive integer');
  if (format > newest)
    throw new NewerRecord(
      `a newer rabbitctl wrote ${origin}: it has version ${format}, and this one reads up to ${newest}`,
      {
        hint: 'Use the rabbitctl that began the run, or a later one.',
      },
    );
  for (const [name, type] of Object.entries(fields)) {
    const found = name.split('.').reduce((parent, key) => asRecord(parent)[key], value);
    if (typeOf(found) !== type)
      throw damaged(found === undefined ? `it lacks ${name}` : `${name} is not of type ${type}`);
  }
  return value as T;
}

/** Like `asUnknown`, but a lock that cannot be read is still there. */
export function asUnknownUnlessUnreadable(error: unknown): undefined {
  if (error instanceof UnreadableRecord) throw error;
  return asUnknown(error);
}

const typeOf = (value: unknown): string => (Array.isArray(value) ? 'array' : value === null ? 'null' : typeof value);
