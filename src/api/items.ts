import { type Items, mapBatches, prefetchFirstBatch } from '../items.js';
import type { ManagementApi, Path, RequestOptions } from './management-api.js';
import { isFound } from './refusals.js';
import { filterObjects } from './shapes.js';
import { whoAmI } from './users.js';

/** Streams the elements of a list, skipping non-objects. */
export async function* streamItems<Item extends object>(
  api: ManagementApi,
  path: Path,
  query?: RequestOptions['query'],
): AsyncGenerator<readonly Item[], void> {
  const answer = api.items(path, query === undefined ? {} : { query });
  yield* mapBatches(answer, filterObjects<Item>);
}

/**
 * Yields nothing if the virtual host does not exist. RabbitMQ also answers 404 for a wrong path prefix or port, so this
 * verifies that the API is there and throws ApiUnavailable if not.
 */
export async function prefetchOrEmpty<Item>(api: ManagementApi, items: Items<Item>): Promise<Items<Item>> {
  const prefetched = prefetchFirstBatch(items);
  if (await isFound(prefetched)) return prefetched;
  await whoAmI(api);
  return (async function* () {})();
}
