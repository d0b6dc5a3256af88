import { CheckFailed, CliError, Locked } from '../../errors.ts';
import { withErlangText } from '../../machines/packages/erlang-packages.ts';
import { type Engine, maySkipNode, Paused } from '../../runs/engine/engine.ts';
import { runJob } from '../../runs/engine/job.ts';
import { inspectNode } from '../../runs/engine/node-facts.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { ifUnreachable } from '../../runs/reach/unreachable.ts';
import { getsPackages, type NodePlan } from '../../runs/records/plan.ts';
import { awaitRejoin } from '../../runs/rolling/health-gates.ts';
import {
  awaitIdle,
  enterState,
  hasOldPackages,
  isOldDataIntact,
  stopRestartLoop,
} from '../../runs/rolling/rollback.ts';
import { checkBrokerDown } from '../../runs/rolling/stop-and-start.ts';
import { changesSeries, hasDataCopy, restoreData, wantsDataCopy } from '../../runs/steps/data-copy.ts';
import { commandToType } from '../../text/advice.ts';
import { deleteStopRecord } from '../stop-cluster/stop-record.ts';
import { admitPublishers } from './drain-queues.ts';
import {
  type Action,
  assertAllDown,
  checkNoRollback,
  endOutage,
  machineContext,
  onEachMachine,
  outageLockOf,
  startAll,
} from './outage.ts';

/**
 * Plans an abort, which treats all nodes alike so that versions never mix. They get their old packages and data back,
 * unless the new version may have been up on one of them: it may have confirmed messages since.
 */
export const planAllAtOnceRollback: Procedure['planRollback'] = async (engine, node) => {
  const surveys = surveysByRun.getOrInsertComputed(engine, () =>
    engine.plan.nodes.map((planned) => surveyNode(engine, planned)),
  );
  const found = (await Promise.allSettled(surveys)).flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  // Each node's own call reports its failure, and the engine decides whether it may be skipped.
  const own = await surveys[engine.plan.nodes.indexOf(node)];
  const upgraded =
    engine.plan.nodes.find((planned) => planned.wasUp && getsPackages(planned)) ??
    found.find(({ isFinal }) => isFinal)?.node ??
    uncheckedAfterInstall(engine, found);
  const words = own && describe(own, upgraded === undefined);
  if (own !== found[0]) return { words, go: async () => {} };
  if (upgraded === undefined) return { words, go: () => goBack(engine, found) };
  const reason = `No node is rolled back, because ${upgraded.name} may have run the new version.`;
  return { words: [reason, words ?? []].flat().join('\n'), go: () => keepNewVersion(engine, found, reason) };
};

/** Machines install in parallel. From then on, a start job or a reboot may have started an unreachable node. */
function uncheckedAfterInstall({ plan }: Engine, found: readonly SurveyedNode[]): NodePlan | undefined {
  if (!found.some(({ isInstallBegun }) => isInstallBegun)) return undefined;
  return plan.nodes.find((planned) => getsPackages(planned) && !found.some(({ node }) => node === planned));
}

/** The engine asks for each node separately. */
const surveysByRun = new WeakMap<Engine, readonly Promise<SurveyedNode>[]>();

interface SurveyedNode {
  readonly node: NodePlan;
  readonly runs: boolean;
  readonly onTarget: boolean;
  readonly isInstallBegun: boolean;
  /** The run has changed its packages or its data. */
  readonly isChanged: boolean;
  /** The new version may have been up, or may have converted data that has no copy. */
  readonly isFinal: boolean;
}

async function surveyNode(engine: Engine, node: NodePlan): Promise<SurveyedNode> {
  const context = machineContext(engine, node, 'install');
  await context.member.service.probe();
  await context.wait(() => checkNoRollback(context));
  const first = await inspectNode(context);
  // An old broker that is starting may be waiting for the nodes that this abort starts.
  const { phase, onTarget, jobs } = first.phase === 'starting' && !first.onTarget ? first : await awaitIdle(context);
  const hasOtherPackages = getsPackages(node) && !(await hasOldPackages(context));
  const isInstallBegun = hasOtherPackages || jobs.install.state !== 'absent';
  const facts = { node, onTarget, isInstallBegun, runs: phase === 'untouched' || phase === 'replaced' };
  if (!getsPackages(node)) return { ...facts, isChanged: false, isFinal: false };
  const isChanged = hasOtherPackages || (wantsDataCopy(context) && (await hasDataCopy(context)));
  if (!onTarget) return { ...facts, isChanged, isFinal: false };
  const lacksCopy = node.dataElsewhere === true && !wantsDataCopy(context) && changesSeries(node, engine.plan.options);
  const wasStarted = facts.runs || jobs.start.state === 'succeeded' || (lacksCopy && jobs.start.state !== 'absent');
  // The install job shows that no reboot has erased a start job.
  const isKnownUnstarted = jobs.install.state !== 'absent' && jobs.start.state === 'absent';
  const isIntact =
    node.machineOf !== undefined || isKnownUnstarted || (await isOldDataIntact(context.member, node, engine));
  return { ...facts, isChanged, isFinal: wasStarted || !isIntact };
}

