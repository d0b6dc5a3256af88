import { existsSync } from 'node:fs';
import { isApplicationRunning } from '../../checks/facts/views.ts';
import { listAllCopies } from '../../checks/survey/queue-copies.ts';
import { withOwnExport } from '../../cluster/export-fallback.ts';
import type { NodeState } from '../../cluster/stored-runs/state-name.ts';
import { diagnoseNode } from '../../diagnosis/diagnose-node.ts';
import { explanation } from '../../diagnosis/incident.ts';
import { CheckFailed } from '../../errors.ts';
import { checkBrokerDown, isDown } from '../../machines/broker/broker-service.ts';
import type { Repair } from '../../run-options/nodes.ts';
import { isAccepted } from '../../runs/engine/consent.ts';
import { type Engine, Paused } from '../../runs/engine/engine.ts';
import { jobName, runJob } from '../../runs/engine/job.ts';
import { type NodeContext, nodeContext, type Step } from '../../runs/engine/node-turn.ts';
import { isRetryableAfterStart } from '../../runs/engine/wait-until.ts';
import { awaitForgotten, awaitSeenByAll } from '../../runs/membership/agreement.ts';
import { awaitSync, growSteps } from '../../runs/membership/grow-steps.ts';
import { assertNoQueues, joinSteps, readJoinFacts, resetNode } from '../../runs/membership/join-steps.ts';
import { leaveSteps, readLeaveFacts } from '../../runs/membership/leave-steps.ts';
import { writeDefinitions } from '../../runs/steps/before-nodes.ts';
import { assertNoBacklog } from '../../runs/steps/count-backlog.ts';
import { runStepTool } from '../../runs/steps/node-tool.ts';
import { noteConsumers } from '../../runs/steps/watch-consumers.ts';
import { objectKey } from '../../text/object-key.ts';
import { acceptsLossOfData } from './backlog.ts';
import {
  hasOwnHistory,
  markShutOut,
  queuesOnlyInData,
  readDataContents,
  retireCopy,
  setDataAside,
  withoutStreamsOf,
} from './node-data.ts';
import type { RepairPlan } from './options.ts';
import {
  awaitCoordinator,
  coordinatorKey,
  electEmptiedQueues,
  hasRemovedReplicas,
  removeAllReplicas,
  removeDeadReplicas,
} from './rebuild-replicas.ts';

/**
 * Setting the data aside is the last step on the broken node, and the machine shows whether it has happened. Before it,
 * a resumed run diagnoses the node again. After it, the run never stops or forgets the node again.
 */
export interface RepairFacts {
  readonly isSetAside: boolean;
  /** A repair in place copies the data first. This mark then follows when the cluster has forgotten the node. */
  readonly isShutOut: boolean;
}

type RepairStep = Step<RepairFacts>;

const beforeAside = (state: NodeState, perform: RepairStep['perform']): RepairStep => ({
  state,
  perform,
  isDone: ({ isSetAside }) => isSetAside,
});

export const always = (state: NodeState, perform: RepairStep['perform']): RepairStep => ({
  state,
  perform,
  isDone: () => false,
});

/** The node leaves and joins within one turn, so a borrowed step asks the peers when it is due. */
function borrowed<Facts>(step: Step<Facts>, look: (context: NodeContext) => Promise<Facts>): RepairStep {
  return {
    ...always(step.state, step.perform),
    applies: async (context) => (await step.applies?.(context)) !== false && !step.isDone(await look(context)),
  };
}

/** The question may have been open for a long time, and a person may have worked on the node of a paused run. */
const gate = beforeAside('gate', async (context: NodeContext<RepairPlan>) => {
  const { engine, member } = context;
  const { cause, remedy } = engine.plan.options.repair ?? {};
  await engine.lock.check();
  // An earlier attempt has made the peers forget it, or has stopped it.
  const wasMember = cause !== 'forgotten' && cause !== 'given-up';
  if (remedy === 'rejoin' && wasMember && !(await readJoinFacts(context)).isMember) return;
  await awaitEarlierStop(context);
  const now = await diagnoseNode(engine.cluster, member.name);
  if (remedy === 'restart' && now?.cause === 'stopped') return;
  // A stop in the middle of a boot can push the damage out of the end of the log, or fail it with `terminating`.
  if (cause === 'damaged-data' && now?.cause === 'stopped') return;
  if (cause === 'damaged-data' && now?.reason === 'terminating' && (await isStoppedByRun(context))) return;
  // An abort would forget the replicas that an earlier attempt has removed.
  if (cause === 'damaged-data' && now?.cause === cause && now.remedy === undefined)
    throw new Paused('gate', 'the other members have no majority', { hint: 'Start them, then resume.' });
  if (now === undefined || now.cause !== cause || now.remedy !== remedy) {
    throw new Paused('gate', `the diagnosis has changed: ${member.name} ${now?.problem ?? 'shows no incident'}`, {
      node: member.name,
      hint:
        remedy === 'rebuild-all' && (await hasRemovedReplicas(context))
          ? 'Do not abort: a new repair would not add the replicas that this run has removed. If the broker cannot start, correct that cause and start it once. If it runs, stop it. Then resume.'
          : 'Abort this run, and plan again.',
    });
  }
  if (remedy === 'restart' && !isDown(await member.service.probe())) await saveOwnDefinitions(context);
});

