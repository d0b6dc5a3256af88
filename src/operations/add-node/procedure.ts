import { type Disagreement, disagreementFinding, majorityOf } from '../../checks/nodes/membership.ts';
import { inventory, membership, metadataStore, vhosts } from '../../checks/preflight/cluster-health.ts';
import { joiningNodeChecks, ramSupport } from '../../checks/preflight/joining-node.ts';
import { reach } from '../../checks/preflight/reach.ts';
import { asBlocker, type Check, missingDataBlockers, toVerdicts } from '../../checks/preflight/verdict.ts';
import { versions } from '../../checks/preflight/versions.ts';
import { type JoiningNode, surveyJoiningNodes } from '../../checks/survey/joining-and-leaving.ts';
import { copiesIn, isReplicated, predictFaultTolerance, replicasMissingOn } from '../../checks/survey/queue-copies.ts';
import type { NodeProgress, Survey } from '../../checks/survey/survey.ts';
import { takeSurvey } from '../../checks/survey/take-survey.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { runClusterState } from '../../runs/engine/engine.ts';
import { type NodeContext, nodeConditions, type Step, type Turn, turnRunner } from '../../runs/engine/node-turn.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { planNewCluster, withInstallation } from '../../runs/install/plan.ts';
import { installEnd, installRollback, installStatus } from '../../runs/install/rollback.ts';
import { installTurn } from '../../runs/install/steps.ts';
import { awaitSeenByAll, withoutNodes } from '../../runs/membership/agreement.ts';
import { growSteps } from '../../runs/membership/grow-steps.ts';
import { type JoinFacts, joinSteps, readJoinFacts } from '../../runs/membership/join-steps.ts';
import { joinEnd, joiningNodeContext, joinRollback, joinStatus } from '../../runs/membership/rollback.ts';
import { withDiagnosis } from '../../runs/planning/diagnosed.ts';
import { preflight } from '../../runs/planning/preflight.ts';
import { readBaseline, withBaseline } from '../../runs/planning/with-baseline.ts';
import { type NodePlan, withoutPackages } from '../../runs/records/plan.ts';
import { recordMembershipSummary, release } from '../../runs/steps/after-nodes.ts';
import { saveInitialDefinitions } from '../../runs/steps/before-nodes.ts';
import { verify } from '../../runs/steps/verify.ts';
import type { AddNodePlan } from './options.ts';
import { replicasQuestion } from './texts.ts';

/** Adds unclustered nodes to the cluster, one at a time. */
export const addNode: Procedure<AddNodePlan> = {
  plan: async (cluster, { members, outsiders }, requested) => {
    if (cluster.awaitsInstall) return planNewCluster(cluster, { members, outsiders }, requested);
    const seed = requested.kind === 'create-cluster' ? members.map(({ name }) => name).slice(0, 1) : [];
    const options: RunOptions = { ...requested, nodes: [...seed, ...outsiders.map(({ name }) => name)] };
    const survey = await takeSurvey(cluster, members, options);
    const joined = outsiders.map(({ name }) => name).filter((name) => joinProgress(name, survey) === 'done');
    const notJoined = outsiders.filter(({ name }) => !joined.includes(name));
    const copies = copiesIn(survey.queues ?? []);
    const missing = outsiders.map(({ name }) => replicasMissingOn(name, copies).length);
    // A node that has joined may still lack its replicas.
    const progressOf = (name: string, index: number): NodeProgress =>
      joined.includes(name) && options.withReplicas === true && missing[index] !== 0
        ? 'half-way'
        : joinProgress(name, survey);
    const [joiningNodes, baseline] = await Promise.all([
      surveyJoiningNodes(options.install ? [] : notJoined, members),
      readBaseline(cluster, members, survey.queues),
    ]);
    const nodes = outsiders.map(({ name }, index) => joiningNodePlan(name, progressOf(name, index), joiningNodes));
    const nothingToDo = nodes.every(({ standing }) => standing === 'done');
    // If the queues could not be listed, replicas may be missing: do not report "nothing to do".
    const unlisted =
      options.withReplicas === true ? toVerdicts('replicas', missingDataBlockers(survey, 'queues'), '', false) : [];
    const checks = {
      ...checksOf(joiningNodes, joined, options),
      inventory: inventory(outsiders.filter(({ name }) => joined.includes(name))),
    };
    const verdicts = nothingToDo ? unlisted : await preflight(survey, options, checks);
    const names = members.map(({ name }) => name);
    const all = [...names, ...outsiders.map(({ name }) => name)];
    const afterwards = predictFaultTolerance(survey, {
      before: [...names, ...joined],
      after: all,
      addedReplicas: (queue) =>
        options.withReplicas === true && isReplicated(queue) ? outsiders.map(({ name }) => name) : [],
    });
    const plan = {
      cluster: cluster.name,
      options,
      nodes,
      members: names,
      afterwards,
      replicasMissing: Math.max(...missing),
    };
    const bare = options.install ? notJoined.map(({ name }) => name) : [];
    return withInstallation(
      withBaseline({ plan, verdicts: await withDiagnosis(cluster, options, verdicts) }, baseline),
      { members, outsiders },
      bare,
    );
  },
  // Asked before the run, so that it can run unattended and `resume` knows the answer.
  choose: async (plan, confirm) => {
    const { options, replicasMissing = 0 } = plan;
    if (options.kind !== 'add-node' || options.withReplicas === true || replicasMissing === 0) return plan;
    if (!(await confirm(replicasQuestion(plan)))) return plan;
    return { ...plan, options: { ...options, withReplicas: true } };
  },
  before: saveInitialDefinitions,
  takeTurn: (engine, member, node, mark) => {
    if (!isInstalledByRun(node)) return turnRunner(joinTurn())(engine, member, node, mark);
    return turnRunner(installTurn(engine.members.includes(member) ? undefined : joinTurn()))(
      engine,
      member,
      node,
      mark,
    );
  },
  after: async (engine) => {
    await runClusterState(engine, 'verify', async (timeout) => {
      for (const node of engine.plan.nodes) await awaitSeenByAll(joiningNodeContext(engine, node), true);
      await verify(engine, timeout);
      await recordMembershipSummary(engine);
    });
    await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine)));
  },
  nodeStatus: (input) => (isInstalledByRun(input.node) ? installStatus : joinStatus)(input),
  planRollback: (engine, node) => (isInstalledByRun(node) ? installRollback : joinRollback)(engine, node),
  stateAfterAbort: (engine, node) => (isInstalledByRun(node) ? installEnd : joinEnd)(engine, node),
};

