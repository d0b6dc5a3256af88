import { backupOptions, restoreOptions } from './backups.ts';
import type { AllOf, OptionTable, Stored } from './declare.ts';
import * as nodes from './nodes.ts';
import * as queues from './queues.ts';
import { upgradeOptions } from './upgrade.ts';

const tables = {
  'rolling-upgrade': upgradeOptions,
  'rolling-restart': nodes.rollingRestartOptions,
  'restart-node': nodes.restartNodeOptions,
  'drain-node': nodes.drainNodeOptions,
  'stop-cluster': nodes.stopClusterOptions,
  'start-cluster': nodes.startClusterOptions,
  'add-node': nodes.addNodeOptions,
  'remove-node': nodes.removeNodeOptions,
  'replace-node': nodes.replaceNodeOptions,
  'repair-node': nodes.repairNodeOptions,
  'create-cluster': nodes.createClusterOptions,
  backup: backupOptions,
  restore: restoreOptions,
  'move-messages': queues.moveMessagesOptions,
  'move-vhost': queues.moveVhostOptions,
  'declare-sharded-queue': queues.declareShardedQueueOptions,
  'delete-sharded-queue': queues.deleteShardedQueueOptions,
  'change-queue': queues.changeQueueOptions,
};

/** The options of each operation, by the name of its command. Those of `migrate-queues` are in `migration.ts`. */
export const optionTables: Readonly<Record<string, OptionTable>> = tables;

/** The stored fields of all tables. */
export type DeclaredOptions = AllOf<Stored<(typeof tables)[keyof typeof tables]>>;
