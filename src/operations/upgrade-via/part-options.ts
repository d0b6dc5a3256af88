import { getOverview, identityColumns } from '../../api/overview.js';
import type { Verdict } from '../../checks/preflight/verdict.js';
import type { Cluster, NodeVersion } from '../../cluster/cluster.js';
import type { LockRecord } from '../../cluster/runs/lock-record.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import type { ClusterState } from '../../cluster/runs/state-name.js';
import type { Engine } from '../../runs/engine/engine.js';
import type { Abort } from '../../runs/engine/procedure.js';
import { defaultOperationFlags, runOptionsOf } from '../../runs/options/operation-flags.js';
import type { RunResult } from '../../runs/records/event.js';
import type { Plan } from '../../runs/records/plan.js';
import type { Hop } from '../../runs/records/way.js';

/** What the runner does for the hops and migrations of a way. `whole` is the engine of the way. */
export interface PartRuns {
  /** Checks, prints and executes a run without asking. Throws Locked, and the errors of its survey. */
  startPart(whole: Engine, part: NewPart): Promise<RunResult>;
  /** Continues the run that has the lock. One that died before it stored its plan ends as `aborted`. */
  resumePart(whole: Engine, held: LockRecord, cluster: Cluster): Promise<RunResult>;
  planPartAbort(whole: Engine, held: LockRecord, cluster: Cluster): Promise<Abort>;
}

export interface NewPart {
  readonly cluster: Cluster;
  readonly options: RunOptions;
  /** The state of the way, and the seconds for which it waits for blockers to pass. */
  readonly state: ClusterState;
  readonly timeout: number;
  /** Compares the plan of the part with what the operator has confirmed. */
  readonly compare?: (plan: Plan) => readonly Verdict[];
}

/** The options of a hop's run. Only the last hop may leave feature flags off. */
export function hopOptions(
  { erlang: _, ...way }: RunOptions,
  { target, wantedErlang, khepri }: Pick<Hop, 'target' | 'wantedErlang' | 'khepri'>,
  isLast: boolean,
): RunOptions {
  return {
    ...{ ...way, kind: 'upgrade', target, khepri, featureFlags: isLast ? way.featureFlags : 'enable' },
    ...(wantedErlang !== undefined && { erlang: wantedErlang }),
  };
}

/** The options of the run that converts one virtual host. */
export const migrationOptions = ({ timeouts, overrides }: RunOptions, vhost: string): RunOptions => ({
  ...runOptionsOf('migrate-queues', defaultOperationFlags),
  ...{ timeouts, overrides, migration: { vhost, mirrored: true } },
});

/** A cluster remembers its first version. This view asks each time, or reports the version of a later day. */
export function withVersion(cluster: Cluster, later?: string): Cluster {
  const { name, nodes, api } = cluster;
  const version = async (): Promise<NodeVersion> => {
    const { rabbitmq_version: rabbitmq = '', erlang_version: erlang = '' } = await getOverview(api, identityColumns);
    return { rabbitmq: later ?? rabbitmq, erlang };
  };
  return {
    ...{ name, nodes, api, version },
    target: () => cluster.target(),
    answering: () => cluster.answering(),
    members: () => cluster.members(),
    named: (names) => cluster.named(names),
    close: () => cluster.close(),
  };
}
