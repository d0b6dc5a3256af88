import { commandToType } from '../../advice.js';
import { UsageError } from '../../errors.js';
import { release } from '../after-nodes.js';
import { saveInitialDefinitions } from '../before-nodes.js';
import { runClusterState } from '../cluster-state.js';
import { withTimeLimit } from '../in-time.js';
import { type MembershipChange, predictFaultTolerance, recordMembershipSummary } from '../membership/afterwards.js';
import { joinEnd, joiningNodeContext, joinRollback, joinStatus } from '../membership/join-retreat.js';
import { leaveEnd, leaveRollback, leaveStatus, leavingNodeContext } from '../membership/leave-retreat.js';
import { type LeavingNode, surveyLeavingNode } from '../membership/leaver.js';
import { type JoiningNode, surveyJoiningNodes } from '../membership/newcomer.js';
import { awaitForgotten } from '../membership/nothing-left.js';
import { newNodeTurn, oldNodeTurn } from '../membership/replace-turns.js';
import { isReplicated } from '../membership/replicas.js';
import { awaitSeenByAll } from '../membership/seen-by-all.js';
import { withoutNodes } from '../membership/without-nodes.js';
import { turnRunner } from '../node-turn.js';
import type { NodePlan } from '../plan.js';
import { membership, metadataStore, vhosts } from '../preflight/cluster-health.js';
import { newcomerChecks } from '../preflight/joining-node.js';
import { replacedChecks } from '../preflight/leaving-node.js';
import { preflight } from '../preflight/preflight.js';
import { reach } from '../preflight/reach.js';
import { redundancy } from '../preflight/replicas.js';
import type { Check } from '../preflight/verdict.js';
import { versions } from '../preflight/versions.js';
import type { Procedure } from '../procedure.js';
import { type RunOptions, replacedNode } from '../run-options.js';
import { takeBaseline } from '../take-baseline.js';
import { takeSurvey } from '../take-survey.js';
import { verify } from '../verify.js';
import { joiningNodePlan, joinProgress } from './add-node.js';
import { leavingNodePlan, withoutLostQueues } from './remove-node.js';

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
      surveyLeavingNode(oldNode, survey.members),
      // If the baseline is unavailable, the checks report the cause.
      takeBaseline(cluster, members).catch(() => undefined),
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
      ...{ cluster: cluster.name, options, nodes, members: names, afterwards: predictFaultTolerance(survey, change) },
      ...(baseline !== undefined && { baseline: withoutLostQueues(baseline, [leavingNode]) }),
    };
    return { plan, verdicts };
  },
  before: saveInitialDefinitions,
  takeTurn: (engine, member, node, mark) =>
    (isOldNode(engine.plan.options, node) ? takeLeaveTurn : takeJoinTurn)(engine, member, node, mark),
  after: async (engine) => {
    await runClusterState(engine, 'verify', async (timeout) => {
      for (const node of engine.plan.nodes) {
        if (isOldNode(engine.plan.options, node)) await awaitForgotten(leavingNodeContext(engine, node, 'forget'));
        else await awaitSeenByAll(joiningNodeContext(engine, node));
      }
      await verify(engine, timeout);
      await recordMembershipSummary(engine);
    });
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
    ...{ versions, vhosts, 'metadata-store': metadataStore },
    ...(joiningNodes.length > 0 && newcomerChecks(joiningNodes)),
    ...replacedChecks(leavingNode),
  };
}
