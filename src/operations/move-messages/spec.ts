import { clusterParameters, moveParameter } from '../../cluster/runs/lock-record.js';
import type { OperationSpec } from '../../runs/engine/operation-spec.js';
import { lockIn } from '../../runs/lock/lock-kind.js';
import { openAllMembers } from '../../runs/nodes/open-run-nodes.js';
import { type MoveFlags, type MovePlan, moveRunOptionsOf } from './options.js';
import { moveMessages } from './procedure.js';
import { moveTexts } from './texts.js';

export const moveMessagesSpec: OperationSpec<MovePlan, MoveFlags> = {
  kind: 'move-messages',
  options: moveRunOptionsOf,
  states: ['move', 'clean-up', 'release'],
  overrides: { 'message-loss': 'continue even if a delivery limit or a limit in bytes may drop messages' },
  lock: lockIn({ ...clusterParameters, progress: moveParameter }),
  nodes: openAllMembers,
  texts: moveTexts,
  procedure: moveMessages,
  resumeReads: ['amqp-url'],
};
