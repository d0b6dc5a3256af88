/** The kind of a run, as stored in the journal and the lock. Equals the command name, except for upgrades and `restart`. */
export type RunKind =
  | 'upgrade'
  | 'upgrade-all-at-once'
  | 'upgrade-via'
  | 'restart'
  | 'backup'
  | 'restore'
  | 'migrate-queues'
  | 'change-queue'
  | 'move-messages'
  | 'move-vhost'
  | NodeKind
  | StopKind
  | ShardingKind;

export type ShardingKind = 'declare-sharded-queue' | 'delete-sharded-queue';

/** Kinds that act on the nodes named on the command line. */
export type NodeKind =
  'restart-node' | 'drain-node' | 'add-node' | 'remove-node' | 'replace-node' | 'repair-node' | 'create-cluster';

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
  'change-queue': 'change-queue',
  'move-messages': 'move-messages',
  'move-vhost': 'move-vhost',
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

/** The name of a kind in titles. */
export const titleOfKind = (kind: RunKind): string =>
  `${commandOf[kind] ?? kind}${kind === 'upgrade-all-at-once' ? ' --all-at-once' : ''}`;

/** `rolling-upgrade of prod to 4.0.9-1`, `… to 4.2.5 with Erlang 27`, `… to Erlang 27`. */
export function runTitle(run: {
  kind: RunKind;
  cluster: string;
  target?: string | undefined;
  erlang?: string | undefined;
}): string {
  const goal = [run.target, commandOf[run.kind] === commandOf.upgrade && run.erlang && `Erlang ${run.erlang}`]
    .filter(Boolean)
    .join(' with ');
  return `${titleOfKind(run.kind)} of ${run.cluster}${goal && ` to ${goal}`}`;
}

/** Whether nodes may join or leave in this kind of run. */
export const changesMembers = (kind: RunKind): boolean =>
  ['add-node', 'remove-node', 'replace-node', 'repair-node', 'create-cluster'].includes(kind);

/** Whether the cluster may be stopped before, during or after the run. */
export const mayBeStopped = (kind: RunKind): kind is StopKind => kind === 'stop-cluster' || kind === 'start-cluster';

/** Whether any member may be down because of the run. */
export const stopsCluster = (kind: RunKind): boolean =>
  mayBeStopped(kind) || kind === 'upgrade-all-at-once' || kind === 'restore';

/** Whether no node runs once the run is done. */
export const endsStopped = (kind: RunKind): boolean => kind === 'stop-cluster';

/** Whether the first node on the command line may have failed before the run, which then deals with it. */
export const takesFailedNode = (kind: RunKind): boolean =>
  ['repair-node', 'remove-node', 'replace-node'].includes(kind);

/** Whether the run works only on queues, and stops no node. */
export const stopsNoNode = (kind: RunKind): boolean =>
  replacesQueues(kind) ||
  ['move-messages', 'move-vhost', 'declare-sharded-queue', 'delete-sharded-queue'].includes(kind);

/** Whether the run installs another version, node by node or with one outage. */
export const isUpgrade = (kind: RunKind): kind is 'upgrade' | 'upgrade-all-at-once' =>
  kind === 'upgrade' || kind === 'upgrade-all-at-once';

/** True if such a run needs nothing from a container while it is stopped. */
export const worksByEngine = (kind: RunKind): boolean => ['upgrade', 'restart', 'restart-node'].includes(kind);

/** Whether such a run may stop the node that stores its lock. Other runs have a lock on the machines then, or need none. */
export const mayStopLockNode = (kind: RunKind): boolean =>
  ['upgrade', 'upgrade-via', 'restart', 'restart-node', 'backup'].includes(kind);

/** Whether the run keeps the clients of one virtual host out, and has a record that outlives its lock. */
export const replacesQueues = (kind: string | undefined): boolean =>
  kind === 'migrate-queues' || kind === 'change-queue';

/** Whether the run consists of other runs. */
export const hasParts = (kind: RunKind): boolean => kind === 'upgrade-via';

/** Whether the command's actions are commands of their own, so that no option may precede them. */
export const hasSubcommands = (command: string): boolean => command === 'migrate-queues';
