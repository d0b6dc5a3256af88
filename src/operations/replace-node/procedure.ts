import { getGlobalParameter } from '../../api/parameters.ts';
import { asRecord } from '../../api/shapes.ts';
import { viewFrom } from '../../checks/facts/views.ts';
import { inventory, membership, metadataStore, redundancy, vhosts } from '../../checks/preflight/cluster-health.ts';
import { joiningNodeChecks } from '../../checks/preflight/joining-node.ts';
import { replacedChecks, withUnmovableCopies } from '../../checks/preflight/leaving-node.ts';
import { reach } from '../../checks/preflight/reach.ts';
import type { Check, Verdict } from '../../checks/preflight/verdict.ts';
import { versions } from '../../checks/preflight/versions.ts';
import {
  type JoiningNode,
  type LeavingNode,
  surveyJoiningNodes,
  surveyLeavingNode,
} from '../../checks/survey/joining-and-leaving.ts';
import { isReplicated, type MembershipChange, predictFaultTolerance } from '../../checks/survey/queue-copies.ts';
import { takeSurvey } from '../../checks/survey/take-survey.ts';
import { planParameter } from '../../cluster/stored-runs/lock-record.ts';
import { type RunOptions, replacedNode } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import { type Engine, Paused, type RunConsole, runClusterState } from '../../runs/engine/engine.ts';
import { type NodeContext, nodeConditions, type Step, type Turn, turnRunner } from '../../runs/engine/node-turn.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { awaitForgotten, awaitSeenByAll, withoutNodes } from '../../runs/membership/agreement.ts';
import { completeReplicas, growSteps, type ReplicaFilter } from '../../runs/membership/grow-steps.ts';
import { type JoinFacts, joinSteps, readJoinFacts } from '../../runs/membership/join-steps.ts';
import type { LeaveFacts } from '../../runs/membership/leave-steps.ts';
import { leaveTurn } from '../../runs/membership/leave-turn.ts';
import {
  joinEnd,
  joiningNodeContext,
  joinRollback,
  joinStatus,
  leaveEnd,
  leaveRollback,
  leaveStatus,
  leavingNodeContext,
} from '../../runs/membership/rollback.ts';
import { preflight } from '../../runs/planning/preflight.ts';
import { readBaseline, withBaseline } from '../../runs/planning/with-baseline.ts';
import { type RecordedRun, runsOf } from '../../runs/records/journal.ts';
import type { NodePlan, Plan } from '../../runs/records/plan.ts';
import { recordMembershipSummary, release } from '../../runs/steps/after-nodes.ts';
import { saveInitialDefinitions } from '../../runs/steps/before-nodes.ts';
import { mendAfterRemoval } from '../../runs/steps/mend-old-queues.ts';
import { verify } from '../../runs/steps/verify.ts';
import { watchFlows } from '../../runs/steps/watch-flows.ts';
import { commandToType } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { joiningNodePlan, joinProgress } from '../add-node/procedure.ts';
import { leavingNodePlan, withoutLostQueues } from '../remove-node/procedure.ts';

export interface ReplacementPlan extends Plan {
  /** The streams with a replica on the leaving node, as `VHOST\0NAME`. */
  readonly streams?: readonly string[];
}

/** Selects the queues with a replica on the leaving node, and the streams that had one when the run was planned. */
function replicasToMove({ plan }: Engine<ReplacementPlan>): ReplicaFilter {
  const streams = new Set(plan.streams);
  return (queue) => queue.members.includes(replacedNode(plan.options) ?? '') || streams.has(objectKey(queue));
}

/** The new node joins and gets replicas of the leaving node's queues. */
const newNodeTurn = (): Turn<JoinFacts> => ({
  steps: [...joinSteps, ...growSteps(replicasToMove)],
  look: readJoinFacts,
  isBegun: ({ isMember: listed }) => listed,
  touchesIn: 'reset',
  stopped: async ({ context }) => nodeConditions[context.state],
});

/** The old node leaves after a second check that the new node is running and has all its replicas. */
const oldNodeTurn = (): Turn<LeaveFacts> => ({ ...leaveTurn, steps: [recheckReplacement, ...leaveTurn.steps] });

