import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { parentLock } from '../../runs/lock/lock-kind.ts';
import { openAllMembers } from '../../runs/reach/open-run-nodes.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { migrateQueuesSpec } from '../migrate-queues/spec.ts';
import { filesOfPut, rollingRestartSpec } from '../rolling-restart/spec.ts';
import { type UpgradeFlags, upgradeOptionsOf } from '../rolling-upgrade/options.ts';
import { rollingUpgradeSpec } from '../rolling-upgrade/spec.ts';
import { upgradeVia } from './procedure.ts';
import { upgradeViaTexts } from './texts.ts';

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
    'message-loss':
      'continue even if the stop of a node deletes waiting messages, or if messages expire or exceed a limit in a migration, which then does not pause for missing messages',
  },
  lock: parentLock,
  nodes: openAllMembers,
  texts: upgradeViaTexts,
  procedure: upgradeVia,
  takesMembersOut: true,
  programs: filesOfPut,
  parts: [rollingUpgradeSpec, migrateQueuesSpec, rollingRestartSpec as OperationSpec],
};
