import { messageOf } from '../../checks/finding.ts';
import type { NodeProgress } from '../../checks/survey/survey.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { readManifest } from '../../runs/backup-files/backup-directory.ts';
import type { RunConsole } from '../../runs/engine/engine.ts';
import { MachineLock } from '../../runs/lock/machine-lock.ts';
import { planJson } from '../../runs/progress/plan-json.ts';
import { planText } from '../../runs/progress/plan-text.ts';
import { exitCodeOf, type RunEvent, type RunEventBody, verdictEvent } from '../../runs/records/event.ts';
import { Journal, newRunId, runsOf } from '../../runs/records/journal.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { commandOnMachine, commandToType } from '../../text/advice.ts';
import { hideInReport } from '../../text/hide-secrets.ts';
import { cookieDetails } from './cookies.ts';
import { missingFilesCheck } from './missing-files.ts';
import { partsCheck } from './moved-parts.ts';
import { restoreNodes } from './offline-steps.ts';
import { newMachinesAdvice, type OfflineNode, type OfflineSurvey, surveyOffline } from './offline-survey.ts';
import { hasPart, type RestorePlan } from './options.ts';
import { assertNoRunOnMachines } from './other-runs.ts';
import { nodePlan } from './procedure.ts';
import { restoreSpec } from './spec.ts';
import { mayRun } from './unused-broker.ts';

/**
 * Restores configuration, data or both over SSH alone, and therefore without the cluster lock. For data, all brokers
 * must be down, so that old data never meets the newer data of other members. Skips finished work, so repeating the
 * command continues an interrupted restore. Resolves to the exit code.
 */
export async function restoreOffline(
  console: RunConsole,
  options: RunOptions,
  { planOnly: only, json }: { planOnly: boolean; json: boolean },
): Promise<number> {
  const { cluster, stateDirectory } = console;
  const manifest = await readManifest(options.backupDir ?? '');
  const names = manifest.nodes.map(({ name }) => name);
  const machineLock = only ? undefined : new MachineLock(stateDirectory, cluster.name, names);
  try {
    if (hasPart(options, 'data')) await assertNoRunOnMachines(cluster, names);
    const survey = await surveyOffline(cluster, manifest, options);
    const { verdicts } = survey;
    const plan = buildPlan(console, survey, options);
    if (json && only) console.printJson(planJson(plan, verdicts));
    else console.print(`${planText(restoreSpec, plan, verdicts)}\n`);
    if (verdicts.some(({ level }) => level === 'blocker')) {
      if (only || !json) return 69;
      for (const event of [...verdicts.map(verdictEvent), { event: 'ended', outcome: 'blocked' }])
        console.screen.write(`${JSON.stringify({ version: 1, ...hideInReport(event) })}\n`);
      return 69;
    }
    if (only) return 0;
    closeKilledAttempts(console, plan);
    const todo = plan.nodes.filter(({ standing }) => standing !== 'done').map(({ name }) => name);
    const parts = partsText(options);
    if (todo.length === 0) {
      console.print(
        `Nothing to do: the nodes already have the ${parts} of the backup.\n${nextSteps(survey, options)}\n`,
      );
      return exitCodeOf({ outcome: 'nothing-to-do' }, console.detailedExitCodes);
    }
    const question = `Restore the ${parts} from ${manifest.created} on ${todo.join(', ')}, replacing the current ${parts}?`;
    if (!(await console.confirm(question))) return exitCodeOf({ outcome: 'aborted' }, false);
    await assertNoRunOnMachines(cluster, names);
    await runJournaled(console, { ...plan, offline: true }, survey);
    return 0;
  } finally {
    machineLock?.release();
  }
}

const partsText = ({ restores = [] }: RunOptions): string => restores.join(' and ');

function buildPlan({ cluster }: RunConsole, { manifest, nodes, cookies }: OfflineSurvey, options: RunOptions): Plan {
  const isToDo = (entry: OfflineNode) =>
    entry.probe === undefined || entry.needsData || nodeDetails(entry).length > 0 || cookies.receivers.includes(entry);
  return {
    cluster: cluster.name,
    options,
    members: manifest.nodes.map(({ name }) => name),
    nodes: nodes.map((entry) => nodePlan(entry.node.name, isToDo(entry), manifest)),
    details: [
      hasPart(options, 'data')
        ? `Restores the data from ${manifest.created}; each node's current data is kept next to it.`
        : 'The cluster does not answer over HTTP, so the restore uses SSH alone and takes no lock.',
      ...nodes.flatMap(nodeDetails),
      ...cookieDetails(cookies, manifest),
    ],
  };
}

