import { leavingNodeText } from '../../runs/progress/membership-text.ts';
import { nodeNames, type RunTexts } from '../../runs/progress/run-texts.ts';

export const removalTexts: RunTexts = {
  subject: nodeNames,
  nodeProgress: leavingNodeText,
  course: () =>
    'Replicas of queues and streams are removed from the node. It is drained and stopped, leaves the cluster and is reset; a dead node is forgotten by the others. Finally, no other node may still refer to it.',
  question: (plan) => `Remove ${nodeNames(plan)} from ${plan.cluster}, and delete all data on the node?`,
  nothing: (plan) =>
    `no member of ${plan.cluster} has the name ${nodeNames(plan)}. The members are ${plan.members.join(', ')}`,
  done: (plan) => ({ message: `${nodeNames(plan)} is no longer a member, and no other node refers to it` }),
};
