import { CliError } from '../../errors.js';
import { release } from '../after-nodes.js';
import { runClusterState } from '../cluster-state.js';
import type { Engine } from '../engine.js';
import { withTimeLimit } from '../in-time.js';
import { turnRunner } from '../node-turn.js';
import { Paused } from '../paused.js';
import type { NodePlan, Plan } from '../plan.js';
import { preflight } from '../preflight/preflight.js';
import { startChecks } from '../preflight/starting.js';
import type { Procedure } from '../procedure.js';
import { launchStartJobs } from '../stopping/begin-all.js';
import { removeStaleLock } from '../stopping/remove-stale-lock.js';
import { startOrder } from '../stopping/start-order.js';
import { checkViewsAgree, startTurn } from '../stopping/start-steps.js';
import { type StartingNode, surveyStartingNode } from '../stopping/start-survey.js';
import { deleteStopRecord } from '../stopping/stop-record.js';
import { startRollback, stopEnd, stopStatus } from '../stopping/stop-retreat.js';
import { deleteRestoreMarkers } from '../stopping/stopped-machine.js';
import { verify } from '../verify.js';
import { waitUntil } from '../wait-until.js';

/** Starts all stopped nodes: the last to stop first, or all in parallel if they wait for each other. */
export const startCluster: Procedure = {
  plan: async (cluster, { members }, options) => {
    const starting = await Promise.all(members.map(surveyStartingNode));
    const order = startOrder(starting);
    const nodes = order.order.flatMap((name) => nodePlan(starting.find((node) => node.name === name)));
    const nothingToDo =
      nodes.every(({ standing }) => standing === 'done') && starting.every(({ problem }) => problem === undefined);
    const survey = { members: [], flags: undefined, queues: undefined, user: undefined, problems: [] };
    const verdicts = nothingToDo ? [] : await preflight(survey, options, startChecks(starting, order));
    const { record } = order;
    // The baseline is invalid if any part of the cluster has run since the stop.
    const allShareRecord = starting.every(({ machine }) => machine?.record?.run === record?.run);
    const plan: Plan = {
      ...{ cluster: cluster.name, options, nodes, members: members.map(({ name }) => name), together: order.together },
      ...(record?.baseline !== undefined && allShareRecord && { baseline: record.baseline }),
    };
    return { plan, verdicts };
  },
  before: async (engine) => {
    if (engine.plan.together) await runClusterState(engine, 'start-all', () => launchStartJobs(engine));
  },
  takeTurn: turnRunner(startTurn),
  after: async (engine) => {
    await runClusterState(engine, 'verify', (timeout) => verifyAll(engine, timeout));
    await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, cleanUp(engine)));
  },
  nodeStatus: stopStatus,
  planRollback: startRollback,
  stateAfterAbort: stopEnd,
};

/** An unreachable node is left out of the plan. */
function nodePlan(node: StartingNode | undefined): readonly NodePlan[] {
  if (node === undefined || node.problem !== undefined) return [];
  const { name, runs, version } = node;
  const defaults = { installed: '', changes: [], leaders: 0, packages: [], held: false };
  return [{ name, standing: runs ? 'done' : 'to-do', from: version, ...defaults }];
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
  if (notStarted.length > 0) {
    engine.emit({
      event: 'warning',
      message: `${notStarted.join(', ')} ${notStarted.length === 1 ? 'was' : 'were'} unreachable and not started`,
    });
    return;
  }
  try {
    await verify(engine, timeout);
  } catch (error) {
    if (error instanceof Paused || !(error instanceof CliError)) throw error;
    engine.emit({
      event: 'warning',
      message: `the cluster could not be compared with its state before the stop: ${error.message}`,
    });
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
