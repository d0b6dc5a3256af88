import { replacedNode } from '../../cluster/stored-runs/run-options.ts';
import { joinsFirst, leavingNodeText } from '../../runs/progress/membership-text.ts';
import { oneAtATime, type RunTexts } from '../../runs/progress/run-texts.ts';

export const replacementTexts: RunTexts = {
  subject: oneAtATime,
  nodeProgress: (node, plan) => {
    if (node.name === replacedNode(plan.options)) return leavingNodeText(node);
    if (node.standing === 'done') return 'already done';
    return joinsFirst(plan) ? 'replacement' : 'already a member';
  },
  course: ({ syncCookie }, plan) =>
    `${joinsFirst(plan) ? `The new node is ${syncCookie === true ? 'given the Erlang cookie of the cluster, ' : ''}stopped, reset, joined to the cluster and started.` : 'The new node is already a member.'} It gets a replica of each quorum queue and stream on the old node. Once these are in sync, the old node loses its replicas, is drained and stopped, and leaves; if it is down, the others forget it.`,
  question: (plan) =>
    `Replace ${plan.nodes[1]?.name} of ${plan.cluster} with ${plan.nodes[0]?.name}, and delete all data on ${joinsFirst(plan) ? 'both' : plan.nodes[1]?.name}?`,
  nothing: (plan) => `${plan.nodes[0]?.name} is already a member, and ${plan.nodes[1]?.name} has already left`,
  done: (plan) => ({
    message: `${plan.nodes[0]?.name} has replaced ${plan.nodes[1]?.name}, and no other node refers to the old node`,
    hint: 'Point your clients to the new node, and update any settings on the other nodes that name the old one',
  }),
};
