import type { Result } from '../../format/result.ts';
import { type OperationInput, operation, withArguments } from '../../runs/runner/dispatch.ts';
import { lockOfNewMove, lockOfOpenMove } from './lock.ts';
import { moveOptionsOf } from './move-run.ts';
import type { parseMoveInput } from './options.ts';
import { moveMessagesSpec } from './spec.ts';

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
  return operation({ ...moveMessagesSpec, lock }, withArguments(context, { action, run }), options);
}
