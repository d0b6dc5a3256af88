/** The kind of a run, as stored in the journal and the lock. Equals the command name, except for upgrades and `restart`. */
export type RunKind =
  | 'upgrade'
  | 'upgrade-all-at-once'
  | 'upgrade-via'
  | 'restart'
  | 'backup'
  | 'restore'
  | 'migrate-queues'
  | 'move-messages'
  | NodeKind
  | StopKind
  | ShardingKind;

export type ShardingKind = 'declare-sharded-queue' | 'delete-sharded-queue';

/** Kinds that act on the nodes named on the command line. */
export type NodeKind =
  | 'restart-node'
  | 'drain-node'
  | 'add-node'
  | 'remove-node'
  | 'replace-node'
  | 'repair-node'
  | 'create-cluster';

/** Kinds that act on a whole cluster that may be stopped, with no node to query and no lock. */
export type StopKind = 'stop-cluster' | 'start-cluster';

/** The command name for each kind. */
export const commandOf: Readonly<Record<RunKind, string>> = {
  upgrade: 'rolling-upgrade',
  'upgrade-all-at-once': 'rolling-upgrade',
  'upgrade-via': 'rolling-upgrade',
  restart: 'rolling-restart',
  backup: 'backup',
  restore: 'restore',
  'migrate-queues': 'migrate-queues',
  'move-messages': 'move-messages',
  'restart-node': 'restart-node',
  'declare-sharded-queue': 'declare-sharded-queue',
  'delete-sharded-queue': 'delete-sharded-queue',
  'drain-node': 'drain-node',
  'add-node': 'add-node',
  'remove-node': 'remove-node',
  'replace-node': 'replace-node',
  'repair-node': 'repair-node',
  'create-cluster': 'create-cluster',
  'stop-cluster': 'stop-cluster',
  'start-cluster': 'start-cluster',
};

/** Whether the command names one node. */
export const targetsOneNode = (kind: RunKind): boolean =>
  ['restart-node', 'drain-node', 'add-node', 'remove-node', 'repair-node'].includes(kind);

/** Whether nodes may join or leave in this kind of run. */
export const changesMembers = (kind: RunKind): boolean =>
  ['add-node', 'remove-node', 'replace-node', 'repair-node', 'create-cluster'].includes(kind);

/** Whether the cluster may be stopped before, during or after the run. */
export const mayBeStopped = (kind: RunKind): kind is StopKind => kind === 'stop-cluster' || kind === 'start-cluster';

/** Whether the run installs another version, node by node or with one outage. */
export const isUpgrade = (kind: RunKind): boolean => kind === 'upgrade' || kind === 'upgrade-all-at-once';

/** Whether members are drained or stopped during this kind of run. */
export const takesMembersOut = (kind: RunKind): boolean =>
  isUpgrade(kind) ||
  mayBeStopped(kind) ||
  ['restart', 'backup', 'restart-node', 'drain-node', 'remove-node', 'replace-node'].includes(kind);
