import { viewFrom, viewWithPartitions } from '../../checks/facts/views.ts';
import { stopChecks, unknownMembersWarning } from '../../checks/preflight/stop-and-start.ts';
import { notChecked, type Verdict } from '../../checks/preflight/verdict.ts';
import { majorityOf } from '../../checks/survey/queue-copies.ts';
import type { StopRecord } from '../../checks/survey/stopped-machine.ts';
import type { MemberSurvey, Survey } from '../../checks/survey/survey.ts';
import { thisOwner } from '../../cluster/stored-runs/lock-record.ts';
import { asUnknown } from '../../errors.ts';
import {
  checkBrokerDown,
  isDown,
  isKnownDown,
  uncleanStop,
  unverifiedMessage,
} from '../../machines/broker/broker-service.ts';
import { type Engine, Paused, runClusterState } from '../../runs/engine/engine.ts';
import { runJob } from '../../runs/engine/job.ts';
import { type NodeContext, nodeConditions, type Turn, turnRunner } from '../../runs/engine/node-turn.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { withTimeLimit } from '../../runs/engine/wait-until.ts';
import { makePlan } from '../../runs/planning/preflight.ts';
import type { NodePlan } from '../../runs/records/plan.ts';
import { release } from '../../runs/steps/after-nodes.ts';
import { saveInitialDefinitions } from '../../runs/steps/before-nodes.ts';
import { assertNoBacklog } from '../../runs/steps/count-backlog.ts';
import { commandToType } from '../../text/advice.ts';
import { stopEnd, stopRollback, stopStatus } from './rollback.ts';
import { writeStopRecord } from './stop-record.ts';

/** A node's progress in stop-cluster. It comes from its machine, because the other nodes may be down. */
export interface StopFacts {
  readonly down: boolean;
}

/** The steps for each node of stop-cluster. */
const stopTurn: Turn<StopFacts> = {
  steps: [
    { state: 'gate', isDone: ({ down }) => down, perform: gate },
    { state: 'stop', isDone: ({ down }) => down, perform: stop },
    {
      state: 'prove-down',
      isDone: () => false,
      perform: (context) => context.wait(() => checkNodeDown(context), { every: 1000 }),
    },
  ],
  look: async ({ member }) => ({ down: isKnownDown(await member.service.probe()) }),
  isBegun: ({ down }) => down,
  touchesIn: 'stop',
  stopped: async ({ context }) => nodeConditions[context.state],
};

/** Checks the lock, if still held, and waits until there is no partition: each side would have its own last node to stop. */
async function gate(context: NodeContext): Promise<void> {
  await context.engine.lock.check();
  await context.wait(() => checkNoPartition(context));
}

async function checkNoPartition({ engine }: NodeContext): Promise<true | string> {
  const seenAsDown = new Map<string, readonly string[]>();
  for (const member of engine.members) {
    const views = await viewWithPartitions(member).catch(asUnknown);
    if (views !== undefined)
      seenAsDown.set(
        member.name,
        views.flatMap(({ name, running }) => (running ? [] : [name])),
      );
    const partitioned = views?.find(({ partitions }) => partitions?.length);
    if (partitioned?.partitions !== undefined)
      return `${member.name} sees a partition between ${partitioned.name} and ${partitioned.partitions.join(', ')}`;
  }
  // The list of partitions is a statistic, which may be old. `running` is current.
  for (const [name, down] of seenAsDown) {
    const apart = down.find((other) => seenAsDown.has(other));
    if (apart !== undefined) return `${name} does not see ${apart}, although both answer: the cluster is partitioned`;
  }
  return true;
}

/**
 * Stops the service, so the broker closes its connections and files. Releases the lock before the cluster loses its
 * majority.
 */
async function stop(context: NodeContext): Promise<void> {
  const { member, engine } = context;
  const probes = await Promise.all(engine.members.map((peer) => peer.service.probe()));
  const running = engine.members.filter((_, index) => probes[index] && !isDown(probes[index]));
  // A pause before the first stop harms nobody, and with pause_minority one stop can end two nodes.
  await assertNoBacklog(context, { members: running });
  if (running.length - 1 < majorityOf(engine.members.length)) await engine.lock.release();
  await runJob(context, 'stop', member.service.stopArgv);
}

/** Returns true if the machine and all running peers see the node as down, otherwise the reason. */
async function checkNodeDown({ member, engine, warn }: NodeContext): Promise<true | string> {
  const probe = await member.service.probe();
  const status = checkBrokerDown(probe);
  if (status !== true) return status;
  for (const peer of engine.members.filter((other) => other !== member)) {
    const views = await viewFrom(peer).catch(asUnknown);
    if (views?.some(({ name, running }) => name === member.name && running))
      return `${peer.name} still sees it running`;
  }
  const warning = uncleanStop(probe);
  if (warning !== undefined) warn(warning);
  return true;
}

