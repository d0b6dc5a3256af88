import { joinNames } from '../../checks/finding.js';
import { allReplicasCommand, growCommand, maxAdvisedCommands, replicaCommand } from '../../checks/replica-commands.js';
import { type FaultTolerance, type MissingReplicas, majorityOf } from '../../checks/survey/queue-copies.js';
import { counted } from '../../format/prose.js';
import { installsFirstNode, type Plan } from '../records/plan.js';

/** Describes the members and fault tolerance: `then` in a plan, `now` after the run. */
export function afterwardsText(afterwards: FaultTolerance, when: 'then' | 'now'): string {
  const { membersBefore, membersAfter } = afterwards;
  const members = `Members: ${membersBefore.length} → ${membersAfter.length} (${joinNames(membersAfter)}).`;
  return [members, ...faultToleranceText(afterwards, when === 'then' ? 'Then' : 'Now')].join(' ');
}

function faultToleranceText({ membersAfter, needsMajority, mayFail, noMajorityToSpare }: FaultTolerance, when: string) {
  if (mayFail === undefined || noMajorityToSpare === undefined) {
    return [`It is not known how many nodes may fail ${when.toLowerCase()}: the queues could not be listed.`];
  }
  if (mayFail > 0) {
    return [`${when} ${counted(mayFail, 'node')} may fail, and the cluster and every replicated queue stay available.`];
  }
  const { count, names } = noMajorityToSpare;
  const size = membersAfter.length;
  const needed = needsMajority ? majorityOf(size) : 1;
  return [
    `${when} no node may fail.`,
    ...(needed === size ? [`The cluster needs ${size === 1 ? 'its only node' : `all ${size} nodes`}.`] : []),
    ...(count === 0
      ? []
      : [
          `${count === 1 ? '1 quorum queue or stream has' : `${count} quorum queues and streams have`} no replica to spare: ${shortened(names, count)}.`,
        ]),
  ];
}

const shortened = (names: readonly string[], count: number): string =>
  names.slice(0, 5).join(', ') + (count > 5 ? ` and ${count - 5} more` : '');

/** Describes how the nodes of `add-node` and `create-cluster` join. */
export function joinText(plan: Plan): string {
  const { kind, install, syncCookie, ram } = plan.options;
  const source = kind === 'add-node' ? 'the cluster' : 'the first';
  const cookie = syncCookie ? `given the Erlang cookie of ${source}, ` : '';
  const joined = `joined${kind === 'add-node' ? ' to the cluster' : ''}${ram ? ' as a RAM node' : ''}`;
  const steps = install
    ? `installed, given the settings and Erlang cookie of ${source}, started and ${joined}`
    : `${cookie}stopped, reset, ${joined} and started`;
  if (kind === 'add-node') return `The node is ${steps}; then it and all members must see each other.`;
  const who = installsFirstNode(plan)
    ? 'The first node is installed and started. The others join it'
    : 'These nodes join the first node';
  return `${who} one by one. Each is ${steps}; then it and all earlier members must see each other.`;
}

/** The prompt shown before a node joins. */
export const replicasQuestion = ({ nodes, replicasMissing = 0 }: Plan): string =>
  `Also give ${nodes.map(({ name }) => name).join(' and ')} a replica of each quorum queue and stream (${replicasMissing})?`;

/** Describes the replicas that a joined node lacks, and the commands that add them. */
export function missingReplicasText({ node, queues }: MissingReplicas): string {
  const streams = queues.filter(({ type }) => type === 'stream');
  const quorumQueues = queues.length - streams.length;
  const kinds = [
    ...(quorumQueues > 0 ? [counted(quorumQueues, 'quorum queue')] : []),
    ...(streams.length > 0 ? [counted(streams.length, 'stream')] : []),
  ];
  const lines = [
    ...(quorumQueues > 0 ? [growCommand(node)] : []),
    ...streams.slice(0, maxAdvisedCommands).map((stream) => replicaCommand(stream, node)),
    ...(streams.length > maxAdvisedCommands
      ? [`and ${counted(streams.length - maxAdvisedCommands, 'more stream')}`]
      : []),
  ];
  return [
    `${node} has no replica yet of ${kinds.join(' and ')}. To add all of them:`,
    `  ${allReplicasCommand(node)}`,
    'Or one kind at a time:',
    ...lines.map((line) => `  ${line}`),
  ].join('\n');
}
