import { messagesText, totalMessages } from '../../queues/message-counts.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { joinNames, joinQueueNames, joinTexts, queueName, queueSubjects } from '../finding.ts';
import { maxAdvisedCommands, replicaCommand } from '../queue-health/replica-commands.ts';
import type { LeavingNode } from '../survey/joining-and-leaving.ts';
import { blocksRemoval, isOnlyOn, isReplicated, type QueueCopies } from '../survey/queue-copies.ts';
import type { MemberSurvey } from '../survey/survey.ts';
import { backlogOf } from './backlog.ts';
import { consumersOf } from './consumers.ts';
import { deadLettersOf } from './dead-letters.ts';
import {
  blocker,
  type Check,
  errorBlocker,
  membersWith,
  type RunFinding,
  toVerdicts,
  uncheckedBlocker,
  warning,
  withAdvice,
} from './verdict.ts';

/** Checks for a leaving node and its queues. */
export const leavingNodeChecks = (leaving: LeavingNode): Readonly<Record<string, Check>> => ({
  leaver: () =>
    toVerdicts('leaver', readinessFindings(leaving), leaving.runs ? 'the node is running and can leave' : 'it is down'),
  'only-copy': ({ members }) =>
    toVerdicts(
      'only-copy',
      onlyCopies(leaving, members),
      'no queue exists only on this node',
      leaving.copies !== undefined,
    ),
  majority: () =>
    toVerdicts(
      'majority',
      majorities(leaving),
      'every queue keeps its majority without this node',
      leaving.copies !== undefined,
    ),
  consumers: consumersOf([leaving.member.name]),
  backlog: backlogOf({ nodes: leaving.runs ? [leaving.member] : [] }),
  'dead-letters': deadLettersOf({ nodes: leaving.runs ? [leaving.member.name] : [] }),
  discovery: ({ members }) => {
    const { name } = leaving.member;
    const host = name.slice(name.indexOf('@') + 1);
    const naming = members
      .filter(({ files }) => mentions(files?.['rabbitmq.conf'] ?? '', host))
      .map((member) => member.name);
    const problem = `the settings of ${joinNames(naming)} name ${name} for peer discovery`;
    return toVerdicts(
      'discovery',
      naming.length === 0 ? [] : [warning(problem, ': ', 'remove it there, or it rejoins when it starts without data')],
      'no peer discovery setting names this node',
      members.every(({ files }) => files !== undefined),
    );
  },
});

const mentions = (conf: string, host: string): boolean =>
  conf.split('\n').some((line) => /^\s*cluster_formation\./.test(line) && line.includes(host));

function readinessFindings({ member, runs, probe, problem, ownApplication }: LeavingNode): readonly RunFinding[] {
  const node = member.name;
  const byHand =
    'A running node can leave only if its machine is reachable. Stop it manually, then remove it as a stopped node';
  if (runs) return problem === undefined ? [] : [{ ...withAdvice(errorBlocker(problem), byHand), node }];
  if (problem !== undefined) {
    const isolated = `its peers report it down, and its machine is unreachable (${problem.message}): it may still be running in isolation`;
    return [{ ...blocker(isolated), node, override: 'unreached-node' }];
  }
  if (probe?.service !== 'active' || ownApplication === false) return [];
  if (ownApplication === undefined) {
    const silent = 'its peers report it down, but its broker runs, and the node tool cannot connect to it';
    const stop = commandToType('stop-node', [node], { 'allow-unavailable-queues': true });
    return [{ ...blocker(silent, '\n', `It may have clients. Stop it first: ${stop}`), node }];
  }
  const partitioned = 'it is running, but its peers report it down: the cluster is partitioned';
  return [{ ...blocker(partitioned, '. ', 'Fix the partition, or stop the node'), node }];
}

