import type { NodeProgress } from '../../checks/survey/survey.ts';
import { type Member, memberNamed } from '../../cluster/stored-runs/member.ts';
import { isUpgrade } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { defaultTimeouts, type NodeState } from '../../cluster/stored-runs/state-name.ts';
import { TimedOut } from '../../errors.ts';
import { type Engine, Paused } from '../engine/engine.ts';
import { jobName, runJob, stopFailedBroker } from '../engine/job.ts';
import { inspectNode, type NodeFacts } from '../engine/node-facts.ts';
import { type NodeContext, nodeContext } from '../engine/node-turn.ts';
import type { NodeAfterAbort, Rollback } from '../engine/procedure.ts';
import { getsPackages, type NodePlan, startsNewVersion } from '../records/plan.ts';
import {
  changesSeries,
  hasDataCopy,
  isDataKept,
  isDataUnchangedSince,
  restoreData,
  restoreDataLines,
} from '../steps/data-copy.ts';
import { revive } from '../steps/drain.ts';
import { awaitRejoin } from './health-gates.ts';
import { awaitBoot, checkBrokerDown, start, unmaskPackageUnit } from './stop-and-start.ts';

/** Plans the rollback that returns a half-done node to service as it was. */
export async function planRollingRollback(engine: Engine, node: NodePlan): Promise<Rollback> {
  if (memberNamed(engine, node.name) === undefined) {
    return { words: `${node.name} is no longer a member and will be left as it is`, go: async () => {} };
  }
  const context = contextOf(engine, node, 'gate');
  const facts = await awaitIdle(context);
  const action = await chooseRollback(context, facts);
  const go = async () => {
    await rollBack(engine, node, action);
    // The run may have ended between the start of this node and `await-boot`.
    if (facts.phase === 'replaced' && engine.plan.options.kind === 'upgrade') await unmaskPackageUnit(context);
  };
  return { words: describeRollback(node, action, engine.plan.options), go };
}

function describeRollback(
  { name, packages, from }: NodePlan,
  action: RollbackAction,
  { byEngine }: RunOptions,
): string | undefined {
  if (action === 'nothing') return undefined;
  if (action === 'revive') return `${name} is drained and will be revived`;
  if (action === 'start') return `${name} is down and will be started as it is`;
  if (byEngine)
    return `${name} is down: its container will be recreated with the image of ${from}, and started. That start fails if the new version has converted the data`;
  const broker = packages.find((pack) => pack.name.includes('rabbitmq')) ?? packages[0];
  return `${name} is down: its previous packages will be restored (${broker?.name} ${broker?.version} and ${packages.length - 1} more), and it will be started`;
}

/**
 * Returns a node's state after an abort. A finished node stays done, but is reported as out of service if it has failed
 * since.
 */
export async function rollingStateAfterAbort(engine: Engine, node: NodePlan): Promise<NodeAfterAbort> {
  const member = memberNamed(engine, node.name);
  if (member === undefined) return { standing: 'to-do', inService: false };
  const facts = await inspectNode(nodeContext(engine, member, node, 'gate'));
  const { phase, drained } = facts;
  return {
    standing: progressAfterAbort(node, facts),
    inService: (phase === 'replaced' || phase === 'untouched') && !drained,
  };
}

function progressAfterAbort(node: NodePlan, { phase, onTarget }: NodeFacts): NodeProgress {
  const { wasUp, standing, candidate } = node;
  if (phase === 'replaced' || wasUp || standing === 'done') return 'done';
  // The only trace of a restart is a new process.
  const isChanged = candidate === undefined ? phase === 'down' || phase === 'starting' : onTarget && getsPackages(node);
  return isChanged ? 'half-way' : 'to-do';
}

/**
 * The action that returns a half-finished node to service. `restore` puts back its old packages and any data copy, then
 * starts it.
 */
export type RollbackAction = 'nothing' | 'revive' | 'start' | 'restore';