/** Stops all nodes one at a time and records the order on each machine. */
export const stopCluster: Procedure = {
  plan: async (cluster, { members, membersUnknown }, options) => {
    let surveyed: Survey | undefined;
    const standing = (member: MemberSurvey, _: unknown, survey: Survey) => {
      surveyed = survey;
      return member.probe !== undefined && isKnownDown(member.probe) ? 'done' : 'to-do';
    };
    // A cluster in trouble must still be able to stop.
    const unrecorded = 'the state of the cluster could not be recorded, so start-cluster cannot compare it';
    const { plan, verdicts } = await makePlan(cluster, members, options, {
      checks: stopChecks,
      standing,
      withoutBaseline: [{ check: 'baseline', ...notChecked(unrecorded) }],
    });
    const nodes = plan.nodes.map((node) => ({ ...node, from: node.standing === 'done' ? '' : node.from }));
    const nothingToDo = nodes.every((node) => node.standing === 'done');
    // RAM nodes have no data to boot from: they stop first and start last.
    const rank = ({ name, standing }: NodePlan) => (standing === 'done' ? 0 : isRamNode(name, surveyed) ? 1 : 2);
    const ordered = nodes.toSorted((one, other) => rank(one) - rank(other));
    const details = nothingToDo
      ? []
      : [`Down afterwards: ${plan.members.join(', ')}. No queue is available until the cluster starts.`];
    const doubts = (surveyed?.members ?? []).flatMap(({ name, probe }) =>
      probe?.unverified ? [unverifiedBlocker(name, options.commands?.where)] : [],
    );
    const warnings = membersUnknown ? [unknownMembersWarning('stopped')] : [];
    return {
      plan: { ...plan, nodes: ordered, details, ...(membersUnknown && { membersUnknown }) },
      verdicts: nothingToDo ? warnings : [...doubts, ...verdicts, ...warnings],
    };
  },
  // Someone may have started a stopped node while the run was paused.
  inOrder: async ({ plan, members }, progress) => {
    for (const { name, service } of members) {
      const probe = progress.get(name) === 'done' ? await service.probe().catch(asUnknown) : undefined;
      if (probe !== undefined && !isDown(probe)) progress.set(name, 'to-do');
    }
    return plan.nodes;
  },
  before: async (engine) => {
    // A partly stopped cluster gives an incomplete export.
    if (engine.plan.nodes.every(({ standing }) => standing === 'to-do')) await saveInitialDefinitions(engine);
    await runClusterState(engine, 'remember', () => writeStopRecords(engine, false));
  },
  takeTurn: turnRunner(stopTurn),
  after: async (engine) => {
    await runClusterState(engine, 'verify', async () => {
      await assertAllDown(engine);
      await writeStopRecords(engine, true);
    });
    await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine)));
  },
  nodeStatus: stopStatus,
  planRollback: stopRollback,
  // Last down, first up.
  rollsBackInReverse: true,
  stateAfterAbort: stopEnd,
};

function unverifiedBlocker(name: string, where: string | undefined): Verdict {
  const advice = `To stop it anyway: ${commandToType('stop-node', [name], { 'stop-command': 'COMMAND', 'commands-on': where })}`;
  return { check: 'down', level: 'blocker', node: name, problem: unverifiedMessage, separator: '. ', advice };
}

export const isRamNode = (name: string, survey: Survey | undefined): boolean =>
  survey?.members.some(({ view = [] }) => view.some((node) => node.name === name && node.type === 'ram')) === true;

/** Writes the stop record to every machine, so that the cluster can be started from anywhere. */
export async function writeStopRecords({ plan, run, members, clock }: Engine, done: boolean): Promise<void> {
  const { user, host } = thisOwner();
  const { baseline } = plan;
  const record: StopRecord = {
    version: 1,
    run,
    cluster: plan.cluster,
    by: `${user} on ${host}`,
    begun: new Date(clock.now()).toISOString(),
    order: plan.nodes.map(({ name }) => name),
    done,
    ...(baseline !== undefined && { baseline }),
    ...(plan.options.kind === 'upgrade-all-at-once' && { upgrade: true }),
  };
  await Promise.all(members.map((member) => writeStopRecord(member, record)));
}

/** Throws Paused if a node was started in the meantime. */
async function assertAllDown({ members }: Engine): Promise<void> {
  for (const member of members) {
    const status = checkBrokerDown(await member.service.probe());
    if (status !== true) throw new Paused('verify', `${member.name} is not down: ${status}`, { node: member.name });
  }
}
