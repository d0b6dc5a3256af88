import type { Result } from '../../format/result.ts';
import type { ClusterProcedure } from '../../runs/engine/procedure.ts';
import { type OperationInput, operation, withArguments } from '../../runs/runner/dispatch.ts';
import { lockOfNewMove, lockOfOpenMove } from './lock.ts';
import { moveOptionsOf } from './move-run.ts';
import type { parseMoveInput } from './options.ts';
import { planMove } from './plan.ts';
import { moveMessages } from './procedure.ts';
import { moveMessagesSpec } from './spec.ts';

/** Its plan may lose nothing, because the operator may still decline the run. */
const unconfirmed: ClusterProcedure = {
  ...moveMessages,
  plan: (cluster, nodes, options, signal, note) => planMove(cluster, nodes, options, signal, note, true),
};

/** Passes a subcommand to the engine. Several moves can be open, so the command line decides which lock counts. */
export function moveCommand(
  context: Omit<OperationInput, 'args'> & { readonly flags: { readonly vhost: string } },
  { action, run, options }: ReturnType<typeof parseMoveInput>,
): Result {
  const vhost = context.givenOptions.includes('vhost') ? context.flags.vhost : undefined;
  const lock =
    action === 'plan' || action === 'run'
      ? lockOfNewMove(action, moveOptionsOf(options()))
      : lockOfOpenMove({ action, run, vhost, takesOver: context.flags['take-over'] });
  const spec = {
    ...moveMessagesSpec,
    lock,
    ...((action === 'plan' || !context.flags.yes) && { procedure: unconfirmed }),
  };
  return operation(spec, withArguments(context, { action, run }), options);
}
