import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { objectText } from '../../definitions/differences.ts';
import { CliError, DataError, FileError, UsageError } from '../../errors.ts';
import { type BackedUpNode, type Manifest, readManifest } from '../../runs/backup-files/backup-directory.ts';
import { type Engine, Paused, runClusterState } from '../../runs/engine/engine.ts';
import { nodeContext, turnRunner } from '../../runs/engine/node-turn.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { applyOverrides } from '../../runs/planning/preflight.ts';
import { type NodePlan, withoutPackages } from '../../runs/records/plan.ts';
import { release } from '../../runs/steps/after-nodes.ts';
import { saveInitialDefinitions } from '../../runs/steps/before-nodes.ts';
import { reportInventory } from '../../runs/steps/report-inventory.ts';
import { missingFileVerdicts } from './missing-files.ts';
import type { RestorePlan } from './options.ts';
import { readChangedFiles, readRestoreFacts, restoreTurn } from './steps.ts';
import {
  addedFileVerdicts,
  backupVerdicts,
  definitionVerdicts,
  findChangedFiles,
  importPreviewLines,
  isImported,
  keptObjectLines,
  lockoutVerdicts,
  planRestoreImport,
  previewRestoreImport,
  readBackupDefinitions,
} from './survey.ts';

/** Restores definitions and configuration files into a running cluster. Stops no node. */
export const restore: Procedure<RestorePlan> = {
  plan: async (cluster, { members }, options) => {
    const { backupDir = '', restores = [] } = options;
    const manifest = await readManifest(backupDir);
    const selected = selectMembers(members, manifest, options);
    const verdicts: Verdict[] = [...(await backupVerdicts(manifest, members, selected, options))];
    const isDamaged = verdicts.some(
      ({ check, level }) => (check === 'checksums' || check === 'archives') && level === 'blocker',
    );
    const details: string[] = [];
    const todo = new Set<string>();
    // A damaged backup already has a blocker, and may be unreadable.
    if (restores.includes('definitions') && !isDamaged) {
      const { preview, verdicts: found } = await planRestoreImport(
        cluster,
        await readBackupDefinitions(backupDir, manifest, options),
      );
      details.push(...importPreviewLines(preview));
      verdicts.push(...found, ...definitionVerdicts(preview), ...(await lockoutVerdicts(cluster, preview)));
      const [first] = members;
      if (first !== undefined && !isImported(preview)) todo.add(first.name);
    }
    for (const { member, files, findings } of restores.includes('configuration')
      ? await filesToRestore(selected, manifest, isDamaged ? undefined : backupDir)
      : []) {
      if (files instanceof CliError) {
        verdicts.push({ check: 'reach', level: 'blocker', node: member.name, problem: files.message });
        continue;
      }
      details.push(
        `${member.name}: ${files.length === 0 ? 'its files match the backup' : `writes ${files.join(', ')}`}`,
      );
      if (files.length > 0) todo.add(member.name);
      verdicts.push(...findings);
    }
    const nodes = members
      .filter(({ name }, index) => selected.some((member) => member.name === name) || (index === 0 && todo.has(name)))
      .map(({ name }) => nodePlan(name, todo.has(name), manifest));
    const names = members.map(({ name }) => name);
    return {
      plan: { cluster: cluster.name, options: withNodes(options, selected), nodes, members: names, details },
      verdicts: applyOverrides(verdicts, options),
    };
  },
  // The directory in the options is the backup that is restored, which must not change.
  before: (engine) => saveInitialDefinitions(engine, {}),
  takeTurn: turnRunner(restoreTurn),
  after: async (engine) => {
    await runClusterState(engine, 'verify', async () => {
      await verifyRestored(engine);
      await reportInventory(engine);
    });
    await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine)));
  },
  // A restore starts no jobs, and one of definitions needs no login to the machine.
  releaseNode: async () => {},
  nodeStatus: async ({ node, done }) => ({ name: node.name, standing: done ? 'done' : node.standing }),
  // No rollback: the changes stay, and the previous state is saved on this machine.
  planRollback: async () => ({ words: undefined, go: async () => {} }),
  stateAfterAbort: async (engine, node) => {
    const member = engine.members.find(({ name }) => name === node.name);
    if (member === undefined) return { standing: 'to-do', inService: false };
    try {
      const { imported, changedFiles } = await readRestoreFacts(nodeContext(engine, member, node, 'gate'));
      return { standing: imported && changedFiles.length === 0 ? 'done' : 'to-do', inService: true };
    } catch (error) {
      // The backup may be gone, damaged or on another machine. The run must still end.
      if (!(error instanceof FileError || error instanceof DataError)) throw error;
      engine.emit({ event: 'warning', message: `cannot compare ${node.name} with the backup: ${error.message}` });
      return { standing: node.standing === 'done' ? 'done' : 'half-way', inService: true };
    }
  },
};

