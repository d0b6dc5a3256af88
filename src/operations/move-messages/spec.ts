import { allowing } from '../../cluster/stored-runs/run-options.js';
import type { OperationSpec } from '../../runs/engine/operation-spec.js';
import { openOutsiders } from '../../runs/reach/open-members.js';
import { lockOfOpenMove, readMemberNames } from './lock.js';
import { type MoveFlags, type MovePlan, moveRunOptionsOf } from './options.js';
import { moveMessages } from './procedure.js';
import { moveTexts } from './texts.js';

export const moveMessagesSpec: OperationSpec<MovePlan, MoveFlags> = {
  kind: 'move-messages',
  options: moveRunOptionsOf,
  states: ['move', 'clean-up', 'release'],
  overrides: {
    'message-loss': 'continue even if a limit may drop messages, or AMQP 1.0 properties would be lost',
    ...allowing('oversized-messages', 'lost-changes'),
  },
  lock: lockOfOpenMove(),
  nodes: async (cluster, options) => ({
    members: await openOutsiders(cluster, await readMemberNames(cluster), options),
    outsiders: [],
  }),
  texts: moveTexts,
  procedure: moveMessages,
  resumeReads: ['amqp-url', 'vhost'],
};
