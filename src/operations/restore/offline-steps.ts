import { hostname } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '../../checks/finding.ts';
import type { NodeProgress } from '../../checks/survey/survey.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { defaultTimeouts, type NodeState } from '../../cluster/stored-runs/state-name.ts';
import { CheckFailed } from '../../errors.ts';
import { readDataPlaces } from '../../runs/backup-files/data-places.ts';
import { isDataRestored, listPreviousData, replaceNodeData } from '../../runs/backup-files/node-data.ts';
import type { RunConsole } from '../../runs/engine/engine.ts';
import type { RunEventBody } from '../../runs/records/event.ts';
import { writeStopRecord } from '../stop-cluster/stop-record.ts';
import { cookieWriter } from './cookies.ts';
import { lackingParts } from './moved-parts.ts';
import { findMisplacedData, type OfflineNode, type OfflineSurvey } from './offline-survey.ts';
import { hasPart, type RestorePlan } from './options.ts';
import { saveCurrentFiles, writeBackedUpFiles } from './steps.ts';
import { findUse, stopOccupant } from './unused-broker.ts';

export interface OfflineRun {
  readonly console: RunConsole;
  readonly run: string;
  readonly plan: RestorePlan;
  /** The run's directory on this machine. */
  readonly directory: string;
  readonly progress: Map<string, NodeProgress>;
  emit(body: RunEventBody): void;
}

/** Stops the unused brokers, then gives each node its files, its cookie and its data. Throws if a node fails. */
export async function restoreNodes(run: OfflineRun, { manifest, nodes, cookies }: OfflineSurvey): Promise<void> {
  const { console, plan, progress, emit } = run;
  const giveCookie = cookieWriter(cookies, plan.options.backupDir ?? '', manifest);
  await stopOccupants(run, nodes);
  for (const entry of nodes.filter(({ node }) => progress.get(node.name) !== 'done')) {
    const { member } = entry;
    const startedAt = console.clock.now();
    progress.set(member.name, 'half-way');
    // Old data must never meet the newer data of a member that runs.
    if (hasPart(plan.options, 'data')) await Promise.all(nodes.map((each) => assertDown(each.member)));
    // The files come first, because they may name the node and the place of its data.
    if (entry.files.length > 0) await putFiles(run, entry);
    if (cookies.receivers.includes(entry)) {
      enter(run, member, 'sync-cookie');
      await giveCookie(member);
      console.print(`${member.name}: Erlang cookie written\n`);
    }
    if (hasPart(plan.options, 'data')) await putData(run, entry);
    progress.set(member.name, 'done');
    emit({ event: 'node-done', node: member.name, seconds: (console.clock.now() - startedAt) / 1000 });
  }
}

function enter({ console, emit }: OfflineRun, { name }: Member, state: NodeState): void {
  console.signal.throwIfAborted();
  emit({ event: 'state', node: name, state });
}

/** Asks all brokers again before it stops one, because the question may have been open for a long time. */
async function stopOccupants(run: OfflineRun, nodes: readonly OfflineNode[]): Promise<void> {
  const { members, options } = run.plan;
  const occupied = nodes.flatMap(({ member, occupant }) => (occupant === undefined ? [] : [{ member, occupant }]));
  await Promise.all(
    occupied.map(async ({ member, occupant }) => {
      const use = await findUse(member, occupant, members);
      if (use !== undefined)
        throw new CheckFailed(`${occupant} now ${use}, so it was not stopped`, { node: member.name });
    }),
  );
  for (const { member, occupant } of occupied) {
    enter(run, member, 'stop');
    await stopOccupant(member, occupant, options.timeouts.stop ?? defaultTimeouts.stop);
    run.console.print(`${member.name}: unused broker stopped\n`);
  }
}

async function putFiles(run: OfflineRun, { member, node }: OfflineNode): Promise<void> {
  enter(run, member, 'put-files');
  const file = join(run.directory, `configuration-${member.name}.tar.gz`);
  const saved = (await saveCurrentFiles(member, file)) ? `; the previous files are in ${file}` : '';
  await writeBackedUpFiles(run.plan.options.backupDir ?? '', member, node);
  run.console.print(`${member.name}: configuration restored from the backup${saved}\n`);
}

async function putData(run: OfflineRun, { member, node, machine, verdicts }: OfflineNode): Promise<void> {
  const { console, plan } = run;
  const { clock, signal } = console;
  const { path = '', sha256 = '' } = node.data ?? {};
  enter(run, member, 'put-data');
  const places = await readDataPlaces(member);
  const misplaced = await findMisplacedData(member, node, places);
  if (misplaced !== undefined) throw new CheckFailed(`${node.name}: ${messageOf(misplaced)}`, { node: node.name });
  if (hasPart(plan.options, 'configuration') && machine?.record === undefined) await recordMembers(run, member);
  if (await isDataRestored(member, { sha256 })) return;
  const report = transferReporter(console, node.name);
  await replaceNodeData(
    member,
    { file: join(plan.options.backupDir ?? '', path), sha256, isWhole: node.isWhole === true },
    { clock, signal, report },
  );
  const { moved } = await readDataPlaces(member);
  const kept = (
    await listPreviousData(
      member,
      { sha256 },
      moved.map(({ directory }) => directory),
    )
  ).join(', ');
  const before = kept === '' ? 'there was no previous data' : `the previous data is in ${kept}`;
  console.print(`${node.name}: data restored from the backup; ${before}\n`);
  // On a new machine, the plan could not know the settings and links that came with the backup.
  for (const message of await lackingParts(member, node, moved, places.moved)) {
    if (verdicts.some((verdict) => verdict.problem === message)) continue;
    run.emit({ event: 'warning', node: node.name, message });
    console.print(`warning: ${node.name}: ${message}\n`);
  }
}

/** `--progress brief` omits the lines about a transfer, except on a terminal, where they show the present step. */
export const transferReporter =
  ({ renderer, look, print }: Pick<RunConsole, 'renderer' | 'look' | 'print'>, node: string) =>
  (progress: string): void => {
    if (renderer === 'live' || !look.isBrief) print(`${node}: ${progress}\n`);
  };

/** With Khepri, no file of a stopped node lists the members. The record of a stop names them for start-cluster. */
const recordMembers = ({ console, run, plan }: OfflineRun, member: Member): Promise<void> =>
  writeStopRecord(member, {
    version: 1,
    run,
    cluster: plan.cluster,
    by: `a restore on ${hostname()}`,
    begun: new Date(console.clock.now()).toISOString(),
    order: plan.members,
    done: true,
  });

async function assertDown(member: Member): Promise<void> {
  const { processes, service } = await member.service.probe();
  if (processes === 0 && service !== 'active' && service !== 'activating') return;
  throw new CheckFailed(`${member.name} was started during the restore`, { node: member.name });
}
