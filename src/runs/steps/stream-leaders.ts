import type { Queue } from '../../api/queues.ts';
import { runsWith } from '../../checks/facts/node-queries.ts';
import { joinNames, queueName } from '../../checks/finding.ts';
import { CheckFailed, NotPermitted } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { listPlacements } from '../../queues/queue-replicas.ts';
import { hasReachedPhase } from '../engine/node-facts.ts';
import type { NodeContext, Step } from '../engine/node-turn.ts';
import { atomOf, binaryOf, callInBatches } from './broker-calls.ts';

/**
 * Moves stream leaders to other nodes: in all releases, drain moves quorum queue leaders but not these. A
 * leader that stays interrupts its clients only briefly, so it only causes a warning.
 */
export const moveLeaders: Step = {
  state: 'move-leaders',
  isDone: (facts) => hasReachedPhase(facts, 'drained'),
  perform: async (context) => {
    const { member, engine } = context;
    const moves = planStreamMoves(await engine.fromPeers(member, (peer) => listPlacements(peer.node)), member.name);
    if (moves.length === 0 || !(await runsWith(member, 'restart_stream'))) return;
    await restartStreams(context, moves).catch((error: unknown) => {
      if (!(error instanceof CheckFailed || error instanceof NotPermitted)) throw error;
      context.warn(`not all stream leaders were moved: ${error.message}. The rest move when the node stops`);
    });
  },
};

interface StreamMove {
  readonly vhost: string;
  readonly name: string;
  readonly to: string;
}

/** Gives each stream that the node leads to the running replica whose node leads the fewest streams. */
export function planStreamMoves(queues: readonly Queue[], from: string): readonly StreamMove[] {
  const streams = queues.filter(({ type }) => type === 'stream');
  const leaderOf = ({ leader, node }: Queue) => leader ?? node ?? '';
  const led = new Map<string, number>();
  const ledBy = (node: string) => led.get(node) ?? 0;
  for (const leader of streams.map(leaderOf)) led.set(leader, ledBy(leader) + 1);
  return streams
    .filter((stream) => leaderOf(stream) === from)
    .flatMap(({ vhost = '/', name = '', members = [], online = members }) => {
      const [to] = online.filter((node) => node !== from).toSorted((one, other) => ledBy(one) - ledBy(other));
      if (to === undefined) return [];
      led.set(to, ledBy(to) + 1);
      return [{ vhost, name, to }];
    });
}

async function restartStreams(context: NodeContext, moves: readonly StreamMove[]): Promise<void> {
  const { engine, member, timeout } = context;
  const failures: string[] = [];
  let [moved, movedAt] = [0, engine.clock.now()];
  for await (const outcomes of callInBatches(context, { items: moves, callOf, on: member })) {
    for (const { item, failure } of outcomes) {
      if (failure === undefined) [moved, movedAt] = [moved + 1, engine.clock.now()];
      else failures.push(`${queueName(item.vhost, item.name)} (${failure})`);
    }
    if (engine.clock.now() - movedAt > timeout * 1000) break;
    if (moved < moves.length) context.report(`moving stream leaders: ${moved} of ${moves.length}`);
  }
  if (failures.length > 0)
    context.warn(
      `${counted(moves.length - moved, 'stream leader')} will move only when the node stops: ${joinNames(failures)}`,
    );
}

const callOf = ({ vhost, name, to }: StreamMove): string =>
  `rabbit_stream_queue:restart_stream(${binaryOf(vhost)}, ${binaryOf(name)}, #{preferred_leader_node => ${atomOf(to)}})`;
