// With Khepri, a reset or a join keeps the node's own stream coordinator. The cluster's coordinator then never adds the
// node, which serves no stream. This concerns a former member, and a standalone node that has had a stream.
// The other Raft groups beside it, such as that of sole connections, are kept in the same way.
import type { NodeContext } from '../engine/node-turn.ts';
import { runCtlOrThrow, runStepTool } from '../steps/node-tool.ts';
import { leaveCoordinator } from './leave-coordinator.ts';

/** True if the node has data of a stream coordinator or of another Raft group. Throws CheckFailed. */
export async function hasCoordinator({ member }: NodeContext): Promise<boolean> {
  const question = withRaSystem(`${storedGroups} =/= []`);
  return /^true$/m.test((await runCtlOrThrow(member, ['eval', question])).stdout);
}

/** Deletes these groups on a stopped node that is not a member. Throws Paused and the errors of `runStepTool`. */
export async function deleteOldCoordinator(context: NodeContext): Promise<void> {
  // The cluster's coordinator starts no replica on a node that it still lists.
  await leaveCoordinator(context, context.report, context.state);
  const deletion = withRaSystem(`[ok = ra:force_delete_server(coordination, {Old, node()}) || Old <- ${storedGroups}]`);
  await runStepTool(context, context.member, 'rabbitmqctl', 'eval', deletion);
  context.note(
    'deleted its old stream coordinator and any other Raft group of its own. With that data, the node could not have joined those of the cluster',
  );
}

const storedGroups = '[Group || {Group, _} <- ra_directory:list_registered(coordination), Group =/= rabbitmq_metadata]';

/** `stop_app` also stops the Ra system that has the coordinator's data. */
const withRaSystem = (expression: string): string =>
  [
    'IsUp = rabbit:is_running() orelse rabbit:is_booting(),',
    'IsUp orelse begin application:ensure_all_started(ra), rabbit_ra_systems:ensure_ra_system_started(coordination) end,',
    `try ${expression} after IsUp orelse rabbit_ra_systems:ensure_stopped() end.`,
  ].join(' ');
