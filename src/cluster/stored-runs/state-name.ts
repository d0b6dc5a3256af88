/** The states of each node, in order. A restart has no `install` and needs no `backup`. */
export const nodeStates = [
  'gate',
  'hook-before',
  'await-quorum',
  'await-mirrors',
  'move-leaders',
  'drain',
  'verify-drain',
  'stop',
  'prove-down',
  'backup',
  'install',
  'start',
  'await-boot',
  'await-rejoin',
  'compare-plugins',
  'await-catchup',
  'hook-after',
  'soak',
] as const;

/** Additional states of a restart that changes the machine. */
export const restartStates = ['hook-stopped', 'put-settings', 'reboot', 'watch-alarms', 'put-back'] as const;

/** Additional states of a joining or leaving node. */
export const membershipStates = [
  'host-names',
  'configure',
  'create-login',
  'sync-cookie',
  'reset',
  'join',
  'start-app',
  'grow',
  'await-sync',
  'shrink',
  'stop-app',
  'leave',
  'forget',
  'set-aside',
  'stand-alone',
] as const;

/** The additional state of a node in a cold backup. */
export const backupStates = ['download'] as const;

/** States of a node that is restored from a backup. */
export const restoreStates = ['import', 'put-files', 'put-data'] as const;

/** States of a migration to quorum queues. */
export const migrationStates = [
  'prepare',
  'lock-out',
  'move-out',
  'replace',
  'move-in',
  'let-in',
  'clean-up',
  'copy',
  'federate',
] as const;

/** States of an upgrade in several hops. The limit of `hop`, `restart` and `migrate` is that of their checks. */
const wayStates = ['hop', 'restart', 'shovel-plugin', 'relaxed-check', 'migrate', 'policies'] as const;

/** States of the whole cluster. Most occur once, before the first node or after the last. */
export const clusterStates = [
  ...migrationStates,
  ...wayStates,
  'stage',
  'trial',
  'prepare-machines',
  'export',
  'keep-defaults',
  'block-publish',
  'await-empty',
  'remember',
  'start-all',
  'flags',
  'rebalance',
  'name',
  'import',
  'admin',
  'declare-shards',
  'declare-exchange',
  'bind-shards',
  'delete-exchange',
  'await-empty-shards',
  'delete-shards',
  'move',
  'copy-definitions',
  'hook-switch',
  'last-messages',
  'move-back',
  'manifest',
  'watch-clients',
  'verify',
  'release',
  'guest',
] as const;

export type NodeState =
  | (typeof backupStates)[number]
  | (typeof nodeStates)[number]
  | (typeof restartStates)[number]
  | (typeof membershipStates)[number]
  | (typeof restoreStates)[number];
export type ClusterState = (typeof clusterStates)[number];
export type StateName = NodeState | ClusterState;

/** Seconds. */
export const defaultTimeouts: Readonly<Record<StateName, number>> = {
  gate: 120,
  'hook-before': 600,
  'await-quorum': 600,
  'await-mirrors': 3600,
  'move-leaders': 300,
  drain: 600,
  'verify-drain': 120,
  stop: 600,
  'prove-down': 60,
  backup: 7200,
  download: 600,
  install: 900,
  start: 3600,
  'await-boot': 900,
  'await-rejoin': 300,
  'compare-plugins': 60,
  'await-catchup': 1800,
  'hook-after': 600,
  soak: 0,
  'hook-stopped': 3600,
  'put-settings': 60,
  reboot: 1200,
  'watch-alarms': 30,
  'put-back': 600,
  'prepare-machines': 600,
  'host-names': 300,
  configure: 600,
  'create-login': 120,
  'sync-cookie': 600,
  reset: 300,
  join: 600,
  'start-app': 900,
  grow: 1800,
  'await-sync': 3600,
  shrink: 1800,
  'stop-app': 300,
  leave: 600,
  forget: 300,
  'set-aside': 7200,
  'stand-alone': 1800,
  import: 600,
  'put-files': 300,
  'put-data': 7200,
  prepare: 60,
  'lock-out': 120,
  'move-out': 300,
  replace: 120,
  'move-in': 300,
  'let-in': 120,
  'clean-up': 60,
  copy: 60,
  federate: 60,
  hop: 600,
  restart: 600,
  'shovel-plugin': 300,
  'relaxed-check': 120,
  migrate: 600,
  policies: 60,
  stage: 1800,
  trial: 900,
  export: 600,
  'keep-defaults': 120,
  'block-publish': 120,
  'await-empty': 600,
  remember: 60,
  'start-all': 120,
  flags: 600,
  rebalance: 600,
  name: 60,
  admin: 60,
  'declare-shards': 60,
  'declare-exchange': 60,
  'bind-shards': 60,
  'delete-exchange': 60,
  'await-empty-shards': 600,
  'delete-shards': 60,
  move: 60,
  'copy-definitions': 120,
  'hook-switch': 600,
  'last-messages': 120,
  'move-back': 120,
  manifest: 7200,
  'watch-clients': 60,
  verify: 300,
  release: 60,
  guest: 60,
};

/** The states of a migration in place, and of a change. */
export const inPlaceStates = ['prepare', 'lock-out', 'move-out', 'replace', 'move-in', 'let-in', 'clean-up'] as const;
