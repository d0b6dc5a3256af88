import { join } from 'node:path';
import { commandToType } from '../../advice.js';
import type { NodeProgress } from '../../checks/survey/survey.js';
import type { Member } from '../../cluster/runs/member.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { CheckFailed } from '../../errors.js';
import { hideInReport } from '../../hide-secrets.js';
import { type Manifest, readManifest } from '../../runs/backup-files/backup-directory.js';
import { listPreviousData, replaceNodeData } from '../../runs/backup-files/node-data.js';
import type { RunConsole } from '../../runs/engine/engine.js';
import { MachineLock } from '../../runs/lock/machine-lock.js';
import { planJson, planText } from '../../runs/progress/plan-text.js';
import { exitCodeOf, type RunEvent, type RunEventBody } from '../../runs/records/event.js';
import { Journal, newRunId, runsOf } from '../../runs/records/journal.js';
import type { Plan } from '../../runs/records/plan.js';
import { type DataNode, surveyData } from './data-survey.js';
import { isDataRestore } from './options.js';
import { restoreSpec } from './spec.js';

/**
 * Restores the data of every node in the backup. All brokers must be down, so that old data never meets the newer data
 * of other members; the cluster lock is therefore unavailable. Skips finished nodes, so repeating the command continues
 * an interrupted restore. Resolves to the exit code.
 */
export async function restoreData(
  console: RunConsole,
  options: RunOptions,
  { planOnly: only, json }: { planOnly: boolean; json: boolean },
): Promise<number> {
  const { cluster, clock, stateDirectory } = console;
  const directory = options.backupDir ?? '';
  const manifest = await readManifest(directory);
  const names = manifest.nodes.map(({ name }) => name);
  const machineLock = only ? undefined : new MachineLock(stateDirectory, cluster.name, names);
  try {
    const { nodes, verdicts } = await surveyData(cluster, manifest, options);
    const plan = buildPlan(console, manifest, options, nodes);
    if (json && only) console.printJson(planJson(plan, verdicts));
    else console.print(`${planText(restoreSpec, plan, verdicts)}\n`);
    if (verdicts.some(({ level }) => level === 'blocker')) {
      if (!only && json) console.printJson(planJson(plan, verdicts));
      return 69;
    }
    if (only) return 0;
    closeKilledAttempts(console, plan);
    const todo = nodes.filter(({ isDone }) => !isDone);
    if (todo.length === 0) {
      console.print('Nothing to do: all nodes already have the backup data, and no broker has changed it since.\n');
      return exitCodeOf({ outcome: 'nothing-to-do' }, console.detailedExitCodes);
    }
    const question = `Restore the data from ${manifest.created} on ${todo.map(({ node }) => node.name).join(', ')}, replacing the current data?`;
    if (!(await console.confirm(question))) return exitCodeOf({ outcome: 'aborted' }, false);
    return await restoreNodes(console, newRunId(clock.now()), plan, todo, directory);
  } finally {
    machineLock?.release();
  }
}

function buildPlan(
  { cluster }: RunConsole,
  { created }: Manifest,
  options: RunOptions,
  nodes: readonly DataNode[],
): Plan {
  return {
    ...{ cluster: cluster.name, options, members: nodes.map(({ node }) => node.name) },
    nodes: nodes.map(({ node, isDone }) => ({
      ...{ name: node.name, standing: isDone ? 'done' : 'to-do', from: node.rabbitmq, installed: '', changes: [] },
      ...{ leaders: 0, packages: [], held: false },
    })),
    details: [`Restores the data from ${created}; each node's current data is kept next to it.`],
  };
}

/**
 * Restores each node and writes a journal like any run. Throws if a node fails; repeating the command continues the
 * restore.
 */
