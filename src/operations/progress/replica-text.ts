import { allReplicasCommand, growCommand, maxAdvisedCommands, replicaCommand } from '../../checks/replica-commands.js';
import { counted } from '../../format/prose.js';
import type { MissingReplicas } from '../membership/afterwards.js';
import type { Plan } from '../plan.js';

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
