import { type NodeView, viewFrom } from '../../checks/views.js';
import type { NodeContext } from '../node-context.js';
import { isRetryableAfterStart } from '../wait-until.js';
import { readLocalView } from './own-view.js';

/**
 * Waits until the members and the joined node all see the same cluster, fully running and unpartitioned. Ignores other
 * joining nodes unless `allJoined` is set.
 */
export async function awaitSeenByAll(context: NodeContext, allJoined = false): Promise<void> {
  const { member, peers, engine } = context;
  const others = engine.outsiders.filter((other) => other !== member).map(({ name }) => name);
  const ignored = allJoined ? [] : others;
  const expected = [...peers.map(({ name }) => name), member.name, ...(allJoined ? others : [])].toSorted();
  const poll = async (): Promise<true | string> => {
    const answers = await Promise.all(peers.map(async (peer) => ({ of: peer.name, views: await viewFrom(peer) })));
    for (const { of, views } of answers) {
      const relevant = views.filter(({ name }) => !ignored.includes(name));
      const problem = findViewProblem(relevant, expected);
      if (problem !== undefined) return `${of} ${problem}`;
    }
    const { members, running, partitioned } = await readLocalView(member);
    if (members.filter((name) => !ignored.includes(name)).join() !== expected.join()) {
      return `${member.name} lists ${members.join(', ')} as members`;
    }
    const down = expected.filter((name) => running[name] === undefined);
    if (down.length > 0) return `${member.name} sees ${down.join(', ')} down`;
    return partitioned.length === 0 || `${member.name} sees a partition`;
  };
  await context.wait(poll, { every: 1000, helps: isRetryableAfterStart });
}

function findViewProblem(views: readonly NodeView[], expected: readonly string[]): string | undefined {
  const names = views.map(({ name }) => name).toSorted();
  if (names.join() !== expected.join()) return `lists ${names.join(', ')} as members`;
  const unhealthy = views.find(
    ({ running, drained, partitions }) => !running || drained === true || partitions.length > 0,
  );
  if (unhealthy === undefined) return undefined;
  return `sees ${unhealthy.name} ${!unhealthy.running ? 'down' : unhealthy.drained === true ? 'drained' : 'partitioned'}`;
}
