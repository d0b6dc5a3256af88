import type { ManagementApi } from '../../api/management-api.ts';
import { listVhostPermissions } from '../../api/permissions.ts';
import { listEveryQueue } from '../../api/queues.ts';
import { emptyIfNotFound } from '../../api/refusals.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { commandsWithoutLock } from '../../cluster/stored-runs/migration-objects.ts';
import { CheckFailed } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { localTime } from '../../format/time-text.ts';
import { typeOfQueue } from '../../queues/quorum/convert.ts';
import { commandToType } from '../../text/advice.ts';
import { andMore } from '../../text/first-few.ts';
import type { RunProgress } from '../engine/procedure.ts';
import type { QueueStatus } from '../progress/status-text.ts';
import { connectionsIn, connectionText, hasNoUser } from '../vhosts/connections.ts';
import { nextCommands } from './beside.ts';
import { bufferOf } from './buffers.ts';
import { holdingNames } from './holding.ts';
import type { QueuesByName } from './migration-run.ts';
import type { MigrationRunPlan } from './options.ts';
import { type Migration, parseMigration, readMigrations } from './plan/record.ts';

/** Names every queue that holds messages of an open migration or of the run with this plan. */
export async function migrationStatus(cluster: Cluster, plan?: MigrationRunPlan): Promise<RunProgress> {
  const stored = await readMigrations(cluster);
  const planned = plan && parseMigration(plan.task);
  const migrations =
    planned === undefined || stored.some(({ vhost }) => vhost === planned.vhost) ? stored : [planned, ...stored];
  const parts = await Promise.all(
    migrations.map(async (migration) => {
      const { vhost, into, maxQueues } = migration;
      const queues = await placesOf(cluster.api, migration);
      const next =
        vhost === planned?.vhost
          ? []
          : awaitsFinish(migration)
            ? nextCommands(migration)
            : ['Its run has lost the lock.', ...adoptingCommands(migration)];
      const limit =
        maxQueues === undefined ? [] : [`The limit max-queues of ${maxQueues} is lifted until the run ends.`];
      const lines = [
        ...(await clientLines(cluster, migration)),
        ...limit,
        ...queueLines(queues, into !== undefined),
        ...next,
      ];
      const title = `Virtual host ${vhost}, ${into === undefined ? 'in place' : `into ${into}`}`;
      return { queues, details: [title, ...lines.map((line) => `  ${line}`)] };
    }),
  );
  return { details: parts.flatMap(({ details }) => details), queues: parts.flatMap(({ queues }) => queues) };
}

/** The commands that take up a migration whose run has lost the lock. */
export function adoptingCommands({ vhost, aborting, command }: Migration): readonly string[] {
  const { resume, abort } = commandsWithoutLock(vhost, command !== undefined);
  return [...(aborting ? [] : [`To continue it:  ${resume}`]), `To abort it:     ${abort}`];
}

/** Refuses new work in a virtual host whose earlier run has a record. */
export const unfinishedError = (open: Migration): CheckFailed =>
  new CheckFailed(`${open.command ?? 'migrate-queues'} has not finished its work in virtual host ${open.vhost}`, {
    hint: `To see how to end it: ${commandToType(open.command ?? 'migrate-queues', ['status'])}`,
  });

/** True if both virtual hosts serve clients. No run is in progress then. */
export const awaitsFinish = ({ way, done, aborting }: Migration): boolean =>
  way === 'beside' && done.includes('let-in') && !aborting;

/** Uses the list of all queues, which an administrator can read while it is locked out of the virtual host. */
export async function queuesOf(
  api: ManagementApi,
  vhost: string,
  mustDescribe: readonly { readonly name: string }[] = [],
): Promise<QueuesByName> {
  const all = await listEveryQueue(
    api,
    undefined,
    ['type', 'auto_delete', 'exclusive', 'arguments', 'messages'],
    (queue) => queue.vhost === vhost && mustDescribe.some(({ name }) => name === queue.name),
  );
  return new Map(all.filter((queue) => queue.vhost === vhost).map((queue) => [queue.name ?? '', queue]));
}

async function placesOf(
  api: ManagementApi,
  { vhost, into, queues, buffered = [] }: Migration,
): Promise<readonly QueueStatus[]> {
  const place = (present: QueuesByName, queue: string, name = queue): readonly QueueStatus[] => {
    const found = present.get(name);
    return found === undefined
      ? []
      : [{ queue, vhost: found.vhost ?? '', name, type: typeOfQueue(found), messages: found.messages ?? null }];
  };
  const old = await queuesOf(api, vhost);
  if (into === undefined)
    return queues.flatMap(({ name }) => [name, ...holdingNames(name)].flatMap((holder) => place(old, name, holder)));
  const owners = new Map(buffered.map((name) => [bufferOf(name), name]));
  return [old, await queuesOf(api, into)].flatMap((present) =>
    [...present.keys()].flatMap((name) => place(present, owners.get(name) ?? name, name)),
  );
}

function queueLines(places: readonly QueueStatus[], isBeside: boolean): readonly string[] {
  const text = ({ queue, vhost, name, type, messages }: QueueStatus) =>
    `${messages ?? 'an unknown number'} in ${name === queue ? `the ${type} queue` : name}${isBeside ? ` of ${vhost}` : ''}`;
  const lines = [...Map.groupBy(places, ({ queue }) => queue)].map(([queue, holders]) => {
    const shown = holders.filter(({ name, messages }) => name === queue || messages !== 0).map(text);
    const gap = holders.some(({ name }) => name === queue) ? [] : ['deleted and not yet declared again'];
    return `  ${queue}: ${[...gap, ...shown].join(', ')}`;
  });
  return ['Messages (the count of a quorum queue can be 5 s old):', ...lines];
}

async function clientLines(cluster: Cluster, { vhost, into, access }: Migration): Promise<readonly string[]> {
  if (access !== undefined)
    return [
      `Clients cannot connect to ${access.vhost}. The downtime began at ${localTime(new Date(access.since).toISOString())}.`,
    ];
  return into === undefined ? ['Clients may connect.'] : connectedClientLines(cluster, vhost);
}

const namedClients = 20;

/** Returns a heading, and a line for each of the first clients of the virtual host. */
export async function connectedClientLines(cluster: Cluster, vhost: string): Promise<readonly string[]> {
  const { api } = cluster;
  const [{ rabbitmq: version }, permissions] = await Promise.all([
    cluster.version(),
    emptyIfNotFound(api, listVhostPermissions(api, vhost)),
  ]);
  const clients = (await connectionsIn({ api, version }, vhost, permissions)).filter((client) => !hasNoUser(client));
  if (clients.length === 0) return [`No client is connected to ${vhost}.`];
  return [
    `${counted(clients.length, 'client')} still connected to ${vhost}:`,
    ...clients.slice(0, namedClients).map((client) => `  ${connectionText(client)}`),
    ...andMore(
      clients.length - namedClients,
      '  ',
      `: ${commandToType('list_connections', ['vhost', 'user', 'name'])}`,
    ),
  ];
}
