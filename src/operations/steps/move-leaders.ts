import { listQueues, type Queue } from '../../api/queues.js';
import { askNodeTool, runsAtLeast } from '../../checks/node-queries.js';
import type { NodeContext } from '../node-context.js';
import { hasReachedPhase } from '../node-facts.js';
import type { Step } from '../step.js';

/**
 * Moves stream leaders to other nodes: in all releases, drain moves quorum queue leaders but not these (facts §1.8). A
 * leader that stays interrupts its clients only briefly, so it only causes a warning.
 */
export const moveLeaders: Step = {
  state: 'move-leaders',
  isDone: (facts) => hasReachedPhase(facts, 'drained'),
  perform: async (context) => {
    const { member, engine } = context;
    const queues = await engine.fromPeers(member, (peer) =>
      listQueues(peer.node.api, undefined, ['type', 'leader', 'members']),
    );
    const streams = queues.filter(({ type, leader }) => type === 'stream' && leader === member.name);
    // restart_stream came with 3.12.
    if (streams.length === 0 || !(await runsAtLeast(member, '3.12.0'))) return;
    const end = engine.clock.now() + context.timeout * 1000;
    for (const stream of streams) {
      engine.signal.throwIfAborted();
      if (engine.clock.now() >= end) {
        context.warn(
          `not all stream leaders were moved within ${context.timeout} s: the rest move when the node stops`,
        );
        return;
      }
      await moveStreamLeader(context, stream);
    }
  },
};

async function moveStreamLeader(context: NodeContext, { name = '', vhost = '/', members = [] }: Queue): Promise<void> {
  const target = members.find((other) => other !== context.member.name);
  if (target === undefined) return;
  const words = [name, '--vhost', vhost, '--preferred-leader-node', target];
  const { code, stderr } = await context.engine.stopwatch.waiting(() =>
    askNodeTool(context.member, 'rabbitmq-streams', 'restart_stream', ...words),
  );
  if (code !== 0) context.warn(`the leader of stream ${name} could not be moved: ${stderr.split('\n').at(-1)}`);
}
