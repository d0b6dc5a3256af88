import { release } from '../after-nodes.js';
import { exportBefore } from '../before-nodes.js';
import { clusterState } from '../cluster-state.js';
import type { NodeStanding } from '../event.js';
import { inTime } from '../in-time.js';
import { afterwardsOf, lookAfterwards, missingOn } from '../membership/afterwards.js';
import { growSteps } from '../membership/grow-steps.js';
import { joinEnd, joinRetreat, joinStatus, newcomerContext } from '../membership/join-retreat.js';
import { type JoinFacts, joinSteps, lookAtNewcomer } from '../membership/join-steps.js';
import { type Newcomer, surveyNewcomers } from '../membership/newcomer.js';
import { copiesIn, isReplicated } from '../membership/replicas.js';
import { seenByAll } from '../membership/seen-by-all.js';
import { withoutNodes } from '../membership/without-nodes.js';
import { type Turn, turnOf } from '../node-turn.js';
import type { NodePlan } from '../plan.js';
import { membership, metadataStore, vhosts } from '../preflight/cluster-health.js';
import { newcomerChecks } from '../preflight/joining-node.js';
import { preflight } from '../preflight/preflight.js';
import { reach } from '../preflight/reach.js';
import { type Check, findings, notHad } from '../preflight/verdict.js';
import { versions } from '../preflight/versions.js';
import type { Procedure } from '../procedure.js';
import { replicasQuestion } from '../progress/replica-text.js';
import type { RunOptions } from '../run-options.js';
import type { Step } from '../step.js';
import type { Survey } from '../survey.js';
import { stateTruths } from '../tables/state-truths.js';
import { takeBaseline } from '../take-baseline.js';
import { takeSurvey } from '../take-survey.js';
import { verify } from '../verify.js';

/** Adds unclustered nodes to the cluster, one at a time. */
export const addNode: Procedure = {
  plan: async (cluster, { members, outsiders }, asked) => {
    const seed = asked.kind === 'create-cluster' ? members.map(({ name }) => name).slice(0, 1) : [];
    const options: RunOptions = { ...asked, nodes: [...seed, ...outsiders.map(({ name }) => name)] };
    const survey = await takeSurvey(cluster, members, options);
    const joined = outsiders.map(({ name }) => name).filter((name) => newcomerStanding(name, survey) === 'done');
    const coming = outsiders.filter(({ name }) => !joined.includes(name));
    const copies = copiesIn(survey.queues ?? []);
    const missing = outsiders.map(({ name }) => missingOn(name, copies).length);
    // A node that has joined may still lack its replicas.
    const standingOf = (name: string, at: number): NodeStanding =>
      joined.includes(name) && options.withReplicas === true && missing[at] !== 0
        ? 'half-way'
        : newcomerStanding(name, survey);
    const [newcomers, baseline] = await Promise.all([
      surveyNewcomers(coming, members),
      // If the baseline is unavailable, the checks report the cause.
      takeBaseline(cluster, members).catch(() => undefined),
    ]);
    const nodes = outsiders.map(({ name }, at) => newcomerPlan(name, standingOf(name, at), newcomers));
    const nothing = nodes.every(({ standing }) => standing === 'done');
    // If the queues could not be listed, replicas may be missing: do not report "nothing to do".
    const unlisted = options.withReplicas === true ? findings('replicas', notHad(survey, 'queues'), '', false) : [];
    const verdicts = nothing ? unlisted : await preflight(survey, options, checksOf(newcomers, joined));
    const names = members.map(({ name }) => name);
    const all = [...names, ...outsiders.map(({ name }) => name)];
    const afterwards = afterwardsOf(survey, {
      ...{ before: [...names, ...joined], after: all },
      given: (of) => (options.withReplicas === true && isReplicated(of) ? outsiders.map(({ name }) => name) : []),
    });
    const plan = {
      ...{ cluster: cluster.name, options, nodes, members: names, afterwards, replicasMissing: Math.max(...missing) },
      ...(baseline !== undefined && { baseline }),
    };
    return { plan, verdicts };
  },
  // Asked before the run, so that it can run unattended and `resume` knows the answer.
  choose: async (plan, confirm) => {
    const { options, replicasMissing = 0 } = plan;
    if (options.kind !== 'add-node' || options.withReplicas === true || replicasMissing === 0) return plan;
    if (!(await confirm(replicasQuestion(plan)))) return plan;
    return { ...plan, options: { ...options, withReplicas: true } };
  },
  before: exportBefore,
  takeTurn: turnOf(joinTurn()),
  after: async (engine) => {
    await clusterState(engine, 'verify', async (timeout) => {
      for (const node of engine.plan.nodes) await seenByAll(newcomerContext(engine, node), true);
      await verify(engine, timeout);
      await lookAfterwards(engine);
    });
    await clusterState(engine, 'release', (timeout) => inTime(engine.clock, timeout, release(engine)));
  },
  nodeStatus: joinStatus,
  retreat: joinRetreat,
  endOf: joinEnd,
};

const checksOf = (newcomers: readonly Newcomer[], joined: readonly string[]): Readonly<Record<string, Check>> => ({
  reach,
  // A node that has already joined does not count as a disagreement.
  membership: (survey, options) => membership(withoutNodes(survey, joined), options),
  ...{ versions, vhosts, 'metadata-store': metadataStore },
  ...newcomerChecks(newcomers),
});

/** Returns a joining node's progress: done when all members see it running. */
export function newcomerStanding(name: string, { members }: Survey): NodeStanding {
  const views = members.map(({ view }) => view?.find((node) => node.name === name));
  if (views.every((view) => view?.running === true)) return 'done';
  return views.some((view) => view !== undefined) ? 'half-way' : 'to-do';
}

/** Returns the plan for a joining node. */
export function newcomerPlan(name: string, standing: NodeStanding, newcomers: readonly Newcomer[]): NodePlan {
  const from = newcomers.find(({ member }) => member.name === name)?.view?.running[name] ?? '';
  return { name, standing, from, installed: '', changes: [], leaders: 0, packages: [], held: false };
}

function whereAsked(step: Step<JoinFacts>): Step<JoinFacts> {
  return { ...step, applies: ({ engine }) => engine.plan.options.withReplicas === true };
}

function joinTurn(): Turn<JoinFacts> {
  return {
    steps: [...joinSteps, ...growSteps(() => () => true).map(whereAsked)],
    look: lookAtNewcomer,
    isBegun: ({ listed }) => listed,
    touchesIn: 'reset',
    stopped: async ({ context }) => stateTruths[context.state],
  };
}
