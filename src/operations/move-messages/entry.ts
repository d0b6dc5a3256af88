import type { Result } from '../../format/result.js';
import { type OperationInput, operation, withArguments } from '../../runs/runner/dispatch.js';
import { lockOfNewMove, lockOfOpenMove } from './lock.js';
import { moveOptionsOf } from './move-run.js';
import type { parseMoveInput } from './options.js';
import { moveMessagesSpec } from './spec.js';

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
