import { ApiUnavailable } from './errors.js';
import type { ManagementApi } from './management-api.js';

/**
 * Returns the response as a list of objects, or throws ApiUnavailable if it is not a list. Checks only the outer shape:
 * fields vary in presence and type by version, state and response, so the API types make them all optional.
 */
export function listOf<Item extends object>(api: ManagementApi, answer: unknown): readonly Item[] {
  if (!Array.isArray(answer)) throw unexpected(api, 'a list');
  return objectsIn(answer);
}

/** Drops elements that are not objects. */
export const objectsIn = <Item extends object>(items: readonly unknown[]): readonly Item[] =>
  items.filter((item): item is Item => typeof item === 'object' && item !== null).map(withoutNulls<Item>);

/** Returns the response as an object. Throws ApiUnavailable if it is not one. */
export function objectOf<Item extends object>(api: ManagementApi, answer: unknown): Item {
  if (typeof answer !== 'object' || answer === null || Array.isArray(answer)) throw unexpected(api, 'an object');
  return withoutNulls(answer as Item);
}

/**
 * Drops null fields: an unknown value is null or absent, depending on the version. Only a parameter's `value` can
 * really be null.
 */
function withoutNulls<Item extends object>(item: Item): Item {
  if (!Object.values(item).includes(null)) return item;
  return Object.fromEntries(Object.entries(item).filter(([name, field]) => field !== null || name === 'value')) as Item;
}

/** Returns an object unchanged and `{}` for anything else. For responses of unknown shape. */
export function asRecord(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

/** The value of `columns=`; undefined asks for everything. */
export function columnList(columns: readonly string[] | undefined): string | undefined {
  return columns === undefined || columns.length === 0 ? undefined : columns.join(',');
}

function unexpected(api: ManagementApi, what: string): ApiUnavailable {
  return new ApiUnavailable('not-management', `${api.url} sent an unexpected response: expected ${what}`, {
    reached: true,
    hint: 'check the URL',
  });
}
