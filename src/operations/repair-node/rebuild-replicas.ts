// Replaces a node's replicas of quorum queues. A replica leaves its queue before it loses its files: a voter that has
// forgotten its log could elect a leader that lacks confirmed messages.

import { joinNames, messageOf, queueName } from '../../checks/finding.ts';
import {
  type Difference,
  isStreamCoordinator,
  listRepairable,
  streamCoordinator,
} from '../../checks/inventory/ask-node.ts';
import type { RunFinding } from '../../checks/preflight/verdict.ts';
import { isOnlyOn, listRecordedCopies, type QueueCopies, queueTitle } from '../../checks/survey/queue-copies.ts';
import { counted } from '../../format/prose.ts';
import { askQueues } from '../../queues/ask-queues.ts';
import { Paused } from '../../runs/engine/engine.ts';
import type { NodeContext } from '../../runs/engine/node-turn.ts';
import { assertPlannedCluster } from '../../runs/membership/ask-members.ts';
import { changeReplicas } from '../../runs/membership/change-replicas.ts';
import { needsNodeForMajority, readLiveCopies } from '../../runs/membership/leave-steps.ts';
import { binaryOf, callInBatches } from '../../runs/steps/broker-calls.ts';
import { runCtl, runStepTool } from '../../runs/steps/node-tool.ts';
import { commandToType } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { keepReplicaFiles, readDataContents } from './node-data.ts';
import type { RepairPlan } from './options.ts';

type Context = NodeContext<RepairPlan>;

/** Throws Paused if the node has run since planning and has gained replicas: they would lose their files as voters. */
export async function removeAllReplicas(context: Context): Promise<void> {
  const { engine, member, state } = context;
  const planned = new Set(engine.plan.replicas);
  const others = (await readLiveCopies(context)).filter((one) => one.type === 'quorum' && !planned.has(objectKey(one)));
  const stored = others.length === 0 ? [] : (await readDataContents(member)).queues;
  // A queue that was declared while the node was down has no files there.
  const gained = others.filter((queue) =>
    stored.some(
      ({ type, vhost, name }) =>
        type === 'quorum' && (vhost === undefined || objectKey({ vhost, name }) === objectKey(queue)),
    ),
  );
  if (gained.length > 0)
    throw new Paused(state, `${member.name} has replicas that the plan lacks: ${joinNames(gained.map(queueTitle))}`, {
      node: member.name,
      hint: 'The node may have run since the plan was made. Abort this run, and plan again.',
    });
  await removeReplicas(context);
}

export async function hasRemovedReplicas({ engine, member }: Context): Promise<boolean> {
  const planned = new Set(engine.plan.replicas);
  const queues = await engine.fromPeers(member, listRecordedCopies);
  return queues.some((queue) => planned.has(objectKey(queue)) && !queue.members.includes(member.name));
}

/** Removes the planned replicas of a stopped node, or those among `only`. Throws Paused if a queue needs its replica. */
async function removeReplicas(context: Context, only?: ReadonlySet<string>): Promise<void> {
  const { engine, member, state } = context;
  assertPlannedCluster(context);
  const poll = async () => {
    const copies = (await plannedCopies(context)).filter((queue) => only?.has(objectKey(queue)) !== false);
    const blocker = rebuildBlockers(copies, member.name, only === undefined).find(
      ({ override }) => override === undefined || !engine.plan.options.overrides.includes(override),
    );
    if (blocker !== undefined) throw new Paused(state, messageOf(blocker), { node: member.name });
    const remaining = copies.filter((queue) => !isOnlyOn(queue, member.name));
    if (remaining.length === 0) return true;
    await engine.lock.check();
    const [failure] = await changeReplicas(context, 'delete', remaining);
    const reason = `${counted(remaining.length, 'replica')} to remove${failure ? `: ${failure.message}` : ''}`;
    return { reason, left: remaining.length };
  };
  await context.wait(poll, { every: 3000 });
}

/** Leaves the replicas alone that run by now, such as those that an earlier attempt has added. */
export async function removeDeadReplicas(context: Context): Promise<void> {
  const planned = new Set(context.engine.plan.replicas);
  const { member } = context;
  const all = (await listRepairable(member.node)).filter((one) => planned.has(replicaKey(one)));
  if (all.some(isStreamCoordinator)) await runStepTool(context, member, 'rabbitmqctl', 'eval', leaveCoordinator);
  const replicas = all.filter((one) => !isStreamCoordinator(one));
  if (replicas.length === 0) return;
  await keepReplicaFiles(
    context,
    replicas.map(({ detail }) => detail),
  );
  const callOf = ({ detail }: Difference) => `${deleteReplica}(${binaryOf(detail)})`;
  for await (const batch of callInBatches(context, { items: replicas.filter(isLeftOver), callOf, on: member }))
    for (const { item, failure } of batch)
      if (failure !== undefined)
        throw new Paused(
          context.state,
          `the old replica of ${queueName(item.vhost, item.name)} was not removed: ${failure}`,
          { node: member.name },
        );
  const dead = replicas.filter((one) => !isLeftOver(one));
  if (dead.length > 0) await removeReplicas(context, new Set(dead.map(objectKey)));
}

