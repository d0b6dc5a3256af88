import { commandToType } from '../../advice.js';
import { type CriticalQueue, mirrorCritical, quorumCritical } from '../health/critical-queues.js';
import { eachUpTo, type Replicated, replicaAdvice, withMembers } from '../health/replica-commands.js';
import { structuralIn } from '../health/structural.js';
import { turnsOf } from '../node-standing.js';
import type { Survey } from '../survey.js';
import { type Check, type Finding, findings, listed, queueName } from './check.js';
import { before, eachOf } from './each-member.js';

/** P9: checks that no node's turn breaks a majority. Separates structural problems from those that waiting resolves. */
export const quorum: Check = async (survey, options) => {
  const { queues = [] } = survey;
  const nodes = survey.members.map(({ name }) => name);
  const { found, all } = await eachOf(turnsOf(survey, options), async ({ member, name }) => {
    const critical = await quorumCritical(member);
    const structural = structuralIn(critical, queues, nodes);
    const transient = critical.filter((queue) => !structural.includes(queue));
    return [
      ...structuralFinding(withMembers(structural, queues, nodes), name, nodes),
      ...transientFinding(transient, name),
    ];
  });
  return findings('quorum', found, 'no queue, stream or Raft part depends on a single node', all);
};

/** P10: every mirrored queue has a synchronised mirror (up to 3.13). */
export const mirrors: Check = async (survey, options) => {
  const members = before('4.0.0', turnsOf(survey, options));
  if (members.length === 0) return [];
  const { found, all } = await eachOf(members, async ({ member, name }) => {
    const queues = await mirrorCritical(member);
    if (queues.length === 0) return [];
    const found = `mirrored queues have no synchronised mirror elsewhere: ${namesOf(queues)}`;
    if (options.syncMirrors === true && queues.every((queue) => hasMirrors(queue, survey))) {
      return [
        { level: 'warning', node: name, message: `${found}. The run synchronises them before it stops the node` },
      ];
    }
    const message = [found, ...mirrorAdvice(queues, survey)].join('\n');
    return [{ level: 'blocker', node: name, message, lasting: 'transient' }];
  });
  return findings('mirrors', found, 'every mirrored queue has a synchronised mirror', all);
};

/** Only a queue that has a mirror can be synchronised. */
function mirrorAdvice(queues: readonly CriticalQueue[], survey: Survey): readonly string[] {
  const mirrored = queues.filter((queue) => survey.queues === undefined || hasMirrors(queue, survey));
  return [
    ...(mirrored.length === 0 ? [] : ['To synchronise their mirrors:']),
    ...mirrored.slice(0, eachUpTo).map(({ name, vhost }) => `  ${commandToType('sync_queue', [name], { vhost })}`),
    ...(mirrored.length > eachUpTo ? ['  and likewise for the others'] : []),
    ...(mirrored.length === queues.length ? [] : ['A queue without a mirror gets one by a policy with ha-mode.']),
  ];
}

const hasMirrors = ({ name, vhost }: CriticalQueue, { queues = [] }: Survey): boolean =>
  queues.some(
    (queue) =>
      queue.name === name && queue.vhost === vhost && Array.isArray(queue.slave_nodes) && queue.slave_nodes.length > 0,
  );

function structuralFinding(queues: readonly Replicated[], node: string, nodes: readonly string[]): readonly Finding[] {
  if (queues.length === 0) return [];
  const message = `these have too few replicas to do without this node: ${namesOf(queues)}`;
  const lines = [message, ...replicaAdvice(queues, nodes)];
  return [{ level: 'blocker', node, message: lines.join('\n'), lasting: 'structural', override: 'unavailable-queues' }];
}

function transientFinding(queues: readonly CriticalQueue[], node: string): readonly Finding[] {
  if (queues.length === 0) return [];
  const message = `these would lose their majority without this node: ${namesOf(queues)}. Their other replicas are down or behind: wait until they are back`;
  return [{ level: 'blocker', node, message, lasting: 'transient' }];
}

const namesOf = (queues: readonly Pick<CriticalQueue, 'name' | 'vhost'>[]): string =>
  listed(queues.map(({ name, vhost }) => queueName(vhost, name)));
