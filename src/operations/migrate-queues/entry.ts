import { joinNames } from '../../checks/finding.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { CheckFailed } from '../../errors.ts';
import type { Result } from '../../format/result.ts';
import type { Action } from '../../run-options/actions.ts';
import type { Selection } from '../../run-options/migration.ts';
import { readClusterLock, readStoredPlan } from '../../runs/lock/read-lock.ts';
import { lockedBy } from '../../runs/lock/run-lock.ts';
import type { MigrationRunPlan } from '../../runs/migration/options.ts';
import { type Migration, readMigration, readMigrations } from '../../runs/migration/plan/record.ts';
import { planOf } from '../../runs/migration/run-plan.ts';
import { adoptingCommands, awaitsFinish } from '../../runs/migration/status.ts';
import { type OperationInput, operation, reachForAction, withArguments } from '../../runs/runner/dispatch.ts';
import { migrateQueuesSpec } from './spec.ts';

type EngineFlags = 'take-over' | 'detailed-exit-codes';

/** Each subcommand declares only the options that it uses. */
type Input = Omit<OperationInput, 'args' | 'flags'> & {
  readonly flags: Omit<OperationInput['flags'], EngineFlags> & Partial<Record<EngineFlags, boolean>> & Selection;
  /** An abort without -p goes back in the virtual host that a run without -p has taken. */
  readonly settings?: { readonly vhost?: { readonly value: string } | undefined };
};

/** Passes a subcommand of migrate-queues to the engine. */
export async function migrationCommand(
  subcommand: Exclude<Action, 'plan'> | 'finish',
  input: Input,
  run?: string,
): Promise<Result> {
  const flags = { 'take-over': false, 'detailed-exit-codes': false, ...input.flags };
  const { cluster } = input;
  await reachForAction(migrateQueuesSpec, subcommand === 'finish' ? 'run' : subcommand, input);
  const orphan =
    subcommand === 'resume' || subcommand === 'abort' ? await migrationWithoutLock(cluster, flags.vhost) : undefined;
  const vhost = orphan?.vhost ?? flags.vhost ?? input.settings?.vhost?.value ?? '/';
  const goesBack = subcommand === 'abort' && (await isBetweenRuns(input, vhost));
  const end = subcommand === 'finish' ? 'finish' : goesBack ? 'return' : undefined;
  const action = subcommand === 'finish' || goesBack ? 'run' : subcommand;
  const options = () => migrateQueuesSpec.options({ ...flags, vhost, end }, []);
  // A spread would call the getters of the context.
  const context = Object.assign(Object.create(input), { flags });
  const adopted = orphan && planOf(cluster, await cluster.members(), options(), orphan);
  return operation(migrateQueuesSpec, withArguments(context, { action, run }), options, { adopted });
}

/** Returns the unfinished migration whose lock was removed. Throws CheckFailed if there are several to choose from. */
export async function migrationWithoutLock(
  cluster: Cluster,
  named: string | undefined,
  command?: Migration['command'],
): Promise<Migration | undefined> {
  if ((await readClusterLock(cluster)).held !== undefined) return undefined;
  const found = (await readMigrations(cluster))
    .filter((migration) => migration.command === command && !awaitsFinish(migration))
    .filter(({ vhost, into }) => named === undefined || [vhost, into].includes(named));
  if (found.length <= 1) return found[0];
  throw new CheckFailed(`several migrations have lost their lock: ${joinNames(found.map(({ vhost }) => vhost))}`, {
    hint: found.flatMap(adoptingCommands).join('\n'),
  });
}

/** True if the new virtual host is ready and no run is open. Throws Locked if --vhost names another than the open run's. */
async function isBetweenRuns({ cluster, flags }: Input, vhost: string): Promise<boolean> {
  const [{ held }, migration] = await Promise.all([readClusterLock(cluster), readMigration(cluster, vhost)]);
  if (held === undefined) return migration !== undefined && awaitsFinish(migration);
  const plan: MigrationRunPlan = await readStoredPlan(cluster, held);
  const running = plan.options.migration?.vhost ?? vhost;
  if (flags.vhost !== undefined && running !== vhost) throw lockedBy(held);
  return false;
}