function describe({ node, runs, onTarget, isChanged }: SurveyedNode, goesBack: boolean): string | undefined {
  if (runs) return undefined;
  const previous = node.erlang === undefined ? node.installed : withErlangText(node.installed, node.packages);
  if (goesBack && isChanged) return `${node.name} is down: it will get ${previous} back, and will be started`;
  if (goesBack || onTarget) return `${node.name} is down and will be started as it is`;
  return `${node.name} stays down: it does not have the new version`;
}

async function goBack(engine: Engine, found: readonly SurveyedNode[]): Promise<void> {
  const nodes = found.map(({ node }) => node);
  const wasInOutage = outageLockOf(engine).isOnMachines;
  const changed = found.filter(({ isChanged }) => isChanged && wasInOutage).map(({ node }) => node);
  // The question may have been open while someone started the new version.
  const started = (await Promise.all(changed.map((node) => surveyNode(engine, node)))).find(({ isFinal }) => isFinal);
  if (started !== undefined) {
    const { name } = started.node;
    throw new Paused('install', `${name} may have run the new version in the meantime, so no node was rolled back`, {
      node: name,
      hint: 'Abort again to see what is possible now.',
    });
  }
  // systemd retries a failed start. No such attempt may succeed once a machine has gone back.
  for (const node of changed) await stopRestartLoop(machineContext(engine, node, 'stop'));
  await onEachMachine(engine, nodes, 'install', async (context, neighbours) => {
    const { member, plan } = context;
    if (!changed.includes(plan)) return;
    await enterState(engine, plan, 'install');
    for (const neighbour of neighbours) await neighbour.wait(() => checkBrokerDown(neighbour), { timeout: 60 });
    if (!(await hasOldPackages(context))) {
      await runJob(context, 'way-back', member.packages.restoreArgv(plan.packages), checkBrokerDown);
    }
    await engine.lock.check();
    await assertAllDown(neighbours);
    if (wantsDataCopy(context) && (await hasDataCopy(context))) await restoreData(context);
    const { packages } = await member.packages.installed();
    engine.emit({ event: 'packages', node: plan.name, when: 'after', packages });
  });
  if (!found.every(({ runs }) => runs)) await startAll(engine, nodes, performBack);
  await reopen(engine, nodes);
  const [first] = nodes;
  if (wasInOutage && first && nodes.length === engine.plan.nodes.length) await performBack(engine, first, awaitRejoin);
}

async function reopen(engine: Engine, nodes: readonly NodePlan[]): Promise<void> {
  await endOutage(engine, nodes);
  await admitPublishers(engine).catch((error: unknown) => {
    if (!maySkipNode(engine, error)) throw error;
    engine.emit({
      event: 'warning',
      message: `publishers may still be blocked, because disk_free_limit could not be restored: ${error.message}`,
    });
  });
}

/** Journals no `state-done`, which would count as a boot of the new version. */
async function performBack(engine: Engine, node: NodePlan, ...steps: readonly Action[]): Promise<void> {
  for (const step of steps) await step.perform(await enterState(engine, node, step.state));
}

/** Starts the nodes that have the new version. A node that fails does not keep the run from ending. */
async function keepNewVersion(engine: Engine, found: readonly SurveyedNode[], reason: string): Promise<void> {
  engine.emit({ event: 'warning', message: reason });
  const nodes = found.map(({ node }) => node);
  const startable = found.filter(({ onTarget }) => onTarget).map(({ node }) => node);
  await startAll(engine, startable, (_, node, ...steps) =>
    performBack(engine, node, ...steps).catch((error: unknown) => {
      if (!(error instanceof CliError) || error instanceof Locked || engine.signal.aborted) throw error;
      engine.emit({ event: 'warning', node: node.name, message: error.message });
    }),
  );
  const members = nodes.map((node) => machineContext(engine, node, 'start').member);
  const probes = await Promise.all(members.map(({ service }) => service.probe().catch(ifUnreachable(undefined))));
  if (probes.some((probe) => probe?.service === 'active')) return reopen(engine, nodes);
  // The record would block start-cluster.
  await Promise.all(members.map(deleteStopRecord));
  throw new CheckFailed('no node starts with the new version, and the old version may not read their data', {
    hint: `Repair the nodes and resume the run. Or restore the old packages and a backup on all nodes, start them (${commandToType('start-cluster')}), and abort again.`,
  });
}
