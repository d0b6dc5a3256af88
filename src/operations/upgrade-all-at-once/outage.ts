import { startOrder } from '../../checks/survey/start-order.ts';
import { readStoppedMachine } from '../../checks/survey/stopped-machine.ts';
import type { NodeState } from '../../cluster/stored-runs/state-name.ts';
import { CheckFailed, CliError, Defect, Interrupted, Locked } from '../../errors.ts';
import { uncleanStop } from '../../machines/broker/broker-service.ts';
import { type Engine, Paused, runClusterState } from '../../runs/engine/engine.ts';
import { jobName, runJob } from '../../runs/engine/job.ts';
import { hasReachedPhase, inspectNode } from '../../runs/engine/node-facts.ts';
import { type NodeContext, performStep, type Step } from '../../runs/engine/node-turn.ts';
import { isRetryableAfterStart } from '../../runs/engine/wait-until.ts';
import { OutageLock } from '../../runs/lock/outage-lock.ts';
import type { NodePlan } from '../../runs/records/plan.ts';
import { backup } from '../../runs/rolling/backup-step.ts';
import { assertNoDowngrade } from '../../runs/rolling/health-gates.ts';
import { contextOf } from '../../runs/rolling/rollback.ts';
import { awaitBoot, checkBrokerDown, proveDown, start, unmaskPackageUnit } from '../../runs/rolling/stop-and-start.ts';
import { stageAgain } from '../../runs/steps/before-nodes.ts';
import { hasDataCopy, wantsDataCopy } from '../../runs/steps/data-copy.ts';
import { install } from '../rolling-upgrade/install.ts';
import { launchStartJobs } from '../stop-cluster/rollback.ts';
import { deleteStopRecord } from '../stop-cluster/stop-record.ts';

/** Stops every broker that runs the old version, in the planned order. Calls `touch` before it changes a node. */
export async function stopAll(engine: Engine, touch: (node: string) => void): Promise<void> {
  for (const node of engine.plan.nodes) {
    const context = machineContext(engine, node, 'stop');
    await pausingIn(context, async () => {
      await assertNoDowngrade(context);
      await context.wait(() => checkNoRollback(context));
      const facts = await inspectNode(context);
      const probe = await context.member.service.probe();
      const { instance, unverified } = probe;
      const isPlannedProcess = instance === node.instance;
      touch(node.name);
      if (facts.onTarget && hasReachedPhase(facts, 'starting') && !isPlannedProcess) return;
      if (facts.phase !== 'down' || unverified) await performOnMachine(engine, node, stop);
      else if (uncleanStop(probe) === undefined && (await checkBrokerDown(context)) === true) return;
      await performOnMachine(engine, node, proveDown);
    });
  }
}

const stop: Action = {
  state: 'stop',
  perform: async (context) => {
    const { member, engine } = context;
    await runJob(context, 'stop', member.service.stopArgv);
    // An interrupted abort may have started the old version. That job must not count as a start of the new one.
    const job = jobName(engine, 'start', member.name);
    if ((await member.launcher.state(job)).state === 'succeeded') await member.launcher.clear(job);
  },
};

/** An interrupted abort may still be installing the old packages. */
export async function checkNoRollback({ member, engine }: NodeContext): Promise<true | string> {
  const { state } = await member.launcher.state(jobName(engine, 'way-back', member.name));
  return state !== 'running' || 'its previous packages are being installed';
}

/** Backs up all nodes, then installs. Machines work in parallel, and the nodes of one machine in turn. */
export async function installAll(engine: Engine): Promise<void> {
  await onEachMachine(engine, engine.plan.nodes, 'backup', async (context) => {
    if (!(await backup.applies?.(context))) return;
    if (await isBackupDue(context)) await performOnMachine(engine, context.plan, backup);
  });
  await onEachMachine(engine, engine.plan.nodes, 'install', async (context, neighbours) => {
    const { onTarget, jobs } = await inspectNode(context);
    if (onTarget) return;
    // The package cache may have been cleaned during a pause.
    if (jobs.install.state === 'failed') await stageAgain(context);
    await assertAllDown(neighbours);
    await performOnMachine(engine, context.plan, install);
  });
}

/** False once the new version may have changed the data. */
async function isBackupDue(context: NodeContext): Promise<boolean> {
  const { member, plan } = context;
  const [{ jobs }, { version }] = await Promise.all([inspectNode(context), member.packages.installed()]);
  if (plan.wasUp || version !== plan.installed || jobs.install.state === 'running') return false;
  if (jobs.start.state === 'absent') return true;
  // An interrupted abort may have restored the data, which uses up the copy.
  return version !== plan.candidate && wantsDataCopy(context) && !(await hasDataCopy(context));
}

