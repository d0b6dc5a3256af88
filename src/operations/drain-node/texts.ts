import {
  leadersText,
  nodeNames,
  type RunTexts,
  runningVersionText,
  withUnaffected,
} from '../../runs/progress/run-texts.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { commandToType } from '../../text/advice.ts';

export const drainTexts: RunTexts = {
  subject: (plan) => withUnaffected(nodeNames(plan), plan),
  nodeVersions: runningVersionText,
  nodeProgress: leadersText,
  course: () =>
    'The node is checked and drained: its clients are disconnected, except those of the stream protocol, and leaders move to the other nodes. It keeps running and stays drained until you revive it.',
  question: (plan) => `Drain ${nodeNames(plan)} of ${plan.cluster}?`,
  nothing: (plan) => `${nodeNames(plan)} is already drained. ${reviveHint(plan)}`,
  done: (plan) => ({
    message: `${nodeNames(plan)} is drained, as confirmed by every other node`,
    hint: reviveHint(plan),
  }),
};

const reviveHint = (plan: Plan): string =>
  `To return it to service: ${commandToType('revive', [], { node: nodeNames(plan) })}`;
