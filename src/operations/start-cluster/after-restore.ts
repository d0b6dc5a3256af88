import { joinNames } from '../../checks/finding.ts';
import { withOtherGroups } from '../../checks/inventory/raft-groups.ts';
import { majorityOf } from '../../checks/survey/queue-copies.ts';
import { type RestoredStart, type StartOrder, type StoppedNode, startOrder } from '../../checks/survey/start-order.ts';
import { readStoppedMachine } from '../../checks/survey/stopped-machine.ts';
import { type Member, memberNamed } from '../../cluster/stored-runs/member.ts';
import { CheckFailed, CliError, TimedOut } from '../../errors.ts';
import { runAsKeeper } from '../../machines/broker/broker-scripts.ts';
import { isDown } from '../../machines/broker/broker-service.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import type { NodeContext } from '../../runs/engine/node-turn.ts';
import { isRetryableAfterStart, waitUntil } from '../../runs/engine/wait-until.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { commandToType } from '../../text/advice.ts';

export interface StartPlan extends Plan {
  /** The nodes wait for each other, so they start in parallel. */
  readonly together?: boolean;
  /** After `restore --data`. */
  readonly restored?: RestoredStart;
}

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
  const unchanged = copies.filter(({ isUnchanged }) => isUnchanged).map(({ name }) => name);
  if (unchanged.length === 0 || nodes.length === 1) return undefined;
  const order = [...usual.order.filter((name) => !unchanged.includes(name)), ...unchanged];
  const running = nodes.filter(({ runs }) => runs).length;
  const sequential = { ...usual, together: false, last: [] };
  if (usual.khepri) {
    const reachable = order.filter((name) => nodes.some((node) => node.name === name && node.machine !== undefined));
    return { ...sequential, order, restored: { majority: reachable.slice(running, majorityOf(nodes.length)) } };
  }
  if (running > 0) return { ...sequential, order, restored: { majority: [] } };
  // Every Mnesia copy waits for all the others. Forcing one is safe only if no other node can have newer data.
  const forced = copies.find(({ isRamNode }) => !isRamNode)?.name;
  const others = order.filter((name) => name !== forced);
  if (forced === undefined || others.some((name) => !unchanged.includes(name))) return undefined;
  return { ...sequential, order: [forced, ...others], last: [forced], restored: { majority: [], forced } };
}

/** The lines that explain the order in the plan. */
export const restoredDetails = ({ majority, forced }: RestoredStart): readonly string[] => [
  'The data was restored from a cold backup, so newer copies start before older ones.',
  ...(majority.length > 1 ? [`Because Khepri needs a majority, these start in parallel: ${joinNames(majority)}.`] : []),
  ...(forced === undefined ? [] : [`${forced} boots without waiting for the others, as after force_boot.`]),
];

/**
 * Does what `force_boot` does, on the node that the plan names. Checks the other nodes again, because the run may be
 * resumed much later. Throws CheckFailed and the errors of `runAsKeeper`.
 */
export async function allowBootAlone({ member, peers, engine, note }: NodeContext<StartPlan>): Promise<void> {
  if (engine.plan.restored?.forced !== member.name) return;
  // A boot in progress may have consumed the file already. A second one would force the next boot.
  if (!isDown(await member.service.probe())) return;
  for (const peer of peers) {
    if ((await readStoppedMachine(peer)).copy?.isUnchanged === true) continue;
    throw new CheckFailed(`${peer.name} was started after the restore, so ${member.name} must not boot alone`, {
      node: member.name,
      hint: `Abort this run and plan a new one: ${commandToType('start-cluster')}`,
    });
  }
  await changeForceFile(member, 'touch -- "$1/force_load"');
  note('it boots without waiting for the other nodes, whose copies are unchanged');
}