/** Throws CheckFailed if one of the brokers runs, as after a reboot of their machine. */
export async function assertAllDown(contexts: readonly NodeContext[]): Promise<void> {
  for (const context of contexts) {
    const answer = await checkBrokerDown(context);
    if (answer !== true) throw new CheckFailed(`${context.member.name} was started during the downtime: ${answer}`);
  }
}

/** Starts the nodes, last down first. The data gives the order, because a crash may have changed the planned one. */
export async function startAll(engine: Engine, nodes = engine.plan.nodes, run = perform): Promise<void> {
  const stopped = nodes.toReversed().map((node) => {
    const context = machineContext(engine, node, 'start');
    return pausingIn(context, async () => {
      const [probe, machine] = await Promise.all([context.member.service.probe(), readStoppedMachine(context.member)]);
      return { name: node.name, runs: probe.service === 'active', machine };
    });
  });
  const { order, together } = startOrder(await Promise.all(stopped));
  if (together) await runClusterState(engine, 'start-all', () => launchStartJobs(engine, nodes));
  for (const node of nodes.toSorted((one, other) => order.indexOf(one.name) - order.indexOf(other.name))) {
    const context = machineContext(engine, node, 'start');
    const { phase } = await pausingIn(context, () => inspectNode(context));
    const { service } = await pausingIn(context, () => context.member.service.probe());
    await run(engine, node, ...(phase === 'starting' || service !== 'active' ? [start] : []), awaitBoot);
  }
}

/** Moves the lock back into the cluster, and removes the traces of the outage from the machines. */
export async function endOutage(engine: Engine, nodes = engine.plan.nodes): Promise<void> {
  for (const node of nodes) {
    const context = machineContext(engine, node, 'await-rejoin');
    const { member } = context;
    const move = async (): Promise<true> =>
      outageLockOf(engine)
        .moveToCluster(engine.plan)
        .then(() => true);
    await pausingIn(context, async () => {
      await context.wait(move, { helps: (error) => isRetryableAfterStart(error) && !(error instanceof Locked) });
      await deleteStopRecord(member);
      await unmaskPackageUnit(context);
    });
  }
}

export function outageLockOf({ lock }: Engine): OutageLock {
  if (lock instanceof OutageLock) return lock;
  throw new Defect('this run has no lock that outlasts the downtime');
}

/** Calls `work` with each node and all nodes of its machine. Throws the first failure after all machines have ended. */
export async function onEachMachine(
  engine: Engine,
  nodes: readonly NodePlan[],
  state: NodeState,
  work: (context: NodeContext, neighbours: readonly NodeContext[]) => Promise<void>,
): Promise<void> {
  const machines = nodes
    .filter(({ machineOf }) => machineOf === undefined)
    .map(async (first) => {
      const together = [first, ...nodes.filter(({ machineOf }) => machineOf === first.name)];
      const contexts = together.map((node) => machineContext(engine, node, state));
      for (const context of contexts) await pausingIn(context, () => work(context, contexts));
    });
  const failure = (await Promise.allSettled(machines)).find((outcome) => outcome.status === 'rejected');
  if (failure !== undefined) throw failure.reason;
}

/** A step whose caller decides whether it is due. */
export type Action = Omit<Step, 'isDone'>;

/** Announces and performs steps of a node. Throws Paused, Locked or Interrupted. */
export async function perform(engine: Engine, node: NodePlan, ...steps: readonly Action[]): Promise<void> {
  for (const step of steps) {
    const context = contextOf(engine, node, step.state);
    await pausingIn(context, () => performStep(step, context));
  }
}

function performOnMachine(engine: Engine, node: NodePlan, step: Action): Promise<void> {
  const context = machineContext(engine, node, step.state);
  return pausingIn(context, () => performStep(step, context));
}

/** A context without peers, so that a step asks only the node's machine. */
export const machineContext = (engine: Engine, node: NodePlan, state: NodeState): NodeContext => ({
  ...contextOf(engine, node, state),
  peers: [],
});

/** Turns a failure into a pause that names the node and the state, and says whether the outage lasts. */
async function pausingIn<T>({ engine, member, state }: NodeContext, work: () => Promise<T>): Promise<T> {
  try {
    engine.signal.throwIfAborted();
    return await work();
  } catch (cause) {
    if (cause instanceof Locked || cause instanceof Paused) throw cause;
    const node = member.name;
    const outage = outageLockOf(engine).isOnMachines ? [outageHint] : [];
    if (engine.signal.aborted) {
      throw new Interrupted([`interrupted in ${state} of ${node}`, ...outage].join('. '), { node, cause });
    }
    if (!(cause instanceof CliError)) throw cause;
    const hint = [cause.hint ?? [], outage].flat().join('\n');
    throw new Paused(state, cause.message, { node, cause, ...(hint !== '' && { hint }) });
  }
}

const outageHint = 'The downtime has begun: the cluster is not fully in service until you resume or abort the run.';
