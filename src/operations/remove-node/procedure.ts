import { membership, redundancy, vhosts } from '../../checks/preflight/cluster-health.ts';
import { leavingNodeChecks } from '../../checks/preflight/leaving-node.ts';
import { reach } from '../../checks/preflight/reach.ts';
import type { Check } from '../../checks/preflight/verdict.ts';
import type { Baseline } from '../../checks/survey/baseline.ts';
import { type LeavingNode, surveyLeavingNode } from '../../checks/survey/joining-and-leaving.ts';
import { type MembershipChange, predictFaultTolerance } from '../../checks/survey/queue-copies.ts';
import { takeSurvey } from '../../checks/survey/take-survey.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { runClusterState } from '../../runs/engine/engine.ts';
import { turnRunner } from '../../runs/engine/node-turn.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { awaitForgotten, withoutNodes } from '../../runs/membership/agreement.ts';
import { leaveTurn } from '../../runs/membership/leave-turn.ts';
import { leaveEnd, leaveRollback, leaveStatus, leavingNodeContext } from '../../runs/membership/rollback.ts';
import { withDiagnosis } from '../../runs/planning/diagnosed.ts';
import { preflight } from '../../runs/planning/preflight.ts';
import { readBaseline, withBaseline } from '../../runs/planning/with-baseline.ts';
import { type NodePlan, withoutPackages } from '../../runs/records/plan.ts';
import { recordMembershipSummary, release } from '../../runs/steps/after-nodes.ts';
import { saveInitialDefinitions } from '../../runs/steps/before-nodes.ts';
import { mendAfterRemoval } from '../../runs/steps/mend-old-queues.ts';
import { verify } from '../../runs/steps/verify.ts';
import { watchFlows } from '../../runs/steps/watch-flows.ts';
import { objectKey } from '../../text/object-key.ts';

/** Makes a member leave, or makes its peers forget it if it is down. */
export const removeNode: Procedure = {
  plan: async (cluster, { members, outsiders }, requested) => {
    const options: RunOptions = { ...requested, nodes: outsiders.map(({ name }) => name) };
    const survey = await takeSurvey(cluster, members, options);
    const [leavingNodes, baseline] = await Promise.all([
      Promise.all(outsiders.map((member) => surveyLeavingNode(member, survey.members, survey.queues))),
      readBaseline(cluster, members, survey.queues),
    ]);
    const stillMembers = leavingNodes.filter(({ listed }) => listed);
    const [leavingNode] = stillMembers;
    const names = members.map(({ name }) => name);
    const change = { before: [...names, ...stillMembers.map(({ member }) => member.name)], after: names };
    const verdicts = leavingNode === undefined ? [] : await preflight(survey, options, checksOf(leavingNode, change));
    const plan = {
      cluster: cluster.name,
      options,
      nodes: leavingNodes.map(leavingNodePlan),
      members: names,
      afterwards: predictFaultTolerance(survey, change),
    };
    const planned = { plan, verdicts: await withDiagnosis(cluster, options, verdicts) };
    return withBaseline(planned, baseline, (all) => withoutLostQueues(all, stillMembers));
  },
  before: saveInitialDefinitions,
  takeTurn: turnRunner(leaveTurn),
  after: async (engine) => {
    await runClusterState(engine, 'verify', async (timeout) => {
      for (const node of engine.plan.nodes) await awaitForgotten(leavingNodeContext(engine, node, 'forget'));
      await mendAfterRemoval(engine);
      await verify(engine, timeout);
      await recordMembershipSummary(engine);
    });
    await watchFlows(engine);
    await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine)));
  },
  nodeStatus: leaveStatus,
  planRollback: leaveRollback,
  stateAfterAbort: leaveEnd,
};

function checksOf(leavingNode: LeavingNode, change: MembershipChange): Readonly<Record<string, Check>> {
  return {
    reach,
    // The peers still list the leaving node, which is not a disagreement.
    membership: async (survey, options) => {
      const found = await membership(withoutNodes(survey, [leavingNode.member.name]), options);
      return found.filter(({ node }) => node !== leavingNode.member.name);
    },
    vhosts,
    ...leavingNodeChecks(leavingNode),
    redundancy: redundancy(leavingNode.member.name, change),
  };
}

/** Returns the plan for a leaving node. */
export const leavingNodePlan = ({ member, listed, copies }: LeavingNode): NodePlan =>
  withoutPackages(member.name, listed ? 'to-do' : 'done', '', copies?.length ?? null);

/** Drops the queues whose loss the operator accepts, so that verification does not report them as missing. */
export function withoutLostQueues(baseline: Baseline, leavingNodes: readonly LeavingNode[]): Baseline {
  const lost = new Set(
    leavingNodes.flatMap(({ member, copies = [] }) =>
      copies.filter(({ members }) => members.every((name) => name === member.name)).map(objectKey),
    ),
  );
  return { ...baseline, queues: baseline.queues.filter((queue) => !lost.has(queue)) };
}
