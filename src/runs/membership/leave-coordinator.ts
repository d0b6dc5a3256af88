import { groupTitle, withOtherGroups } from '../../checks/inventory/raft-groups.ts';
import { goneForGoodAdvice } from '../../checks/nodes/lost-majority.ts';
import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import { TimedOut } from '../../errors.ts';
import { script } from '../../ssh/script.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { isAccepted } from '../engine/consent.ts';
import { Paused } from '../engine/engine.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import { atomOf } from '../steps/broker-calls.ts';
import { runCtl } from '../steps/node-tool.ts';

const removal = withOtherGroups(script('runs/membership/scripts/leave-coordinator.erl'));

/**
 * Removes a former member from the stream coordinator and the other Raft groups. After a reset, RabbitMQ does that up
 * to 30 s later, or never. If another node fails before then, a group can lose its majority. Throws Paused.
 */
export async function leaveCoordinator(
  context: NodeContext,
  report: (reason: string) => void,
  state: StateName = 'verify',
): Promise<void> {
  const { engine, member, peers } = context;
  const expression = `Gone = ${atomOf(member.name)}, ${removal}`;
  let group: string | undefined;
  const poll = async (): Promise<true | string> => {
    await engine.lock.check();
    const { code, stdout, stderr } = await engine.fromPeers(member, (peer) => runCtl(peer, ['eval', expression]));
    group = /\{:?raft_group,\s*:?(\w+)/.exec(stderr + stdout)?.[1];
    return (
      code === 0 ||
      `${group ? groupTitle(group) : 'the stream coordinator'} has not removed ${member.name}: ${reasonIn(stderr || stdout)}`
    );
  };
  try {
    await context.wait(poll, { timeout: 60, every: 3000, report });
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    const members = `ra:members({local, {${group ?? 'rabbit_stream_coordinator'}, node()}}).`;
    const command = commandToType('eval', [members], { node: peers[0]?.name });
    const guess = group
      ? 'The group may have no leader.'
      : 'The stream coordinator may have no leader, and streams need one.';
    const hint = error.hint ?? `${guess} To see its members: ${command}`;
    const consent = group
      ? { override: 'unavailable-queues', findings: [`${groupTitle(group)} keeps ${member.name}`] }
      : streamsStop(member.name);
    // A repair must not leave the node stopped because of a coordinator that was broken before.
    if (engine.plan.options.kind === 'repair-node' || isAccepted(engine, consent))
      return context.warn(`${error.message}. ${hint}`);
    const wayOut = group && { accept: { ...consent, lead: 'To continue, although that group may not work' } };
    throw new Paused(state, error.message, { node: member.name, hint, cause: error, ...wayOut });
  }
}

/** A coordinator of two nodes can drop one only while the other leads it. The drain of 3.10 does not see to that. */
export async function handOverCoordinator(context: NodeContext): Promise<void> {
  const last = lastNode(context);
  if (last === undefined) return;
  const poll = async () => {
    const { code, stdout, stderr } = await runCtl(last, [
      'eval',
      withOtherGroups(`${leavesOldGroups(context.member.name)} ${takesLead}`),
    ]);
    return code === 0 || `${last.name} does not lead the stream coordinator: ${reasonIn(stderr || stdout)}`;
  };
  // `assertCoordinatorSurvives` follows, and pauses with the ways out.
  await context.wait(poll, { timeout: 60 }).catch((error: unknown) => {
    if (!(error instanceof TimedOut)) throw error;
    context.warn(error.message);
  });
}

/** Throws Paused if the last node still needs the leaving node's data to elect a leader of the coordinator. */
export async function assertCoordinatorSurvives(context: NodeContext): Promise<void> {
  const { engine, member, state } = context;
  const last = lastNode(context);
  if (last === undefined) return;
  const { code, stdout, stderr } = await runCtl(last, ['eval', hasLeader]);
  if (code === 0) return;
  const problem = `the stream coordinator on ${last.name} names no leader, and cannot elect one without ${member.name}`;
  if (isAccepted(engine, streamsStop(member.name))) return context.warn(`${problem}: streams will stop working`);
  const resume = `Resume when ${member.name} runs again: the run then moves the leader of the coordinator to ${last.name}.`;
  // start-node refuses while this run has the lock.
  const hint =
    state === 'leave'
      ? `${resume} To start it: ${commandToType('start_app', [], { node: member.name })}`
      : lines(
          `${resume} Start its broker on its machine. If it does not start, abort this run.`,
          goneForGoodAdvice([last.name], [last.name, member.name]),
        );
  throw new Paused(state, `${problem}: ${reasonIn(stderr || stdout)}`, {
    node: member.name,
    hint,
    accept: { ...streamsStop(member.name), lead: 'To remove it, although streams will stop working' },
  });
}

const streamsStop = (node: string) => ({
  override: 'unavailable-queues',
  findings: [`the stream coordinator has no leader without ${node}`],
});

/** The only node that stays. In a repair, the leaving node comes back. */
const lastNode = ({ engine, peers }: NodeContext) =>
  peers.length === 1 && engine.plan.options.kind !== 'repair-node' ? peers[0] : undefined;

/** Old versions of Ra cannot force a group to shrink afterwards. If this fails, `leaveCoordinator` reports the group. */
const leavesOldGroups = (leaving: string): string =>
  [
    `[ra:remove_member({Other, node()}, {Other, ${atomOf(leaving)}}) ||`,
    'not lists:keymember(force_shrink_members_to_current_member, 1, ra_server_proc:module_info(exports)),',
    'Other <- OtherGroups(rabbit_amqqueue:list())],',
  ].join(' ');

// If the cluster has a stream and this node has no coordinator, only the leaving node has one.
const unlessNoCoordinator = [
  'Own = {rabbit_stream_coordinator, node()},',
  'Streams = [Q || Q <- rabbit_amqqueue:list(), amqqueue:get_type(Q) =:= rabbit_stream_queue],',
  '{whereis(rabbit_stream_coordinator), Streams} =:= {undefined, []} orelse',
].join(' ');
const hasLeader = `${unlessNoCoordinator} ({ok, _, _} = ra:members(Own, 10000)).`;
const takesLead = `${unlessNoCoordinator} (already_leader = ra:transfer_leadership(Own, Own)).`;

const reasonIn = (output: string): string => output.replace(/\s+/g, ' ').trim().slice(0, 120);
