import { deleteGlobalParameter } from '../../api/parameters.ts';
import { explainFailedBoot } from '../../checks/facts/failed-boot.ts';
import { isApplicationRunning, readLocalView } from '../../checks/facts/views.ts';
import { readLogTail } from '../../checks/machine/machine-inspection.ts';
import { forceBootWarning, startChecks, unknownMembersWarning } from '../../checks/preflight/stop-and-start.ts';
import { type StartingNode, startOrder, surveyStartingNode } from '../../checks/survey/start-order.ts';
import type { StoppedMachine } from '../../checks/survey/stopped-machine.ts';
import { lockParameter, planParameter } from '../../cluster/stored-runs/lock-record.ts';
import { diagnoseNode } from '../../diagnosis/diagnose-node.ts';
import { CheckFailed, CliError, Interrupted, TimedOut } from '../../errors.ts';
import { deleteRestoreMarkers } from '../../runs/backup-files/node-data.ts';
import { type Engine, Paused, runClusterState } from '../../runs/engine/engine.ts';
import { runJob, stopFailedBroker } from '../../runs/engine/job.ts';
import { type NodeContext, nodeConditions, type Turn, turnRunner } from '../../runs/engine/node-turn.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { isRetryableAfterStart, waitUntil, withTimeLimit } from '../../runs/engine/wait-until.ts';
import { lockedBy } from '../../runs/lock/run-lock.ts';
import { preflight } from '../../runs/planning/preflight.ts';
import { ifUnreachable } from '../../runs/reach/unreachable.ts';
import { type NodePlan, withoutPackages } from '../../runs/records/plan.ts';
import { release } from '../../runs/steps/after-nodes.ts';
import { verify } from '../../runs/steps/verify.ts';
import { commandToType } from '../../text/advice.ts';
import { launchStartJobs, stopEnd, stopStatus } from '../stop-cluster/rollback.ts';
import { deleteStopRecord } from '../stop-cluster/stop-record.ts';
import {
  allowBootAlone,
  awaitElections,
  restoredDetails,
  restoredOrder,
  revokeBootAlone,
  type StartPlan,
} from './after-restore.ts';
import { cookieWarnings } from './cookies.ts';
import { isRestoredLock } from './lock.ts';

/** A node's progress in start-cluster. It comes from the node tools, because the other nodes may be down. */
export interface StartFacts {
  readonly runs: boolean;
}

/** The steps for each node of start-cluster. */
const startTurn: Turn<StartFacts> = {
  steps: [
    { state: 'start', isDone: ({ runs }) => runs, perform: start },
    {
      state: 'await-boot',
      isDone: () => false,
      perform: (context) => context.wait(() => hasBooted(context), { every: 1000, helps: isRetryableAfterStart }),
    },
    {
      state: 'await-catchup',
      applies: ({ engine }: NodeContext<StartPlan>) => engine.plan.restored !== undefined,
      isDone: () => false,
      perform: awaitElections,
    },
  ],
  look: async ({ member }) => ({
    runs: (await member.service.probe()).service === 'active' && (await isApplicationRunning(member)),
  }),
  isBegun: ({ runs }) => runs,
  touchesIn: 'start',
  stopped: async ({ context, error }) => nodeConditions[error instanceof BootFailed ? 'prove-down' : context.state],
};