type ThisRun = Pick<Engine, 'run' | 'plan'>;

/** Chooses the rollback action from the state of a node on which no job runs. Probe errors propagate. */
async function chooseRollback(context: NodeContext, facts: NodeFacts): Promise<RollbackAction> {
  const { engine, plan: node } = context;
  if (facts.drained) return 'revive';
  if (facts.phase === 'untouched' || facts.phase === 'replaced') return 'nothing';
  if (!engine.spec.upgradesPackages || node.standing === 'done') return 'start';
  if (node.wasUp) return 'start';
  // If a data copy exists, the old packages may come from a half-finished rollback.
  if ((await hasOldPackages(context)) && !(await hasDataCopy(context))) return 'start';
  await assertOldDataIntact(context);
  return 'restore';
}

/** Waits for a running stop, installation or start to finish, within that state's timeout. */
export async function awaitIdle(context: NodeContext): Promise<NodeFacts> {
  const { member, engine } = context;
  const { options } = engine.plan;
  let facts = await inspectNode(context);
  const busy = actionInProgress(facts, options);
  if (busy === undefined) return facts;
  const timeout = options.timeouts[busy.state] ?? defaultTimeouts[busy.state];
  const ask = async () => {
    facts = await inspectNode(context);
    return actionInProgress(facts, options)?.what ?? true;
  };
  await context.wait(ask, { timeout, every: 1000 }).catch((error: unknown) => {
    if (!(error instanceof TimedOut)) throw error;
    throw new Paused('gate', `${member.name}: ${busy.what} right now`, {
      node: member.name,
      hint: `Wait until that step has finished, then abort again.${busy.state === 'start' ? ' If the boot hangs, stop its service on the machine first.' : ''}`,
    });
  });
  return facts;
}

/** Returns the action in progress, if it will finish. A failed start will not: systemd retries it forever. */
function actionInProgress(
  { phase, jobs, bootLoop }: NodeFacts,
  { kind }: RunOptions,
): { readonly what: string; readonly state: NodeState } | undefined {
  if (isUpgrade(kind) && jobs.install.state === 'running')
    return { what: 'packages are being installed', state: 'install' };
  if (phase === 'stopping') return { what: 'it is being stopped', state: 'stop' };
  if (phase !== 'starting' || jobs.start.state === 'failed') return undefined;
  if (bootLoop && jobs.start.state !== 'running') return undefined;
  return { what: 'it is being started', state: 'start' };
}

/** Throws Paused if a rollback is impossible. */
async function assertOldDataIntact({ member, engine, plan }: NodeContext): Promise<void> {
  if (await isOldDataIntact(member, plan, engine)) return;
  throw new Paused(
    'start',
    `${member.name} may have run the new version, and there is no usable copy of its old data`,
    {
      node: member.name,
      hint: 'A rollback would need a backup of its data. Find out why the node is down, start it, and resume the run.',
    },
  );
}

/**
 * Whether the old packages would find the data as they left it. Once the new version has been up, a rollback is
 * impossible: the other nodes have built on its writes. A reboot erases the job states that show this, and starts the
 * broker. The only proof then is the data copy, which is kept until the node is up, or an incomplete installation.
 */
export async function isOldDataIntact(member: Member, node: NodePlan, engine: ThisRun): Promise<boolean> {
  const { options } = engine.plan;
  const [start, install, { service }, installed] = await Promise.all([
    member.launcher.state(jobName(engine, 'start', member.name)),
    member.launcher.state(jobName(engine, 'install', member.name)),
    member.service.probe(),
    member.packages.installed(),
  ]);
  if (node.wasUp || start.state === 'succeeded') return false;
  const isNew = startsNewVersion(installed, node);
  // A machine that has just booted is about to start the broker, so the outcome is not known yet.
  const comesUp = isNew && install.state === 'absent' && service === 'inactive';
  if (await isDataKept(member, node, engine.run)) return !comesUp;
  if (!isNew || options.packages === 'command') return true;
  if (install.state === 'absent') return false;
  if (!changesSeries(node, options)) return true;
  // The run has made no start. Only the data shows whether someone else has.
  const isUnstarted = start.state === 'absent' && (service === 'inactive' || service === 'failed');
  return isUnstarted && isDataUnchangedSince(member, installed.installedAt);
}

