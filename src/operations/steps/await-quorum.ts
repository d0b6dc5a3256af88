import { type CriticalQueue, findUnderReplicated, quorumCritical } from '../../checks/quorum.js';
import type { Member } from '../member.js';
import type { NodeContext } from '../node-context.js';
import { hasReachedPhase } from '../node-facts.js';
import type { Step } from '../step.js';

/** Waits until nothing would lose its majority without this node. */
export const awaitQuorum: Step = {
  state: 'await-quorum',
  // A drained node is always reported as critical (facts §1.6). The check ran before the drain.
  isDone: (facts) => hasReachedPhase(facts, 'drained'),
  perform: (context) => context.wait(() => checkQuorumSafe(context)),
};

/** Returns true if no queue would lose its majority, otherwise a message that names the queues. Request errors propagate. */
export async function checkQuorumSafe(context: NodeContext): Promise<true | string> {
  return describeCritical(await blockingQueues(context, context.member));
}

/**
 * Returns a member's quorum-critical queues, except those that waiting cannot help and the operator allowed to be
 * unavailable.
 */
async function blockingQueues(context: NodeContext, member: Member): Promise<readonly CriticalQueue[]> {
  const critical = await quorumCritical(member);
  if (critical.length === 0 || !context.engine.plan.options.overrides.includes('unavailable-queues')) return critical;
  const names = context.engine.members.map(({ name }) => name);
  const accepted = new Set(await findUnderReplicated(critical, member, names));
  return critical.filter((queue) => !accepted.has(queue));
}

function describeCritical(queues: readonly CriticalQueue[]): true | string {
  if (queues.length === 0) return true;
  const names = queues
    .slice(0, 3)
    .map(({ name, vhost }) => (vhost === '' || vhost === '/' ? name : `${vhost} ${name}`));
  const more = queues.length > names.length ? ` and ${queues.length - names.length} more` : '';
  return `${names.join(', ')}${more} would lose their majority`;
}
