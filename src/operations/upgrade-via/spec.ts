import type { OperationSpec } from '../../runs/engine/operation-spec.js';
import { parentLock } from '../../runs/lock/lock-kind.js';
import { openAllMembers } from '../../runs/reach/open-run-nodes.js';
import type { Plan } from '../../runs/records/plan.js';
import { migrateQueuesSpec } from '../migrate-queues/spec.js';
import { filesOfPut, rollingRestartSpec } from '../rolling-restart/spec.js';
import { type UpgradeFlags, upgradeOptionsOf } from '../rolling-upgrade/options.js';
import { rollingUpgradeSpec } from '../rolling-upgrade/spec.js';
import { upgradeVia } from './procedure.js';
import { upgradeViaTexts } from './texts.js';

export const upgradeViaSpec: OperationSpec<Plan, UpgradeFlags> = {
  kind: 'upgrade-via',
  options: upgradeOptionsOf,
  states: [
    ...([
      'hop',
      'restart',
      'shovel-plugin',
      'relaxed-check',
      'migrate',
      'policies',
      'watch-alarms',
      'put-back',
    ] as const),
    ...rollingUpgradeSpec.states,
    ...migrateQueuesSpec.states,
  ],
  overrides: {
    ...rollingUpgradeSpec.overrides,
    'moved-keys': 'with --migrate-queues: continue even if a consistent-hash exchange will send keys to other queues',
    shortfall: 'with resume and --migrate-queues: accept that messages are missing in the queues that the pause named',
    'lost-changes': 'with --migrate-queues: continue even if the end of a partition could undo the migration',
    'oversized-messages':
      'continue even if RabbitMQ 4 will refuse messages above 16 MiB, or a queue of --migrate-queues could hold one above max_message_size',
    'missing-messages': 'alias of --allow-message-loss',
    'message-loss':
      'continue even if the stop of a node deletes waiting messages, or if messages expire or exceed a limit in a migration',
  },
  lock: parentLock,
  nodes: openAllMembers,
  texts: upgradeViaTexts,
  procedure: upgradeVia,
  takesMembersOut: true,
  programs: filesOfPut,
  parts: [rollingUpgradeSpec, migrateQueuesSpec, rollingRestartSpec as OperationSpec],
};
