import type { defaultOptions } from '../../run-options/shared.ts';
import type { DeclaredOptions } from '../../run-options/tables.ts';
import { isUpgrade, type RunKind } from './run-kind.ts';
import type { StateName } from './state-name.ts';

/** Blockers that the operator may override. Each has an `--allow-…` option and is written to the journal. */
export const overrides = {
  'unsupported-path': 'continue even if RabbitMQ does not support this upgrade path',
  'unknown-series':
    'continue even if rabbitctl does not know the release series of the target, or was never tested with it',
  'unsupported-erlang': 'continue even if RabbitMQ does not support the Erlang version',
  'flags-off': 'continue even if feature flags that the target requires are disabled',
  'config-blockers': 'continue even if settings or plugins are known to break the target version',
  'boot-definitions': 'continue even if the definitions that nodes import at boot stop a node or refuse clients',
  'retained-loss': "continue even if khepri_db deletes MQTT's retained messages",
  'failed-trial': 'continue even if the trial boot fails',
  'unavailable-queues': 'continue even if queues with too few replicas will be temporarily unavailable',
  'deprecated-features': 'continue even if deprecated features are in use that the next boot denies',
  'no-way-back': 'continue even if node data or the installed packages cannot be kept for a rollback',
  'small-disk': 'continue even if the disk appears to be too small',
  'low-capacity': 'continue even if the other nodes may be too small for the load',
  'node-cleanup': 'continue even if peer discovery may remove a stopped node',
  'queued-messages': 'continue even if messages remain in the queues',
  'ram-nodes': 'continue even if the cluster has RAM nodes',
  'data-loss': 'continue even if queues on the joining node will be lost',
  'lost-changes': 'continue even if the changes on one side of a partition will be lost',
  'lost-majority': 'continue even if messages and changes that exist only on the lost nodes will be lost',
  'old-cookie': 'continue even if the survivor keeps its Erlang cookie, so that the lost nodes can harm it',
  'queue-loss': 'continue even if queues that exist only on the leaving node will be lost',
  'message-loss': 'continue even if messages will be deleted',
  'dead-letter-loss': 'continue even if dead letters that are on their way may be dropped',
  'unreached-node': 'continue even if the node is unreachable and may still be running',
  'version-skew': 'continue even if a node runs a different RabbitMQ series than expected',
  'refused-clients': 'continue even if the nodes refuse clients or their declarations',
  'silent-clients': 'continue even if messages that flowed steadily do not flow again after a step',
  'lost-consumers': 'continue even if the stop of a node leaves a queue without a consumer',
  'federation-loss': 'continue even if federated exchanges lose messages when their links end',
  'lost-plugins': 'continue even if a node comes back without a plugin or a listener',
  'missing-queues': 'continue even if queues that existed before the run are missing',
  'missing-files': 'continue even if a machine lacks files that the restored settings need',
  'oversized-messages': 'continue even if a queue could hold a message above max_message_size, which would be lost',
  shortfall: 'with resume: accept that messages are missing in the queues that the pause named',
  'moved-keys': 'continue even if a consistent-hash exchange will send keys to other queues',
  'lost-replicas': 'continue even if mirrored queues will have no replica',
  'other-users': 'continue even if the target has users of the same name, which keep their passwords',
  'target-clients': 'continue even if clients use the virtual host on the target already; the move disconnects them',
  'target-changes': 'continue even if copied policies, bindings or limits change what the target has of its own',
  'withheld-messages': 'continue even if delayed messages or waiting dead letters stay on the source',
  'stopped-links': 'continue even if shovels and upstreams of other virtual hosts will stop',
  'reset-subscriptions': 'continue even if the subscriptions of MQTT 5 sessions get the default options',
} as const;

export type Override = keyof typeof overrides;

/** The overrides of one operation, each with its help text. */
export type DeclaredOverrides = Readonly<Partial<Record<Override, string>>>;

/** Declares overrides with their usual texts. */
export const allowing = (...names: readonly Override[]): DeclaredOverrides =>
  Object.fromEntries(names.map((name) => [name, overrides[name]]));

/** The overrides of every operation that works on nodes. */
export const nodeOverrides: DeclaredOverrides = {
  'unreached-node': 'with abort: skip a node that is unreachable or cannot be checked',
  'missing-queues': 'finish even if queues have disappeared during the run',
};

/** The overrides of every operation that drains or stops a member. */
export const stopOverrides: DeclaredOverrides = {
  'message-loss': 'continue even if the drain or stop of a node deletes waiting messages',
  ...allowing('dead-letter-loss', 'federation-loss'),
};

/** The run with `--via` that started this run, and the number of its step, from 1. */
export interface PartOf {
  readonly run: string;
  readonly step: number;
}

/** The options that a plan stores: those that `src/run-options/` declares, and what every run has. */
export interface RunOptions extends Omit<DeclaredOptions, Defaulted>, Required<Pick<DeclaredOptions, Defaulted>> {
  readonly kind: RunKind;
  readonly partOf?: PartOf;
  /** Seconds by state, where they differ from the defaults. */
  readonly timeouts: Readonly<Partial<Record<StateName, number>>>;
  readonly overrides: readonly Override[];
  /** The run began with --yes, which also answers its question about the stable feature flags. */
  readonly yes?: true;
}

type Defaulted = keyof typeof defaultOptions & keyof DeclaredOptions;

/** Returns the node that `replace-node` replaces. It may be down or drained before its turn. */
export const replacedNode = ({ kind, nodes = [] }: RunOptions): string | undefined =>
  kind === 'replace-node' ? nodes[0] : undefined;

/** True if the run upgrades Erlang and keeps each node's RabbitMQ package. */
export const isErlangOnly = ({ kind, target, erlang }: RunOptions): boolean =>
  isUpgrade(kind) && target === undefined && erlang !== undefined;
