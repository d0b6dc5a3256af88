import { getOverview, identityColumns } from '../../api/overview.ts';
import { drainedNodes, isDrained } from '../../checks/facts/views.ts';
import { backlogOf } from '../../checks/preflight/backlog.ts';
import { capacity, maintenance, shape } from '../../checks/preflight/capacity.ts';
import {
  alarms,
  initialSync,
  leaders,
  membership,
  metadataStore,
  mirrors,
  quorum,
} from '../../checks/preflight/cluster-health.ts';
import { confirms } from '../../checks/preflight/confirms.ts';
import { stopHookWarning } from '../../checks/preflight/containers.ts';
import { deadLetters } from '../../checks/preflight/dead-letters.ts';
import { metadataFiles } from '../../checks/preflight/metadata-files.ts';
import { inContainers, reach } from '../../checks/preflight/reach.ts';
import { temporaryQueues } from '../../checks/preflight/temporary-queues.ts';
import type { Check } from '../../checks/preflight/verdict.ts';
import type { MemberSurvey, NodeProgress, Survey } from '../../checks/survey/survey.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { asUnknown, CliError } from '../../errors.ts';
import { type Engine, Paused, runClusterState } from '../../runs/engine/engine.ts';
import {
  assertNotNeeded,
  checkPeersHealthy,
  type NodeContext,
  NodeNeeded,
  nodeConditions,
  nodeContext,
  type Step,
  type Turn,
  type TurnFailure,
  turnRunner,
} from '../../runs/engine/node-turn.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { waitUntil, withTimeLimit } from '../../runs/engine/wait-until.ts';
import { makePlan } from '../../runs/planning/preflight.ts';
import type { NodePlan } from '../../runs/records/plan.ts';
import { planRollingRollback, rollingStateAfterAbort } from '../../runs/rolling/rollback.ts';
import { release } from '../../runs/steps/after-nodes.ts';
import { drain, revive, verifyDrain } from '../../runs/steps/drain.ts';
import { awaitMirrors, awaitQuorum } from '../../runs/steps/replicas.ts';
import { reportInventory } from '../../runs/steps/report-inventory.ts';
import { moveLeaders } from '../../runs/steps/stream-leaders.ts';
import { commandToType } from '../../text/advice.ts';

interface DrainFacts {
  readonly drained: boolean;
}

/**
 * Before draining, checks that the lock is still held and the other nodes are healthy. Alarms do not block: draining
 * may be the remedy.
 */
const gate: Step<DrainFacts> = {
  state: 'gate',
  isDone: ({ drained }) => drained,
  perform: async (context) => {
    await context.engine.lock.check();
    await context.wait(() => checkPeersHealthy(context));
  },
};

const untilDrained = (step: Step): Step<DrainFacts> => ({ ...step, isDone: ({ drained }) => drained });

/** The turn that drains a node and leaves it drained. */
const drainTurn: Turn<DrainFacts> = {
  steps: [
    gate,
    ...[awaitQuorum, awaitMirrors, moveLeaders, drain].map(untilDrained),
    { ...verifyDrain, isDone: () => false },
  ],
  look: async ({ member, peers }: NodeContext) => ({ drained: await isDrained(member, peers) }),
  isBegun: ({ drained }) => drained,
  touchesIn: 'drain',
  drainedIn: ['verify-drain'],
  stopped: describeDrainState,
};

/** Describes the node's state. The operator wants it drained, so it is revived only if the cluster needs it. */
async function describeDrainState({ error, context, mark }: Omit<TurnFailure<DrainFacts>, 'facts'>): Promise<string> {
  const { state, member, peers } = context;
  if (state !== 'drain' && state !== 'verify-drain') return nodeConditions[state];
  try {
    if (error instanceof NodeNeeded) await revive(context);
    else if (await isDrained(member, peers)) return nodeConditions['verify-drain'];
    mark('to-do');
    return 'the node is in service and not drained';
  } catch (failure) {
    if (!(failure instanceof CliError)) throw failure;
    if (error instanceof NodeNeeded) context.warn(`${member.name} could not be revived: ${failure.message}`);
    return nodeConditions[state];
  }
}

