import { mapBatches } from '../async/items.ts';
import { ApiUnavailable } from './errors.ts';
import type { ManagementApi, Path, RequestOptions } from './management-api.ts';

/**
 * Returns the response as a list of objects, or throws ApiUnavailable if it is not a list. Checks only the outer shape:
 * fields vary in presence and type by version, state and response, so the API types make them all optional.
 */
export function expectList<Item extends object>(api: ManagementApi, answer: unknown): readonly Item[] {
  if (!Array.isArray(answer)) throw unexpectedResponse(api, 'a list');
  return filterObjects(answer);
}

/** Drops elements that are not objects. */
export const filterObjects = <Item extends object>(items: readonly unknown[]): readonly Item[] =>
  items.filter((item): item is Item => typeof item === 'object' && item !== null).map(withoutNulls<Item>);

/** Returns the response as an object. Throws ApiUnavailable if it is not one. */
export function expectObject<Item extends object>(api: ManagementApi, answer: unknown): Item {
  if (typeof answer !== 'object' || answer === null || Array.isArray(answer))
    throw unexpectedResponse(api, 'an object');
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

function unexpectedResponse(api: ManagementApi, expected: string): ApiUnavailable {
  return new ApiUnavailable('not-management', `${api.url} sent an unexpected response: expected ${expected}`, {
    reached: true,
    hint: 'check the URL',
  });
}

/** Streams the elements of a list, skipping non-objects. */
export async function* streamItems<Item extends object>(
  api: ManagementApi,
  path: Path,
  query?: RequestOptions['query'],
): AsyncGenerator<readonly Item[], void> {
  const answer = api.items(path, query === undefined ? {} : { query });
  yield* mapBatches(answer, filterObjects<Item>);
}

/** Returns the rate a second that the statistics give beside a counter. */
export function rateOf(counters: unknown, name: string): number | undefined {
  const { rate } = asRecord(asRecord(counters)[`${name}_details`]);
  return typeof rate === 'number' ? rate : undefined;
}

/** The columns that `messageRate` reads. */
export const rateColumns = (counters: readonly string[], marker: string): readonly string[] => [
  marker,
  ...counters.map((counter) => `message_stats.${counter}_details.rate`),
];

/**
 * Adds up message rates of a queue or channel. The server omits the counters of one without traffic, so that means 0 if
 * it has `marker`, which comes with its first statistics. Set `message_stats` to null if the server keeps no rates.
 */
export function messageRate(object: unknown, counters: readonly string[], marker: string): number | undefined {
  const { message_stats: stats, [marker]: sampled } = asRecord(object);
  const rates = counters.flatMap((counter) => rateOf(stats, counter) ?? []);
  if (rates.length === 0 && (stats === null || sampled === undefined)) return undefined;
  return Math.round(rates.reduce((sum, rate) => sum + rate, 0) * 10) / 10;
}
