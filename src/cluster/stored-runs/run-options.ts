import type { CommandTemplates } from '../../machines/packages/command.ts';
import type { PackageSystemName } from '../../machines/packages/package-systems.ts';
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

/** A user-supplied program that runs before or after each node's turn. */
export interface Hook {
  readonly argv: readonly string[];
  readonly where: 'local' | 'node';
}

/** The run with `--via` that started this run, and the number of its step, from 1. */
export interface PartOf {
  readonly run: string;
  readonly step: number;
}

/** How a conversion to quorum queues differs from the default. */
export interface ConversionChoices {
  readonly defaultQueueType?: 'classic' | 'quorum' | undefined;
  /** A number, or `default` for that of the broker. */
  readonly deliveryLimit?: string | undefined;
  /** `VHOST=TYPE`. These outrank `defaultQueueType`. */
  readonly vhostQueueTypes?: readonly string[] | undefined;
  readonly deadLetterStrategy?: string | undefined;
}

/** Sorts the words of `--default-queue-type`, each of which is `TYPE` or `VHOST=TYPE`. */
export function splitQueueTypes(given: string | readonly string[] = []): ConversionChoices {
  const words = [given].flat();
  const named = words.filter((word) => word.includes('='));
  return {
    defaultQueueType: words.findLast((word) => word === 'classic' || word === 'quorum'),
    ...(named.length > 0 && { vhostQueueTypes: named }),
  };
}

export const vhostOfQueueType = (word: string): string => word.slice(0, word.lastIndexOf('='));

/** Returns the default queue type that the operator has chosen for a virtual host, if any. */
export function queueTypeFor({ defaultQueueType, vhostQueueTypes = [] }: ConversionChoices, vhost: string) {
  const own = vhostQueueTypes.findLast((word) => vhostOfQueueType(word) === vhost);
  return splitQueueTypes(own?.slice(vhost.length + 1)).defaultQueueType ?? defaultQueueType;
}

/**
 * The options that shared checks and steps read. An operation extends them in its own `options.ts`, with optional fields,
 * because a stored plan may be older. The cluster stores all options but the programs, so no other may hold a secret.
 */
export interface RunOptions {
  readonly kind: RunKind;
  /** `4.0.9` or `4.0.9-1`; none for a restart, or if only Erlang is upgraded. */
  readonly target?: string;
  /** The Erlang for an upgrade or a new cluster: `27`, `27.3.4` or a package version. */
  readonly erlang?: string;
  /** The versions on the way to `target`. `auto`: the newest package of each series that the way needs. */
  readonly via?: 'auto' | readonly string[];
  /** Convert the mirrored queues before the hop to 4.x. */
  readonly migrateQueues?: boolean;
  /** Only in a plan that is not run: it shows everything, or measures the speed of conversions. */
  readonly details?: true;
  readonly measure?: true;
  readonly conversion?: ConversionChoices;
  /** A regular expression for the names of the queues that it leaves classic. */
  readonly keepClassic?: string;
  readonly partOf?: PartOf;
  /** Node names. Default: all members. */
  readonly nodes?: readonly string[];
  /** Ask for confirmation after this many nodes. */
  readonly canary?: number;
  /** Seconds. */
  readonly soak: number;
  readonly hookBefore?: Hook;
  readonly hookAfter?: Hook;
  /** Points the applications at the target of `move-vhost`. */
  readonly hookSwitch?: Hook;
  /** How many hosts download at a time. */
  readonly parallelStage: number;
  /** Boot the target version in isolation before the first turn. Plans stored without this field have no trial. */
  readonly trial?: boolean;
  /** With --all-at-once: block publishers and wait for empty queues before the outage. */
  readonly drainQueues?: boolean;
  /** Seconds by state, where they differ from the defaults. */
  readonly timeouts: Readonly<Partial<Record<StateName, number>>>;
  readonly packages: 'auto' | PackageSystemName | 'command';
  readonly commands?: CommandTemplates;
  /** The commands are those of the containers' engine and of Compose: `packages` is `command`, without `commands`. */
  readonly byEngine?: true;
  /** Leave the package on hold after the run. */
  readonly hold: boolean;
  /** Local directory for the definitions exported before the run and, with `coldBackup`, each node's data directory. */
  readonly backupDir?: string;
  readonly coldBackup: boolean;
  /** Include the Erlang cookie and private keys in a backup. */
  readonly withSecrets?: boolean;
  readonly overrides: readonly Override[];
  readonly featureFlags: 'ask' | 'enable' | 'leave';
  /** The run began with --yes, which also answers its question about the stable feature flags. */
  readonly yes?: true;
  /** Synchronise mirrors (before 4.0) that are not already synchronising. Their queues are blocked meanwhile. */
  readonly syncMirrors?: boolean;
  /** The absolute path of a local file of settings. Its content is never stored with a run. */
  readonly put?: string;
  /** Leave the connections of the consumers open that the stop of a node has cancelled. */
  readonly keepConnections?: boolean;
  /** Give a node that joins the Erlang cookie of the cluster. */
  readonly syncCookie?: boolean;
  /** Install RabbitMQ on the nodes that are not members. */
  readonly install?: boolean;
  /** The version for the first node of a new cluster. Default: the one that apt prefers. */
  readonly installVersion?: string;
  /** Join as a RAM node. */
  readonly ram?: boolean;
  /** Also enable khepri_db, which is irreversible. */
  readonly khepri: boolean;
}

/** The options of a command line that gives none. */
export const defaultOptions = {
  soak: 0,
  parallelStage: 5,
  timeouts: {},
  packages: 'auto',
  hold: false,
  coldBackup: false,
  overrides: [],
  featureFlags: 'ask',
  khepri: false,
} as const satisfies Omit<RunOptions, 'kind'>;

/** Returns the node that `replace-node` replaces. It may be down or drained before its turn. */
export const replacedNode = ({ kind, nodes = [] }: RunOptions): string | undefined =>
  kind === 'replace-node' ? nodes[0] : undefined;

/** True if the run upgrades Erlang and keeps each node's RabbitMQ package. */
export const isErlangOnly = ({ kind, target, erlang }: RunOptions): boolean =>
  isUpgrade(kind) && target === undefined && erlang !== undefined;
