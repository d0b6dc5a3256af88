import { notChecked, toVerdicts } from '../../checks/preflight/verdict.ts';
import { asUnknown } from '../../errors.ts';
import type { Engine } from '../engine/engine.ts';
import { saveNotes } from '../steps/application-notes.ts';
import { reportInventory } from '../steps/report-inventory.ts';
import { noteApplications, watchApplications } from '../steps/watch-applications.ts';
import { refusalReminder } from './plan/client-checks.ts';
import { directionOf, type Migration } from './plan/record.ts';

/** Compares the applications after a migration, apart from what it has changed on purpose. Throws Paused. */
export async function watchAfterMigration(engine: Engine, migration: Migration): Promise<void> {
  const { way, command, vhost, into = vhost, defaultQueueType } = migration;
  const notes = await noteApplications(engine);
  const { expected, lockOuts } = notes;
  if (way === 'in-place') {
    const types = expected.defaultQueueTypes;
    const defaultQueueTypes = types && defaultQueueType ? { ...types, [vhost]: defaultQueueType } : types;
    // Each node learns of the restored permissions a moment later.
    const lockOut = {
      vhost,
      until: engine.clock.now() + 1000,
      ...(command !== undefined && { changesArguments: true as const }),
    };
    saveNotes(engine, { ...notes, expected: { ...expected, defaultQueueTypes }, lockOuts: [...lockOuts, lockOut] });
  } else if (way !== 'beside') {
    const [closed] = directionOf(migration);
    const staying = Object.entries(expected.consumers ?? {}).filter(([queue]) => !queue.startsWith(`${closed}\0`));
    const consumers = expected.consumers && Object.fromEntries(staying);
    const remaining = { ...expected, consumers, connections: undefined };
    saveNotes(engine, { ...notes, expected: remaining, lockOuts: [{ vhost: closed }] });
  }
  await watchApplications(engine);
  await reportInventory(engine);
  if (way !== 'return' && command === undefined) await remindOfRedeclarations(engine, [into]);
}

/** Adds a warning to the last lines if these virtual hosts still refuse to declare a converted queue without a type. */
export async function remindOfRedeclarations(
  engine: Engine,
  vhosts: readonly string[],
  cluster = engine.cluster,
): Promise<void> {
  const found = (await refusalReminder(cluster, vhosts).catch(asUnknown)) ?? [
    notChecked('whether clients may declare a converted queue without a type, because the cluster did not answer'),
  ];
  if (found.length > 0) engine.warnings = [...toVerdicts('clients', found, ''), ...(engine.warnings ?? [])];
}
