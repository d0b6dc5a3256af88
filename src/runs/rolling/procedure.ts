import { getOverview, identityColumns } from '../../api/overview.ts';
import { viewFrom } from '../../checks/facts/views.ts';
import { isReplaced, type NodeProgress } from '../../checks/survey/survey.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { isUpgrade } from '../../cluster/stored-runs/run-kind.ts';
import { CheckFailed, CliError } from '../../errors.ts';
import type { Hook } from '../../run-options/shared.ts';
import type { Engine } from '../engine/engine.ts';
import { hasReachedPhase, inspectNode, type NodeFacts } from '../engine/node-facts.ts';
import {
  type NodeContext,
  nodeConditions,
  nodeContext,
  type Step,
  type Turn,
  type TurnFailure,
  turnRunner,
} from '../engine/node-turn.ts';
import type { NodeStatusInput, Procedure } from '../engine/procedure.ts';
import type { NodeStatus } from '../progress/status-text.ts';
import type { NodePlan } from '../records/plan.ts';
import { runFinalSteps } from '../steps/after-nodes.ts';
import { saveInitialDefinitions } from '../steps/before-nodes.ts';
import { drain, revive, verifyDrain } from '../steps/drain.ts';
import { awaitMirrors, awaitQuorum } from '../steps/replicas.ts';
import { runHook } from '../steps/run-hook.ts';
import { moveLeaders } from '../steps/stream-leaders.ts';
import { backup } from './backup-step.ts';
import { comparePlugins } from './compare-plugins.ts';
import { awaitCatchup, awaitRejoin, gate, soak } from './health-gates.ts';
import { planRollingRollback, rollbackCommands, rollingStateAfterAbort } from './rollback.ts';
import { awaitBoot, proveDown, StoppedAfterStart, start, stop } from './stop-and-start.ts';

/** Detects a node's progress. */
type Inspect = (context: NodeContext) => Promise<NodeFacts>;

/** Revives a drained node that still runs, so that a paused run does not keep it out of service. */
async function reviveIfItRuns({ context, mark }: TurnFailure<NodeFacts>, inspect: Inspect): Promise<string> {
  const { member } = context;
  try {
    const now = await inspect(context);
    if (now.phase === 'drained') await revive(context);
    else if (now.phase !== 'untouched') return nodeConditions[context.state];
    mark('to-do');
    return now.phase === 'drained' ? 'the node was drained and is back in service' : 'the node is in service';
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    context.warn(`${member.name} may still be drained, and could not be revived: ${error.message}`);
    return nodeConditions[context.state === 'drain' ? 'drain' : 'verify-drain'];
  }
}

/** Runs the operator's hook before a node is changed. */
export const hookBefore: Step = {
  state: 'hook-before',
  applies: ({ engine }) => engine.plan.options.hookBefore !== undefined,
  isDone: (facts) => hasReachedPhase(facts, 'drained'),
  perform: (context) => runNodeHook(context, context.engine.plan.options.hookBefore),
};

/** Runs the operator's hook after the node has caught up. */
export const hookAfter: Step = {
  state: 'hook-after',
  applies: ({ engine }) => engine.plan.options.hookAfter !== undefined,
  isDone: () => false,
  perform: (context) => runNodeHook(context, context.engine.plan.options.hookAfter),
};

/** Runs a hook locally or on the node's machine, with NODE and CLUSTER set. A non-zero exit code stops the run. */
async function runNodeHook(context: NodeContext, hook: Hook | undefined): Promise<void> {
  if (hook === undefined) return;
  const { member, engine, timeout } = context;
  const env = { NODE: member.name, CLUSTER: engine.plan.cluster };
  const host = hook.where === 'local' ? undefined : member.node.host;
  const code = await runHook(engine, hook.argv, { env, timeout, host, note: (line) => context.note(line) });
  if (code !== 0)
    throw new CheckFailed(`the hook ${hook.argv[0]} failed for ${member.name} with code ${code}`, {
      node: member.name,
    });
}

/** The steps for each node of a restart. */
export const rollingTurn: Turn<NodeFacts> = {
  steps: [
    ...[gate, hookBefore, awaitQuorum, awaitMirrors, moveLeaders, drain, verifyDrain, stop, proveDown, backup],
    ...[start, awaitBoot, awaitRejoin, comparePlugins, awaitCatchup, hookAfter, soak],
  ],
  look: inspectNode,
  isBegun: ({ phase }) => phase !== 'untouched',
  touchesIn: 'drain',
  drainedIn: ['gate', 'verify-drain'],
  prepare: async (facts, contextIn) => {
    // The node rebooted while it was being drained, or was drained again since.
    if (facts.phase === 'replaced' && facts.drained) await revive(contextIn('await-boot'));
  },
  stopped: (stop) => endStoppedTurn(stop, inspectNode),
};