/** Members whose files are restored. Throws UsageError for a name that the backup or the cluster does not have. */
function selectMembers(members: readonly Member[], { nodes }: Manifest, options: RunOptions): readonly Member[] {
  if (options.restores?.includes('configuration') !== true) return [];
  const backedUp = nodes.map(({ name }) => name);
  const unknownNode = options.nodes?.find(
    (name) => !backedUp.includes(name) || !members.some((member) => member.name === name),
  );
  if (unknownNode !== undefined) {
    throw new UsageError(`${unknownNode} must be in both the backup and the cluster`, {
      hint: `The backup has ${backedUp.join(', ')}; the cluster has ${members.map(({ name }) => name).join(', ')}.`,
    });
  }
  return members.filter(({ name }) => backedUp.includes(name) && (options.nodes?.includes(name) ?? true));
}

/** `directory` is undefined if the backup is damaged. */
const filesToRestore = (members: readonly Member[], { nodes }: Manifest, directory: string | undefined) =>
  Promise.all(
    members.flatMap((member) => {
      const node = nodes.find(({ name }) => name === member.name);
      if (node === undefined) return [];
      return [compareFiles(member, node, directory)];
    }),
  );

async function compareFiles(member: Member, node: BackedUpNode, directory: string | undefined) {
  try {
    const files = await findChangedFiles(member, node);
    const missing = directory === undefined ? [] : await missingFileVerdicts(directory, member, node);
    return { member, files, findings: [...missing, ...(await addedFileVerdicts(member, node))] };
  } catch (error) {
    if (error instanceof CliError) return { member, files: error, findings: [] };
    throw error;
  }
}

const withNodes = (options: RunOptions, selected: readonly Member[]): RunOptions =>
  options.restores?.includes('configuration') === true
    ? { ...options, nodes: selected.map(({ name }) => name) }
    : options;

export const nodePlan = (name: string, isToDo: boolean, { nodes }: Manifest): NodePlan =>
  withoutPackages(name, isToDo ? 'to-do' : 'done', nodes.find((node) => node.name === name)?.rabbitmq ?? '');

/** Verifies all nodes again, to catch changes that the server accepted but silently ignored. */
async function verifyRestored(engine: Engine<RestorePlan>): Promise<void> {
  for (const node of engine.plan.nodes) {
    const member = engine.members.find(({ name }) => name === node.name);
    if (member === undefined) continue;
    const changedFiles = await readChangedFiles(nodeContext(engine, member, node, 'gate'));
    if (changedFiles.length > 0)
      throw new Paused('verify', `files differ from the backup: ${changedFiles.join(', ')}`, { node: node.name });
  }
  const { backupDir = '', restores = [] } = engine.plan.options;
  if (!restores.includes('definitions')) return;
  const preview = await previewRestoreImport(
    engine.cluster,
    await readBackupDefinitions(backupDir, await readManifest(backupDir), engine.plan.options),
  );
  if (!isImported(preview)) {
    const differing = [...preview.added.first(5), ...preview.changed.first(5).map(({ object }) => object)];
    const examples = differing.map(objectText).join(', ');
    throw new Paused('verify', `some definitions still differ from the backup after the import: ${examples}`);
  }
  for (const message of keptObjectLines(preview)) engine.emit({ event: 'note', message });
}
