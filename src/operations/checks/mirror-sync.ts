import type { Queue } from '../../api/queues.js';
import { isFilledByItself } from '../health/mirror-filling.js';
import { turnsOf } from '../node-standing.js';
import { defaultTimeouts } from '../state-name.js';
import { type Check, type Finding, findings, listed, queueName } from './check.js';
import { before } from './each-member.js';

/**
 * Up to 3.13, a mirror is empty after its node restarts and by default is not synchronised. Warns in advance that
 * either the run waits or synchronisation blocks the queues.
 */
export const mirrorSync: Check = (survey, options) => {
  const turns = new Set(before('4.0.0', turnsOf(survey, options)).map(({ name }) => name));
  if (turns.size === 0) return [];
  const { queues = [] } = survey;
  const emptied = queues
    .filter((queue) => losesMirrors(queue, turns) && !isFilledByItself(queue) && (queue.messages ?? 0) > 0)
    .toSorted((one, other) => (other.messages ?? 0) - (one.messages ?? 0));
  const names = listed(emptied.map(({ vhost, name, messages }) => `${queueName(vhost, name)} (${messages} messages)`));
  const limit = options.timeouts['await-catchup'] ?? defaultTimeouts['await-catchup'];
  const message =
    options.syncMirrors === true
      ? `the run synchronises the mirrors of these queues, and nobody can use a queue meanwhile, which for a large one takes minutes or hours: ${names}`
      : `mirrors come back empty from a restart, and of these queues nobody fills them (ha-sync-mode is manual): ${names}. The run waits until consumers have taken these messages, and pauses after ${limit} s. With --sync-mirrors it has them synchronised; nobody can use a queue meanwhile, which for a large one takes minutes or hours`;
  const found: readonly Finding[] = emptied.length === 0 ? [] : [{ level: 'warning', message }];
  return findings('mirror-sync', found, 'no mirrors have to be synchronised by hand', survey.queues !== undefined);
};

/** True if the run restarts all replicas, or all except one: at some point only the leader has the messages. */
function losesMirrors({ node, slave_nodes: mirrors }: Queue, turns: ReadonlySet<string>): boolean {
  if (!Array.isArray(mirrors) || mirrors.length === 0) return false;
  return [node, ...mirrors].filter((name) => !turns.has(String(name))).length <= 1;
}