/** Undoes `allowBootAlone`, so that no later boot is forced. Warns on failure. */
export async function revokeBootAlone(engine: Engine<StartPlan>, node: string): Promise<void> {
  const member = memberNamed(engine, node);
  if (member === undefined || engine.plan.restored?.forced !== node) return;
  try {
    await awaitEndOfBoot(engine, member);
    await changeForceFile(member, 'rm -f -- "$1/force_load"');
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    const message = `delete the file force_load in its data directory, or its next boot is forced. The run could not delete that file: ${error.message}`;
    engine.emit({ event: 'warning', node, message });
  }
}

/** In seconds. Mnesia reads the file early in the boot. */
const forcedBootTimeout = 120;

/** A boot in progress still needs the file: without it, the node would wait for its stopped peers. */
async function awaitEndOfBoot({ clock, signal, emit }: Engine, { name, service }: Member): Promise<void> {
  const hasEnded = async () => (await service.probe()).service !== 'activating' || 'its forced boot is in progress';
  const report = (reason: string) => emit({ event: 'waiting', node: name, state: 'start', reason });
  // An unreachable machine must not delay the abort.
  const options = { clock, signal, report, timeout: forcedBootTimeout, every: 1000, helps: () => false };
  await waitUntil(hasEnded, options).catch((error) => {
    if (!(error instanceof TimedOut)) throw error;
  });
}

async function changeForceFile(member: Member, script: string): Promise<void> {
  const { copy } = await readStoppedMachine(member);
  const { name: node } = member;
  if (copy === undefined) throw new CheckFailed(`${node} no longer has the restored data`, { node });
  const argv = ['sh', '-c', script, 'rabbitctl', copy.directory];
  const { code, stderr } = await runAsKeeper(member.node, argv, { deadline: 60_000 });
  if (code === 0) return;
  throw new CheckFailed(`${copy.directory} cannot be written on the machine of ${node}`, { node, hint: stderr.trim() });
}

/** In seconds, unless the operator sets a limit for the state. */
const electionTimeout = 120;

/**
 * Waits until each replica on the node knows its leader, if a majority of its members is up. Only warns after the
 * timeout, because the election may need a node that starts later.
 */
export async function awaitElections(context: NodeContext): Promise<void> {
  const { members, options } = context.engine.plan;
  const { name, node } = context.member;
  const argv = ['eval', countReplicasWithoutLeader(members.length)];
  const poll = async (): Promise<true | string> => {
    const { code, stdout, stderr } = await node.tool('rabbitmqctl', argv, { quiet: true, deadline: 120_000 });
    if (code !== 0) return `${name} does not report its leaders: ${stderr.trim().split('\n').at(-1)}`;
    return stdout.trim() === '0' || `replicas without a leader: ${stdout.trim()}`;
  };
  const timeout = options.timeouts[context.state] ?? electionTimeout;
  try {
    await context.wait(poll, { every: 1000, timeout, helps: isRetryableAfterStart });
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    context.warn(`${error.message}. The run continues, and an older copy may become their leader`);
  }
}

/**
 * Covers quorum queues, the stream coordinator and other groups; a node with Khepri boots only once Khepri has a leader. Does not ask
 * the replicas, because they do not answer while they replay their logs. Since 4.3, `nodes` is a map.
 */
const countReplicasWithoutLeader = (clusterSize: number): string =>
  withOtherGroups(`
Up = [node() | nodes()],
Queues = [element(1, amqqueue:get_pid(Q)) ||
  Q <- rabbit_amqqueue:list(), amqqueue:get_type(Q) =:= rabbit_quorum_queue,
  Stored <- [maps:get(nodes, amqqueue:get_type_state(Q))],
  Nodes <- [if is_map(Stored) -> maps:keys(Stored); true -> Stored end],
  lists:member(node(), Nodes), 2 * length(Nodes -- Up) < length(Nodes)],
Parts = [Part || Part <- [rabbit_stream_coordinator | OtherGroups(rabbit_amqqueue:list())], is_pid(whereis(Part)), 2 * length(Up) > ${clusterSize}],
length([Name || Name <- Queues ++ Parts, ra_leaderboard:lookup_leader(Name) =:= undefined]).`);
