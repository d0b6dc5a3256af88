import type { Result } from '../../format/result.ts';
import { parseAction } from '../../run-options/actions.ts';
import { planOf } from '../../runs/migration/run-plan.ts';
import { runOptionsOf } from '../../runs/options/operation-flags.ts';
import { type OperationInput, operation, reachForAction, withArguments } from '../../runs/runner/dispatch.ts';
import { migrationWithoutLock } from '../migrate-queues/entry.ts';
import type { ChangeFlags } from './options.ts';
import { changeQueueSpec } from './spec.ts';

type Input = Omit<OperationInput, 'args'> & { readonly flags: ChangeFlags };

/** Passes an action of change-queue to the engine. */
export async function changeCommand(input: Input, words: readonly string[]): Promise<Result> {
  const { cluster, flags } = input;
  const { action, names, run } = parseAction(words);
  await reachForAction(changeQueueSpec, action, input);
  const isEnding = action === 'resume' || action === 'abort';
  const orphan = isEnding ? await migrationWithoutLock(cluster, flags.vhost, 'change-queue') : undefined;
  // The record of the migration says what changes, whatever this command line says.
  const { change: _, ...withoutChange } = runOptionsOf('change-queue', flags);
  const adopted = orphan && planOf(cluster, await cluster.members(), withoutChange, orphan);
  const options = () => changeQueueSpec.options(flags, names);
  return operation(changeQueueSpec, withArguments(input, { action, run }), options, { adopted });
}
