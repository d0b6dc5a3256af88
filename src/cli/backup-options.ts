import { flag, ours, words } from './input.js';
import { nodeFlags, restartNodeFlags } from './node-operation-options.js';
import { rollingFlags } from './rolling-options.js';

/** `backup DIRECTORY`, `backup plan DIRECTORY`, `backup status`. */
export const backupArguments = {
  directory: words('a new local directory; or plan DIRECTORY; or status, resume, abort, history [RUN]'),
} as const;

const { 'backup-dir': _, 'cold-backup': __, ...asForRestart } = restartNodeFlags;

/** Options of `backup`. With --cold, the options for restarting a node also apply. */
export const backupFlags = {
  cold: ours(flag('include the data directories: stop, copy and start one node at a time')),
  'with-secrets': ours(flag('include private keys and, with --cold, the Erlang cookie')),
  ...asForRestart,
} as const;

/** `restore DIRECTORY`, `restore plan DIRECTORY`, `restore status`. */
export const restoreArguments = {
  directory: words('the backup directory; or plan DIRECTORY; or status, resume, abort, history [RUN]'),
} as const;

/** Options of `restore`. */
export const restoreFlags = {
  definitions: ours(flag('import the definitions into a running cluster')),
  configuration: ours(flag("write each node's configuration files; they apply at its next start")),
  data: ours(flag("restore each node's data while all nodes are stopped")),
  nodes: rollingFlags.nodes,
  'allow-version-skew': ours(flag('write configuration even if a node runs a different RabbitMQ series')),
  ...nodeFlags,
} as const;
