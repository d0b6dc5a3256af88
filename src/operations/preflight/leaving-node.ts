import { commandToType } from '../../advice.js';
import { errorWithHint, listed, queueName } from '../../checks/message-parts.js';
import { eachUpTo, replicaCommand } from '../../checks/replica-commands.js';
import type { Leaver } from '../membership/leaver.js';
import { type Copies, isReplicated, majorityOf } from '../membership/replicas.js';
import type { MemberSurvey } from '../survey.js';
import { type Check, findings, membersBefore, type RunFinding } from './verdict.js';

/** Checks for a leaving node and its queues. */
export const leaverChecks = (leaver: Leaver): Readonly<Record<string, Check>> => ({
  leaver: () =>
    findings('leaver', readinessFindings(leaver), leaver.runs ? 'it runs, and can be asked to leave' : 'it is down'),
  'only-copy': ({ members }) =>
    findings('only-copy', onlyCopies(leaver, members), 'nothing is on this node alone', leaver.copies !== undefined),
  majority: () =>
    findings('majority', majorities(leaver), 'every queue has its majority without it', leaver.copies !== undefined),
  discovery: ({ members }) => {
    const { name } = leaver.member;
    const host = name.slice(name.indexOf('@') + 1);
    const naming = members
      .filter(({ files }) => mentions(files?.['rabbitmq.conf'] ?? '', host))
      .map((member) => member.name);
    const message = `the settings of ${listed(naming)} name it for peer discovery: take it out, or it joins again when it is started empty`;
    return findings('discovery', naming.length === 0 ? [] : [{ level: 'warning', message }], 'no settings name it');
  },
});

const mentions = (conf: string, host: string): boolean =>
  conf.split('\n').some((line) => /^\s*cluster_formation\./.test(line) && line.includes(host));

function readinessFindings({ member, runs, probe, problem, ownApplication }: Leaver): readonly RunFinding[] {
  const blocker = (message: string): RunFinding => ({ level: 'blocker', node: member.name, message });
  if (runs && problem !== undefined) {
    return [
      blocker(
        `${errorWithHint(problem)}\nWithout its machine it cannot be asked to leave. Stop it by hand: then it is removed as one that is down`,
      ),
    ];
  }
  if (runs) return [];
  if (problem !== undefined) {
    const message = `the others see it down, and its machine is not reached (${problem.message}): nobody can tell whether it runs on its own`;
    return [{ ...blocker(message), override: 'unreached-node' }];
  }
  if (probe?.service === 'active' && ownApplication === true) {
    return [blocker('it runs, and the others see it down: the cluster is partitioned. Mend that, or stop it there')];
  }
  return [];
}

/** Names every queue that exists only on this node: the operator needs to know which would be lost. */
function onlyCopies({ member, copies = [] }: Leaver, others: readonly MemberSurvey[]): readonly RunFinding[] {
  const only = copies.filter(({ members }) => members.every((name) => name === member.name));
  if (only.length === 0) return [];
  const text = only.map((queue) => `${displayName(queue)} (${queue.type}, ${queue.messages} messages)`);
  const message = `these are on this node alone, and are lost with it: ${text.join(', ')}`;
  const lines = [message, ...rescueAdvice(only, others)];
  return [
    { level: 'blocker', node: member.name, message: lines.join('\n'), lasting: 'structural', override: 'queue-loss' },
  ];
}

/** Advises how to save replicated queues, and what to do about classic queues, which cannot be moved. */
function rescueAdvice(only: readonly Copies[], others: readonly MemberSurvey[]): readonly string[] {
  const [to] = others;
  const [classic, replicated] = [only.filter((queue) => !isReplicated(queue)), only.filter(isReplicated)];
  if (to === undefined) return [];
  const [first] = classic;
  return [
    ...(replicated.length === 0 ? [] : ['Give a quorum queue or a stream a replica elsewhere:']),
    ...replicated.slice(0, eachUpTo).map((queue) => `  ${replicaCommand(queue, to.name)}`),
    ...(first === undefined
      ? []
      : [
          `A classic queue stays on its node. Delete it, with what is in it, and declare it on another one, with the arguments that it had:`,
          `  ${commandToType('delete_queue', [first.name], { vhost: first.vhost })}`,
          `  ${commandToType('declare_queue', [first.name], { vhost: first.vhost, node: to.name, 'queue-type': 'classic' })}`,
        ]),
    ...(first !== undefined && membersBefore('4.0.0', others).length > 0
      ? ['Or give it a mirror elsewhere by a policy (ha-mode): that keeps what is in it.']
      : []),
  ];
}

/** Removing a replica needs the queue's majority, and the remaining replicas must have a majority too. */
function majorities({ member, copies = [] }: Leaver): readonly RunFinding[] {
  const others = (names: readonly string[]) => names.filter((name) => name !== member.name);
  const replicated = copies.filter(({ type, members }) => type !== 'classic' && others(members).length > 0);
  const without = replicated.filter(
    ({ members, online }) =>
      online.length < majorityOf(members.length) || others(online).length < majorityOf(others(members).length),
  );
  if (without.length === 0) return [];
  const message = `these would be without a majority: ${listed(without.map(displayName))}. Other replicas of theirs are down: wait until they are back`;
  return [{ level: 'blocker', node: member.name, message, lasting: 'transient' }];
}

const displayName = ({ vhost, name }: Copies): string => queueName(vhost, name);

/**
 * Checks for a node being replaced: the same as for a leaving node. However, replicated queues first get a replica on
 * the joining node, so they are not lost if the leaving node is running.
 */
export function replacedChecks(leaver: Leaver): Readonly<Record<string, Check>> {
  const { runs, copies } = leaver;
  const kept = copies?.filter(({ type }) => type === 'classic' || !runs);
  const checks = leaverChecks(leaver);
  const only = leaverChecks({ ...leaver, copies: kept })['only-copy'];
  return only === undefined ? checks : { ...checks, 'only-copy': only };
}
