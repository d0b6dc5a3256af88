// The broker's periodic clean-up can collide with the deletion of a shovel. The node's supervisor of dynamic shovels then
// crashes and stays down, and each change of a shovel there gets HTTP 500 (4.0.5).

import { isServerError } from '../../cluster/fallback.ts';
import { CliError, Interrupted } from '../../errors.ts';
import type { Engine } from '../engine/engine.ts';
import { linesFromAnyNode } from './broker-calls.ts';

const warned = new WeakSet<Engine>();

/** After an HTTP 5xx, starts the supervisors that are down. Warns once if no node tool answers. */
export async function reviveShovelSupervisors(engine: Engine, failure: unknown): Promise<void> {
  if (!isServerError(failure)) return;
  const warn = (message: string) => engine.emit({ event: 'warning', message });
  const revived = await linesFromAnyNode(engine.cluster, expression).catch((error: unknown) => {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return error;
  });
  if (!(revived instanceof CliError)) {
    for (const node of revived) warn(`the supervisor of shovels on ${node} had crashed, and was started again`);
  } else if (!warned.has(engine)) {
    warned.add(engine);
    warn(
      `a node's supervisor of shovels may have crashed, and only the node tool can start it: ${revived.message}\nIf no messages move, resume with access to the node tool.`,
    );
  }
}

const expression = `io:put_chars([["line ", atom_to_list(Node), 10] || Node <- [node() | nodes()],
  {ok, _} <- [rpc:call(Node, supervisor, restart_child, [rabbit_shovel_sup, rabbit_shovel_dyn_worker_sup_sup], 30000)]]).`;
