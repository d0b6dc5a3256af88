import { joinStepsText, joinsFirst, missingReplicaHints } from '../../runs/progress/membership-text.ts';
import { nodeNames, type RunTexts } from '../../runs/progress/run-texts.ts';
import type { Plan } from '../../runs/records/plan.ts';
import type { AddNodePlan } from './options.ts';

export const addNodeTexts: RunTexts<AddNodePlan> = {
  subject: nodeNames,
  course: ({ withReplicas }, plan) =>
    [
      ...(joinsFirst(plan) ? [joinText(plan)] : ['The node is already a member and keeps running.']),
      ...(withReplicas === true
        ? ['It gets a replica of each quorum queue and stream.']
        : plan.replicasMissing
          ? [
              `The existing quorum queues and streams (${plan.replicasMissing}) get no replica on it, unless you add --with-replicas.`,
            ]
          : []),
    ].join(' '),
  question: (plan) =>
    joinsFirst(plan)
      ? plan.options.install
        ? `Install RabbitMQ on ${nodeNames(plan)}, and add it to ${plan.cluster}?`
        : `Add ${nodeNames(plan)} to ${plan.cluster}, and delete all data on the node?`
      : `Give ${nodeNames(plan)} the replicas that it lacks (${plan.replicasMissing})?`,
  nothing: (plan) => `${nodeNames(plan)} is already a member, and every other member sees it running`,
  done: (plan, closing) => ({
    message: `${nodeNames(plan)} is a member: all members see the same cluster`,
    hint: [
      ...missingReplicaHints(closing),
      `Clients do not know ${nodeNames(plan)} yet: add it to their settings.`,
    ].join('\n'),
  }),
};

function joinText({ options }: Plan): string {
  const joined = `joined to the cluster${options.ram ? ' as a RAM node' : ''}`;
  return `The node is ${joinStepsText(options, 'the cluster', joined)}; then it and all members must see each other.`;
}

/** The prompt shown before a node joins. */
export const replicasQuestion = ({ nodes, replicasMissing = 0 }: AddNodePlan): string =>
  `Also give ${nodes.map(({ name }) => name).join(' and ')} a replica of each quorum queue and stream (${replicasMissing})?`;