/**
 * Returns the commands for a manual rollback on a stopped node's machine. Returns undefined if that is unsafe, or if no
 * short command starts the broker: only `abort` can start it with its recorded environment.
 */
export async function rollbackCommands(
  member: Member,
  node: NodePlan,
  engine: ThisRun,
): Promise<readonly (readonly string[])[] | undefined> {
  if (engine.plan.options.byEngine || !(await isOldDataIntact(member, node, engine))) return undefined;
  const startLine = await manualStart(member, engine.plan.options);
  if (startLine === undefined) return undefined;
  const dataLines = (await isDataKept(member, node, engine.run)) ? restoreDataLines(engine.run, node) : [];
  return [...member.packages.wayBack(node.packages, node.erlang), ...dataLines, startLine];
}

/** The package's unit may run another broker, so this names the node's own. */
async function manualStart({ service }: Member, { commands }: RunOptions): Promise<readonly string[] | undefined> {
  if (commands !== undefined) return service.startArgv;
  const { unit } = await service.probe();
  return unit === undefined ? undefined : ['systemctl', 'start', unit];
}

/** Performs the rollback. Throws Locked before the next action if the lock is lost. */
async function rollBack(engine: Engine, node: NodePlan, action: RollbackAction): Promise<void> {
  if (action === 'nothing') return;
  if (action === 'revive') {
    await engine.lock.check();
    return revive(contextOf(engine, node, 'drain'));
  }
  if (action === 'restore') {
    const context = await enterState(engine, node, 'install');
    // The question may have been open while someone started the new version.
    await assertOldDataIntact(context);
    await stopRestartLoop(context);
    await runJob(context, 'way-back', context.member.packages.restoreArgv(node.packages), checkBrokerDown);
    await engine.lock.check();
    if (await hasDataCopy(context)) await restoreData(context);
    const { packages } = await context.member.packages.installed();
    engine.emit({ event: 'packages', node: node.name, when: 'after', packages });
  }
  for (const step of [start, awaitBoot, awaitRejoin]) {
    await step.perform(await enterState(engine, node, step.state));
  }
}

/**
 * Enters a state. Naming the node in the lock makes lock requests prefer other nodes: a newly booted node may return
 * stale data.
 */
export async function enterState(engine: Engine, node: NodePlan, state: NodeState): Promise<NodeContext> {
  engine.emit({ event: 'state', node: node.name, state });
  await engine.lock.announce(node.name, state);
  await engine.lock.check();
  return contextOf(engine, node, state);
}

/** Stops systemd's restart loop for a broker that fails to boot. */
export async function stopRestartLoop({ member, engine, state }: NodeContext): Promise<void> {
  const { service } = await member.service.probe();
  if (service === 'active')
    throw new Paused(state, `${member.name} has started in the meantime`, { node: member.name });
  if (service === 'activating') await stopFailedBroker({ member, engine });
}

export async function hasOldPackages({ member, plan }: NodeContext): Promise<boolean> {
  const { packages } = await member.packages.installed();
  const versions = new Map(packages.map(({ name, version }) => [name, version]));
  return plan.packages.every(({ name, version }) => versions.get(name) === version);
}

export function contextOf(engine: Engine, node: NodePlan, state: NodeState): NodeContext {
  const member = memberNamed(engine, node.name);
  if (member === undefined) throw new Paused(state, `${node.name} is no longer a member`, { node: node.name });
  return nodeContext(engine, member, node, state);
}
