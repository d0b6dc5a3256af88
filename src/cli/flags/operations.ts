import { flag, oneOf, option, rabbitctlOnly, versionOption, words } from './input.js';
import { rollingArguments, rollingFlags } from './rolling.js';

/** `drain-node NODE`, `drain-node plan NODE`, `drain-node status`. */
export const nodeArguments = {
  node: words('the node; or plan NODE; or status, resume, abort, history [RUN]'),
} as const;

const { nodes: _, canary: __, ...singleNodeFlags } = rollingFlags;

/** Options of `restart-node`: those of a rolling restart, except the multi-node ones. */
export const restartNodeFlags = singleNodeFlags;

/** Options of every operation on one node. */
const nodeFlags = {
  'state-timeout': rollingFlags['state-timeout'],
  'take-over': rollingFlags['take-over'],
  'detailed-exit-codes': rollingFlags['detailed-exit-codes'],
  'allow-unreached-node': rollingFlags['allow-unreached-node'],
  'allow-missing-queues': rollingFlags['allow-missing-queues'],
} as const;

/** Custom commands to stop and start a broker when the method cannot be detected, such as for a container's main process. */
export const customCommandFlags = {
  'stop-command': rollingFlags['stop-command'],
  'start-command': rollingFlags['start-command'],
  'version-command': rollingFlags['version-command'],
  'commands-on': rollingFlags['commands-on'],
} as const;

const syncCookie = rabbitctlOnly(flag("copy the cluster's Erlang cookie to the joining node and restart it"));

const joinFlags = {
  'allow-data-loss': rabbitctlOnly(flag('continue even if queues on the node will be deleted')),
  'allow-version-skew': rabbitctlOnly(flag('continue even if the node runs a different RabbitMQ series')),
  ...nodeFlags,
  ...customCommandFlags,
} as const;

/** Options of `add-node`. */
export const addNodeFlags = {
  install: rabbitctlOnly(flag("set up a bare Debian machine with the members' packages and settings; adds replicas")),
  ram: rabbitctlOnly(flag('join as a RAM node (before RabbitMQ 4.3, without Khepri)')),
  'sync-cookie': syncCookie,
  'with-replicas': rabbitctlOnly(
    flag('give the node a replica of each quorum queue and stream; a terminal prompts for this'),
  ),
  ...joinFlags,
} as const;

/** Options of `create-cluster`. */
export const createClusterFlags = {
  install: rabbitctlOnly(flag('install RabbitMQ on bare Debian machines, and create the user that you log in with')),
  'install-version': rabbitctlOnly(
    versionOption('RabbitMQ or package version for --install; default: the choice of apt'),
  ),
  erlang: rabbitctlOnly(versionOption('Erlang version for --install, such as 27; default: one that RabbitMQ supports')),
  'sync-cookie': syncCookie,
  name: rabbitctlOnly(option('name of the new cluster')),
  definitions: rabbitctlOnly(option('local definitions file to import')),
  admin: rabbitctlOnly(
    option('administrator to create; the password is read from a prompt or the first line of stdin'),
  ),
  'admin-password-file': rabbitctlOnly(option('local file with the administrator password')),
  guest: rabbitctlOnly(oneOf('what to do with the user guest', ['keep', 'delete', 'change-password'], 'keep')),
  'guest-password-file': rabbitctlOnly(option("local file with guest's new password; prompts if omitted")),
  ...joinFlags,
} as const;

/** `create-cluster NODE NODE`, `create-cluster status`. */
export const clusterArguments = {
  node: words('the nodes (the others join the first); or plan NODE…; or status, resume, abort, history [RUN]'),
} as const;

/** Options of `remove-node`. */
export const removeNodeFlags = {
  ...nodeFlags,
  'allow-queue-loss': rabbitctlOnly(flag('continue even if queues hosted only on this node will be lost')),
  'allow-unreached-node': rabbitctlOnly(flag('continue even if the node is unreachable and may still be running')),
  'allow-missing-queues': rollingFlags['allow-missing-queues'],
  ...customCommandFlags,
} as const;

/** Options of `repair-node`. */
export const repairNodeFlags = {
  'allow-lost-changes': rabbitctlOnly(
    flag("continue even if the changes on the node's side of a partition will be lost"),
  ),
  'allow-data-loss': rabbitctlOnly(flag('continue even if the data that is moved aside has queues of its own')),
  'allow-queue-loss': removeNodeFlags['allow-queue-loss'],
  'allow-version-skew': joinFlags['allow-version-skew'],
  'sync-cookie': syncCookie,
  ...nodeFlags,
} as const;

