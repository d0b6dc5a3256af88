// With Khepri, a reset or a join keeps the node's own stream coordinator. The cluster's coordinator then never adds the
// node, which serves no stream. This concerns a former member, and a standalone node that has had a stream.
import type { NodeContext } from '../engine/node-turn.js';
import { runCtlOrThrow, runStepTool } from '../steps/node-tool.js';
import { leaveCoordinator } from './leave-coordinator.js';

/** True if the node has data of a stream coordinator. Throws CheckFailed. */
export async function hasCoordinator({ member }: NodeContext): Promise<boolean> {
  const question = withRaSystem('ra_directory:uid_of(coordination, rabbit_stream_coordinator) =/= undefined');
  return /^true$/m.test((await runCtlOrThrow(member, ['eval', question])).stdout);
}

/** Deletes the coordinator of a stopped node that is not a member. Throws Paused and the errors of `runStepTool`. */
export async function deleteOldCoordinator(context: NodeContext): Promise<void> {
  // The cluster's coordinator starts no replica on a node that it still lists.
  await leaveCoordinator(context, context.report, context.state);
  const deletion = withRaSystem('ok = ra:force_delete_server(coordination, {rabbit_stream_coordinator, node()})');
  await runStepTool(context, context.member, 'rabbitmqctl', 'eval', deletion);
  context.note('deleted its old stream coordinator. With that data, the node could not have served streams');
}

/** `stop_app` also stops the Ra system that has the coordinator's data. */
const withRaSystem = (expression: string): string =>
  [
    'IsUp = rabbit:is_running() orelse rabbit:is_booting(),',
    'IsUp orelse begin application:ensure_all_started(ra), rabbit_ra_systems:ensure_ra_system_started(coordination) end,',
    `try ${expression} after IsUp orelse rabbit_ra_systems:ensure_stopped() end.`,
  ].join(' ');
