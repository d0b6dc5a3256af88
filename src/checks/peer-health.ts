import { commandOnMachine, commandToType } from '../advice.js';
import type { Member, RunNodes } from '../cluster/runs/member.js';
import { type RunOptions, replacedNode } from '../cluster/runs/run-options.js';
import { TimedOut, Unavailable } from '../errors.js';
import { drainedNodes, type NodeView, viewFrom } from './views.js';

/**
 * Returns true if every other member reports that it runs, is not drained and sees no partition; otherwise the problem.
 * This keeps two nodes from being out of service at once.
 */
export async function checkPeers(
  member: Member,
  peers: readonly Member[],
  runNodes: RunNodes,
  options: RunOptions,
): Promise<true | string> {
  // Joining and leaving nodes may or may not be listed as members.
  const outside = runNodes.outsiders.map(({ name }) => name);
  const all = runNodes.members.map(({ name }) => name).toSorted();
  const leavingNode = replacedNode(options);
  const results = await Promise.allSettled(peers.map(async (peer) => ({ peer, views: await viewFrom(peer) })));
  const answers = results.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  const first = answers[0];
  // If HTTP does not report drained nodes, one node tool call reports them for all members.
  const reportedDrained = first === undefined ? new Set<string>() : await drainedNodes(first.peer, first.views);
  for (const { peer, views } of answers) {
    const staying = views.filter(({ name }) => name !== leavingNode);
    const drained = new Set([...reportedDrained, ...views.filter((view) => view.drained).map(({ name }) => name)]);
    if (leavingNode !== undefined) drained.delete(leavingNode);
    const problem = problemIn(staying, drained, [member.name, ...outside], all);
    if (problem !== undefined) return `${peer.name} reports: ${problem}`;
  }
  // Report failed requests last: the other nodes' view of an unreachable node is more informative.
  for (const [index, answer] of results.entries()) {
    if (answer.status === 'fulfilled') continue;
    throw explainNoAnswer(peers[index]?.name ?? '', answer.reason, first?.views);
  }
  return true;
}

/** Adds the node's name and a hint to the error of a node that did not answer. `views` come from a node that did. */
export function explainNoAnswer(name: string, error: unknown, views: readonly NodeView[] | undefined): unknown {
  if (!(error instanceof Unavailable || error instanceof TimedOut)) return error;
  const isRunning = views?.some((view) => view.name === name && view.running) === true;
  const facts = { node: name, cause: error, reached: false };
  return isRunning
    ? new Unavailable(`${name} is running, but its HTTP API does not answer: ${error.message}`, {
        ...facts,
        hint: `To enable it, ${commandOnMachine(name, ['rabbitmq-plugins', 'enable', 'rabbitmq_management'])}`,
      })
    : new Unavailable(`${name} does not answer over HTTP: ${error.message}`, {
        ...facts,
        hint: `Check that it is running: ${commandToType('doctor', [name])}`,
      });
}

function problemIn(
  views: readonly NodeView[],
  drained: ReadonlySet<string>,
  [current, ...outside]: readonly string[],
  all: readonly string[],
): string | undefined {
  const names = views
    .map(({ name }) => name)
    .filter((name) => !outside.includes(name))
    .toSorted();
  if (names.join() !== all.join()) return `the members are ${names.join(', ')}`;
  const down = views.filter(({ name, running }) => name !== current && !running).map(({ name }) => name);
  if (down.length > 0) {
    const lines = down.map((name) => commandToType('start-node', [name])).join('; ');
    return `${down.join(', ')} ${down.length === 1 ? 'is' : 'are'} down. First start ${down.length === 1 ? 'it' : 'them'}: ${lines}`;
  }
  const drainedPeers = [...drained].filter((name) => name !== current);
  if (drainedPeers.length > 0) {
    const lines = drainedPeers.map((name) => commandToType('revive', [], { node: name })).join('; ');
    return `${drainedPeers.join(', ')} ${drainedPeers.length === 1 ? 'is' : 'are'} drained. First put ${drainedPeers.length === 1 ? 'it' : 'them'} back into service: ${lines}`;
  }
  const partitioned = views.flatMap(({ name, partitions }) =>
    name === current ? [] : partitions.map((from) => `${name} and ${from}`),
  );
  return partitioned.length > 0 ? `the cluster is partitioned: ${partitioned.join(', ')}` : undefined;
}