export const isLeftOver = ({ kind }: Difference): boolean => kind === 'left_replica';

/** A left-over replica is planned by its directory, because a queue with its name must not get a new replica. */
export const replicaKey = (one: Difference): string =>
  objectKey(isLeftOver(one) ? { vhost: '', name: one.detail } : one);

export const coordinatorKey = objectKey(streamCoordinator);

const deleteReplica = [
  '(fun(Id) -> try ra:force_delete_server(quorum_queues, {ra_directory:name_of(quorum_queues, Id), node()})',
  'catch error:undef -> ra:force_delete_server({ra_directory:name_of(Id), node()}) end end)',
].join(' ');

/** The node's own data goes last, and only if the other nodes' coordinator has confirmed that it does not count the node. */
const leaveCoordinator = [
  'Own = {rabbit_stream_coordinator, node()},',
  'Others = [{rabbit_stream_coordinator, N} || N <- nodes(), is_pid(rpc:call(N, erlang, whereis, [rabbit_stream_coordinator], 5000))],',
  '{ok, Members, _} = ra:members(Others, 30000),',
  'lists:member(Own, Members) andalso ({ok, _, _} = ra:remove_member(Others, Own, 30000)),',
  'ra_directory:uid_of(coordination, rabbit_stream_coordinator) =:= undefined orelse (ok = ra:force_delete_server(coordination, Own)), ok.',
].join(' ');

/** The stream coordinator adds a node that it lacks within 30 s. */
export function awaitCoordinator({ member, wait }: Context): Promise<void> {
  const question =
    '{ok, Members, _} = ra:members({rabbit_stream_coordinator, node()}), true = lists:keymember(node(), 2, Members).';
  const poll = async () =>
    (await runCtl(member, ['eval', question])).code === 0 || 'the stream coordinator has not added the node yet';
  return wait(poll, { every: 3000 });
}

/** A queue whose only replica was set aside starts empty, and older versions then hold no election. */
export async function electEmptiedQueues(context: Context): Promise<void> {
  const { engine, member } = context;
  if (!engine.plan.options.overrides.includes('queue-loss')) return;
  const emptied = (await plannedCopies(context)).filter((queue) => isOnlyOn(queue, member.name));
  if (emptied.length === 0) return;
  const queues = emptied.map(({ vhost, name }) => ({ vhost, name }));
  await context.wait(async () => {
    const answers = await askQueues(member.node, queues, election);
    const silent = queues.filter((queue) => answers(queue) === undefined);
    return silent.length === 0 || `no leader yet: ${joinNames(silent.map(queueTitle))}`;
  });
  context.warn(`these queues had no other replica, and have started empty: ${joinNames(queues.map(queueTitle))}`);
}

const election = `fun(Q) ->
  {Group, _} = amqqueue:get_pid(Q), Id = {Group, node()},
  {ok, [Id], _} = ra:members({local, Id}), ra:trigger_election(Id), {ok, _, _} = ra:members(Id), "elected"
end`;

async function plannedCopies(context: Context): Promise<readonly QueueCopies[]> {
  const planned = new Set(context.engine.plan.replicas);
  const copies = await readLiveCopies(context);
  return copies.filter((queue) => queue.type === 'quorum' && planned.has(objectKey(queue)));
}

/** Names the queues that the other replicas cannot rebuild. Only a node that cannot boot gains by giving one up. */
export function rebuildBlockers(queues: readonly QueueCopies[], node: string, isDown: boolean): readonly RunFinding[] {
  const titles = (some: readonly QueueCopies[]) => joinNames(some.map(queueTitle));
  const sole = queues.filter((queue) => isOnlyOn(queue, node));
  const needy = queues.filter((queue) => needsNodeForMajority(queue, node));
  const found: RunFinding[] = [];
  if (needy[0] !== undefined) {
    const status = commandToType('quorum_status', [needy[0].name], { vhost: needy[0].vhost });
    const problem = `the other replicas of these queues have no majority: ${titles(needy)}`;
    const advice = `Bring those replicas back first. To see them: ${status}\nIf they cannot return, see "A queue without a majority" in docs/troubleshooting.md.`;
    found.push({ level: 'blocker', node, problem, advice });
  }
  if (sole[0] === undefined) return found;
  const problem = `these quorum queues have no other replica: ${titles(sole)}`;
  if (isDown)
    return [
      ...found,
      { level: 'blocker', node, problem: `${problem}\nThey would start empty.`, override: 'queue-loss' },
    ];
  const deletion = commandToType('delete_queue', [sole[0].name], { vhost: sole[0].vhost });
  const advice = `After a full disk or a wrong owner, a restart brings them back. To see the cause: ${commandToType('doctor', [node])}\nDeleting such a queue also deletes its files, so first copy the directory "quorum" in the node's data. Then: ${deletion}`;
  return [...found, { level: 'blocker', node, problem, advice }];
}