/** Checks again: a queue may have been declared meanwhile, or the new node may be gone. */
const recheckReplacement: Step<LeaveFacts> = {
  state: 'grow',
  isDone: ({ isMember: listed }) => !listed,
  perform: async (context) => {
    const { engine, member } = context;
    const newNode = engine.plan.nodes.find(({ name }) => name !== member.name);
    if (newNode === undefined) return;
    await context.wait(() => checkNewNodeRunning(engine, context, newNode.name));
    await completeReplicas(joiningNodeContext(engine, newNode, 'grow'), replicasToMove(engine));
  },
};

async function checkNewNodeRunning(engine: Engine, { member }: NodeContext, newNode: string): Promise<true | string> {
  const views = await engine.fromPeers(member, viewFrom);
  const seen = views.find(({ name }) => name === newNode);
  if (seen === undefined) throw new Paused('grow', `${newNode} is no longer a member`, { node: newNode });
  return seen.running || `its replacement ${newNode} is down`;
}

/** Replaces a member. The new node joins and gets all replicas before the old one leaves. */
export const replaceNode: Procedure = {
  plan: async (cluster, { members, outsiders }, requested) => {
    const [oldNode, newNode] = outsiders;
    if (oldNode === undefined || newNode === undefined || oldNode.name === newNode.name)
      throw new UsageError('the old node and the new one are the same');
    const options: RunOptions = { ...requested, nodes: [oldNode.name, newNode.name] };
    const survey = await takeSurvey(cluster, members, options);
    const newNodeProgress = joinProgress(newNode.name, survey);
    const [joiningNodes, leavingNode, baseline] = await Promise.all([
      surveyJoiningNodes(newNodeProgress === 'done' ? [] : [newNode], members),
      surveyLeavingNode(oldNode, survey.members, survey.queues),
      readBaseline(cluster, members, survey.queues),
    ]);
    if (!leavingNode.listed && newNodeProgress !== 'done') {
      throw new UsageError(`${oldNode.name} is not a member of ${cluster.name}`, {
        hint: `To add ${newNode.name} without removing a node: ${commandToType('add-node', [newNode.name])}`,
      });
    }
    // A node that has joined still needs its replicas.
    const standing = newNodeProgress === 'done' && leavingNode.listed ? 'half-way' : newNodeProgress;
    const nodes = [joiningNodePlan(newNode.name, standing, joiningNodes), leavingNodePlan(leavingNode)];
    const names = members.map(({ name }) => name);
    const change: MembershipChange = {
      before: [
        ...names,
        ...(leavingNode.listed ? [oldNode.name] : []),
        ...(newNodeProgress === 'to-do' ? [] : [newNode.name]),
      ],
      after: [...names, newNode.name],
      addedReplicas: (queue) => (isReplicated(queue) && queue.members.includes(oldNode.name) ? [newNode.name] : []),
    };
    const checks = {
      ...checksOf(leavingNode, joiningNodes, newNode.name),
      redundancy: redundancy(oldNode.name, change),
    };
    const verdicts = leavingNode.listed ? await preflight(survey, options, checks) : [];
    const plan = {
      cluster: cluster.name,
      options,
      nodes,
      members: names,
      afterwards: predictFaultTolerance(survey, change),
      streams: (leavingNode.copies ?? []).filter(({ type }) => type === 'stream').map(objectKey),
    };
    return withBaseline({ plan, verdicts }, baseline, (all) =>
      withoutLostQueues(all, [withUnmovableCopies(leavingNode)]),
    );
  },
  checkEarlierRuns: checkReplacementIsNew,
  before: saveInitialDefinitions,
  takeTurn: (engine, member, node, mark) =>
    (isOldNode(engine.plan.options, node) ? takeLeaveTurn : takeJoinTurn)(engine, member, node, mark),
  after: async (engine) => {
    await runClusterState(engine, 'verify', async (timeout) => {
      for (const node of engine.plan.nodes) {
        if (isOldNode(engine.plan.options, node)) await awaitForgotten(leavingNodeContext(engine, node, 'forget'));
        else await awaitSeenByAll(joiningNodeContext(engine, node));
      }
      await mendAfterRemoval(engine);
      await verify(engine, timeout);
      await recordMembershipSummary(engine);
    });
    await watchFlows(engine);
    await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine)));
  },
  nodeStatus: (input) => (isOldNode(input.plan.options, input.node) ? leaveStatus : joinStatus)(input),
  planRollback: (engine, node) => (isOldNode(engine.plan.options, node) ? leaveRollback : joinRollback)(engine, node),
  stateAfterAbort: (engine, node) => (isOldNode(engine.plan.options, node) ? leaveEnd : joinEnd)(engine, node),
};

