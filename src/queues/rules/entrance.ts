// The way into a queue. The default exchange would replace the routing key, and send copies to the queues in a CC header.
// A consumer such as Celery retries by publishing to the exchange of its delivery, so the way must outlast the move.

import { createHash } from 'node:crypto';
import { AccessRefused, LoginRefused } from '../../api/errors.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listVhostPermissions, type Permission } from '../../api/permissions.ts';
import type { Policy } from '../../api/policies.ts';
import { emptyIfNotFound, isFound } from '../../api/refusals.ts';
import { bind, bindingsBetween, type DeclareArguments, declareExchange, deleteExchange } from '../../api/topology.ts';
import { CheckFailed, NotPermitted } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { commandToType } from '../../text/advice.ts';
import { permissionChangeText } from '../../versions/permission-changes.ts';
import { patternMatches } from '../policies.ts';
import { exactPatterns, withDefaults } from '../quorum/policies.ts';
import { hasFederationKey } from './routes.ts';

const suffix = '.rabbitctl';

/** Matches every name that `entranceOf` returns. */
export const entrancePattern = '\\.rabbitctl$';

/** Names the lasting exchange of a queue. It starts like the queue, so a permission for a prefix covers both. */
export function entranceOf(queue: string): string {
  const name = `${queue}${suffix}`;
  const isReserved = name.startsWith('amq.');
  if (!isReserved && Buffer.byteLength(name) <= 255) return name;
  const start = [...queue].slice(0, 50).join('');
  return `${isReserved ? '_' : ''}${start}.${createHash('sha256').update(queue).digest('hex').slice(0, 16)}${suffix}`;
}

/** Returns the lasting exchange of a queue, and declares it unless it is there. Throws like `declareEntrance`. */
export async function openEntrance(api: ManagementApi, vhost: string, queue: string): Promise<string> {
  const name = entranceOf(queue);
  const ends = { vhost, source: name, destination: queue, destination_type: 'queue' } as const;
  if ((await emptyIfNotFound(api, bindingsBetween(api, ends))).length === 0)
    await declareEntrance({ api }, vhost, name, queue);
  return name;
}

/**
 * Declares a fanout exchange that leads only to the destination. An unbound exchange would confirm and drop every
 * message. This one is auto-delete: if the queue vanishes, publishing fails. Throws CheckFailed and API errors.
 */
export async function declareEntrance(
  { api }: { readonly api: ManagementApi },
  vhost: string,
  name: string,
  destination: string,
  { kind = 'queue', args = {} }: { kind?: 'queue' | 'exchange'; args?: DeclareArguments } = {},
): Promise<void> {
  await declareExchange(api, vhost, name, entranceDefinition(args));
  const ends = { vhost, source: name, destination, destination_type: kind };
  try {
    await bind(api, ends, { routing_key: '', arguments: {} });
  } catch (error) {
    if (error instanceof AccessRefused) await isFound(deleteExchange(api, vhost, name));
    throw error;
  }
  if ((await bindingsBetween(api, ends)).length === 0)
    throw new CheckFailed(`${kind} ${destination} did not get its binding from exchange ${name}`);
}

export const entranceDefinition = (args: DeclareArguments) => ({
  type: 'fanout',
  durable: true,
  auto_delete: true,
  internal: false,
  arguments: args,
});

/** Undefined if the login may not list them: that needs an administrator. Throws other API errors. */
export async function visiblePermissions(
  api: ManagementApi,
  vhost: string,
): Promise<readonly Permission[] | undefined> {
  try {
    return await listVhostPermissions(api, vhost);
  } catch (error) {
    if (!(error instanceof NotPermitted) || error instanceof LoginRefused) throw error;
    return undefined;
  }
}

/** Undefined if only the broker can evaluate the pattern. An empty one permits nothing. */
export const permits = (pattern: string | undefined, name: string): boolean | undefined =>
  patternMatches(pattern || '^$', name);

interface Warning {
  readonly level: 'warning';
  readonly problem: string;
  readonly advice: string;
}

/** True if the patterns allow everything, in any of the usual spellings. */
export const permitsAll = (row: Permission | undefined): boolean =>
  [row?.configure, row?.write, row?.read].every((pattern) => /^\^?\.\*\$?$/.test(pattern ?? ''));

/** Returns a warning for each user who may consume from a queue and publish, but not to its entrance. */
export function refusedRetries(
  permissions: readonly Permission[],
  vhost: string,
  queues: readonly string[],
): readonly Warning[] {
  return permissions.flatMap(({ user = '', configure = '', write = '', read = '' }) => {
    if (write === '' || write === '^$') return [];
    const closed = queues
      .filter((queue) => permits(read, queue) !== false)
      .map((queue) => entranceOf(queue))
      .filter((exchange) => permits(write, exchange) !== true);
    const [first] = closed;
    if (first === undefined) return [];
    const [added, ...more] = exactPatterns(closed).map(({ pattern }) => pattern);
    const lacks = permits(write, first) === false ? 'lacks' : 'may lack';
    const others = closed.length > 1 ? ` and ${counted(closed.length - 1, 'other')}` : '';
    const grant = commandToType('set_permissions', [user, configure, `${write}|${added}`, read], { vhost });
    const advice =
      more.length === 0
        ? `Grant it: ${grant}`
        : `Extend its write pattern to ${entranceOf('QUEUE')} for each of its queues.`;
    const problem = `user ${user} ${lacks} the permission to write to exchange ${first}${others}. If its consumers retry to the exchange of a delivery, as Celery does, they lose the message`;
    return [{ level: 'warning', problem, advice: `${permissionChangeText} ${advice}` }];
  });
}

/** Warns of a policy that would federate entrances: the same queue upstream has an entrance of the same name. */
export function federatedEntrances(policies: readonly Policy[], queues: readonly string[]): readonly Warning[] {
  const ranked = policies
    .map(withDefaults)
    .filter((policy) => ['all', 'exchanges'].includes(policy['apply-to']))
    .toSorted((one, other) => other.priority - one.priority);
  const winners = queues.flatMap(
    (queue) => ranked.find(({ pattern }) => patternMatches(pattern, entranceOf(queue)) !== false) ?? [],
  );
  return [...new Set(winners)]
    .filter(({ definition }) => hasFederationKey(definition))
    .map(({ name }) => ({
      level: 'warning',
      problem: `policy ${name} would federate the exchange ${entranceOf('QUEUE')}, so messages that are moved upstream would arrive here too`,
      advice: `Exclude the names that end in ${suffix} from its pattern.`,
    }));
}
