import { nodeNames, type RunTexts, withUnaffected } from '../../runs/progress/run-texts.ts';
import { endText, rollingTexts, turnText } from '../../runs/rolling/texts.ts';

export const restartNodeTexts: RunTexts = {
  ...rollingTexts,
  subject: (plan) => withUnaffected(nodeNames(plan), plan),
  course: (options) => `The node is ${turnText(options)} ${endText(options)}`,
  question: (plan) => `Restart ${nodeNames(plan)} of ${plan.cluster}?`,
  done: (plan) => ({ message: `${nodeNames(plan)} was restarted, and its replicas have caught up` }),
};