const takeJoinTurn = turnRunner(newNodeTurn());
const takeLeaveTurn = turnRunner(oldNodeTurn());

const isOldNode = (options: RunOptions, { name }: NodePlan): boolean => name === replacedNode(options);

function checksOf(
  leavingNode: LeavingNode,
  joiningNodes: readonly JoiningNode[],
  newNode: string,
): Readonly<Record<string, Check>> {
  const changingNodes = [leavingNode.member.name, newNode];
  return {
    reach,
    // The peers may list the leaving or the joining node, which is not a disagreement.
    membership: async (survey, options) => {
      const found = await membership(withoutNodes(survey, changingNodes), options);
      return found.filter(({ node }) => node === undefined || !changingNodes.includes(node));
    },
    versions,
    vhosts,
    'metadata-store': metadataStore,
    ...(joiningNodes.length > 0 && { inventory: inventory(), ...joiningNodeChecks(joiningNodes) }),
    ...replacedChecks(leavingNode),
  };
}

/**
 * Blocks replacing a member with another member, which would only remove a node. The exception is an unfinished earlier
 * run of the same replacement that added the new node, as shown by the local journals or by the plan left in the
 * cluster. Throws API errors.
 */
async function checkReplacementIsNew({ stateDirectory, cluster }: RunConsole, plan: Plan): Promise<readonly Verdict[]> {
  const [newNode, oldNode] = plan.nodes;
  if (newNode === undefined || oldNode === undefined) return [];
  if (newNode.standing === 'to-do' || oldNode.standing === 'done') return [];
  const runs = runsOf(stateDirectory, plan.cluster, plan.members).filter((run) => isSameReplacement(run.plan, plan));
  const unfinished = runs.slice(runs.findLastIndex(isDone) + 1);
  if (unfinished.some((run) => addsNewNode(run.plan) && hasJoined(run, newNode.name))) return [];
  const storedPlan = asRecord(await getGlobalParameter(cluster.api, planParameter)) as unknown as Partial<Plan>;
  if (
    storedPlan.options !== undefined &&
    storedPlan.nodes !== undefined &&
    isSameReplacement(storedPlan as Plan, plan) &&
    addsNewNode(storedPlan as Plan)
  ) {
    return [];
  }
  const size = plan.members.length + 1;
  const problem = `${newNode.name} is already a member: it cannot replace ${oldNode.name}, and the cluster would have ${size} node${size === 1 ? '' : 's'}`;
  const advice = `Specify a new node that is not a member yet. Or, to shrink the cluster:\n  ${commandToType('remove-node', [oldNode.name])}`;
  return [{ check: 'replacement', level: 'blocker', node: newNode.name, problem, advice }];
}

const isSameReplacement = ({ options }: Plan, plan: Plan): boolean =>
  options.kind === 'replace-node' && options.nodes?.join() === plan.options.nodes?.join();

/** True if the joining node was not a member when that run was planned. */
const addsNewNode = ({ nodes }: Plan): boolean => nodes[0]?.standing === 'to-do';

const hasJoined = ({ events }: RecordedRun, node: string): boolean =>
  events.some((event) => event.event === 'state' && event.state === 'join' && event.node === node);

const isDone = ({ events }: RecordedRun): boolean =>
  events.some((event) => event.event === 'ended' && event.outcome === 'done');
