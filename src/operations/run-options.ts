import type { CommandTemplates } from '../ssh/packages/command-templates.js';
import type { RunKind } from './run-kind.js';
import type { StateName } from './state-name.js';

/** Blockers that the operator may override. Each has an `--allow-…` option and is written to the journal. */
export const overrides = {
  'unsupported-path': 'go on although RabbitMQ does not support this hop',
  'unsupported-erlang': 'go on although RabbitMQ does not support that Erlang',
  'flags-off': 'go on although feature flags are off that the target wants on',
  'config-blockers': 'go on although settings or plugins are known to stop the target',
  'unavailable-queues': 'go on although queues that have too few replicas will not be available for a while',
  'deprecated-features': 'go on although features are in use that the target denies',
  'no-way-back': 'go on although the data of nodes cannot be kept for a way back',
  'small-disk': 'go on although the disk is said to be too small',
  'low-capacity': 'go on although the other nodes may be too small for the load',
  'node-cleanup': 'go on although peer discovery may remove a stopped node',
  'ram-nodes': 'go on although the cluster has RAM nodes',
  'data-loss': 'go on although queues of the node that joins are deleted',
  'queue-loss': 'go on although queues are lost that are on the leaving node alone',
  'unreached-node': 'go on although nobody can tell whether the node still runs',
  'version-skew': 'go on although a node runs another series of RabbitMQ than it should',
  'missing-queues': 'go on although queues are gone that were there before the run',
} as const;

export type Override = keyof typeof overrides;

/** A user-supplied program that runs before or after each node's turn. */
export interface Hook {
  readonly argv: readonly string[];
  readonly where: 'local' | 'node';
}

/** A part of a backup. */
export type RestorePart = 'definitions' | 'configuration' | 'data';

/** The options of a run. The journal and the lock store them, so that a resumed run uses the same. Contains no secrets. */
export interface RunOptions {
  readonly kind: RunKind;
  /** `4.0.9` or `4.0.9-1`; none for a restart. */
  readonly target?: string;
  /** Node names. Default: all members. */
  readonly nodes?: readonly string[];
  /** Ask for confirmation after this many nodes. */
  readonly canary?: number;
  /** Seconds. */
  readonly soak: number;
  readonly hookBefore?: Hook;
  readonly hookAfter?: Hook;
  /** How many hosts download at a time. */
  readonly parallelStage: number;
  /** Seconds by state, where they differ from the defaults. */
  readonly timeouts: Readonly<Partial<Record<StateName, number>>>;
  readonly packages: 'auto' | 'apt' | 'dnf' | 'command';
  readonly commands?: CommandTemplates;
  /** Leave the package on hold after the run. */
  readonly hold: boolean;
  /** Local directory for the definitions exported before the run and, with `coldBackup`, each node's data directory. */
  readonly backupDir?: string;
  readonly coldBackup: boolean;
  /** Include the Erlang cookie and private keys in a backup. */
  readonly withSecrets?: boolean;
  /** The parts to restore from `backupDir`. */
  readonly restores?: readonly RestorePart[];
  readonly overrides: readonly Override[];
  readonly featureFlags: 'ask' | 'enable' | 'leave';
  /** Name of the new cluster. */
  readonly clusterName?: string;
  /** Local definitions file to import into the new cluster. */
  readonly definitions?: string;
  /** Administrator to create in the new cluster. The password comes from a file or a prompt, never from an option. */
  readonly admin?: string;
  readonly adminPasswordFile?: string;
  /** What to do with the user guest. */
  readonly guest?: 'keep' | 'delete' | 'change-password';
  readonly guestPasswordFile?: string;
  /** Synchronise mirrors (before 4.0) that are not already synchronising. Their queues are blocked meanwhile. */
  readonly syncMirrors?: boolean;
  /** Give a node that joins the Erlang cookie of the cluster. */
  readonly syncCookie?: boolean;
  /** Give a node that joins a replica of each quorum queue and stream. */
  readonly withReplicas?: boolean;
  /** Also enable khepri_db, which is irreversible. */
  readonly khepri: boolean;
}

/** Returns the node that `replace-node` replaces. It may be down or drained before its turn. */
export const replacedNode = ({ kind, nodes = [] }: RunOptions): string | undefined =>
  kind === 'replace-node' ? nodes[0] : undefined;
