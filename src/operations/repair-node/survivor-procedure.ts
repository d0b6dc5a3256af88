import { existsSync } from 'node:fs';
import { isApplicationRunning } from '../../checks/facts/views.ts';
import { joinNames } from '../../checks/finding.ts';
import { memberNamed } from '../../cluster/stored-runs/member.ts';
import { CliError, Defect, Interrupted, TimedOut } from '../../errors.ts';
import { isAccepted } from '../../runs/engine/consent.ts';
import { type Engine, Paused, runClusterState } from '../../runs/engine/engine.ts';
import { type NodeContext, nodeConditions, turnRunner } from '../../runs/engine/node-turn.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { type Poll, withTimeLimit } from '../../runs/engine/wait-until.ts';
import { isMachineFailure } from '../../runs/reach/unreachable.ts';
import { release } from '../../runs/steps/after-nodes.ts';
import { writeDefinitions } from '../../runs/steps/before-nodes.ts';
import { checkGone, goneBlockers } from './gone-nodes.ts';
import { findData, setForcedBoot } from './node-data.ts';
import type { RepairPlan } from './options.ts';
import { findToolLockout, oldCookie, recordGivenUp, shutOut } from './shut-out.ts';
import { runStage, type Stage, type StageResult } from './stand-alone.ts';
import { always, awaitEarlierStop, proveDown, type RepairFacts, setAside, start, stop } from './steps.ts';
import { planSurvivor } from './survivor-plan.ts';

type Context = NodeContext<RepairPlan>;

/** Makes the survivor of a lost majority a cluster of one. Nothing is forced before the copy of its data is complete. */
export const recoverSurvivor: Procedure<RepairPlan> = {
  plan: planSurvivor,
  before: async () => {},
  takeTurn: turnRunner<RepairFacts>({
    steps: [
      always('gate', gate),
      stop,
      proveDown,
      setAside('copy'),
      always('start', startAlone),
      always('stand-alone', standAlone),
    ],
    look: ({ member, engine }: Context) => findData(member, engine.run, engine.plan.copyIn),
    isBegun: ({ isSetAside }) => isSetAside,
    touchesIn: 'stop',
    stopped: async ({ context: { state } }) =>
      state === 'gate' ? 'this attempt has not changed the node' : nodeConditions[state],
  }),
  after: (engine) =>
    runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine))),
  nodeStatus: async ({ node: { name }, done, current }) => ({
    name,
    standing: done ? 'done' : current ? 'half-way' : 'to-do',
  }),
  planRollback: async (engine, { name }) => {
    const member = survivorOf(engine, name);
    const { isSetAside, aside, directory, movedParts } = await findData(member, engine.run, engine.plan.copyIn);
    const moved = movedParts.trim() && ` Put the files from ${aside}/moved back into their own directories.`;
    const data = isSetAside
      ? `It may already have given up the other members. If a lost member is to return, first stop ${name} and replace ${directory} with its copy in ${aside}.${moved} If ${aside}/erlang.cookie exists, copy it over the Erlang cookie of ${name}. This discards what the node has stored since the copy.`
      : 'It has not given up the other members.';
    return {
      words: `The abort does not start or stop ${name}. ${data}`,
      go: () => setForcedBoot(member, engine.run, false),
    };
  },
  stateAfterAbort: async (engine, { name }) => ({
    standing: 'to-do',
    inService: await isApplicationRunning(survivorOf(engine, name)),
  }),
};

function survivorOf(engine: Engine, name: string) {
  const member = memberNamed(engine, name);
  if (member === undefined) throw new Defect(`repair-node has not opened ${name}`);
  return member;
}

/** A lost node may have returned while the question was open, or while the run was paused. */
async function gate(context: Context): Promise<void> {
  const { engine, member } = context;
  const { gone = [] } = engine.plan.options;
  await awaitEarlierStop(context);
  const { survivor, facts, answering } = await checkGone(engine.cluster, member, gone);
  const { isSetAside, isShutOut } = await findData(member, engine.run, engine.plan.copyIn);
  const blockers = goneBlockers(survivor, facts, gone, answering, isSetAside);
  const blocker = blockers.find(
    ({ override, node }) => override === undefined || !isAccepted(engine, { override, findings: [isGone(node)] }),
  );
  if (blocker === undefined) {
    if (!isShutOut && !isAccepted(engine, oldCookie)) await assertToolSurvives(context);
    return survivor.view && saveDefinitionsEarly(context);
  }
  const wayOut = blocker.override
    ? { accept: { override: blocker.override, findings: [isGone(blocker.node)], lead: 'If you know that it is gone' } }
    : { hint: blocker.advice ?? '' };
  throw new Paused('gate', `${blocker.node} ${blocker.problem}`, wayOut);
}

const isGone = (node = ''): string => `${node} is gone, although its machine cannot be checked`;

/** A resumed run may have another login than its plan. */
async function assertToolSurvives({ member }: Context): Promise<void> {
  const lockout = await findToolLockout(member);
  if (lockout !== undefined)
    throw new Paused('gate', lockout.problem, { node: member.name, hint: lockout.advice ?? '' });
}

/** Mnesia needs a file before the boot. Khepri can be forced only while the boot waits for it. */
async function startAlone(context: Context): Promise<void> {
  const { engine, member } = context;
  const forcing =
    (ask: Poll): Poll =>
    async (progressed) => {
      const answer = await ask(progressed);
      if (answer === true) return answer;
      try {
        return (await perform(context, 'store')).waits ?? answer;
      } catch (error) {
        // The runtime is not up yet. If it never comes up, the job fails with the reason.
        if (isMachineFailure(error)) return error.message;
        throw error;
      }
    };
  await shutOut(context);
  await setForcedBoot(member, engine.run, true);
  await start.perform({ ...context, wait: (ask, options) => context.wait(forcing(ask), options) });
  await context.wait(async () => (await perform(context, 'store')).waits ?? true);
  await setForcedBoot(member, engine.run, false);
}

