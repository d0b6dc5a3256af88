import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { joinNames, type Wording } from '../../checks/finding.ts';
import { type Check, type RunFinding, toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import { customDataBase } from '../../checks/survey/survey.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { type Member, memberNamed } from '../../cluster/stored-runs/member.ts';
import { CheckFailed, CliError, DataError, FileError, Interrupted } from '../../errors.ts';
import {
  assertEmptyDirectory,
  type BackedUpNode,
  dataFile,
  definitionsFile,
  hashBackupFile,
  type Manifest,
  manifestFile,
  manifestVersion,
  readManifest,
  unfinishedManifest,
  writeManifest,
} from '../../runs/backup-files/backup-directory.ts';
import { backUpConfiguration } from '../../runs/backup-files/configuration.ts';
import { askStoredReplicas, readDataPlaces } from '../../runs/backup-files/data-places.ts';
import { findCustomBase, findCustomDataLocation } from '../../runs/backup-files/node-data.ts';
import { type ArchivedData, verifyDataArchive } from '../../runs/backup-files/verify.ts';
import { type Engine, Paused, runClusterState } from '../../runs/engine/engine.ts';
import { inspectNode, type NodeFacts } from '../../runs/engine/node-facts.ts';
import { nodeContext, type Turn, turnRunner } from '../../runs/engine/node-turn.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { makePlan } from '../../runs/planning/preflight.ts';
import { halfWayFirst, rollingStatus, rollingTurn } from '../../runs/rolling/procedure.ts';
import { planRollingRollback, rollingStateAfterAbort } from '../../runs/rolling/rollback.ts';
import { clearJobs, runFinalSteps } from '../../runs/steps/after-nodes.ts';
import { writeDefinitions } from '../../runs/steps/before-nodes.ts';
import { writingFile } from '../../system/file-error.ts';
import { makePrivateDirectory } from '../../system/make-folder.ts';
import { restartChecks } from '../rolling-restart/checks.ts';
import { leftOutText } from './left-out.ts';
import { copyData, download, dropLocalCopy, hasLocalCopy } from './local-copy.ts';
import { findLockOut } from './lock-out.ts';

/** A cold backup: each node is stopped in its turn as for a restart, and its data is copied while it is down. */
export const backup: Procedure = {
  plan: (cluster, { members }, options) =>
    makePlan(cluster, members, options, {
      checks: {
        ...restartChecks,
        directory: checkDirectory,
        place: checkDataLocation,
        migration: () => checkMigration(cluster),
      },
    }),
  inOrder: halfWayFirst,
  before: (engine) => runClusterState(engine, 'export', (timeout) => backUpSettings(engine, timeout)),
  takeTurn: turnRunner(coldTurn()),
  watchesTurns: true,
  after: async (engine) => {
    await runClusterState(engine, 'manifest', () => finishManifest(engine));
    await runFinalSteps(engine);
  },
  closingHint,
  releaseNode: async (engine, member, node) => {
    await dropLocalCopy(nodeContext(engine, member, node, 'download'));
    await clearJobs(engine, member, node);
  },
  nodeStatus: rollingStatus,
  planRollback: planRollingRollback,
  stateAfterAbort: rollingStateAfterAbort,
};

const checkDirectory: Check = async (_, { backupDir = '' }) => {
  try {
    await assertEmptyDirectory(backupDir);
    return [{ check: 'directory', level: 'ok', problem: `${backupDir} is new or empty` }];
  } catch (error) {
    if (!(error instanceof DataError || error instanceof FileError)) throw error;
    return [{ check: 'directory', level: 'blocker', problem: error.message, separator: ': ', advice: error.hint }];
  }
};

async function checkMigration(cluster: Cluster): Promise<readonly Verdict[]> {
  const lockOut = await findLockOut(cluster);
  if (lockOut === undefined) return [];
  return [{ check: 'migration', level: 'blocker', problem: lockOut.message, separator: '. ', advice: lockOut.hint }];
}

/** Without this check, data that cannot be copied would be noticed only after the node is stopped. */
const checkDataLocation: Check = async ({ members }) => {
  const found = await Promise.all(
    members.map(async (surveyed): Promise<readonly RunFinding[]> => {
      const { member, probe } = surveyed;
      const base = customDataBase(surveyed);
      if (probe !== undefined && base !== undefined) {
        if (base === (await findCustomBase(member))) return [];
        const problem = `its data is in ${base}, where a restore would not find it`;
        const advice =
          "Set RABBITMQ_MNESIA_BASE to that path in the node's environment, or take the backup without --cold";
        return [{ level: 'blocker', node: member.name, problem, separator: '. ', advice }];
      }
      // Another check reports an unreachable machine. tar reads a mount point like any directory.
      const missed = probe === undefined ? '' : await findCustomDataLocation(member, { allowsMount: true });
      const problem = `its data is not in /var/lib/rabbitmq/mnesia and would not be copied: ${missed}`;
      const advice = 'Take the backup without --cold';
      return missed === '' ? [] : [{ level: 'blocker', node: member.name, problem, separator: '. ', advice }];
    }),
  );
  const parts = await Promise.all(members.map(({ member, probe }) => (probe ? partFindings(member) : [])));
  return toVerdicts('place', [...found.flat(), ...parts.flat()], 'the copy will hold all data of each node');
};

/** The copy follows the settings, so they must name the directories that the broker uses. */
async function partFindings(member: Member): Promise<readonly RunFinding[]> {
  const blocker = (wording: Wording): RunFinding => ({ level: 'blocker', node: member.name, ...wording });
  try {
    const { obstacles } = await readDataPlaces(member, (await askStoredReplicas(member)).directories);
    return obstacles.map((reason) =>
      blocker({
        problem: `the backup would be incomplete: ${reason}`,
        separator: '. ',
        advice: 'Correct that, or take the backup without --cold',
      }),
    );
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return [blocker({ problem: error.message, advice: error.hint })];
  }
}

/** Like a restart, except that a node restarted outside the run still needs its copy. */
function coldTurn(): Turn<NodeFacts> {
  return {
    ...rollingTurn,
    steps: rollingTurn.steps.flatMap((step) => {
      if (step.state === 'backup') return [copyData];
      return step.state === 'soak' ? [download, step] : [step];
    }),
    look: async (context) => {
      const facts = await inspectNode(context);
      const { backupDir = '' } = context.engine.plan.options;
      const isCopied = existsSync(dataFile(backupDir, context.member.name)) || (await hasLocalCopy(context));
      // A machine that rebooted during the copy starts the broker automatically. Pause; the run can resume once it is
      // up.
      if (facts.phase === 'starting' && !isCopied) {
        const { name: node } = context.member;
        throw new CheckFailed(`${node} is starting, but its data has not been copied yet`, {
          node,
          hint: 'Once it is up, resume the run: the node will be stopped again.',
        });
      }
      return facts.phase === 'replaced' && !isCopied
        ? { ...facts, phase: facts.drained ? 'drained' : 'untouched' }
        : facts;
    },
  };
}

async function backUpSettings(engine: Engine, timeout: number): Promise<void> {
  const { cluster, members, plan } = engine;
  const { backupDir = '', withSecrets = false } = plan.options;
  if ([manifestFile, unfinishedManifest].some((file) => existsSync(join(backupDir, file)))) return;
  await writingFile(backupDir, async () => makePrivateDirectory(backupDir));
  await writeDefinitions(engine, join(backupDir, definitionsFile), timeout);
  const source = { cluster: cluster.name, members, directory: backupDir, withSecrets };
  const [manifest, stored, places] = await Promise.all([
    backUpConfiguration(source),
    Promise.all(members.map(askStoredReplicas)),
    Promise.all(members.map((member) => readDataPlaces(member))),
  ]);
  const foldersOf = new Map(members.map(({ name }, index) => [name, stored[index]?.folders ?? []]));
  const nodes = manifest.nodes.map((node) => ({ ...node, replicaFolders: foldersOf.get(node.name) ?? [] }));
  await writeManifest(backupDir, { ...manifest, version: manifestVersion(places), nodes }, unfinishedManifest);
}

/** Verifies the data archives and writes the final manifest. Throws Paused if an archive is damaged or on another machine. */
async function finishManifest(engine: Engine): Promise<void> {
  const { backupDir = '' } = engine.plan.options;
  if (existsSync(join(backupDir, manifestFile))) return;
  const manifest = await readManifest(backupDir, unfinishedManifest);
  const nodes: Manifest['nodes'][number][] = [];
  for (const node of manifest.nodes) {
    if (!existsSync(dataFile(backupDir, node.name))) {
      throw new Paused('manifest', `the data of ${node.name} is not in ${backupDir} on this machine`, {
        node: node.name,
        hint: 'It is on the machine that started this run. Copy it here and resume, or abort and start again.',
      });
    }
    const data = await hashBackupFile(backupDir, `nodes/${node.name}/data.tar.gz`);
    // Verify after hashing: a checksum of damaged data would mark it as valid forever.
    const archived = await verifyDataArchive(dataFile(backupDir, node.name)).catch((error: unknown) => {
      if (!(error instanceof DataError)) throw error;
      throw new Paused('manifest', error.message, {
        node: node.name,
        hint: 'It was intact when it was copied: check the disk of this machine. Then abort this run and take another backup.',
      });
    });
    const { replicaFolders, ...finished } = node;
    nodes.push({ ...finished, data, ...(replicaFolders && { replicas: await countReplicas(engine, node, archived) }) });
  }
  await writeManifest(backupDir, { ...manifest, nodes });
  await rm(join(backupDir, unfinishedManifest), { force: true });
}

/** Throws Paused if the archive lacks a replica that the node had before its turn, and still has. */
async function countReplicas(
  engine: Engine,
  { name, replicaFolders = [] }: BackedUpNode,
  { replicas }: ArchivedData,
): Promise<number> {
  const absent = replicaFolders.filter((folder) => !replicas.has(folder));
  const member = absent.length === 0 ? undefined : memberNamed(engine, name);
  const current = new Set(member ? (await askStoredReplicas(member)).folders : absent);
  const missing = absent.filter((folder) => current.has(folder));
  if (missing.length === 0 && absent.length > 0) {
    const message = `these replicas left the node during the backup, and are not in its copy: ${joinNames(absent)}`;
    engine.emit({ event: 'warning', node: name, message });
  }
  if (missing.length === 0) return replicaFolders.length - absent.length;
  throw new Paused(
    'manifest',
    `the copy of ${name} lacks these replicas of quorum queues or streams: ${joinNames(missing)}`,
    {
      node: name,
      hint: 'It is not a valid backup. Abort this run: the plan of another backup shows whether the settings name the right directories.',
    },
  );
}

async function closingHint({ cluster, plan }: Engine): Promise<string> {
  const { backupDir = '' } = plan.options;
  try {
    return await leftOutText(cluster, backupDir, await readManifest(backupDir));
  } catch (error) {
    if (!(error instanceof DataError || error instanceof FileError)) throw error;
    return `The copy can no longer be read, so rabbitctl cannot tell which replicas it lacks: ${error.message}`;
  }
}
