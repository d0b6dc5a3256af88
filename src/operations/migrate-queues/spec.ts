import { allowing } from '../../cluster/stored-runs/run-options.ts';
import { migrationStates } from '../../cluster/stored-runs/state-name.ts';
import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { clusterLock } from '../../runs/lock/lock-kind.ts';
import { type MigrationFlags, type MigrationRunPlan, migrationOptionsOf } from '../../runs/migration/options.ts';
import { migrateQueues } from '../../runs/migration/procedure.ts';
import { migrationTexts } from '../../runs/migration/texts.ts';
import { openAllMembers } from '../../runs/reach/open-run-nodes.ts';

export const migrateQueuesSpec: OperationSpec<MigrationRunPlan, MigrationFlags> = {
  kind: 'migrate-queues',
  options: migrationOptionsOf,
  states: [...migrationStates, 'verify', 'watch-clients', 'release'],
  overrides: {
    'message-loss':
      'continue even if messages expire, exceed a length limit, lose properties, or end with an auto-delete queue; the run then does not pause for missing messages in any queue',
    ...allowing(
      'small-disk',
      'boot-definitions',
      'refused-clients',
      'silent-clients',
      'moved-keys',
      'oversized-messages',
      'shortfall',
      'lost-changes',
    ),
    'low-capacity': 'continue even if the messages may not fit into memory',
  },
  lock: clusterLock,
  nodes: openAllMembers,
  texts: migrationTexts,
  procedure: migrateQueues,
  resumeReads: ['vhost'],
};
