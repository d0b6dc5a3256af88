import { joinNames } from '../../checks/finding.js';
import { readOtherSides } from '../../cluster/other-sides.js';
import { CheckFailed } from '../../errors.js';
import { hasFeature } from '../../versions/capabilities.js';
import { allowsLoss } from './checks.js';
import type { MoveRun } from './move-run.js';

/**
 * Throws CheckFailed if the end of a partition could undo the move. Each side of Mnesia has its own copy of a mirrored
 * queue, and a member that has seen the lock would bring it back.
 */
export async function refusePartition(run: MoveRun): Promise<void> {
  const { cluster, plan, signal } = run.engine;
  if (allowsLoss(plan.options)) return;
  let apart: readonly string[] = [];
  await run.wait(async () => {
    apart = await readOtherSides(cluster, signal);
    return true;
  });
  run.apartAtStart ??= apart;
  if (apart.length === 0) return;
  const isNew = apart.some((name) => !run.apartAtStart?.includes(name));
  const mayBeMirrored =
    hasFeature((await cluster.version()).rabbitmq, 'mirrored_queues') &&
    (await run.queues(...run.targets)).some(({ type }) => type === 'classic');
  if (!isNew && !mayBeMirrored) return;
  const lastBatch = isNew && mayBeMirrored ? ' A mirrored target can lose the last batch if the other side wins.' : '';
  throw new CheckFailed(`${joinNames(apart)} may run apart, so the end of a partition could undo the move`, {
    hint: `Resume when all members are together again.${lastBatch}`,
    accept: { override: 'message-loss', lead: 'To go on although the target can lose the messages' },
  });
}
