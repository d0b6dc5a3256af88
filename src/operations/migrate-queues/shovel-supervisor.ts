// The broker's periodic clean-up can collide with the deletion of a shovel. The node's supervisor of dynamic shovels then
// crashes and stays down, and each change of a shovel there gets HTTP 500 (4.0.5).

import { CliError } from '../../errors.js';
import { linesFromAnyNode } from '../../runs/steps/broker-calls.js';
import type { MigrationRun } from './migration-run.js';

const withoutTool = new WeakSet<MigrationRun>();

/** Starts the supervisors that are down, and leaves the others alone. Warns once if no node tool answers. */
export async function reviveShovelSupervisors(run: MigrationRun): Promise<void> {
  if (withoutTool.has(run)) return;
  const revived = await linesFromAnyNode(run.engine.cluster, expression);
  if (!(revived instanceof CliError)) {
    for (const node of revived) run.warn(`the supervisor of shovels on ${node} had crashed, and was started again`);
    return;
  }
  withoutTool.add(run);
  run.warn(
    `a node's supervisor of shovels may have crashed, and only the node tool can start it: ${revived.message}\nIf no messages move, resume with access to the node tool.`,
  );
}

const expression = `io:put_chars([["line ", atom_to_list(Node), 10] || Node <- [node() | nodes()],
  {ok, _} <- [rpc:call(Node, supervisor, restart_child, [rabbit_shovel_sup, rabbit_shovel_dyn_worker_sup_sup], 30000)]]).`;