/** After a boot, Mnesia's export lacks the bindings of the lost queues. */
const saveDefinitionsEarly = (context: Context): Promise<void> =>
  saveDefinitions(context).catch((error: unknown) => {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    context.warn(
      `the definitions are saved only after the start, because they could not be exported now: ${error.message}`,
    );
  });

async function saveDefinitions({ engine, timeout, note }: Context): Promise<void> {
  const file = engine.file('definitions.json');
  if (existsSync(file)) return;
  await writeDefinitions(engine, file, timeout);
  note(`the definitions are saved in ${file}`);
}

async function standAlone(context: Context): Promise<void> {
  await saveDefinitions(context);
  await recordGivenUp(context, true);
  const lost = await forgetLostNodes(context, false);
  if (lost.length > 0) await deleteLostQueues(context, lost);
  await recordGivenUp(context, false);
  const { down, isCoordinatorDown, groups } = await shrinkQueues(context, lost.length > 0 || allowsQueueLoss(context));
  const missing = [
    ...(isCoordinatorDown ? ['the stream coordinator, which manages all streams'] : []),
    ...groups,
    ...(down.length > 0 ? [`these queues or streams: ${down.join(', ')}`] : []),
  ];
  if (missing.length === 0) return;
  const message = `RabbitMQ has not recovered ${missing.join(', and ')}`;
  const advice = '. Delete these queues and declare them again; the copy of the data keeps their files';
  const findings = leaderless({ down, isCoordinatorDown, groups }).map((name) => `RabbitMQ has not recovered ${name}`);
  const accept = { override: 'unavailable-queues', findings, lead: 'To finish without them' };
  if (isAccepted(context.engine, accept)) return context.warn(down.length === 0 ? message : message + advice);
  throw new Paused('stand-alone', message, {
    hint: 'All other queues work. A long queue may still be reading its log: resume later.',
    accept,
  });
}

/** Without `mayDelete`, changes nothing if some queues have no copy on the node, and returns these. */
async function forgetLostNodes(context: Context, mayDelete: boolean): Promise<readonly string[]> {
  let lost: readonly string[] = [];
  const poll: Poll = async () => {
    const result = await perform(context, 'forget', mayDelete);
    lost = mayDelete ? [] : result.lost;
    return lost.length > 0 || (result.waits ?? true);
  };
  await context.wait(poll, { timeout: Math.min(settleTimeout, context.timeout) });
  return lost;
}

/** The journal gets the name of each lost queue before it is deleted. The other queues do not wait for the consent. */
async function deleteLostQueues(context: Context, lost: readonly string[]): Promise<void> {
  const message = `these queues have no usable copy on the node: ${lost.join(', ')}`;
  const findings = lost.map((name) => `queue ${name} has no usable copy, and is deleted`);
  if (!isAccepted(context.engine, { override: 'queue-loss', findings })) {
    const down = leaderless(await shrinkQueues(context, false));
    const others = down.length === 0 ? 'All other queues work.' : `These have no leader yet: ${joinNames(down)}.`;
    throw new Paused('stand-alone', message, {
      hint: others,
      accept: { override: 'queue-loss', findings, lead: 'To delete the lost queues with their bindings' },
    });
  }
  context.warn(`${message}. They are deleted: declare and bind them again`);
  await forgetLostNodes(context, true);
}

const allowsQueueLoss = ({ engine }: Context): boolean => engine.plan.options.overrides.includes('queue-loss');

/** In seconds without progress. An election among one replica takes a moment. */
const settleTimeout = 60;

type Unrecovered = Pick<StageResult, 'down' | 'isCoordinatorDown' | 'groups'>;

const leaderless = ({ down, isCoordinatorDown, groups }: Unrecovered): readonly string[] => [
  ...(isCoordinatorDown ? ['the stream coordinator'] : []),
  ...groups,
  ...down,
];

/** Returns what gets no leader. */
async function shrinkQueues(context: Context, mayDelete: boolean): Promise<Unrecovered> {
  const none: Unrecovered = { down: [], isCoordinatorDown: false, groups: [] };
  let left = none;
  const poll: Poll = async () => {
    left = none;
    const result = await perform(context, 'replicas', mayDelete);
    if (result.waits !== undefined) return result.waits;
    left = result;
    const down = leaderless(left);
    return down.length === 0 || { reason: `no leader yet: ${joinNames(down)}`, left: down.length };
  };
  try {
    await context.wait(poll, { timeout: Math.min(settleTimeout, context.timeout) });
  } catch (error) {
    if (!(error instanceof TimedOut) || leaderless(left).length === 0) throw error;
  }
  return left;
}

/** Throws Paused if the survivor reaches a lost node, or has a member that was not named. */
async function perform(
  { engine, member, state, timeout }: Context,
  stage: Stage,
  mayDelete = false,
): Promise<StageResult> {
  const { gone = [] } = engine.plan.options;
  await engine.lock.check();
  const result = await runStage(member.node, gone, stage, {
    mayDelete,
    seconds: timeout,
  });
  const { answering, unnamed } = result;
  if (answering.length > 0)
    throw new Paused(state, `${member.name} still reaches ${answering.join(' and ')}`, {
      hint: 'Stop the broker there, and move its data away.',
    });
  if (unnamed.length > 0) {
    const hint = 'Abort this run, and name every other member.';
    throw new Paused(state, `--gone does not name these members: ${unnamed.join(', ')}`, { hint });
  }
  return result;
}
