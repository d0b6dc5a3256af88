import { allowing } from '../../cluster/stored-runs/run-options.ts';
import { inPlaceStates } from '../../cluster/stored-runs/state-name.ts';
import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { clusterLock } from '../../runs/lock/lock-kind.ts';
import type { MigrationRunPlan } from '../../runs/migration/options.ts';
import { migrateQueues } from '../../runs/migration/procedure.ts';
import { openAllMembers } from '../../runs/reach/open-run-nodes.ts';
import { type ChangeFlags, changeOptionsOf } from './options.ts';
import { changeJson, planChange } from './plan.ts';
import { changeTexts } from './texts.ts';

/** A change is a migration in place whose plan gives each queue another target. */
export const changeQueueSpec: OperationSpec<MigrationRunPlan, ChangeFlags> = {
  kind: 'change-queue',
  options: changeOptionsOf,
  states: [...inPlaceStates, 'watch-clients', 'release'],
  overrides: {
    'message-loss':
      'continue even if a new limit or TTL drops messages, or messages expire, lose properties, or end with an auto-delete queue; the run then does not pause for missing messages in any queue',
    ...allowing('small-disk', 'refused-clients', 'silent-clients', 'moved-keys', 'shortfall', 'lost-changes'),
    ...allowing('oversized-messages'),
    'low-capacity': 'continue even if the messages may not fit into memory',
  },
  lock: clusterLock,
  nodes: openAllMembers,
  texts: changeTexts,
  planJson: changeJson,
  procedure: { ...migrateQueues, plan: planChange },
  resumeReads: ['vhost'],
};
