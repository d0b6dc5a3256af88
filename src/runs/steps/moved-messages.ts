// What consumers can notice about moved messages. The plans of moves and migrations say it beforehand.

import { amqp10Losses, convertsAmqp10, findAmqp10Use } from '../../amqp/amqp10.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listPolicies } from '../../api/policies.ts';
import { notChecked, type RunFinding } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { entranceOf, federatedEntrances, refusedRetries, visiblePermissions } from '../../queues/rules/entrance.ts';

/** Warns of users whose retries the broker would refuse, and of federated entrances. Throws API errors. */
export async function checkRetries(
  api: ManagementApi,
  vhost: string,
  queues: readonly string[],
): Promise<readonly RunFinding[]> {
  if (queues.length === 0) return [];
  const [permissions, policies] = await Promise.all([visiblePermissions(api, vhost), listPolicies(api, vhost)]);
  const warnings = [...refusedRetries(permissions ?? [], vhost, queues), ...federatedEntrances(policies, queues)];
  const unknown = `only an administrator can see whether consumers may write to ${exchangeFor(queues)}`;
  return [...warnings, ...(permissions ? [] : [notChecked(unknown)])];
}

export async function checkAmqp10Clients(
  cluster: Cluster,
  ...vhosts: readonly string[]
): Promise<readonly RunFinding[]> {
  const use = await findAmqp10Use(cluster, vhosts);
  if (use === undefined) return [];
  return [use.isKnown ? { level: 'warning', problem: use.text } : notChecked(use.text)];
}

/**
 * Like `checkAmqp10Clients` for shovels and federation links, which cannot leave such a message where it is. It stays a
 * warning if all `queues` are empty.
 */
export const amqp10Blockers = async (
  cluster: Cluster,
  vhosts: readonly string[],
  queues?: readonly { readonly messages: number | null }[],
): Promise<readonly RunFinding[]> =>
  (await checkAmqp10Clients(cluster, ...vhosts)).map((found) =>
    found.unchecked || queues?.every(({ messages }) => messages === 0)
      ? found
      : { ...found, level: 'blocker', override: 'message-loss', advice: stopAmqp10Advice },
  );

const stopAmqp10Advice =
  'To keep these properties, let consumers empty the queues, and then stop these clients for the run.';

export const entranceLines = (queues: readonly string[]): readonly string[] =>
  queues.length === 0
    ? []
    : [
        `Consumers see the exchange ${exchangeFor(queues)} instead of the original one. That exchange stays after the move, for consumers that retry by publishing to it.`,
      ];

/** The publishers may have left, and not every message shows its protocol. */
export const amqp10Lines = (version: string): readonly string[] =>
  convertsAmqp10(version) ? [`A message that came over AMQP 1.0 loses ${amqp10Losses}.`] : [];

const exchangeFor = ([first = '', ...others]: readonly string[]): string =>
  entranceOf(others.length === 0 ? first : 'QUEUE');
