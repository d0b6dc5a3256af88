import { CheckFailed, TimedOut } from '../../errors.js';
import { runAsRabbitmq } from '../../ssh/sudo.js';
import type { NodeContext } from '../engine/node-context.js';
import type { RestoredStart } from '../engine/plan.js';
import { isRetryableAfterStart } from '../engine/wait-until.js';
import { majorityOf } from '../membership/replicas.js';
import { readStoppedMachine } from '../stopping/stopped-machine.js';
import { type StartOrder, type StoppedNode, startOrder } from './start-order.js';

/**
 * The start order after `restore --data`; undefined if the usual order applies.
 *
 * A cold backup copies each node at a different time, so a majority of old copies lacks Raft entries that the newest
 * copy has applied. If that majority elects a leader, the newest replica crashes or diverges. The nodes therefore start
 * from the newest copy to the oldest: each Raft group then needs the vote of its newest member for its first election.
 */
export function restoredOrder(nodes: readonly StoppedNode[]): StartOrder | undefined {
  const usual = startOrder(nodes);
  const copies = nodes
    .flatMap(({ name, runs, machine }) => (runs || machine?.copy === undefined ? [] : [{ name, ...machine.copy }]))
    .toSorted((one, other) => other.writtenAt - one.writtenAt);
  if (copies.length === 0 || nodes.length === 1) return undefined;
  const newestFirst = copies.map(({ name }) => name);
  const order = [...usual.order.filter((name) => !newestFirst.includes(name)), ...newestFirst];
  const running = nodes.filter(({ runs }) => runs).length;
  const sequential = { ...usual, together: false, last: [] };
  if (usual.khepri) {
    const reachable = order.filter((name) => nodes.some((node) => node.name === name && node.machine !== undefined));
    return { ...sequential, order, restored: { majority: reachable.slice(running, majorityOf(nodes.length)) } };
  }
  if (running > 0) return { ...sequential, order, restored: { majority: [] } };
  // Every Mnesia copy waits for all the others. Forcing one is safe only if no node can have newer data.
  const forced = copies.find(({ isRamNode }) => !isRamNode)?.name;
  if (forced === undefined || copies.length < nodes.length) return undefined;
  return {
    ...{ ...sequential, order: [forced, ...order.filter((name) => name !== forced)], last: [forced] },
    restored: { majority: [], forced },
  };
}

/** The lines that explain the order in the plan. */
export const restoredDetails = ({ majority, forced }: RestoredStart): readonly string[] => [
  'The data was restored from a cold backup, so the nodes start from the newest copy to the oldest.',
  ...(majority.length > 1 ? [`${majority.join(' and ')} start in parallel, because Khepri needs a majority.`] : []),
  ...(forced === undefined ? [] : [`${forced} boots without waiting for the others, as after force_boot.`]),
];

/**
 * Does what `force_boot` does, on the node that the plan names. Does nothing if another node has run since the restore:
 * the run may be resumed much later. Throws CheckFailed and the errors of `runAsRabbitmq`.
 */
export async function allowBootAlone({ member, engine, note }: NodeContext): Promise<void> {
  if (engine.plan.restored?.forced !== member.name) return;
  const copies = await Promise.all(engine.members.map(async (each) => (await readStoppedMachine(each)).copy));
  const own = copies[engine.members.indexOf(member)];
  if (own === undefined || copies.includes(undefined)) return;
  const argv = ['sh', '-c', 'touch -- "$1/force_load"', 'rabbitctl', own.directory];
  const { code, stderr } = await runAsRabbitmq(member.node.host, argv, { deadline: 60_000 });
  if (code !== 0) {
    throw new CheckFailed(`${own.directory}/force_load cannot be written on the machine of ${member.name}`, {
      node: member.name,
      hint: stderr.trim(),
    });
  }
  note('it has the newest copy, so it boots without waiting for the other nodes');
}

/** In seconds. */
const electionTimeout = 120;

/**
 * Waits until each Raft group on the node has a leader, if a majority of its members is up. Only warns after the
 * timeout, because the group may need a node that starts later.
 */
export async function awaitElections(context: NodeContext): Promise<void> {
  const { name, node } = context.member;
  const poll = async (): Promise<true | string> => {
    const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', countGroupsWithoutLeader], {
      quiet: true,
      deadline: 120_000,
    });
    if (code !== 0) return `${name} does not report its leaders: ${stderr.trim().split('\n').at(-1)}`;
    return stdout.trim() === '0' || `replicas without a leader: ${stdout.trim()}`;
  };
  try {
    await context.wait(poll, { every: 1000, timeout: electionTimeout, helps: isRetryableAfterStart });
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    context.warn(`${error.message}. The run continues, and an older copy may become their leader`);
  }
}

// `ra_state` has a row for each local replica: quorum queues, the stream coordinator and Khepri.
const countGroupsWithoutLeader = `
length([Name ||
  Row <- ets:tab2list(ra_state), Name <- [element(1, Row)],
  ra_leaderboard:lookup_leader(Name) =:= undefined,
  {ok, Members, _} <- [ra:members({local, {Name, node()}}, 5000)],
  2 * length([Node || {_, Node} <- Members, lists:member(Node, [node() | nodes()])]) > length(Members)]).`;
