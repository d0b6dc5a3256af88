import { createHash } from 'node:crypto';
import { parseJson, printJson } from '../../../api/json.ts';
import type { ManagementApi } from '../../../api/management-api.ts';
import { listGlobalParameters } from '../../../api/parameters.ts';
import type { Binding } from '../../../api/topology.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { migrationParameterPrefix } from '../../../cluster/stored-runs/lock-record.ts';
import { storedMigration, temporaryPrefix } from '../../../cluster/stored-runs/migration-objects.ts';
import { putRecord } from '../../../cluster/stored-runs/packed-records.ts';
import type { ClusterState } from '../../../cluster/stored-runs/state-name.ts';
import { checkStored } from '../../../cluster/stored-runs/stored-version.ts';
import type { PolicyCopy } from '../../../queues/quorum/policies.ts';
import { currentMigration } from '../../records/earlier-formats.ts';
import type { ExpectedCount } from '../../vhosts/compare-counts.ts';
import type { Ring } from '../../vhosts/hash-rings.ts';
import type { AccessRecord } from '../../vhosts/vhost-run.ts';
import type { PlannedQueue } from './vhost-plan.ts';

/**
 * The work and the progress of one virtual host's migration. It is stored in the cluster before each change that it
 * describes, so that any machine can continue or undo it. It holds no secrets.
 */
export interface Migration extends AccessRecord {
  /** Absent means 1. */
  readonly version?: number;
  /** After `beside`, `finish` empties the old virtual host, or `return` empties the new one. */
  readonly way: 'in-place' | 'beside' | 'finish' | 'return';
  /** Absent for `migrate-queues`. */
  readonly command?: 'change-queue' | undefined;
  readonly vhost: string;
  readonly into?: string | undefined;
  /** The new virtual host gets the old one's messages only from `finish`. */
  readonly skipsFederation?: boolean | undefined;
  /** Those with the outcome `stays` are not replaced: only their messages are held. */
  readonly queues: readonly PlannedQueue[];
  readonly copies: readonly PolicyCopy[];
  readonly defaultQueueType?: string | undefined;
  readonly predictedSeconds: number;
  readonly done: readonly ClusterState[];
  /** An abort has begun, so only another abort may continue. */
  readonly aborting?: boolean;
  /** The limit that the run has lifted, and restores at its end. */
  readonly maxQueues?: number;
  readonly bindings?: readonly Binding[];
  /** Of the consistent-hash exchanges whose bindings the run makes again. */
  readonly rings?: readonly Ring[];
  /** Their bindings may be out of order or incomplete. */
  readonly ringsChanged?: boolean;
  /** Messages in each source queue once the clients were out; in place, in the order of `queues`. */
  readonly counted?: readonly number[] | undefined;
  /** The run has asked its quorum queues for their counts, so it may be ahead of the statistics. */
  readonly outrunsStatistics?: true;
  /** Messages held for each of `queues` since `move-out`. */
  readonly held?: readonly number[] | undefined;
  /** An earlier attempt has let the clients in again, and may have left messages held. */
  readonly retried?: true;
  /** A failed attempt has returned all messages, so an abort need not touch the queues. */
  readonly returned?: true | undefined;
  /** Messages that went missing in such attempts. */
  readonly missingBefore?: number;
  /** Present from the first deletion on. It names the empty quorum queues whose deletion may be incomplete. */
  readonly deleting?: readonly string[];
  /** Only the queues themselves can tell what belongs in `deleting`. */
  readonly mayHaveDeleted?: true | undefined;
  /** The holding queues were empty, and their deletion has begun. */
  readonly emptied?: boolean;
  /** The shortfall of `move-in`, which pauses the run once the clients are in. */
  readonly lacking?: readonly { readonly name: string; readonly text: string }[];
  /** The queues whose shortfall has paused the run, before or after their replacement. */
  readonly shortfall?: { readonly replaced: boolean; readonly queues: readonly string[] };
  /** ms since 1970, before the first held message moved to its quorum queue. */
  readonly movingInSince?: number;
  /** Queues whose messages pass through a buffer on their way to another virtual host. */
  readonly buffered?: readonly string[] | undefined;
  /** What the queues of the other virtual host must hold in the end. Absent if clients use it. */
  readonly expected?: readonly ExpectedCount[] | undefined;
  /** Messages that were counted before a move and not after it. */
  readonly missing?: number;
  /** Messages in the quorum queues after `move-in`. */
  readonly arrived?: number | undefined;
  /** False if no length limit could drop a message during the move to another virtual host. */
  readonly mayDrop?: boolean;
  readonly windowSeconds?: number;
}

export { temporaryPrefix };

export const isTemporary = ({ name = '' }: { readonly name?: string }): boolean => name.startsWith(temporaryPrefix);

/** A queue's own name may already have the greatest allowed length. */
export const temporaryName = (
  queue: string,
  role: 'holding' | 'expired' | 'relay' | 'probe' | 'out' | 'in' | 'dead-letters',
): string => `${temporaryPrefix}${digest(queue)}.${role}`;

export const digest = (name: string): string => createHash('sha256').update(name).digest('hex').slice(0, 16);

export const migrationParameter = (vhost: string): string => `${migrationParameterPrefix}${digest(vhost)}`;

/** The migration is stored as text: brokers turn `{}` in a parameter into `[]`, which would change arguments. */
export const parameterValue = (migration: Migration, members: readonly string[]): object => ({
  members,
  migration: printJson(migration),
});

/** Throws API errors. */
export const storeMigration = (api: ManagementApi, migration: Migration, members: readonly string[]): Promise<void> =>
  putRecord(api, migrationParameter(migration.vhost), parameterValue(migration, members));

/** Returns the open migrations. Ignores any that were imported with another cluster's definitions. */
export async function readMigrations(cluster: Cluster): Promise<readonly Migration[]> {
  const [parameters, nodes] = await Promise.all([listGlobalParameters(cluster.api), cluster.members()]);
  return parameters.flatMap(({ name, value }) => {
    const { members, text } = storedMigration(value);
    const isOwn = Array.isArray(members) && nodes.some((node) => members.includes(node.name));
    return name?.startsWith(migrationParameterPrefix) && isOwn
      ? [parseMigration(text, `global parameter ${name}`)]
      : [];
  });
}

export const readMigration = async (cluster: Cluster, vhost: string): Promise<Migration | undefined> =>
  (await readMigrations(cluster)).find((migration) => migration.vhost === vhost);

/** Throws DataError, which names `origin`. */
export function parseMigration(text: unknown, origin = 'the plan of the run'): Migration {
  const hint = `Restore it from exported definitions. Keep all queues named ${temporaryPrefix}*: they may hold messages.`;
  checkStored(String(text), {
    origin,
    hint,
    fields: { way: 'string', vhost: 'string', queues: 'array', copies: 'array', done: 'array' },
  });
  return currentMigration(parseJson(String(text), true) as Migration);
}

/** Returns the virtual host that loses its messages in a migration to a new one, and the one that gets them. */
export const directionOf = ({ way, vhost, into = vhost }: Migration): readonly [from: string, to: string] =>
  way === 'finish' ? [vhost, into] : [into, vhost];