/** Starts all stopped nodes: the last to stop first, or all in parallel if they wait for each other. */
export const startCluster: Procedure<StartPlan> = {
  plan: async (cluster, { members, membersUnknown = false }, options) => {
    const starting = await Promise.all(members.map(surveyStartingNode));
    const order = restoredOrder(starting) ?? startOrder(starting);
    const nodes = order.order.flatMap((name) => nodePlan(starting.find((node) => node.name === name)));
    const nothingToDo =
      nodes.every(({ standing }) => standing === 'done') && starting.every(({ problem }) => problem === undefined);
    const survey = { members: [], flags: undefined, queues: undefined, user: undefined, problems: [] };
    const warnings = membersUnknown ? [unknownMembersWarning('started')] : [];
    const checks = { ...startChecks(starting, order, warnings), cookie: () => cookieWarnings(starting) };
    const verdicts = nothingToDo ? warnings : await preflight(survey, options, checks);
    const { record, restored } = order;
    // The baseline is invalid if any part of the cluster has run or was restored since the stop.
    const isAsStopped = starting.every(
      ({ machine }) => machine?.record?.run === record?.run && !hasRestoredData(machine),
    );
    const plan: StartPlan = {
      cluster: cluster.name,
      options,
      nodes,
      members: members.map(({ name }) => name),
      together: order.together,
      ...(membersUnknown && { membersUnknown }),
      ...(record?.baseline !== undefined && isAsStopped && { baseline: record.baseline }),
      // Restored data contains the lock of its backup, even if every node runs already.
      ...(starting.some(({ machine }) => machine?.copy !== undefined) && { toDo: ['release' as const] }),
      ...(restored !== undefined && { restored, details: restoredDetails(restored) }),
    };
    return { plan, verdicts };
  },
  before: async () => {},
  allNodes: async (engine, progress) => {
    const { together, restored, nodes } = engine.plan;
    const parallel = together ? nodes : nodes.filter(({ name }) => restored?.majority.includes(name));
    for (const { name } of parallel) if (progress.get(name) === 'to-do') progress.set(name, 'half-way');
    if (parallel.length > 0) await runClusterState(engine, 'start-all', () => launchStartJobs(engine, parallel));
  },
  takeTurn: turnRunner(startTurn),
  after: async (engine) => {
    await runClusterState(engine, 'verify', (timeout) => verifyAll(engine, timeout));
    await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, cleanUp(engine)));
  },
  nodeStatus: stopStatus,
  // An abort stops no node.
  planRollback: async (engine, { name }) => ({ words: undefined, go: () => revokeBootAlone(engine, name) }),
  stateAfterAbort: stopEnd,
};

/** The markers of 0.1.0 do not show whether a broker has changed the data since. */
const hasRestoredData = (machine: StoppedMachine | undefined): boolean =>
  machine?.restored === true && machine.copy?.isUnchanged !== false;

/** An unreachable node is left out of the plan. */
function nodePlan(node: StartingNode | undefined): readonly NodePlan[] {
  if (node === undefined || node.problem !== undefined) return [];
  return [withoutPackages(node.name, node.runs ? 'done' : 'to-do', node.version)];
}

/** Waits until each started node sees all the others. Then compares with the baseline if a node answers over HTTP. */
async function verifyAll(engine: Engine, timeout: number): Promise<void> {
  const { clock, signal, members, plan } = engine;
  const started = plan.nodes.map(({ name }) => name);
  const report = (reason: string) => engine.emit({ event: 'waiting', state: 'verify', reason });
  await engine.stopwatch.waiting(() =>
    waitUntil(() => checkViewsAgree(members, started), { clock, signal, timeout, report, every: 1000 }),
  );
  const notStarted = members.map(({ name }) => name).filter((name) => !started.includes(name));
  const unreached = notStarted.filter((name) => plan.members.includes(name));
  const unknown = notStarted.filter((name) => !plan.members.includes(name));
  const warn = (message: string) => engine.emit({ event: 'warning', message });
  if (unreached.length > 0)
    warn(`${unreached.join(', ')} ${unreached.length === 1 ? 'was' : 'were'} unreachable and not started`);
  if (unknown.length > 0)
    warn(
      `the plan did not know ${unknown.join(', ')}, so this run did not start ${unknown.length === 1 ? 'it' : 'them'}. Start the other members: ${commandToType('start-cluster')}`,
    );
  if (notStarted.length > 0) return;
  try {
    await verify(engine, timeout);
  } catch (error) {
    if (error instanceof Paused || error instanceof Interrupted || !(error instanceof CliError)) throw error;
    warn(`the cluster could not be compared with its state before the stop: ${error.message}`);
  }
}

/** Cleans up after the stop: removes its record and any lock that it could not release. */
async function cleanUp(engine: Engine): Promise<void> {
  const { plan, members } = engine;
  await release(engine);
  await removeStaleLock(engine);
  const started = plan.nodes.map(({ name }) => name);
  const startedMembers = members.filter(({ name }) => started.includes(name));
  await Promise.all(startedMembers.map(deleteStopRecord));
  await Promise.all(startedMembers.map(deleteRestoreMarkers));
}

/**
 * Removes the lock that an interrupted stop-cluster left in the data. The cluster runs again, so that run cannot be
 * resumed. Warns on failure.
 */
