import { existsSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { exportDefinitions, type Fields } from '../../api/definitions.ts';
import { parseJson, printJson } from '../../api/json.ts';
import { asRecord } from '../../api/shapes.ts';
import { mapSideBySide } from '../../async/side-by-side.ts';
import { migrationParameterPrefix, runParameters } from '../../cluster/stored-runs/lock-record.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { belongsToMigration, migrationKinds, temporaryPrefix } from '../../cluster/stored-runs/migration-objects.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CheckFailed, CliError } from '../../errors.ts';
import { writingFile } from '../../system/file-error.ts';
import { makePrivateDirectory } from '../../system/make-folder.ts';
import { writeAtomically } from '../../system/write-atomically.ts';
import { verifyDefinitionsText } from '../backup-files/verify.ts';
import { isAccepted } from '../engine/consent.ts';
import { type Engine, runClusterState } from '../engine/engine.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import type { NodePlan } from '../records/plan.ts';

/** Downloads what the nodes still need, several at a time: a package that is missing, new or old, stops the run before the first node stops. */
export async function stagePackages(engine: Engine): Promise<void> {
  const nodes = nodesToUpgrade(engine);
  if (nodes.length === 0) return;
  await runClusterState(engine, 'stage', async (timeout) => {
    const stage = ({ member, node }: (typeof nodes)[number]) =>
      member.packages.stage(node.candidate ?? '', timeout * 1000, node.erlang);
    const { parallelStage } = engine.plan.options;
    const gone = await engine.stopwatch.waiting(() => mapSideBySide(nodes, stage, parallelStage));
    const lacks = nodes.flatMap(({ node }, index) => describeLack(node, gone[index]?.names ?? []) ?? []);
    if (lacks.length === 0) return;
    const message = `a rollback would fail, because installed packages cannot be downloaded again:\n${lacks.join('\n')}`;
    const accept = {
      override: 'no-way-back',
      findings: lacks.map((line) => line.trim()),
      lead: 'To upgrade without a rollback',
    };
    if (isAccepted(engine, accept)) return engine.emit({ event: 'warning', message });
    throw new CheckFailed(message, {
      hint: `${[...new Set(gone.flatMap((one) => one?.advice ?? []))].join('\n')} Then resume.`,
      accept,
    });
  });
}

/** A rollback needs only those packages of RabbitMQ and Erlang that the upgrade changes. */
function describeLack({ name: node, packages, changes }: NodePlan, gone: readonly string[]): string | undefined {
  const needed = packages.filter(({ name }) => gone.includes(name) && changes.some((change) => change.name === name));
  const byVersion = [...new Set(needed.map(({ version }) => version))].map(
    (version) => `${version} of ${needed.flatMap((one) => (one.version === version ? one.name : [])).join(', ')}`,
  );
  return needed.length === 0 ? undefined : `  ${node}: ${byVersion.join('; ')}`;
}

/**
 * Downloads the packages of a half-done node again, in case the cache was cleaned. A failure is only a warning: cached
 * packages need no repository, and the installation reports missing ones.
 */
export async function stageAgain({ member, plan, engine, warn }: NodeContext): Promise<void> {
  try {
    await engine.stopwatch.waiting(() => member.packages.stage(plan.candidate ?? '', 120_000, plan.erlang));
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    warn(`${error.message}; continuing with the packages already downloaded`);
  }
}

/** Holds the packages so that a system-wide upgrade cannot interfere. The end of the run restores the original holds. */
export async function holdPackages(engine: Engine): Promise<void> {
  await mapSideBySide(
    nodesToUpgrade(engine),
    ({ member }) => member.packages.hold(true),
    engine.plan.options.parallelStage,
  );
}

/** Exports the definitions, without rabbitctl's lock, to the run's directory and to the backup directory, if any. */
export async function saveInitialDefinitions(
  engine: Engine,
  { backupDir }: Pick<RunOptions, 'backupDir'> = engine.plan.options,
): Promise<void> {
  const file = engine.file('definitions.json');
  if (existsSync(file)) return;
  await runClusterState(engine, 'export', async (timeout) => {
    await writeDefinitions(engine, file, timeout);
    if (backupDir === undefined) return;
    const copy = join(backupDir, `${engine.run}-definitions.json`);
    await writingFile(copy, async () => {
      makePrivateDirectory(backupDir);
      await copyFile(file, copy);
    });
  });
}

/**
 * Writes the definitions atomically, readable only by the owner. Throws DataError for invalid definitions, FileError,
 * and the errors of the export.
 */
export async function writeDefinitions(
  { cluster, signal }: Pick<Engine, 'cluster' | 'signal'>,
  file: string,
  timeout: number,
): Promise<void> {
  const waiting = { deadline: timeout * 1000, signal };
  const chunks = await Array.fromAsync(exportDefinitions(cluster.api, undefined, waiting));
  const definitions = withoutLock(Buffer.concat(chunks).toString());
  verifyDefinitionsText(definitions, `the export of ${cluster.name}`);
  await writingFile(file, async () => writeAtomically(file, definitions));
}

function nodesToUpgrade({ plan, members }: Engine): readonly { readonly member: Member; readonly node: NodePlan }[] {
  return plan.nodes.flatMap((node) => {
    const member = members.find(({ name }) => name === node.name);
    const sharesPackages = node.machineOf !== undefined && plan.options.packages !== 'command';
    return member === undefined || sharesPackages || node.standing === 'done' ? [] : [{ member, node }];
  });
}

/** Exported definitions without the lock, the plan and the temporary objects of a run: an import would revive it. */
export function withoutLock(definitions: string): string {
  // Without such objects, keep the server's exact text.
  const marks = [...runParameters, migrationParameterPrefix, temporaryPrefix];
  if (!marks.some((mark) => definitions.includes(mark))) return definitions;
  const parsed = { ...asRecord(parseJson(definitions, true)) };
  for (const kind of migrationKinds) {
    const isOfRun = (item: Fields) =>
      belongsToMigration(kind, item) || (kind === 'global_parameters' && runParameters.has(String(item.name)));
    const list = parsed[kind];
    if (Array.isArray(list)) parsed[kind] = list.filter((item) => !isOfRun(asRecord(item)));
  }
  return printJson(parsed);
}
