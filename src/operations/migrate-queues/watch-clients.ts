import { getOverview, identityColumns } from '../../api/overview.js';
import { readDefaultQueueTypes } from '../../checks/applications/usage.js';
import { asUnknown } from '../../checks/as-unknown.js';
import { joinNames } from '../../checks/finding.js';
import { notChecked, type RunFinding } from '../../checks/preflight/verdict.js';
import type { Cluster } from '../../cluster/cluster.js';
import { adviseClients } from '../../cluster/definitions/quorum/redeclaration.js';
import type { Engine } from '../../runs/engine/engine.js';
import { saveNotes } from '../../runs/steps/application-notes.js';
import { noteApplications, watchApplications } from '../../runs/steps/watch-applications.js';
import { directionOf, type Migration } from './plan/record.js';
import { readSettings } from './plan/survey.js';

/** Compares the applications after a migration, apart from what it has changed on purpose. Throws Paused. */
export async function watchAfterMigration(engine: Engine, migration: Migration): Promise<void> {
  const { way, vhost, into = vhost, defaultQueueType } = migration;
  const notes = await noteApplications(engine);
  const { expected, lockOuts } = notes;
  if (way === 'in-place') {
    const types = expected.defaultQueueTypes;
    const defaultQueueTypes = types && defaultQueueType ? { ...types, [vhost]: defaultQueueType } : types;
    // Each node learns of the restored permissions a moment later.
    const lockOut = { vhost, until: engine.clock.now() + 1000 };
    saveNotes(engine, { ...notes, expected: { ...expected, defaultQueueTypes }, lockOuts: [...lockOuts, lockOut] });
  } else if (way !== 'beside') {
    const [closed] = directionOf(migration);
    const staying = Object.entries(expected.consumers ?? {}).filter(([queue]) => !queue.startsWith(`${closed}\0`));
    const consumers = expected.consumers && Object.fromEntries(staying);
    const remaining = { ...expected, consumers, connections: undefined };
    saveNotes(engine, { ...notes, expected: remaining, lockOuts: [{ vhost: closed }] });
  }
  await watchApplications(engine);
  if (way !== 'return') await remindOfRedeclarations(engine, [into]);
}

/** Adds a warning to the last lines if these virtual hosts still refuse to declare a converted queue without a type. */
export async function remindOfRedeclarations(engine: Engine, vhosts: readonly string[]): Promise<void> {
  if (vhosts.length === 0) return;
  const found = (await redeclarationWarnings(engine.cluster, vhosts).catch(asUnknown)) ?? [
    notChecked('whether clients may declare a converted queue without a type, because the cluster did not answer'),
  ];
  engine.warnings = [...found.map((one) => ({ check: 'clients', ...one })), ...(engine.warnings ?? [])];
}

async function redeclarationWarnings(cluster: Cluster, vhosts: readonly string[]): Promise<readonly RunFinding[]> {
  const [{ rabbitmq_version: version = '' }, types] = await Promise.all([
    getOverview(cluster.api, identityColumns),
    readDefaultQueueTypes(cluster.api),
  ]);
  const refusing = (relaxedCheck?: boolean) =>
    vhosts.flatMap((vhost) =>
      adviseClients({ version, relaxedCheck, defaultQueueType: types.get(vhost) })
        .filter(({ declaration, outcome }) => declaration === 'no type' && outcome !== 'accepted')
        .map((client) => ({ ...client, vhost })),
    );
  const needsSettings = refusing().some(({ outcome }) => outcome === 'unknown');
  const found = refusing(needsSettings ? await hasRelaxedNodes(cluster) : undefined);
  if (found.length === 0) return [];
  const verb = found.some(({ outcome }) => outcome === 'unknown') ? 'may' : 'will';
  const problem = `clients that declare a converted queue of ${joinNames(found.map(({ vhost }) => vhost))} without a type ${verb} get error 406`;
  return [{ level: 'warning', message: [problem, ...new Set(found.map(({ advice }) => advice))].join('\n') }];
}

async function hasRelaxedNodes(cluster: Cluster): Promise<boolean | undefined> {
  const values = (await readSettings(cluster, [])).map(({ relaxedCheck }) => relaxedCheck);
  if (values.includes(false)) return false;
  return values.includes(undefined) ? undefined : true;
}
