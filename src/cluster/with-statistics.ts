import type { ManagementApi } from '../api/management-api.js';
import { keepsNoStatistics } from '../api/overview.js';
import { areStatistics, type Queue } from '../api/queues.js';
import { NotOverHttp } from '../errors.js';
import { begun, type Items } from '../items.js';

/**
 * Passes the queues through, for a list in which a blank cell means "none". Throws NotOverHttp before the first queue
 * if the fields need statistics and the node collects none. A new queue without statistics is still listed.
 */
export async function withStatistics(
  api: ManagementApi,
  fields: readonly string[],
  queues: Promise<Items<Queue>>,
): Promise<Items<Queue>> {
  return begun(checked(api, fields, await queues));
}

async function* checked(api: ManagementApi, fields: readonly string[], queues: Items<Queue>): Items<Queue> {
  const statistics = fields.filter(areStatistics);
  let isSure = statistics.length === 0;
  for await (const some of queues) {
    if (!isSure && some.length > 0) {
      const none = some.every((queue) => statistics.every((field) => queue[field] === undefined));
      if (none && (await keepsNoStatistics(api))) {
        throw new NotOverHttp(`this node has statistics disabled, so HTTP cannot provide ${statistics.join(', ')}`);
      }
      isSure = true;
    }
    yield some;
  }
}
