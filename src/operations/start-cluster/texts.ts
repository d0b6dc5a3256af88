import { counted } from '../../format/prose.ts';
import { nodesToDo, oneAtATime, type RunTexts, withUnaffected } from '../../runs/progress/run-texts.ts';
import { everyNode, noRecordHint } from '../stop-cluster/texts.ts';
import type { StartPlan } from './after-restore.ts';

export const startTexts: RunTexts<StartPlan> = {
  subject: (plan) =>
    withUnaffected(plan.together ? `${counted(plan.nodes.length, 'node')}, in parallel` : oneAtATime(plan), plan),
  nodeProgress: ({ standing }) => (standing === 'done' ? 'already running' : ''),
  course: (_, plan) =>
    nodesToDo(plan) === 0
      ? 'No node needs a start. This run removes the marker files of the restore, and the lock that the backup left in the data.'
      : 'Nodes that are down are started through their services. Once they are up, every node must see all the others, and the cluster is compared with its state before the stop.',
  question: (plan) =>
    nodesToDo(plan) === 0
      ? `Finish the restore of ${plan.cluster}?`
      : `Start ${counted(nodesToDo(plan), 'node')} of ${plan.cluster}?`,
  nothing: (plan) => `${everyNode(plan)} is already running`,
  done: (plan) => ({ message: `${counted(plan.nodes.length, 'node')} running, and each sees all members` }),
  noRun: () => noRecordHint('start-cluster'),
};
