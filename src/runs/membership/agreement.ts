import { type NodeView, readLocalView, viewFrom, viewWithPartitions } from '../../checks/facts/views.ts';
import { joinNames } from '../../checks/finding.ts';
import { listRecordedCopies, queueTitle } from '../../checks/survey/queue-copies.ts';
import type { Survey } from '../../checks/survey/survey.ts';
import { asUnknown, TimedOut } from '../../errors.ts';
import { Paused } from '../engine/engine.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import { isRetryableAfterStart } from '../engine/wait-until.ts';
import { atomOf } from '../steps/broker-calls.ts';
import { runCtl } from '../steps/node-tool.ts';
import { leaveCoordinator } from './leave-coordinator.ts';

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
    const answers = await Promise.all(
      peers.map(async (peer) => ({ of: peer.name, views: await viewWithPartitions(peer) })),
    );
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
  let misses = 0;
  const pollAndConnect = async (): Promise<true | string> => {
    const answer = await poll();
    if (answer !== true && ++misses % 10 === 0) await connectToPeers(context);
    return answer;
  };
  await context.wait(pollAndConnect, { every: 1000, helps: isRetryableAfterStart });
}

/** A node that has booted while a member was cut off connects to it only when one has a message for the other. */
async function connectToPeers({ member, peers }: NodeContext): Promise<void> {
  const nodes = peers.map(({ name }) => atomOf(name)).join(', ');
  // The next poll shows whether it has helped.
  await runCtl(member, ['eval', `[spawn(net_adm, ping, [N]) || N <- [${nodes}]].`]).catch(asUnknown);
}

function findViewProblem(views: readonly NodeView[], expected: readonly string[]): string | undefined {
  const names = views.map(({ name }) => name).toSorted();
  if (names.join() !== expected.join()) return `lists ${names.join(', ')} as members`;
  const unhealthy = views.find(
    ({ running, drained, partitions }) => !running || drained === true || Boolean(partitions?.length),
  );
  if (unhealthy === undefined) return undefined;
  return `sees ${unhealthy.name} ${!unhealthy.running ? 'down' : unhealthy.drained === true ? 'drained' : 'partitioned'}`;
}

/** The peers' remaining references to a removed node. */
interface StaleReferences {
  readonly text: string;
  /** Streams that still list the node as a replica, if these are the only references. */
  readonly streams: readonly string[];
}

/**
 * Waits until no peer reports a reference to a forgotten node, then removes it from the stream coordinator. Replica data
 * over HTTP is up to 5 s old and differs by node, and RabbitMQ reconciles streams every 30 s. Warns about streams that
 * keep the node; throws Paused for any other reference.
 */
export async function awaitForgotten(context: NodeContext): Promise<void> {
  const { engine, member } = context;
  const report = (reason: string) => engine.emit({ event: 'waiting', state: 'verify', node: member.name, reason });
  let references: StaleReferences | undefined;
  const poll = async (): Promise<true | string> => {
    references = await findReferences(context);
    return references?.text ?? true;
  };
  try {
    await context.wait(poll, { timeout: 60, every: 1000, report });
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    const streams = references?.streams ?? [];
    if (streams.length === 0) throw new Paused('verify', error.message, { node: member.name, cause: error });
    // Observed on 3.10.8: the stream coordinator asks the removed node to stop the replica every 10 s, forever.
    context.warn(
      `RabbitMQ keeps listing the removed node as a replica of ${joinNames(streams)}, until a broker with the same node name answers. The other replicas are not affected`,
    );
  }
  await leaveCoordinator(context, report);
}

async function findReferences({ member, peers }: NodeContext): Promise<StaleReferences | undefined> {
  const streams = new Set<string>();
  let text: string | undefined;
  for (const peer of peers) {
    const [views, all] = await Promise.all([viewFrom(peer), listRecordedCopies(peer)]);
    const copies = all.filter(({ members }) => members.includes(member.name));
    if (views.some(({ name }) => name === member.name))
      return { text: `${peer.name} still lists it as a member`, streams: [] };
    const queue = copies.find(({ type }) => type !== 'stream');
    if (queue !== undefined) return { text: `${peer.name} still lists it as a replica of ${queue.name}`, streams: [] };
    for (const stream of copies) streams.add(queueTitle(stream));
    const [first] = copies;
    if (first !== undefined) text ??= `${peer.name} still lists it as a replica of ${first.name}`;
  }
  return text === undefined ? undefined : { text, streams: [...streams] };
}

/** Removes these nodes from the members' views, so that a joining or leaving node does not count as a disagreement. */
export function withoutNodes(survey: Survey, names: readonly string[]): Survey {
  const members = survey.members.map(({ view, ...member }) => ({
    ...member,
    view: view
      ?.filter(({ name = '' }) => !names.includes(name))
      .map(({ partitions, ...node }) => ({
        ...node,
        ...(partitions !== undefined && { partitions: partitions.filter((other) => !names.includes(other)) }),
      })),
  }));
  return { ...survey, members };
}