/** Finds the queues that would be lost with this node. */
function onlyCopies(leaving: LeavingNode, others: readonly MemberSurvey[]): readonly RunFinding[] {
  const { member, runs, copies, copiesProblem } = leaving;
  if (copies === undefined) return copiesProblem === undefined ? [] : [uncheckedBlocker(copiesProblem)];
  const only = copies.filter((queue) => isOnlyOn(queue, member.name));
  if (only.length === 0) return [];
  // A queue without a count may be the largest.
  const sizeOf = ({ messages }: QueueCopies) => messages ?? Number.MAX_SAFE_INTEGER;
  const isShortened = only.length > 5;
  const names = joinTexts(
    isShortened ? only.toSorted((one, other) => sizeOf(other) - sizeOf(one)) : only,
    (queue) => `${queueName(queue.vhost, queue.name)} (${queue.type}, ${messagesText(queue.messages)})`,
  );
  const total = `. In all: ${only.length} queues, ${messagesText(totalMessages(only))} (-o json lists all)`;
  const start = `The node is down, and its disk may still hold their messages. To count and save them, ${startAdvice(leaving)}`;
  return [
    {
      level: 'blocker',
      node: member.name,
      problem: `queues exist only on this node and would be lost: ${names}${isShortened ? total : ''}`,
      advice: runs ? rescueAdvice(only, others) : start,
      queues: only.map(({ vhost, name, type, messages = null }) => ({ vhost, name, type, messages })),
      lasting: 'structural',
      override: 'queue-loss',
    },
  ];
}

/** A runtime that runs may have paused itself, and start_app would then split the cluster. */
const startAdvice = ({ member: { name }, probe }: LeavingNode): string =>
  probe?.service === 'active'
    ? `bring it back and plan again. To see how: ${commandToType('doctor', [name])}`
    : `start it and plan again: ${commandToType('start-node', [name])}`;

/** Advises how to save replicated queues, and what to do about classic queues, which cannot be moved. */
function rescueAdvice(only: readonly QueueCopies[], others: readonly MemberSurvey[]): string | undefined {
  const [to] = others;
  if (to === undefined) return undefined;
  const [first, replicated] = [only.find((queue) => !isReplicated(queue)), only.filter(isReplicated)];
  return lines(
    replicated.length > 0 && 'Give a quorum queue or a stream a replica elsewhere:',
    ...replicated.slice(0, maxAdvisedCommands).map((queue) => `  ${replicaCommand(queue, to.name)}`),
    first &&
      lines(
        'A classic queue cannot be moved. Delete it, which loses its messages, and declare it on another node with the same arguments:',
        `  ${commandToType('delete_queue', [first.name], { vhost: first.vhost })}`,
        `  ${commandToType('declare_queue', [first.name], { vhost: first.vhost, node: to.name, 'queue-type': 'classic' })}`,
        membersWith('mirrored_queues', others).length > 0 &&
          'Or give it a mirror elsewhere by a policy (ha-mode): that keeps its messages.',
      ),
  );
}

/** Removing a replica needs the queue's majority, and the remaining replicas must have a majority too. */
function majorities({ member, copies = [] }: LeavingNode): readonly RunFinding[] {
  const without = copies.filter((queue) => blocksRemoval(queue, member.name));
  if (without.length === 0) return [];
  const problem = `queues would lose their majority: ${joinQueueNames(without)}. Their other replicas are down`;
  const found = blocker(problem, ': ', 'wait until they are back');
  return [{ ...found, node: member.name, objects: queueSubjects(without), lasting: 'transient' }];
}

/** Keeps only the queue copies that a replacement cannot move. Replicated queues move if the leaving node is running. */
export const withUnmovableCopies = (leaving: LeavingNode): LeavingNode => ({
  ...leaving,
  copies: leaving.copies?.filter(({ type }) => type === 'classic' || !leaving.runs),
});

/** Checks for a node being replaced: the same as for a leaving node, but queues that move are not lost. */
export function replacedChecks(leaving: LeavingNode): Readonly<Record<string, Check>> {
  const checks = leavingNodeChecks(leaving);
  const only = leavingNodeChecks(withUnmovableCopies(leaving))['only-copy'];
  return only === undefined ? checks : { ...checks, 'only-copy': only };
}