const isInstalledByRun = ({ candidate }: NodePlan): boolean => candidate !== undefined;

const checksOf = (
  joiningNodes: readonly JoiningNode[],
  joined: readonly string[],
  { install, ram }: RunOptions,
): Readonly<Record<string, Check>> => ({
  reach,
  membership: async (survey, options) => {
    const listed = joiningNodes.flatMap((joining) => stillListed(joining, survey));
    // Nodes that have joined, or that get their own finding, do not count as a disagreement.
    const rest = await membership(withoutNodes(survey, [...joined, ...listed.map(({ node }) => node)]), options);
    if (listed.length === 0) return rest;
    const findings = listed.map((found) => asBlocker(disagreementFinding(found)));
    return [...toVerdicts('membership', findings, ''), ...rest.filter(({ level }) => level !== 'ok')];
  },
  versions,
  vhosts,
  'metadata-store': metadataStore,
  ...(!install && joiningNodeChecks(joiningNodes)),
  ...(ram && { ram: ramSupport }),
});

/** Finds a joining node that the members already list, but that is down or was reset. */
function stillListed(
  { member: { name: node }, runs, view }: JoiningNode,
  { members }: Survey,
): readonly Disagreement[] {
  if (!members.some((member) => member.view?.some(({ name }) => name === node))) return [];
  if (runs === false) return [{ kind: 'down', node }];
  if (view?.members.length !== 1) return [];
  const majority = majorityOf(members, [...members.map(({ name }) => name), node]);
  return [{ kind: 'members', node, counts: [node], isListed: true, majority }];
}

/** Returns a joining node's progress: done when all members see it running. */
export function joinProgress(name: string, { members }: Survey): NodeProgress {
  const views = members.map(({ view }) => view?.find((node) => node.name === name));
  if (views.every((view) => view?.running === true)) return 'done';
  return views.some((view) => view !== undefined) ? 'half-way' : 'to-do';
}

/** Returns the plan for a joining node. */
export function joiningNodePlan(name: string, standing: NodeProgress, joiningNodes: readonly JoiningNode[]): NodePlan {
  const from = joiningNodes.find(({ member }) => member.name === name)?.view?.running[name] ?? '';
  return withoutPackages(name, standing, from);
}

function onlyWithReplicas(step: Step<JoinFacts>): Step<JoinFacts> {
  return { ...step, applies: ({ engine }: NodeContext<AddNodePlan>) => engine.plan.options.withReplicas === true };
}

function joinTurn(): Turn<JoinFacts> {
  return {
    steps: [...joinSteps, ...growSteps(() => () => true).map(onlyWithReplicas)],
    look: readJoinFacts,
    isBegun: ({ isMember: listed }) => listed,
    touchesIn: 'reset',
    stopped: async ({ context }) => nodeConditions[context.state],
  };
}
