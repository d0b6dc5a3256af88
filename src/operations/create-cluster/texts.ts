import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { joinStepsText, missingReplicaHints } from '../../runs/progress/membership-text.ts';
import { nodeNames, oneAtATime, type RunTexts } from '../../runs/progress/run-texts.ts';
import { installsFirstNode, type Plan } from '../../runs/records/plan.ts';

export const creationTexts: RunTexts<Plan> = {
  subject: oneAtATime,
  course: (options, plan) => joinText(plan) + setupText(options),
  question: (plan) => {
    const joining = plan.nodes.filter(({ standing }) => standing !== 'done').map(({ name }) => name);
    const all = [...plan.members, ...plan.nodes.map(({ name }) => name)];
    if (joining.length === 0)
      return `${all.join(', ')} already form a cluster. Run the remaining steps: ${plan.toDo?.join(', ')}?`;
    if (plan.options.install) return `Install RabbitMQ on ${joining.join(' and ')}, and create the cluster?`;
    return `Create a cluster of ${all.join(' and ')}, and delete all data on ${joining.join(' and ')}?`;
  },
  nothing: (plan) =>
    `${plan.members.join(' and ')} and ${nodeNames(plan)} already form a cluster, according to its members`,
  done: (plan, closing) => ({
    message: `${[...new Set([...plan.members, ...plan.nodes.map(({ name }) => name)])].join(', ')} form a cluster, as confirmed by each node`,
    ...(missingReplicaHints(closing).length > 0 && { hint: missingReplicaHints(closing).join('\n') }),
  }),
};

function joinText(plan: Plan): string {
  const who = installsFirstNode(plan)
    ? 'The first node is installed and started. The others join it'
    : 'These nodes join the first node';
  return `${who} one by one. Each is ${joinStepsText(plan.options, 'the first', 'joined')}; then it and all earlier members must see each other.`;
}

/** Describes the setup of a new cluster after its nodes have joined. */
function setupText({ clusterName, definitions, admin, guest = 'keep' }: RunOptions): string {
  const steps = [
    ...(clusterName === undefined ? [] : [`is named ${clusterName}`]),
    ...(definitions === undefined ? [] : [`gets the definitions from ${definitions}`]),
    ...(admin === undefined ? [] : [`gets the administrator ${admin}`]),
    ...(guest === 'keep' ? [] : [guest === 'delete' ? 'has its guest user deleted' : 'gets a new password for guest']),
  ];
  return steps.length === 0 ? '' : ` Then the cluster ${steps.join(', ')}.`;
}
