import { viewFrom } from '../../checks/views.js';
import { runJob } from '../engine/job.js';
import { checkPeersHealthy, type NodeContext } from '../engine/node-context.js';
import { hasReachedPhase } from '../engine/node-facts.js';
import type { Step } from '../engine/node-turn.js';
import { ifUnreachable } from '../nodes/unreachable.js';
import { dropDataCopy, wantsDataCopy } from '../steps/data-copy.js';

/** Checks the other members again, then stops the broker through its service. */
export const stop: Step = {
  state: 'stop',
  isDone: (facts) => hasReachedPhase(facts, 'down'),
  perform: async (context) => {
    const { service } = context.member;
    // The broker has run on its data since, so a copy from an earlier attempt is stale.
    if (wantsDataCopy(context) && (await service.probe()).service === 'active') await dropDataCopy(context);
    await runJob(context, 'stop', service.stopArgv, checkPeersHealthy);
  },
};

/** Waits until no process or epmd name is left and the peers see the node as down. Only then may its files change. */
export const proveDown: Step = {
  state: 'prove-down',
  isDone: (facts) => hasReachedPhase(facts, 'starting'),
  perform: (context) => context.wait(() => checkBrokerDown(context), { every: 1000 }),
};

/** Returns true if the broker is completely down, otherwise the reason. Probe errors propagate. */
export async function checkBrokerDown({ member, engine, peers }: NodeContext): Promise<true | string> {
  // Probe the machine last, because peers may be slow. In a two-node cluster the peer may be down too, which must not
  // block this node.
  const views = peers.length === 0 ? [] : await engine.fromPeers(member, viewFrom).catch(ifUnreachable([]));
  const { service, processes, registered } = await member.service.probe();
  if (service !== 'inactive' && service !== 'failed' && service !== 'unknown') return `its service is ${service}`;
  if (processes > 0) return `${processes} of its processes ${processes === 1 ? 'is' : 'are'} still running`;
  if (registered) return 'it is still registered with epmd';
  return views.some(({ name, running }) => name === member.name && running)
    ? 'its peers still count it as running'
    : true;
}
