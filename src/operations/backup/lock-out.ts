import type { Cluster } from '../../cluster/cluster.ts';
import { readMigrations } from '../../runs/migration/plan/record.ts';
import { commandToType } from '../../text/advice.ts';

/** Says why a backup must wait for a migration, if it must. A migration can outlive its lock, so the lock does not tell. */
export async function findLockOut(
  cluster: Cluster,
): Promise<{ readonly message: string; readonly hint: string } | undefined> {
  const [closed] = (await readMigrations(cluster)).flatMap(({ access }) => access?.vhost ?? []);
  if (closed === undefined) return undefined;
  return {
    message: `a migration keeps clients out of ${closed}, so a backup would lack their permissions`,
    hint: `End the migration first. To see how: ${commandToType('migrate-queues status')}`,
  };
}
