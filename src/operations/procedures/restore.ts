import { CliError, UsageError } from '../../errors.js';
import { type BackedUpNode, type Manifest, readManifest } from '../backup/manifest.js';
import {
  definitionsIn,
  definitionVerdicts,
  filesSince,
  isImported,
  otherFiles,
  outlookLines,
  outlookOf,
  ownUserVerdicts,
  stayingText,
} from '../backup/restore-survey.js';
import { lookAtRestored, restoreTurn } from '../backup/restore-turn.js';
import { backupVerdicts } from '../backup/restore-verdicts.js';
import { exportBefore } from '../before-nodes.js';
import { clusterState } from '../cluster-state.js';
import type { Engine } from '../engine.js';
import { inTime } from '../in-time.js';
import type { Member } from '../member.js';
import { nodeContext } from '../node-context.js';
import { turnOf } from '../node-turn.js';
import { Paused } from '../paused.js';
import type { NodePlan } from '../plan.js';
import { applyOverrides } from '../preflight/preflight.js';
import type { Verdict } from '../preflight/verdict.js';
import type { Procedure } from '../procedure.js';
import type { RunOptions } from '../run-options.js';

/** Restores definitions and configuration files into a running cluster. Stops no node. */
export const restore: Procedure = {
  plan: async (cluster, { members }, options) => {
    const { backupDir = '', restores = [] } = options;
    const manifest = await readManifest(backupDir);
    const chosen = chosenMembers(members, manifest, options);
    const verdicts: Verdict[] = [...(await backupVerdicts(manifest, members, chosen, options))];
    const isDamaged = verdicts.some(
      ({ check, level }) => (check === 'checksums' || check === 'archives') && level === 'blocker',
    );
    const details: string[] = [];
    const todo = new Set<string>();
    // A damaged backup already has a blocker, and may be unreadable.
    if (restores.includes('definitions') && !isDamaged) {
      const outlook = await outlookOf(cluster, await definitionsIn(backupDir, manifest));
      details.push(...outlookLines(outlook));
      verdicts.push(...definitionVerdicts(outlook), ...(await ownUserVerdicts(cluster, outlook)));
      const [first] = members;
      if (first !== undefined && !isImported(outlook)) todo.add(first.name);
    }
    for (const { member, files, since } of restores.includes('configuration')
      ? await filesToPut(chosen, manifest)
      : []) {
      if (files instanceof CliError) {
        verdicts.push({ check: 'reach', level: 'blocker', node: member.name, message: files.message });
        continue;
      }
      details.push(
        `${member.name}: ${files.length === 0 ? 'its files match the backup' : `writes ${files.join(', ')}`}`,
      );
      if (files.length > 0) todo.add(member.name);
      if (since.length > 0) verdicts.push(stays(member.name, since));
    }
    const nodes = members
      .filter(({ name }, index) => chosen.some((of) => of.name === name) || (index === 0 && todo.has(name)))
      .map(({ name }) => nodePlan(name, todo.has(name), manifest));
    const names = members.map(({ name }) => name);
    return {
      plan: { cluster: cluster.name, options: withNodes(options, chosen), nodes, members: names, details },
      verdicts: applyOverrides(verdicts, options),
    };
  },
  before: exportBefore,
  takeTurn: turnOf(restoreTurn),
  after: async (engine) => {
    await clusterState(engine, 'verify', () => demandRestored(engine));
    // There are no job units to clear, and restoring only definitions logs in to no machine.
    const release = async () => {
      await engine.lock.check();
      await engine.lock.release();
    };
    await clusterState(engine, 'release', (timeout) => inTime(engine.clock, timeout, release()));
  },
  nodeStatus: async ({ node, done }) => ({ name: node.name, standing: done ? 'done' : node.standing }),
  // No rollback: the changes stay, and the previous state is saved on this machine.
  retreat: async () => ({ words: undefined, go: async () => {} }),
  endOf: async (engine, node) => {
    const member = engine.members.find(({ name }) => name === node.name);
    if (member === undefined) return { standing: 'to-do', inService: false };
    const { imported, others } = await lookAtRestored(nodeContext(engine, member, node, 'gate'));
    return { standing: imported && others.length === 0 ? 'done' : 'to-do', inService: true };
  },
};

/** Members whose files are restored. Throws UsageError for a name that the backup or the cluster does not have. */
function chosenMembers(members: readonly Member[], { nodes }: Manifest, options: RunOptions): readonly Member[] {
  if (options.restores?.includes('configuration') !== true) return [];
  const backedUp = nodes.map(({ name }) => name);
  const wrong = options.nodes?.find((name) => !backedUp.includes(name) || !members.some((of) => of.name === name));
  if (wrong !== undefined) {
    throw new UsageError(`${wrong} must be in both the backup and the cluster`, {
      hint: `The backup has ${backedUp.join(', ')}; the cluster has ${members.map(({ name }) => name).join(', ')}.`,
    });
  }
  return members.filter(({ name }) => backedUp.includes(name) && (options.nodes?.includes(name) ?? true));
}

const filesToPut = (members: readonly Member[], { nodes }: Manifest) =>
  Promise.all(
    members.flatMap((member) => {
      const node = nodes.find(({ name }) => name === member.name);
      if (node === undefined) return [];
      return [filesOf(member, node)];
    }),
  );

async function filesOf(member: Member, node: BackedUpNode) {
  try {
    return { member, files: await otherFiles(member, node), since: await filesSince(member, node) };
  } catch (error) {
    if (error instanceof CliError) return { member, files: error, since: [] };
    throw error;
  }
}

/** A file added since the backup also applies at the next start. */
const stays = (node: string, files: readonly string[]): Verdict => ({
  ...{ check: 'files', level: 'warning', node },
  message: `files not in the backup are kept and apply at the next start: ${files.join(', ')}`,
});

const withNodes = (options: RunOptions, chosen: readonly Member[]): RunOptions =>
  options.restores?.includes('configuration') === true
    ? { ...options, nodes: chosen.map(({ name }) => name) }
    : options;

const nodePlan = (name: string, isToDo: boolean, { nodes }: Manifest): NodePlan => ({
  ...{ name, standing: isToDo ? 'to-do' : 'done', from: nodes.find((node) => node.name === name)?.rabbitmq ?? '' },
  ...{ installed: '', changes: [], leaders: 0, packages: [], held: false },
});

/** Verifies all nodes again, to catch changes that the server accepted but silently ignored. */
async function demandRestored(engine: Engine): Promise<void> {
  for (const node of engine.plan.nodes) {
    const member = engine.members.find(({ name }) => name === node.name);
    if (member === undefined) continue;
    const { imported, others } = await lookAtRestored(nodeContext(engine, member, node, 'gate'));
    if (!imported) throw new Paused('verify', 'some definitions still differ from the backup after the import');
    if (others.length > 0)
      throw new Paused('verify', `files differ from the backup: ${others.join(', ')}`, { node: node.name });
  }
  const { backupDir = '', restores = [] } = engine.plan.options;
  if (!restores.includes('definitions')) return;
  const outlook = await outlookOf(engine.cluster, await definitionsIn(backupDir, await readManifest(backupDir)));
  for (const message of stayingText(outlook)) engine.emit({ event: 'note', message });
}
