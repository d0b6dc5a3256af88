import { commandToType } from '../../advice.js';
import { UsageError } from '../../errors.js';
import { release } from '../after-nodes.js';
import { exportBefore } from '../before-nodes.js';
import { clusterState } from '../cluster-state.js';
import { inTime } from '../in-time.js';
import { afterwardsOf, type Change, lookAfterwards } from '../membership/afterwards.js';
import { joinEnd, joinRetreat, joinStatus, newcomerContext } from '../membership/join-retreat.js';
import { leaveEnd, leaveRetreat, leaverContext, leaveStatus } from '../membership/leave-retreat.js';
import { type Leaver, surveyLeaver } from '../membership/leaver.js';
import { type Newcomer, surveyNewcomers } from '../membership/newcomer.js';
import { nothingLeft } from '../membership/nothing-left.js';
import { joinTurnOf, leaveTurnOf } from '../membership/replace-turns.js';
import { isReplicated } from '../membership/replicas.js';
import { seenByAll } from '../membership/seen-by-all.js';
import { withoutNodes } from '../membership/without-nodes.js';
import { turnOf } from '../node-turn.js';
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
import { newcomerPlan, newcomerStanding } from './add-node.js';
import { leaverPlan, withoutLost } from './remove-node.js';

/** Replaces a member. The new node joins and gets all replicas before the old one leaves. */
export const replaceNode: Procedure = {
  plan: async (cluster, { members, outsiders }, asked) => {
    const [old, fresh] = outsiders;
    if (old === undefined || fresh === undefined || old.name === fresh.name)
      throw new UsageError('the old node and the new one are the same');
    const options: RunOptions = { ...asked, nodes: [old.name, fresh.name] };
    const survey = await takeSurvey(cluster, members, options);
    const joins = newcomerStanding(fresh.name, survey);
    const [newcomers, leaver, baseline] = await Promise.all([
      surveyNewcomers(joins === 'done' ? [] : [fresh], members),
      surveyLeaver(old, survey.members),
      // If the baseline is unavailable, the checks report the cause.
      takeBaseline(cluster, members).catch(() => undefined),
    ]);
    if (!leaver.listed && joins !== 'done') {
      throw new UsageError(`${old.name} is not a member of ${cluster.name}`, {
        hint: `To add ${fresh.name} without removing a node: ${commandToType('add-node', [fresh.name])}`,
      });
    }
    // A node that has joined still needs its replicas.
    const standing = joins === 'done' && leaver.listed ? 'half-way' : joins;
    const nodes = [newcomerPlan(fresh.name, standing, newcomers), leaverPlan(leaver)];
    const names = members.map(({ name }) => name);
    const change: Change = {
      before: [...names, ...(leaver.listed ? [old.name] : []), ...(joins === 'to-do' ? [] : [fresh.name])],
      after: [...names, fresh.name],
      given: (of) => (isReplicated(of) && of.members.includes(old.name) ? [fresh.name] : []),
    };
    const checks = { ...checksOf(leaver, newcomers, fresh.name), redundancy: redundancy(old.name, change) };
    const verdicts = leaver.listed ? await preflight(survey, options, checks) : [];
    const plan = {
      ...{ cluster: cluster.name, options, nodes, members: names, afterwards: afterwardsOf(survey, change) },
      ...(baseline !== undefined && { baseline: withoutLost(baseline, [leaver]) }),
    };
    return { plan, verdicts };
  },
  before: exportBefore,
  takeTurn: (engine, member, node, mark) =>
    (isOld(engine.plan.options, node) ? leaves : joins)(engine, member, node, mark),
  after: async (engine) => {
    await clusterState(engine, 'verify', async (timeout) => {
      for (const node of engine.plan.nodes) {
        if (isOld(engine.plan.options, node)) await nothingLeft(leaverContext(engine, node, 'forget'));
        else await seenByAll(newcomerContext(engine, node));
      }
      await verify(engine, timeout);
      await lookAfterwards(engine);
    });
    await clusterState(engine, 'release', (timeout) => inTime(engine.clock, timeout, release(engine)));
  },
  nodeStatus: (about) => (isOld(about.plan.options, about.node) ? leaveStatus : joinStatus)(about),
  retreat: (engine, node) => (isOld(engine.plan.options, node) ? leaveRetreat : joinRetreat)(engine, node),
  endOf: (engine, node) => (isOld(engine.plan.options, node) ? leaveEnd : joinEnd)(engine, node),
};

const joins = turnOf(joinTurnOf());
const leaves = turnOf(leaveTurnOf());

const isOld = (options: RunOptions, { name }: NodePlan): boolean => name === replacedNode(options);

function checksOf(leaver: Leaver, newcomers: readonly Newcomer[], fresh: string): Readonly<Record<string, Check>> {
  const outside = [leaver.member.name, fresh];
  return {
    reach,
    // The peers may list the leaving or the joining node, which is not a disagreement.
    membership: async (survey, options) => {
      const found = await membership(withoutNodes(survey, outside), options);
      return found.filter(({ node }) => node === undefined || !outside.includes(node));
    },
    ...{ versions, vhosts, 'metadata-store': metadataStore },
    ...(newcomers.length > 0 && newcomerChecks(newcomers)),
    ...replacedChecks(leaver),
  };
}