async function restoreNodes(
  console: RunConsole,
  run: string,
  plan: Plan,
  todo: readonly DataNode[],
  directory: string,
): Promise<number> {
  const { clock, signal, stateDirectory } = console;
  const journal = new Journal(stateDirectory, run, plan);
  const startedAt = clock.now();
  const progressByNode = new Map(plan.nodes.map(({ name, standing }) => [name, standing]));
  const emit = (body: RunEventBody) => {
    const event: RunEvent = { version: 1, time: new Date(clock.now()).toISOString(), run, ...hideInReport(body) };
    journal.write(event);
    if (console.renderer === 'ndjson') console.printJson(event);
  };
  try {
    emit({
      event: 'started',
      kind: 'restore',
      cluster: plan.cluster,
      nodes: [...progressByNode.keys()],
      resumed: false,
    });
    for (const { member, node } of todo) {
      const nodeStartedAt = clock.now();
      emit({ event: 'state', node: node.name, state: 'put-data' });
      progressByNode.set(node.name, 'half-way');
      const { path = '', sha256 = '' } = node.data ?? {};
      await assertDown(member);
      const report = (progress: string) => {
        if (console.renderer !== 'ndjson') console.print(`${node.name}: ${progress}\n`);
      };
      await replaceNodeData(member, { file: join(directory, path), sha256 }, { clock, signal, report });
      progressByNode.set(node.name, 'done');
      emit({ event: 'node-done', node: node.name, seconds: (clock.now() - nodeStartedAt) / 1000 });
      const kept = (await listPreviousData(member, { sha256 })).join(', ');
      const before = kept === '' ? 'there was no previous data' : `the previous data is in ${kept}`;
      console.print(`${node.name}: data restored from the backup; ${before}\n`);
    }
    const message = 'the data of all nodes was restored from the backup';
    const hint = `The node with the newest copy must start first, so start the cluster with: ${commandToType('start-cluster')}`;
    emit({ event: 'ended', outcome: 'done', message, hint, ...runSummary(progressByNode, startedAt, clock.now()) });
    console.print(`${message}\n${hint}\n`);
    return 0;
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    // Recorded as aborted: there is no lock, and repeating the command continues the restore.
    const hint = restoreProgressText(progressByNode);
    emit({ event: 'ended', outcome: 'aborted', message, hint, ...runSummary(progressByNode, startedAt, clock.now()) });
    console.print(`${hint}\n`);
    throw error;
  } finally {
    journal.close();
  }
}

const runSummary = (progressByNode: ReadonlyMap<string, NodeProgress>, startedAt: number, now: number) => ({
  ...{ nodes: Object.fromEntries(progressByNode), seconds: (now - startedAt) / 1000, waited: 0 },
});

/** Lists which nodes have which data. Printed after any failure, because starting a node now would mix old and current data. */
export function restoreProgressText(progressByNode: ReadonlyMap<string, NodeProgress>): string {
  const nodesWith = (wanted: NodeProgress) =>
    [...progressByNode].flatMap(([name, progress]) => (progress === wanted ? [name] : []));
  const line = (label: string, names: readonly string[]) =>
    names.length === 0 ? [] : [`${label}: ${names.join(', ')}.`];
  return [
    ...line('Restored', nodesWith('done')),
    ...line('Possibly restored', nodesWith('half-way')),
    ...line('Not restored yet', nodesWith('to-do')),
    'Do not start any node. Repeat the command to continue.',
  ].join('\n');
}

/** Writes the missing `ended` event to the journals of killed attempts. */
function closeKilledAttempts({ stateDirectory, cluster, clock }: RunConsole, { members }: Plan): void {
  for (const { run, plan, events } of runsOf(stateDirectory, cluster.name, members)) {
    if (!isDataRestore(plan) || events.some(({ event }) => event === 'ended')) continue;
    const journal = new Journal(stateDirectory, run, plan);
    const nodes = Object.fromEntries(members.map((name): [string, NodeProgress] => [name, 'half-way']));
    const message = 'the process was killed; a later run continued the restore';
    const time = new Date(clock.now()).toISOString();
    journal.write({
      ...{ version: 1, time, run, event: 'ended', outcome: 'aborted', message, nodes, seconds: 0, waited: 0 },
    });
    journal.close();
  }
}

async function assertDown(member: Member): Promise<void> {
  const { processes, service } = await member.service.probe();
  if (processes === 0 && service !== 'active' && service !== 'activating') return;
  throw new CheckFailed(`${member.name} was started during the restore`, { node: member.name });
}
