// The temporary queues of a run in place count against max-queues, so the run lifts a limit that could be in its way.

import { listVhostLimits } from '../../api/limits.ts';
import { path } from '../../api/management-api.ts';
import type { MigrationRun } from './migration-run.ts';
import { isTight } from './plan/window-checks.ts';

/** Records the limit first, so that any machine can restore it. Throws API errors. */
export async function liftQueueLimit(run: MigrationRun): Promise<void> {
  const { vhost } = run.record;
  const limit = await queueLimit(run);
  if (limit === undefined) return;
  const { size } = await run.queues();
  if (!isTight(limit, size)) return;
  await run.save({ maxQueues: Number(limit) });
  await run.api.request('DELETE', path`vhost-limits/${vhost}/max-queues`);
}

/** Keeps a limit that someone has set meanwhile. Throws API errors. */
export async function restoreQueueLimit(run: MigrationRun): Promise<void> {
  const { vhost, maxQueues: value } = run.record;
  if (value === undefined || (await queueLimit(run)) !== undefined) return;
  await run.api.request('PUT', path`vhost-limits/${vhost}/max-queues`, { body: { value } });
}

const queueLimit = async ({ api, record }: MigrationRun): Promise<unknown> =>
  (await listVhostLimits(api)).find(({ vhost }) => vhost === record.vhost)?.value?.['max-queues'];
