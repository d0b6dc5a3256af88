import { existsSync } from 'node:fs';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { importedPolicyVerdicts } from '../../checks/preflight/imported-policies.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { DefinedObjects } from '../../definitions/defined-objects.ts';
import { importWithoutGrants } from '../../definitions/import.ts';
import { CheckFailed } from '../../errors.ts';
import type { RestorePart } from '../../run-options/backups.ts';
import { type BackedUpNode, readManifest } from '../../runs/backup-files/backup-directory.ts';
import { archiveFiles, listConfigurationFiles, restoreFiles } from '../../runs/backup-files/configuration.ts';
import { rethrowAsDamagedCopy, verifyConfigurationArchive } from '../../runs/backup-files/verify.ts';
import { consentTo, isAccepted } from '../../runs/engine/consent.ts';
import { type NodeContext, nodeConditions, type Step, type Turn } from '../../runs/engine/node-turn.ts';
import { readingFile, writingFile } from '../../system/file-error.ts';
import type { RestorePlan } from './options.ts';
import { findChangedFiles, isImported, previewRestoreImport, readBackupDefinitions } from './survey.ts';

export interface RestoreFacts {
  /** True if this turn imports no definitions, or all are already imported. */
  readonly imported: boolean;
  /** Files that differ from the backup. */
  readonly changedFiles: readonly string[];
}

/** The first node's turn imports the definitions; every turn restores its node's files. */
export const restoreTurn: Turn<RestoreFacts> = {
  steps: [gateStep(), importStep(), restoreFilesStep()],
  look: readRestoreFacts,
  isBegun: () => false,
  touchesIn: 'import',
  stopped: async ({ context }) => nodeConditions[context.state],
};

/** Queries the cluster and the node's machine. Throws if either fails. */
export async function readRestoreFacts(context: NodeContext): Promise<RestoreFacts> {
  const { engine } = context;
  const { backupDir = '' } = engine.plan.options;
  const manifest = await readManifest(backupDir);
  return {
    imported:
      !isImporter(context) ||
      isImported(
        await previewRestoreImport(
          engine.cluster,
          await readBackupDefinitions(backupDir, manifest, engine.plan.options),
        ),
      ),
    changedFiles: await readChangedFiles(context),
  };
}

/** Lists the files on the node's machine that differ from the backup. */
export async function readChangedFiles(context: NodeContext): Promise<readonly string[]> {
  const { nodes } = await readManifest(context.engine.plan.options.backupDir ?? '');
  const node = backedUpNodeFor(context, nodes);
  return node === undefined ? [] : findChangedFiles(context.member, node);
}

const restores = ({ engine }: NodeContext<RestorePlan>, part: RestorePart): boolean =>
  engine.plan.options.restores?.includes(part) === true;

const isImporter = (context: NodeContext): boolean =>
  restores(context, 'definitions') && context.engine.plan.nodes[0]?.name === context.member.name;

/** Returns undefined if no files are restored on this node. */
function backedUpNodeFor(context: NodeContext, nodes: readonly BackedUpNode[]): BackedUpNode | undefined {
  const { member, engine } = context;
  const isSelected = engine.plan.options.nodes?.includes(member.name) ?? true;
  return restores(context, 'configuration') && isSelected ? nodes.find(({ name }) => name === member.name) : undefined;
}

function gateStep(): Step<RestoreFacts> {
  return { state: 'gate', isDone: () => false, perform: ({ engine }) => engine.lock.check() };
}

function importStep(): Step<RestoreFacts> {
  return {
    state: 'import',
    isDone: ({ imported }) => imported,
    perform: async ({ engine, timeout }) => {
      const { backupDir = '' } = engine.plan.options;
      const definitions = await readBackupDefinitions(backupDir, await readManifest(backupDir), engine.plan.options);
      await demandHarmlessPolicies(engine, definitions.objects);
      const warn = (message: string) => engine.emit({ event: 'warning', message });
      const importOptions = {
        ...definitions,
        warn,
        deadline: timeout * 1000,
        signal: engine.signal,
      };
      await engine.stopwatch.waiting(() => importWithoutGrants(engine.cluster.api, importOptions));
    },
  };
}

/** The queues may have filled since the plan, above all before a resume. */
async function demandHarmlessPolicies(engine: NodeContext['engine'], objects: DefinedObjects): Promise<void> {
  const [blocker] = await importedPolicyVerdicts(engine.cluster, objects);
  if (blocker === undefined) return;
  const consent = consentTo([blocker]);
  if (consent !== undefined && isAccepted(engine, consent)) return;
  const accept = consent && { ...consent, lead: 'To import them anyway' };
  throw new CheckFailed(blocker.problem, { hint: blocker.advice, accept });
}

function restoreFilesStep(): Step<RestoreFacts> {
  return {
    state: 'put-files',
    isDone: ({ changedFiles: others }) => others.length === 0,
    perform: async (context) => {
      const { engine, member, note } = context;
      const { backupDir = '' } = engine.plan.options;
      const node = backedUpNodeFor(context, (await readManifest(backupDir)).nodes);
      if (node === undefined) return;
      const file = engine.file(`configuration-${member.name}.tar.gz`);
      if (await saveCurrentFiles(member, file)) note(`its previous files are saved in ${file}`);
      await engine.lock.check();
      await writeBackedUpFiles(backupDir, member, node);
    },
  };
}

/** Writes the node's files from the backup and compares them. Throws CheckFailed, FileError and the errors of `runAsOwner`. */
export async function writeBackedUpFiles(directory: string, member: Member, node: BackedUpNode): Promise<void> {
  const archive = join(directory, node.configuration.path);
  await restoreFiles(member, await readingFile(archive, () => readFile(archive)));
  const changedFiles = await findChangedFiles(member, node);
  if (changedFiles.length === 0) return;
  throw new CheckFailed(`files were written but differ from the backup: ${changedFiles.join(', ')}`, {
    node: member.name,
  });
}

/**
 * Saves the node's current files, only once: after an interrupted attempt they are no longer the originals. Resolves to
 * whether it wrote `file`.
 */
export async function saveCurrentFiles(member: Member, file: string): Promise<boolean> {
  if (existsSync(file)) return false;
  const { files } = await listConfigurationFiles(member, { withSecrets: true });
  if (files.length === 0) return false;
  const archive = await archiveFiles(
    member,
    files.map(({ path }) => path),
  );
  await writingFile(file, async () => {
    await writeFile(`${file}.unfinished`, archive, { mode: 0o600, flush: true });
    await verifyConfigurationArchive(`${file}.unfinished`, files).catch(rethrowAsDamagedCopy(member.name));
    await rename(`${file}.unfinished`, file);
  });
  return true;
}
