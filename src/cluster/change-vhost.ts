import { getVhost, putVhost, type VhostDefinition } from '../api/vhosts.js';
import { hasFeature } from './capabilities.js';
import type { Cluster } from './cluster.js';

/**
 * Updates the given fields and resends the others, which PUT would reset. Up to 3.8, only tracing can be changed this
 * way. Throws NotFound.
 */
export async function changeVhost(
  cluster: Pick<Cluster, 'api' | 'version'>,
  name: string,
  change: VhostDefinition,
): Promise<void> {
  const [found, version] = await Promise.allSettled([getVhost(cluster.api, name), cluster.version()]);
  // A missing API takes precedence over a missing virtual host.
  if (version.status === 'rejected') throw version.reason;
  if (found.status === 'rejected') throw found.reason;
  const { rabbitmq } = version.value;
  const { description, tags, default_queue_type: type, tracing, protected_from_deletion } = found.value;
  const keepsType = type === undefined || type === 'undefined' || hasFeature(rabbitmq, 'queue_type_of_vhost_stays');
  await putVhost(cluster.api, name, {
    ...(description === undefined ? {} : { description }),
    ...(tags === undefined || tags.length === 0 ? {} : { tags }),
    ...(keepsType ? {} : { default_queue_type: type, defaultqueuetype: type }),
    ...(tracing === undefined ? {} : { tracing }),
    ...(protected_from_deletion === undefined ? {} : { protected_from_deletion }),
    ...change,
  });
}
