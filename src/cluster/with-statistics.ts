import type { ManagementApi } from '../api/management-api.js';
import { hasStatisticsDisabled } from '../api/overview.js';
import { isStatisticsColumn, type Queue } from '../api/queues.js';
import { NotOverHttp } from '../errors.js';
import { type Items, prefetchFirstBatch } from '../items.js';

/**
 * Passes the queues through, for a list in which a blank cell means "none". Throws NotOverHttp before the first queue
 * if the fields need statistics and the node collects none. A new queue without statistics is still listed.
 */
export async function requireStatistics(
  api: ManagementApi,
  fields: readonly string[],
  queues: Promise<Items<Queue>>,
): Promise<Items<Queue>> {
  return prefetchFirstBatch(checkStatistics(api, fields, await queues));
}

async function* checkStatistics(api: ManagementApi, fields: readonly string[], queues: Items<Queue>): Items<Queue> {
  const statistics = fields.filter(isStatisticsColumn);
  let isChecked = statistics.length === 0;
  for await (const batch of queues) {
    if (!isChecked && batch.length > 0) {
      const none = batch.every((queue) => statistics.every((field) => queue[field] === undefined));
      if (none && (await hasStatisticsDisabled(api))) {
        throw new NotOverHttp(`this node has statistics disabled, so HTTP cannot provide ${statistics.join(', ')}`);
      }
      isChecked = true;
    }
    yield batch;
  }
}