const nodeDetails = ({ node, occupant, files }: OfflineNode): readonly string[] => [
  ...(occupant === undefined ? [] : [`${node.name}: stops the broker ${occupant}, if it has no queues or clients`]),
  ...(files.length === 0 ? [] : [`${node.name}: writes ${files.join(', ')}`]),
];

/** Restores the nodes and writes a journal like any run. Throws if a node fails. */
async function runJournaled(console: RunConsole, plan: RestorePlan, survey: OfflineSurvey): Promise<void> {
  const { clock, stateDirectory } = console;
  const { options } = plan;
  const startedAt = clock.now();
  const run = newRunId(startedAt);
  const journal = new Journal(stateDirectory, run, plan);
  const progress = new Map(plan.nodes.map(({ name, standing }) => [name, standing]));
  const emit = (body: RunEventBody) => {
    const event: RunEvent = { version: 1, time: new Date(clock.now()).toISOString(), run, ...hideInReport(body) };
    journal.write(event);
    if (console.renderer === 'ndjson') console.screen.write(`${JSON.stringify(event)}\n`);
  };
  try {
    emit({ event: 'started', kind: 'restore', cluster: plan.cluster, nodes: [...progress.keys()], resumed: false });
    await restoreNodes({ console, run, plan, directory: journal.directory, progress, emit }, survey);
    const message = `the ${partsText(options)} of ${options.nodes?.join(', ') ?? 'all nodes'} ${options.restores?.length === 1 ? 'was' : 'were'} restored from the backup`;
    const hint = nextSteps(survey, options);
    emit({ event: 'ended', outcome: 'done', message, hint, ...runSummary(progress, startedAt, clock.now()) });
    console.print(`${message}\n${hint}\n`);
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    // Recorded as aborted: there is no lock, and repeating the command continues the restore.
    const hint = restoreProgressText(progress);
    emit({ event: 'ended', outcome: 'aborted', message, hint, ...runSummary(progress, startedAt, clock.now()) });
    console.print(`${hint}\n`);
    throw error;
  } finally {
    journal.close();
  }
}

/** Repeats the warnings that matter before the start, and says how to start. */
function nextSteps(survey: OfflineSurvey, options: RunOptions): string {
  const lines = survey.verdicts
    .filter(
      ({ check }) =>
        [missingFilesCheck, partsCheck, 'names'].includes(check) ||
        (check === 'files' && !hasPart(options, 'configuration')),
    )
    .map((verdict) => `${verdict.node === undefined ? '' : `${verdict.node}: `}${messageOf(verdict)}`);
  const start = `The node with the newest copy must start first, so start the cluster with: ${commandToType('start-cluster')}`;
  return [...lines, ...(hasPart(options, 'data') ? [start] : stepsAfterFiles(survey, options))].join('\n');
}

function stepsAfterFiles({ nodes, manifest }: OfflineSurvey, options: RunOptions): readonly string[] {
  const lines = ['The files take effect at the next start of each node.', newMachinesAdvice(manifest.nodes, options)];
  const running = nodes.filter(({ probe }) => probe !== undefined && mayRun(probe));
  lines.push(
    running.length < nodes.length
      ? `If the stopped nodes have their data, start them: ${commandToType('start-cluster')}`
      : `If only a firewall keeps HTTP out, restart the nodes through SSH: ${commandToType('rolling-restart', [], { tunnel: true })}`,
  );
  for (const { node, probe, files } of running) {
    if (probe?.unit === undefined || files.length === 0) continue;
    lines.push(
      `To restart ${node.name} without HTTP, run these commands in order, and stop if one fails:`,
      `  ${commandToType('await_online_quorum_plus_one', [], { node: node.name })}`,
      `  ${commandOnMachine(node.name, ['systemctl', 'restart', probe.unit])}`,
    );
  }
  return lines;
}

const runSummary = (progressByNode: ReadonlyMap<string, NodeProgress>, startedAt: number, now: number) => ({
  nodes: Object.fromEntries(progressByNode),
  seconds: (now - startedAt) / 1000,
  waited: 0,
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
    if (!(plan as RestorePlan).offline || events.some(({ event }) => event === 'ended')) continue;
    const journal = new Journal(stateDirectory, run, plan);
    const nodes = Object.fromEntries(members.map((name): [string, NodeProgress] => [name, 'half-way']));
    const message = 'the process was killed; a later run continued the restore';
    const time = new Date(clock.now()).toISOString();
    journal.write({
      version: 1,
      time,
      run,
      event: 'ended',
      outcome: 'aborted',
      message,
      nodes,
      seconds: 0,
      waited: 0,
    });
    journal.close();
  }
}
