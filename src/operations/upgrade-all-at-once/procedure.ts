import { withSettingsFile } from '../../checks/preflight/advised-settings.ts';
import { onMachineOf } from '../../checks/preflight/all-at-once.ts';
import { withPrefetchWays } from '../../checks/preflight/global-prefetch.ts';
import { initialProgress, type MemberSurvey, type Survey } from '../../checks/survey/survey.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunNodes } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CliError, Locked } from '../../errors.ts';
import { type Engine, runClusterState } from '../../runs/engine/engine.ts';
import { inspectNode, type NodeFacts } from '../../runs/engine/node-facts.ts';
import { nodeConditions, turnRunner } from '../../runs/engine/node-turn.ts';
import type { PlanResult, Procedure } from '../../runs/engine/procedure.ts';
import { makePlan } from '../../runs/planning/preflight.ts';
import { type NodePlan, nothingToDo } from '../../runs/records/plan.ts';
import { comparePlugins } from '../../runs/rolling/compare-plugins.ts';
import { assertNoDowngrade, awaitCatchup, awaitRejoin, problemOf } from '../../runs/rolling/health-gates.ts';
import { hookAfter, hookBefore, rollingStatus } from '../../runs/rolling/procedure.ts';
import { releaseUpgradedNode } from '../../runs/steps/after-nodes.ts';
import { holdPackages, saveInitialDefinitions, stagePackages } from '../../runs/steps/before-nodes.ts';
import { assertNoBacklog } from '../../runs/steps/count-backlog.ts';
import { noteApplications, watchApplications } from '../../runs/steps/watch-applications.ts';
import { noteFlows, noteStop } from '../../runs/steps/watch-flows.ts';
import { passTrial } from '../../runs/trial/upgrade-trial.ts';
import { dropUnusedPolicies, keepDefaults, withKeptDefaults } from '../rolling-upgrade/keep-defaults.ts';
import { leftoverHoldWarnings } from '../rolling-upgrade/leftover-holds.ts';
import { rollingUpgrade } from '../rolling-upgrade/procedure.ts';
import { isRamNode, writeStopRecords } from '../stop-cluster/procedure.ts';
import { allAtOnceChecks } from './checks.ts';
import { admitPublishers, drainQueues } from './drain-queues.ts';
import {
  type Action,
  endOutage,
  installAll,
  machineContext,
  outageLockOf,
  perform,
  startAll,
  stopAll,
} from './outage.ts';
import { planAllAtOnceRollback } from './rollback.ts';

/** Upgrades with one outage: all nodes stop, get the package and start. A node's turn only checks it afterwards. */
export const allAtOnce: Procedure = {
  plan: planAllAtOnce,
  checkEarlierRuns: async ({ stateDirectory }, plan) => leftoverHoldWarnings(stateDirectory, plan),
  before: async (engine) => {
    const isPrepared = outageLockOf(engine).isOnMachines || engine.plan.nodes.every(({ wasUp }) => wasUp);
    if (!isPrepared) await prepareOutage(engine);
  },
  allNodes: async (engine, progress) => {
    if (outageLockOf(engine).isOnMachines) {
      await stopAll(engine, (node) => progress.set(node, 'half-way'));
      noteStop(engine);
      await installAll(engine);
    }
    await startAll(engine);
    await endOutage(engine);
  },
  takeTurn: turnRunner<NodeFacts>({
    steps: [awaitRejoin, comparePlugins, awaitCatchup, hookAfter],
    look: (context) => inspectNode({ ...context, peers: [] }),
    isBegun: () => true,
    touchesIn: 'await-rejoin',
    stopped: async ({ context }) => nodeConditions[context.state],
  }),
  after: async (engine, progress) => {
    // Before the feature flags, which cannot be undone.
    await watchApplications(engine);
    await rollingUpgrade.after(engine, progress);
  },
  releaseNode: async (engine, member, node) => {
    await releaseUpgradedNode(engine, member, node);
    if (node.name === engine.plan.nodes[0]?.name) await dropUnusedPolicies(engine);
  },
  nodeStatus: rollingStatus,
  planRollback: planAllAtOnceRollback,
  stateAfterAbort: async (engine, node) => {
    const { phase, onTarget } = await inspectNode(machineContext(engine, node, 'gate'));
    const inService = phase === 'untouched' || phase === 'replaced';
    return { standing: phase === 'replaced' ? 'done' : onTarget && !inService ? 'half-way' : 'to-do', inService };
  },
};

