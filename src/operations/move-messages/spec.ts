import { allowing } from '../../cluster/stored-runs/run-options.ts';
import { asReport } from '../../output/report.ts';
import type { OperationSpec } from '../../runs/engine/operation-spec.ts';
import { planJson } from '../../runs/progress/plan-json.ts';
import { openOutsiders } from '../../runs/reach/open-members.ts';
import { lockOfOpenMove, readMemberNames } from './lock.ts';
import { type MoveFlags, type MovePlan, moveRunOptionsOf } from './options.ts';
import { moveMessages } from './procedure.ts';
import { moveTexts } from './texts.ts';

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
  planJson: (plan, verdicts) => planJson(plan, verdicts, asReport({ move: plan.move })),
  procedure: moveMessages,
  resumeReads: ['amqp-url', 'vhost'],
};
