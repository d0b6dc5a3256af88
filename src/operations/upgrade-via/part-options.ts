import { getOverview, identityColumns } from '../../api/overview.ts';
import type { Cluster, NodeVersion } from '../../cluster/cluster.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { MigrationRunOptions } from '../../runs/migration/options.ts';
import { runOptionsOf } from '../../runs/options/operation-flags.ts';
import type { Hop, MigrationStep, RestartStep } from '../../runs/records/way.ts';

/** The options of a hop's run. Only the last hop may leave feature flags off. */
export function hopOptions(
  { erlang: _, put: file, ...way }: RunOptions,
  { target, wantedErlang, khepri, put }: Pick<Hop, 'target' | 'wantedErlang' | 'khepri' | 'put'>,
  isLast: boolean,
): RunOptions {
  return {
    ...way,
    kind: 'upgrade',
    target,
    khepri,
    featureFlags: isLast ? way.featureFlags : 'enable',
    ...(wantedErlang !== undefined && { erlang: wantedErlang }),
    ...(put && file !== undefined && { put: file }),
  };
}

/** The options of a restart's run. It has a trial only if it brings new settings. */
export function restartOptions(way: RunOptions, step: RestartStep): RunOptions {
  const { target: _, erlang: __, via: ___, put, ...shared } = way;
  const restart = { ...shared, kind: 'restart', migrateQueues: false, khepri: false, hold: false } as const;
  return step.put && put !== undefined ? { ...restart, put } : { ...restart, trial: false };
}

/** The options of the run that converts one virtual host. */
export const migrationOptions = (
  { timeouts, overrides, keepClassic }: RunOptions,
  { vhost, conversion, setsQuorum }: Pick<MigrationStep, 'vhost' | 'conversion' | 'setsQuorum'>,
): MigrationRunOptions => ({
  ...runOptionsOf('migrate-queues', {}),
  timeouts,
  overrides,
  migration: {
    vhost,
    mirrored: true,
    'keep-classic': keepClassic,
    'default-queue-type': conversion.defaultQueueType,
    'delivery-limit': conversion.deliveryLimit,
    ...(conversion.deadLetterStrategy && { 'dead-letter-strategy': conversion.deadLetterStrategy }),
    ...(setsQuorum && { promisesQuorum: true }),
  },
});

/** A cluster remembers its first version. This view asks each time, or reports the version of a later day. */
export function withVersion(cluster: Cluster, later?: string): Cluster {
  const { name, nodes, api, writeGate, journaledLocks } = cluster;
  const version = async (): Promise<NodeVersion> => {
    const { rabbitmq_version: rabbitmq = '', erlang_version: erlang = '' } = await getOverview(api, identityColumns);
    return { rabbitmq: later ?? rabbitmq, erlang };
  };
  return {
    name,
    nodes,
    api,
    writeGate,
    version,
    journaledLocks,
    target: () => cluster.target(),
    answering: () => cluster.answering(),
    members: () => cluster.members(),
    named: (names) => cluster.named(names),
    close: () => cluster.close(),
  };
}
