import { release } from '../after-nodes.js';
import type { Baseline } from '../baseline.js';
import { exportBefore } from '../before-nodes.js';
import { clusterState } from '../cluster-state.js';
import { inTime } from '../in-time.js';
import { afterwardsOf, type Change, lookAfterwards } from '../membership/afterwards.js';
import { leaveEnd, leaveRetreat, leaverContext, leaveStatus } from '../membership/leave-retreat.js';
import { type LeaveFacts, leaveSteps, lookAtLeaver } from '../membership/leave-steps.js';
import { type Leaver, surveyLeaver } from '../membership/leaver.js';
import { nothingLeft } from '../membership/nothing-left.js';
import { withoutNodes } from '../membership/without-nodes.js';
import { type Turn, turnOf } from '../node-turn.js';
import type { NodePlan } from '../plan.js';
import { membership, vhosts } from '../preflight/cluster-health.js';
import { leaverChecks } from '../preflight/leaving-node.js';
import { preflight } from '../preflight/preflight.js';
import { reach } from '../preflight/reach.js';
import { redundancy } from '../preflight/replicas.js';
import type { Check } from '../preflight/verdict.js';
import type { Procedure } from '../procedure.js';
import type { RunOptions } from '../run-options.js';
import { stateTruths } from '../tables/state-truths.js';
import { takeBaseline } from '../take-baseline.js';
import { takeSurvey } from '../take-survey.js';
import { verify } from '../verify.js';

/** Makes a member leave, or makes its peers forget it if it is down. */
export const removeNode: Procedure = {
  plan: async (cluster, { members, outsiders }, asked) => {
    const options: RunOptions = { ...asked, nodes: outsiders.map(({ name }) => name) };
    const survey = await takeSurvey(cluster, members, options);
    const [leavers, baseline] = await Promise.all([
      Promise.all(outsiders.map((of) => surveyLeaver(of, survey.members))),
      // If the baseline is unavailable, the checks report the cause.
      takeBaseline(cluster, members).catch(() => undefined),
    ]);
    const leaving = leavers.filter(({ listed }) => listed);
    const [leaver] = leaving;
    const names = members.map(({ name }) => name);
    const change = { before: [...names, ...leaving.map(({ member }) => member.name)], after: names };
    const verdicts = leaver === undefined ? [] : await preflight(survey, options, checksOf(leaver, change));
    const plan = {
      ...{ cluster: cluster.name, options, nodes: leavers.map(leaverPlan), members: names },
      afterwards: afterwardsOf(survey, change),
      ...(baseline !== undefined && { baseline: withoutLost(baseline, leaving) }),
    };
    return { plan, verdicts };
  },
  before: exportBefore,
  takeTurn: turnOf(leaveTurn()),
  after: async (engine) => {
    await clusterState(engine, 'verify', async (timeout) => {
      for (const node of engine.plan.nodes) await nothingLeft(leaverContext(engine, node, 'forget'));
      await verify(engine, timeout);
      await lookAfterwards(engine);
    });
    await clusterState(engine, 'release', (timeout) => inTime(engine.clock, timeout, release(engine)));
  },
  nodeStatus: leaveStatus,
  retreat: leaveRetreat,
  endOf: leaveEnd,
};

function checksOf(leaver: Leaver, change: Change): Readonly<Record<string, Check>> {
  return {
    reach,
    // The peers still list the leaving node, which is not a disagreement.
    membership: async (survey, options) => {
      const found = await membership(withoutNodes(survey, [leaver.member.name]), options);
      return found.filter(({ node }) => node !== leaver.member.name);
    },
    vhosts,
    ...leaverChecks(leaver),
    redundancy: redundancy(leaver.member.name, change),
  };
}

/** Returns the plan for a leaving node. */
export const leaverPlan = ({ member, listed, copies = [] }: Leaver): NodePlan => ({
  ...{ name: member.name, standing: listed ? 'to-do' : 'done', from: '', installed: '', changes: [] },
  ...{ leaders: copies.length, packages: [], held: false },
});

/** Drops the queues whose loss the operator accepts, so that verification does not report them as missing. */
export function withoutLost(baseline: Baseline, leavers: readonly Leaver[]): Baseline {
  const lost = new Set(
    leavers.flatMap(({ member, copies = [] }) =>
      copies
        .filter(({ members }) => members.every((name) => name === member.name))
        .map(({ vhost, name }) => `${vhost}\0${name}`),
    ),
  );
  return { ...baseline, queues: baseline.queues.filter((queue) => !lost.has(queue)) };
}

function leaveTurn(): Turn<LeaveFacts> {
  return {
    steps: leaveSteps,
    look: lookAtLeaver,
    isBegun: ({ listed, drained }) => !listed || drained,
    touchesIn: 'shrink',
    stopped: async ({ context }) => stateTruths[context.state],
  };
}