/** `replace-node OLD NEW`, `replace-node plan OLD NEW`, `replace-node status`. */
export const replaceArguments = {
  node: words('the old node and the new one; or plan OLD NEW; or status, resume, abort, history [RUN]'),
} as const;

/** Options of `replace-node`. */
export const replaceNodeFlags = {
  'sync-cookie': syncCookie,
  ...joinFlags,
  ...removeNodeFlags,
} as const;

export const shardedQueueArguments = {
  name: words('name of the sharded queue; or plan NAME; or status, resume, abort, history [RUN]'),
} as const;

export const shardedQueueFlags = {
  'state-timeout': {
    ...rollingFlags['state-timeout'],
    description: 'timeouts in seconds per state: await-empty-shards=3600',
  },
  'take-over': rollingFlags['take-over'],
  'detailed-exit-codes': rollingFlags['detailed-exit-codes'],
} as const;

/** Options of `drain-node`. */
export const drainNodeFlags = {
  'allow-unavailable-queues': rollingFlags['allow-unavailable-queues'],
  'allow-low-capacity': rollingFlags['allow-low-capacity'],
  ...nodeFlags,
} as const;

/** `stop-cluster [plan|run|status|resume|abort|history] [RUN]`. */
export const stopArguments = rollingArguments;

/** Options of `stop-cluster`. */
export const stopFlags = {
  'state-timeout': rollingFlags['state-timeout'],
  'take-over': rollingFlags['take-over'],
  'detailed-exit-codes': rollingFlags['detailed-exit-codes'],
  ...customCommandFlags,
  'backup-dir': rabbitctlOnly(rollingFlags['backup-dir']),
  'allow-unreached-node': rollingFlags['allow-unreached-node'],
  'allow-missing-queues': rollingFlags['allow-missing-queues'],
} as const;

const { 'backup-dir': _backupDir, ...flagsWithoutBackup } = stopFlags;

/** Options of `start-cluster`. */
export const startFlags = {
  ...flagsWithoutBackup,
  'allow-unreached-node': rabbitctlOnly(flag('start the other nodes even if a machine is unreachable')),
  'allow-missing-queues': rollingFlags['allow-missing-queues'],
} as const;

const moveFlags = {
  'state-timeout': rollingFlags['state-timeout'],
  'allow-missing-messages': rabbitctlOnly(
    flag('continue even if messages expire, or exceed a length limit, while they move'),
  ),
} as const;

/** Options of `migrate-queues run` and `finish`. */
export const migrationFlags = {
  ...moveFlags,
  'allow-small-disk': rollingFlags['allow-small-disk'],
  'allow-low-capacity': rabbitctlOnly(flag('continue even if the messages may not fit into memory')),
  'detailed-exit-codes': rollingFlags['detailed-exit-codes'],
} as const;

/** Options of `migrate-queues resume` and `abort`. */
export const openMigrationFlags = { ...moveFlags, 'take-over': rollingFlags['take-over'] } as const;

/** `backup DIRECTORY`, `backup plan DIRECTORY`, `backup status`. */
export const backupArguments = {
  directory: words('a new local directory; or plan DIRECTORY; or status, resume, abort, history [RUN]'),
} as const;

const { 'backup-dir': _directory, 'cold-backup': _cold, ...coldBackupFlags } = restartNodeFlags;

/** Options of `backup`. With --cold, the options for restarting a node also apply. */
export const backupFlags = {
  cold: rabbitctlOnly(flag('include the data directories: stop, copy and start one node at a time')),
  'with-secrets': rabbitctlOnly(flag('include private keys and the Erlang cookie')),
  ...coldBackupFlags,
} as const;

/** `restore DIRECTORY`, `restore plan DIRECTORY`, `restore status`. */
export const restoreArguments = {
  directory: words('the backup directory; or plan DIRECTORY; or status, resume, abort, history [RUN]'),
} as const;

/** Options of `restore`. */
export const restoreFlags = {
  definitions: rabbitctlOnly(flag('import the definitions into a running cluster')),
  configuration: rabbitctlOnly(flag("write each node's configuration files; they apply at its next start")),
  data: rabbitctlOnly(flag("restore each node's data while all nodes are stopped")),
  nodes: rollingFlags.nodes,
  'allow-version-skew': rabbitctlOnly(flag('write configuration even if a node runs a different RabbitMQ series')),
  ...nodeFlags,
} as const;