/** Drains one node and leaves it drained. */
export const drainNode: Procedure = {
  plan: async (cluster, { members }, options) => {
    const planned = await makePlan(cluster, members, options, { checks, standing: drainProgress, withoutBaseline: [] });
    // An already drained node must not block its own drain.
    const nothingToDo = planned.plan.nodes.every((node) => node.standing === 'done');
    return nothingToDo ? { ...planned, verdicts: [] } : planned;
  },
  // The state `verify` may have revived a node whose turn was done.
  inOrder: async ({ plan }, progress) => {
    for (const { name } of plan.nodes) progress.set(name, 'to-do');
    return plan.nodes;
  },
  before: async () => {},
  takeTurn: turnRunner(drainTurn),
  after: async (engine, progress) => {
    await runClusterState(engine, 'verify', async (timeout) => {
      await awaitSeenAsDrained(engine, timeout, progress);
      await reportInventory(
        engine,
        engine.plan.nodes.map(({ name }) => name),
      );
    });
    await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine)));
  },
  nodeStatus: async ({ node, member, drained }) => {
    const overview = await getOverview(member.node.api, identityColumns).catch(asUnknown);
    const inMaintenance = drained?.has(node.name);
    return {
      name: node.name,
      standing: inMaintenance ? 'half-way' : 'to-do',
      ...(overview?.rabbitmq_version !== undefined && { running: overview.rabbitmq_version }),
      ...(inMaintenance !== undefined && { drained: inMaintenance }),
    };
  },
  planRollback: (engine, node) => planRollingRollback(engine, reopened(node)),
  stateAfterAbort: (engine, node) => rollingStateAfterAbort(engine, reopened(node)),
};

/** Only the node can tell whether it is still drained. */
const reopened = (node: NodePlan): NodePlan => ({ ...node, standing: 'half-way', wasUp: false });

/** Only the node's own machine matters, and an alarm may be the reason for the drain. */
const checks: Readonly<Record<string, Check>> = {
  reach: async (survey, options) => {
    const members = survey.members.map((entry) => ({
      ...entry,
      probe: undefined,
      problems: relevantProblems(entry, options),
    }));
    const okMessage = `every node answers over HTTP, and the node to drain also ${inContainers(members) ? 'in its container' : 'over SSH'}`;
    return (await reach({ ...survey, members }, options)).map((entry) =>
      entry.level === 'ok' ? { ...entry, problem: okMessage } : entry,
    );
  },
  'stop-hook': ({ members }, { nodes = [] }) =>
    members
      .filter(({ name, member }) => nodes.includes(name) && member.node.host.container?.engine.scheduler)
      .map(({ name }) => ({
        check: 'stop-hook',
        ...stopHookWarning(
          name,
          `Before the pod is deleted or evicted: ${commandToType('revive', [], { node: name })}`,
        ),
      })),
  membership,
  shape,
  maintenance,
  alarms: async (survey, options) =>
    (await alarms(survey, options)).map((entry) =>
      entry.level === 'blocker' ? { ...entry, level: 'warning' } : entry,
    ),
  leaders,
  quorum,
  mirrors,
  'initial-sync': initialSync,
  'metadata-store': metadataStore,
  capacity,
  backlog: backlogOf(),
  'dead-letters': deadLetters,
  'temporary-queues': temporaryQueues,
  confirms,
  'metadata-files': metadataFiles,
};

const relevantProblems = ({ name, problems }: MemberSurvey, { nodes = [] }: RunOptions): MemberSurvey['problems'] =>
  problems.filter(({ what }) => what === 'http' || (nodes.includes(name) && (what === 'ssh' || what === 'sudo')));

/** Asks the peers, because a drained node does not answer. */
async function drainProgress({ member }: MemberSurvey, _: unknown, { members }: Survey): Promise<'done' | 'to-do'> {
  const peers = members.filter((other) => other.member !== member && other.view !== undefined);
  if (peers.length === 0) return 'to-do';
  const drained = await isDrained(
    member,
    peers.map((peer) => peer.member),
  );
  return drained ? 'done' : 'to-do';
}

/** Waits until every other node reports the node as drained. */
async function awaitSeenAsDrained(engine: Engine, timeout: number, progress: Map<string, NodeProgress>): Promise<void> {
  const { clock, signal, members, plan, stopwatch } = engine;
  const names = plan.nodes.map(({ name }) => name);
  const poll = async () => {
    await reviveIfNeeded(engine, progress);
    for (const peer of members.filter(({ name }) => !names.includes(name))) {
      const drained = await drainedNodes(peer);
      const missed = names.find((name) => !drained.has(name));
      if (missed !== undefined) return `${peer.name} does not see ${missed} drained`;
    }
    return true;
  };
  const report = (reason: string) => engine.emit({ event: 'waiting', state: 'verify', reason });
  await stopwatch.waiting(() => waitUntil(poll, { clock, signal, timeout, report }));
}

/** Throws Paused after it has revived the node. */
async function reviveIfNeeded(engine: Engine, progress: Map<string, NodeProgress>): Promise<void> {
  const [node] = engine.plan.nodes;
  const member = engine.members.find(({ name }) => name === node?.name);
  if (node === undefined || member === undefined) return;
  const context = nodeContext(engine, member, node, 'verify-drain');
  await assertNotNeeded(context).catch(async (error: unknown) => {
    if (!(error instanceof NodeNeeded)) throw error;
    const condition = await describeDrainState({ error, context, mark: (now) => progress.set(node.name, now) });
    throw new Paused('verify', error.message, { hint: `Current state: ${condition}.` });
  });
}
