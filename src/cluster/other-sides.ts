import { ApiUnavailable } from '../api/errors.ts';
import { listFeatureFlags } from '../api/feature-flags.ts';
import { path } from '../api/management-api.ts';
import { asUnknown } from '../errors.ts';
import { hasKhepri } from '../versions/khepri.ts';
import type { Cluster } from './cluster.ts';

/**
 * With Mnesia, a member that runs apart can win when the partition ends, and then undoes all that it has missed. Returns
 * the missing members that could: those whose HTTP port does not refuse connections. Throws API errors.
 */
export async function mayRunApart(cluster: Cluster, missing: readonly string[]): Promise<readonly string[]> {
  if (missing.length === 0) return [];
  const [flags, { rabbitmq }] = await Promise.all([listFeatureFlags(cluster.api).catch(asUnknown), cluster.version()]);
  if (hasKhepri({ flags, members: [{ overview: { rabbitmq_version: rabbitmq } }] })) return [];
  const nodes = (await cluster.members()).filter(({ name }) => missing.includes(name));
  const stopped = await Promise.all(
    nodes.map(({ name, address }) =>
      address.request('GET', path`whoami`, { deadline: 5000 }).then(
        () => undefined,
        (error: unknown) => (error instanceof ApiUnavailable && error.why === 'refused' ? name : asUnknown(error)),
      ),
    ),
  );
  return missing.filter((name) => !stopped.includes(name));
}