/** Does everything that can be done while the cluster serves, and moves the lock to the machines. */
async function prepareOutage(engine: Engine): Promise<void> {
  const { nodes, options } = engine.plan;
  try {
    await noteApplications(engine);
    await stagePackages(engine);
    await passTrial(engine);
    await saveInitialDefinitions(engine);
    await keepDefaults(engine);
    await holdPackages(engine);
    for (const node of nodes) await perform(engine, node, gate);
    for (const node of nodes) await perform(engine, node, hookBefore);
    await noteFlows(engine, 'the downtime');
    if (options.drainQueues === true) await drainQueues(engine);
    for (const node of nodes.slice(0, 1)) await perform(engine, node, countBacklogs);
    // Hooks and consumers may have taken long.
    if (options.drainQueues === true || options.hookBefore !== undefined) {
      for (const node of nodes.slice(0, 1)) await perform(engine, node, gate);
    }
    await runClusterState(engine, 'remember', async () => {
      await writeStopRecords(engine, false);
      await outageLockOf(engine).moveToMachines(engine.plan);
    });
  } catch (error) {
    // A paused run must not keep publishers out of a running cluster. After a takeover, the new owner decides.
    const isTakenOver = error instanceof Locked && error.details.owner !== undefined;
    if (!isTakenOver) {
      await admitPublishers(engine).catch((failure: unknown) => {
        if (!(failure instanceof CliError)) throw failure;
        const message = `publishers may stay blocked until you resume or abort the run, because disk_free_limit could not be restored: ${failure.message}`;
        engine.emit({ event: 'warning', message });
      });
    }
    throw error;
  }
}

/** In a partition, each side would have its own last node. Alarms do not count: the run may have raised one. */
const gate: Action = {
  state: 'gate',
  perform: async (context) => {
    await assertNoDowngrade(context);
    await context.wait(async () => (await problemOf(context.engine))?.message ?? true);
  },
};

/** Counts on all nodes before the first one stops, because a pause would then prolong the outage. */
const countBacklogs: Action = {
  state: 'gate',
  perform: (context) => assertNoBacklog(context, { members: context.engine.members }),
};

/** Plans the nodes in stop order. If any node needs the upgrade, all of them are stopped. */
async function planAllAtOnce(cluster: Cluster, { members }: RunNodes, options: RunOptions): Promise<PlanResult> {
  let survey: Survey | undefined;
  const standing = (member: MemberSurvey, _: RunOptions, surveyed: Survey) => {
    survey = surveyed;
    // With custom commands, only the version shows that a broker is older than its files.
    const isCurrent =
      options.packages !== 'command' || member.overview?.rabbitmq_version === member.installed?.rabbitmq;
    return isCurrent ? initialProgress(member, options) : 'to-do';
  };
  const { plan, verdicts: found } = await withKeptDefaults((kept) =>
    makePlan(cluster, members, options, { checks: { ...allAtOnceChecks, ...kept }, standing }),
  );
  const verdicts = withSettingsFile(withPrefetchWays(found));
  if (nothingToDo(plan)) return { plan, verdicts };
  // The last node to stop starts first, and converts the shared tables: it needs a disc and the newest data format.
  const rank = (node: NodePlan) => (isRamNode(node.name, survey) ? 0 : node.standing === 'done' ? 2 : 1);
  const nodes = plan.nodes
    .toSorted((one, other) => rank(one) - rank(other))
    .map((node): NodePlan => {
      const [first] = onMachineOf(node.name, survey?.members ?? []);
      return { ...node, standing: 'to-do', ...(first && first.name !== node.name && { machineOf: first.name }) };
    });
  const details = nodes.flatMap(({ name, machineOf }) => [
    ...(isRamNode(name, survey)
      ? [`${name} is a RAM node: it stops before the disc nodes and starts after them.`]
      : []),
    ...(machineOf === undefined ? [] : [`${name} shares its machine with ${machineOf}.`]),
  ]);
  return { plan: { ...plan, nodes, details, alreadyDone: 0 }, verdicts };
}