async function removeStaleLock({ run, lock, cluster, members, emit }: Engine): Promise<void> {
  try {
    const held = await lock.read();
    // It may also be this run's lock, if the cluster stored it but could not confirm the write.
    if (held === undefined) return;
    if (held.kind !== 'stop-cluster' && held.run !== run && !(await isRestoredLock(held, members))) return;
    await deleteGlobalParameter(cluster.api, lockParameter);
    await deleteGlobalParameter(cluster.api, planParameter);
    emit({ event: 'note', message: `removed a stale lock: ${lockedBy(held).message}` });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    emit({ event: 'warning', message: `the cluster could not be checked for a stale lock: ${error.message}` });
  }
}

class BootFailed extends CheckFailed {}

const hasBooted = async ({ member }: NodeContext): Promise<true | string> =>
  (await isApplicationRunning(member)) || 'RabbitMQ is starting';

/** Starts the service, which returns when the broker is up. If the nodes start in parallel, the job is already running. */
async function start(context: NodeContext): Promise<void> {
  const { member } = context;
  const { service } = await member.service.probe();
  if (service === 'active') {
    // Starting an active service would do nothing. RabbitMQ may be about to boot.
    await context
      .wait(async () => (await isApplicationRunning(member)) || 'RabbitMQ is not running', { timeout: 60 })
      .catch(async (error: unknown) => {
        if (!(error instanceof TimedOut)) throw error;
        const incident = await diagnoseNode(context.engine.cluster, member.name);
        if (incident?.cause === 'paused')
          throw new CheckFailed(`${member.name} ${incident.problem}`, { node: member.name, hint: incident.advice });
        throw new CheckFailed(
          `the Erlang runtime of ${member.name} is running, but the RabbitMQ application was stopped`,
          {
            node: member.name,
            hint: `Find out who stopped it, then run: ${commandToType('start_app', [], { node: member.name })}`,
          },
        );
      });
    return;
  }
  await allowBootAlone(context);
  try {
    await runJob(context, 'start', member.service.startArgv);
  } catch (error) {
    if (!(error instanceof CheckFailed)) throw error;
    if ((await member.service.probe()).service === 'active') return;
    throw await handleBootFailure(context, error);
  }
}

/** Stops a broker that fails to boot and returns the error. Otherwise systemd would retry forever and hide the cause. */
async function handleBootFailure({ member, plan, engine }: NodeContext, error: CheckFailed): Promise<CheckFailed> {
  const log = await readLogTail(member.node);
  await stopFailedBroker({ member, engine });
  await revokeBootAlone(engine, member.name);
  const { reason, excerpt } = explainFailedBoot(log);
  const others = engine.plan.nodes.filter(({ name }) => name !== plan.name).map(({ name }) => name);
  const paused = await findPausedNodes(engine.members.filter((other) => other !== member));
  return new BootFailed(`the broker of ${member.name} failed to start${reason === undefined ? '' : `: ${reason}`}`, {
    node: member.name,
    cause: error,
    hint: `${excerpt}\nThe broker is now stopped. ${paused.map(pausedNodeHint).join('')}${forceBootWarning(others)}`,
  });
}

/** Returns the members whose runtime is up while RabbitMQ is stopped, waiting for other nodes. */
async function findPausedNodes(members: readonly NodeContext['member'][]): Promise<readonly string[]> {
  const isPaused = async (member: NodeContext['member']) =>
    (await member.service.probe()).service === 'active' && !(await isApplicationRunning(member));
  const answers = await Promise.all(members.map((member) => isPaused(member).catch(ifUnreachable(false))));
  return members.filter((_, index) => answers[index]).map(({ name }) => name);
}

const pausedNodeHint = (name: string): string =>
  `${name} may be waiting for it (cluster_partition_handling). To start ${name} without it: ${commandToType('start_app', [], { node: name })}\n`;

/**
 * Returns true if each started node reports the full member list, all started nodes running and no partition; otherwise
 * the problem.
 */
async function checkViewsAgree(
  members: readonly NodeContext['member'][],
  started: readonly string[],
): Promise<true | string> {
  const expected = members.map(({ name }) => name).toSorted();
  for (const member of members.filter(({ name }) => started.includes(name))) {
    const view = await readLocalView(member).catch((error: unknown) => {
      if (error instanceof CliError) return error.message;
      throw error;
    });
    if (typeof view === 'string') return `${member.name} does not report its cluster status: ${view}`;
    if (view.members.join() !== expected.join()) return `${member.name} lists ${view.members.join(', ')} as members`;
    const down = started.filter((name) => view.running[name] === undefined);
    if (down.length > 0) return `${member.name} sees ${down.join(', ')} down`;
    if (view.partitioned.length > 0) return `${member.name} sees a partition`;
  }
  return true;
}
