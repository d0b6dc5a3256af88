import { commandToType } from '../../advice.js';
import { synchroniseQueue } from '../../api/queues.js';
import { listed, queueName } from '../../checks/message-parts.js';
import { mirrorCritical, queuesInFilling } from '../../checks/mirrors.js';
import type { CriticalQueue } from '../../checks/quorum.js';
import { compareVersions } from '../../cluster/capabilities.js';
import type { NodeContext } from '../node-context.js';
import { reached } from '../node-facts.js';
import type { Step } from '../step.js';

/** Waits until every mirrored queue has a synchronised mirror on another node. */
export const awaitMirrors: Step = {
  state: 'await-mirrors',
  // A drained node does not answer over HTTP, so this step precedes the drain and takes the version from the plan.
  applies: ({ plan }) => compareVersions(plan.from, '4.0.0') < 0,
  isDone: (facts) => reached(facts, 'drained'),
  perform: (context) => {
    const whyBehind = mirrorFiller(context);
    return context.wait(async () => whyBehind(await mirrorCritical(context.member)));
  },
};

/** How many queues are synchronised at a time: each is blocked meanwhile, and all share the network between the nodes. */
const atATime = 10;

/** In ms. The queue state in the HTTP API may be five seconds old. */
const stale = 10_000;

/**
 * Returns a function that explains why queues lack a synchronised mirror, or returns true if none does. Synchronising
 * blocks a queue, so it happens only with `syncMirrors`, and once per queue: a user who cancels it needs the queue
 * back.
 */
export function mirrorFiller(context: NodeContext): (behind: readonly CriticalQueue[]) => Promise<true | string> {
  const { engine, member } = context;
  const begun = new Map<string, number>();
  return async (behind) => {
    if (behind.length === 0) return true;
    const filling = await queuesInFilling(member);
    const isFilling = (queue: CriticalQueue) =>
      filling.has(keyOf(queue)) || engine.clock.now() - (begun.get(keyOf(queue)) ?? 0) < stale;
    const waiting = behind.filter((queue) => !isFilling(queue));
    const next = waiting.filter((queue) => !begun.has(keyOf(queue)));
    const room = Math.max(0, atATime - (behind.length - waiting.length));
    const asked = engine.plan.options.syncMirrors === true ? next.slice(0, room) : [];
    if (asked.length > 0) await engine.lock.check();
    for (const queue of asked) {
      begun.set(keyOf(queue), engine.clock.now());
      context.note(`synchronising the mirrors of ${namesOf([queue])}`);
      await synchroniseQueue(member.node.api, queue.vhost, queue.name);
    }
    const filled = behind.filter(isFilling);
    return filled.length > 0
      ? `mirrors of ${namesOf(filled)} are synchronising: clients cannot use ${filled.length === 1 ? 'it' : 'them'} meanwhile`
      : `no mirror of ${namesOf(behind)} is synchronised. Wait until consumers have taken the existing messages, or synchronise each queue, which blocks it meanwhile: ${commandToType('sync_queue', ['NAME'])}`;
  };
}

const keyOf = ({ vhost, name }: CriticalQueue): string => `${vhost}\0${name}`;

const namesOf = (queues: readonly CriticalQueue[]): string =>
  listed(queues.map(({ vhost, name }) => queueName(vhost, name)));