async function isStoppedByRun({ engine, member }: NodeContext): Promise<boolean> {
  const { state } = await member.launcher.state(jobName(engine, 'stop', member.name));
  return state !== 'absent' && isDown(await member.service.probe());
}

/** The stop job outlives an interrupted run, and a broker that is stopping has no diagnosis. */
export function awaitEarlierStop({ engine, member, plan, wait }: NodeContext): Promise<void> {
  const job = jobName(engine, 'stop', member.name);
  const { timeout } = nodeContext(engine, member, plan, 'stop');
  const poll = async () =>
    (await member.launcher.state(job)).state !== 'running' || `stopping RabbitMQ on ${member.name}`;
  return wait(poll, { every: 1000, timeout });
}

async function saveOwnDefinitions({ engine, member, timeout, note }: NodeContext): Promise<void> {
  const file = engine.file('definitions-of-lost-side.json');
  const side = { ...engine.cluster, api: withOwnExport(member.node, note) };
  if (!existsSync(file)) await writeDefinitions({ cluster: side, signal: engine.signal }, file, timeout);
  note(`the definitions of its side are saved in ${file}`);
}

async function countBacklog(context: NodeContext<RepairPlan>): Promise<void> {
  if (!acceptsLossOfData(context.engine.plan.options)) await assertNoBacklog(context, { mayBeBroken: true });
}

export const stop = beforeAside('stop', async (context) => {
  await countBacklog(context);
  await noteConsumers(context, 'stop');
  await context.engine.lock.check();
  await runJob(context, 'stop', context.member.service.stopArgv);
});

const awaitDown = (context: NodeContext) =>
  context.wait(async () => checkBrokerDown(await context.member.service.probe()), { every: 1000 });

export const proveDown = beforeAside('prove-down', awaitDown);

/** Throws Paused if clients have declared a queue on the node since planning. */
async function assertNoOwnQueues({ engine, member, state }: NodeContext<RepairPlan>): Promise<void> {
  const { overrides, repair } = engine.plan.options;
  if (overrides.includes('data-loss')) return;
  const cluster = hasOwnHistory(repair?.cause) ? [] : await engine.fromPeers(member, listAllCopies);
  const { queues } = await readDataContents(member);
  const own =
    repair?.cause === 'empty' ? await engine.fromPeers(member, (peer) => withoutStreamsOf(peer, queues)) : queues;
  const names = queuesOnlyInData(own, cluster, member.name);
  if (names.length === 0) return;
  const lead = state === 'reset' ? 'To lose them and their messages' : 'To set them aside with their messages';
  const accept = {
    override: 'data-loss',
    findings: names.map((name) => `only the data of ${member.name} has queue ${name}`),
    lead,
  };
  if (isAccepted(engine, accept)) return;
  throw new Paused(state, `the data of ${member.name} has queues of its own: ${names.join(', ')}`, {
    node: member.name,
    accept,
  });
}

export const setAside = (how: 'move' | 'copy') =>
  beforeAside('set-aside', async (context) => {
    if (how === 'move') {
      // A new node of this name must not be taken for the old one.
      await awaitForgotten(context);
      await assertNoOwnQueues(context);
    }
    await context.engine.lock.check();
    await awaitDown(context);
    await setDataAside(context, how);
  });

export const start = always('start', async (context) => {
  const { engine, member } = context;
  if ((await member.service.probe()).service === 'active') return;
  await engine.lock.check();
  try {
    await runJob(context, 'start', member.service.startArgv);
  } catch (error) {
    const incident = error instanceof CheckFailed ? await diagnoseNode(engine.cluster, member.name) : undefined;
    if (incident === undefined) throw error;
    throw new CheckFailed(`${member.name} ${incident.problem}`, {
      node: member.name,
      hint: explanation(incident),
      cause: error,
    });
  }
});