/** Revives the node if it still runs, and describes its condition. */
export async function endStoppedTurn(stop: TurnFailure<NodeFacts>, inspect: Inspect): Promise<string> {
  const { error, facts, context } = stop;
  const { state } = context;
  const running = facts === undefined || !hasReachedPhase(facts, 'stopping');
  const drained = running && (facts?.phase === 'drained' || ['drain', 'verify-drain', 'stop'].includes(state));
  if (drained) return reviveIfItRuns(stop, inspect);
  // After a failed start the service was stopped, or systemd would retry forever.
  const failedStart = (state === 'start' && error instanceof CheckFailed) || error instanceof StoppedAfterStart;
  return failedStart ? 'the node is stopped, with the package that was installed' : nodeConditions[state];
}

/** Restarts nodes, one after the other. */
export const rolling: Omit<Procedure, 'plan'> = {
  inOrder: halfWayFirst,
  before: saveInitialDefinitions,
  takeTurn: turnRunner(rollingTurn),
  watchesTurns: true,
  after: runFinalSteps,
  nodeStatus: rollingStatus,
  planRollback: planRollingRollback,
  stateAfterAbort: rollingStateAfterAbort,
};

/** Returns a node's progress in an upgrade or restart, from its machine and its HTTP API. */
export async function rollingStatus(input: NodeStatusInput): Promise<NodeStatus> {
  const { plan, node, member, done, current, drained } = input;
  const { options } = plan;
  const asksVersion = isUpgrade(options.kind) && (input.trusted || options.commands === undefined);
  const [overview, probe, installed] = await Promise.allSettled([
    getOverview(member.node.api, identityColumns),
    member.service.probe(),
    asksVersion ? member.packages.installed() : undefined,
  ]);
  const problem = [probe, installed].find((outcome) => outcome.status === 'rejected')?.reason;
  if (problem !== undefined && !(problem instanceof CliError)) throw problem;
  const facts = {
    name: node.name,
    ...(overview.status === 'fulfilled' && { running: overview.value.rabbitmq_version ?? '' }),
    ...(drained !== undefined && { drained: drained.has(node.name) }),
    ...(problem !== undefined && { problem: problem.message }),
  };
  if (probe.status === 'rejected' || installed.status === 'rejected') {
    return { ...facts, standing: done ? 'done' : 'half-way' };
  }
  const replaced = isReplaced(probe.value, node.instance, installed.value, node);
  const down = probe.value.instance === undefined;
  const untouched = !down && !replaced && !facts.drained;
  const standing: NodeProgress =
    done || (replaced && !current && facts.running !== undefined) ? 'done' : untouched ? 'to-do' : 'half-way';
  // After a full stop, a single node must not go back.
  const wayBack =
    down && asksVersion && options.kind === 'upgrade' ? await rollbackCommands(member, node, input) : undefined;
  return {
    ...facts,
    standing,
    service: probe.value.service,
    ...(installed.value !== undefined && { installed: installed.value.version }),
    ...(wayBack !== undefined && { wayBack }),
  };
}

/**
 * Orders the nodes of a resumed run with out-of-service nodes first, because no other turn can finish while they are
 * out. Inspects the nodes, since a run that was taken over has no local journal. Updates `progress`; a node in an
 * unknown state counts as half-way.
 */
export async function halfWayFirst(
  engine: Engine,
  progress: Map<string, NodeProgress>,
  inspect: Inspect = inspectNode,
): Promise<readonly NodePlan[]> {
  const { plan, members } = engine;
  const outOfService = new Set<string>();
  const look = async (node: NodePlan): Promise<void> => {
    const member = members.find(({ name }) => name === node.name);
    if (member === undefined || progress.get(node.name) === 'done') return;
    const seen = await observeNode(engine, member, node, inspect);
    progress.set(node.name, seen === 'in service' ? 'to-do' : 'half-way');
    if (seen === 'out') outOfService.add(node.name);
  };
  await Promise.all(plan.nodes.map(look));
  return plan.nodes.toSorted((one, other) => Number(outOfService.has(other.name)) - Number(outOfService.has(one.name)));
}

/** Gets a node's state from its machine or, if that is unreachable, from its peers. Returns undefined if unknown. */
async function observeNode(
  engine: Engine,
  member: Member,
  node: NodePlan,
  inspect: Inspect,
): Promise<'in service' | 'replaced' | 'out' | undefined> {
  const probes = [
    async () => {
      const { phase, drained } = await inspect(nodeContext(engine, member, node, 'gate'));
      if (phase === 'untouched') return 'in service';
      return phase === 'replaced' && !drained ? 'replaced' : 'out';
    },
    async () => {
      const views = await engine.fromPeers(member, viewFrom);
      const view = views.find(({ name }) => name === member.name);
      return view?.running === false || view?.drained ? 'out' : undefined;
    },
  ] as const;
  for (const probe of probes) {
    try {
      return await probe();
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
    }
  }
  return undefined;
}
