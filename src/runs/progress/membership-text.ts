import { joinNames } from '../../checks/finding.ts';
import {
  allReplicasCommand,
  growCommand,
  maxAdvisedCommands,
  replicaCommand,
} from '../../checks/queue-health/replica-commands.ts';
import {
  type FaultTolerance,
  type MembershipSummary,
  type MissingReplicas,
  majorityOf,
} from '../../checks/survey/queue-copies.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import { joinFirst } from '../../text/first-few.ts';
import type { NodePlan, Plan } from '../records/plan.ts';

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
          `${count === 1 ? '1 quorum queue or stream has' : `${count} quorum queues and streams have`} no replica to spare: ${joinFirst(names, 5, count)}.`,
        ]),
  ];
}

/** Describes how a node joins. `source` has the cookie and the settings. */
export function joinStepsText({ install, syncCookie }: RunOptions, source: string, joined: string): string {
  if (install) return `installed, given the settings and Erlang cookie of ${source}, started and ${joined}`;
  return `${syncCookie ? `given the Erlang cookie of ${source}, ` : ''}stopped, reset, ${joined} and started`;
}

/** Describes a leaving node in the plan. */
export function leavingNodeText({ standing, leaders }: NodePlan): string {
  if (standing === 'done') return 'not a member';
  return leaders === null ? 'replicas unknown' : `${counted(leaders, 'queue')} with a replica on it`;
}

/** True if the plan's first node is not yet a member. */
export const joinsFirst = ({ nodes, afterwards }: Plan): boolean =>
  afterwards?.membersBefore.includes(nodes[0]?.name ?? '') !== true;

export const missingReplicaHints = (closing: MembershipSummary | undefined): readonly string[] =>
  (closing?.missing ?? []).map(missingReplicasText);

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