const awaitRunning = always('await-rejoin', (context) =>
  context.wait(
    async () =>
      ((await readJoinFacts(context)).runs && (await isApplicationRunning(context.member))) ||
      'the other nodes do not see it yet',
    { every: 1000, helps: isRetryableAfterStart },
  ),
);

/** The last `shrink` removes all replicas. The one before it prepares a drain, and a stopped node needs none. */
const forgetSteps = (['shrink', 'forget'] as const)
  .flatMap((state) => leaveSteps.findLast((step) => step.state === state) ?? [])
  .map((step): RepairStep => ({ ...borrowed(step, readLeaveFacts), isDone: ({ isSetAside }) => isSetAside }));

const joinAgainSteps = joinSteps.filter(({ state }) => state !== 'gate').map((step) => borrowed(step, readJoinFacts));

const growAgainSteps = growSteps(({ plan }: Engine<RepairPlan>) => {
  const wanted = new Set(plan.replicas);
  return (queue) => wanted.has(objectKey(queue));
}).map((step) => borrowed(step, readJoinFacts));

const setQuorumDataAside = beforeAside('set-aside', async (context) => {
  await context.engine.lock.check();
  await awaitDown(context);
  await setDataAside(context, 'move', 'quorum');
});

const coordinatorReturns: RepairStep = {
  ...always('await-rejoin', awaitCoordinator),
  applies: ({ engine }: NodeContext<RepairPlan>) => engine.plan.replicas?.includes(coordinatorKey) === true,
};

const leaveInPlace: readonly RepairStep[] = [
  // An earlier attempt has stopped the application, and the diagnosis would name only that.
  { ...gate, applies: ({ member }) => isApplicationRunning(member) },
  always('stop-app', async (context) => {
    await countBacklog(context);
    // A restart of the container has let clients in again.
    if (await isApplicationRunning(context.member)) await retireCopy(context);
    await runStepTool(context, context.member, 'rabbitmqctl', 'stop_app');
  }),
  // The copy comes first, because Khepri resets a node that it can reach when it forgets it.
  always('set-aside', async (context) => {
    await assertNoOwnQueues(context);
    await setDataAside(context, 'copy');
  }),
  ...forgetSteps.filter(({ state }) => state === 'shrink'),
  always('forget', async (context) => {
    await forgetSteps.at(-1)?.perform(context);
    await awaitForgotten(context);
    await markShutOut(context);
  }),
];

/** A stopped application must not start with its old data. It may have run since the copy, so its files are checked. */
async function resetInPlace(context: NodeContext<RepairPlan>): Promise<void> {
  await ((await isApplicationRunning(context.member)) ? assertNoQueues : assertNoOwnQueues)(context);
  await resetNode(context);
}

/** The remedy `rejoin` for a broker that cannot be stopped. */
export const inPlaceSteps: readonly RepairStep[] = [
  ...leaveInPlace.map((step): RepairStep => ({ ...step, isDone: ({ isShutOut }) => isShutOut })),
  ...joinAgainSteps
    .filter(({ state }) => state !== 'sync-cookie')
    .map((step) => (step.state === 'reset' ? { ...step, perform: resetInPlace } : step)),
  ...growAgainSteps,
];

/** The steps of each remedy. */
export const repairSteps: Readonly<Record<Repair['remedy'], readonly RepairStep[]>> = {
  start: [start, awaitRunning],
  // Without the copy, the start would delete the queues that only this side has.
  restart: [
    gate,
    stop,
    proveDown,
    setAside('copy'),
    start,
    always('await-rejoin', awaitSeenByAll),
    always('await-sync', awaitSync),
  ],
  rejoin: [gate, stop, proveDown, ...forgetSteps, setAside('move'), start, ...joinAgainSteps, ...growAgainSteps],
  'rebuild-all': [
    gate,
    stop,
    proveDown,
    beforeAside('shrink', removeAllReplicas),
    setQuorumDataAside,
    start,
    always('await-rejoin', async (context) => {
      await awaitRunning.perform(context);
      await electEmptiedQueues(context);
    }),
    ...growAgainSteps,
  ],
  'rebuild-dead': [always('shrink', removeDeadReplicas), ...growAgainSteps, coordinatorReturns],
};
