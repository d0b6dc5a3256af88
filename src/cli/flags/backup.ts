import { flag, rabbitctlOnly, words } from './input.js';
import { nodeFlags, restartNodeFlags } from './operations.js';
import { rollingFlags } from './rolling.js';

/** `backup DIRECTORY`, `backup plan DIRECTORY`, `backup status`. */
export const backupArguments = {
  directory: words('a new local directory; or plan DIRECTORY; or status, resume, abort, history [RUN]'),
} as const;

const { 'backup-dir': _, 'cold-backup': __, ...coldBackupFlags } = restartNodeFlags;

/** Options of `backup`. With --cold, the options for restarting a node also apply. */
export const backupFlags = {
  cold: rabbitctlOnly(flag('include the data directories: stop, copy and start one node at a time')),
  'with-secrets': rabbitctlOnly(flag('include private keys and, with --cold, the Erlang cookie')),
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
