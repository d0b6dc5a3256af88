import { getOverview, identityColumns } from '../../api/overview.ts';
import { explainFailedBoot } from '../../checks/facts/failed-boot.ts';
import { isApplicationRunning, readLocalView, viewFrom } from '../../checks/facts/views.ts';
import { readLogTail } from '../../checks/machine/machine-inspection.ts';
import { hasBooted } from '../../cluster/booted.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { asUnknown, CheckFailed, CliError, type ErrorFacts, NotPermitted, Unavailable } from '../../errors.ts';
import { slowBootWarning } from '../../machines/broker/boot-time.ts';
import { type BrokerProbe, brokerUnit, uncleanStop } from '../../machines/broker/broker-service.ts';
import { runAsRoot } from '../../ssh/sudo.ts';
import { commandToType } from '../../text/advice.ts';
import { Paused } from '../engine/engine.ts';
import { jobName, runJob, stopFailedBroker } from '../engine/job.ts';
import { hasReachedPhase } from '../engine/node-facts.ts';
import { checkPeersHealthy, type NodeContext, type Step } from '../engine/node-turn.ts';
import { isRetryableAfterStart } from '../engine/wait-until.ts';
import { ifUnreachable } from '../reach/unreachable.ts';
import { stateProvingBoot } from '../records/journal.ts';
import { startsNewVersion } from '../records/plan.ts';
import { assertNoBacklog } from '../steps/count-backlog.ts';
import { dropDataCopy, findDataCopy, wantsDataCopy } from '../steps/data-copy.ts';
import { noteConsumers, reconnectConsumers } from '../steps/watch-consumers.ts';
import { noteFlows, noteStop } from '../steps/watch-flows.ts';

/** Checks the other members again, then stops the broker through its service. */
export const stop: Step = {
  state: 'stop',
  isDone: (facts) => hasReachedPhase(facts, 'down'),
  perform: async (context) => {
    const { service } = context.member;
    await assertNoBacklog(context);
    // The broker has run on its data since, so a copy from an earlier attempt is stale.
    if (wantsDataCopy(context) && (await service.probe()).service === 'active') await dropDataCopy(context);
    await noteFlows(context.engine, `the stop of ${context.member.name}`);
    await noteConsumers(context, 'stop');
    await runJob(context, 'stop', service.stopArgv, checkPeersHealthy);
    noteStop(context.engine);
  },
};

/** Waits until no process or epmd name is left and the peers see the node as down. Only then may its files change. */
export const proveDown: Step = {
  state: 'prove-down',
  isDone: (facts) => hasReachedPhase(facts, 'starting'),
  perform: async (context) => {
    await context.wait(
      async () => {
        const { answer, probe } = await inspectStop(context);
        const warning = uncleanStop(probe);
        if (answer === true && warning !== undefined) context.warn(warning);
        return answer;
      },
      { every: 1000 },
    );
    // Messages for a deleted queue are dropped until a client declares it again. If this fails, `awaitRejoin` repeats it.
    await reconnectConsumers(context.engine, context.report, true).catch(asUnknown);
  },
};

/** Returns true if the broker is completely down, otherwise the reason. Probe errors propagate. */
export const checkBrokerDown = async (context: NodeContext): Promise<true | string> =>
  (await inspectStop(context)).answer;

async function inspectStop({ member, engine, peers, plan }: NodeContext) {
  // Probe the machine last, because peers may be slow. In a two-node cluster the peer may be down too, which must not
  // block this node.
  const views = peers.length === 0 ? [] : await engine.fromPeers(member, viewFrom).catch(ifUnreachable([]));
  const probe = await member.service.probe(plan.instance);
  return {
    probe,
    answer: judgeStop(
      probe,
      views.some(({ name, running }) => name === member.name && running),
    ),
  };
}

function judgeStop({ service, processes, registered }: BrokerProbe, peersSeeIt: boolean): true | string {
  if (service !== 'inactive' && service !== 'failed' && service !== 'unknown') return `its service is ${service}`;
  if (processes > 0) return `${processes} of its processes ${processes === 1 ? 'is' : 'are'} still running`;
  if (registered) return 'it is still registered with epmd, or epmd hangs';
  return peersSeeIt ? 'its peers still count it as running' : true;
}

/** Starts the broker. On failure, stops the service to end systemd's restart loop and reports the reason from the log. */
export const start: Step = {
  state: 'start',
  isDone: (facts) => hasReachedPhase(facts, 'replaced'),
  perform: async (context) => {
    try {
      await runJob(context, 'start', context.member.service.startArgv);
    } catch (error) {
      if (!(error instanceof CheckFailed)) throw error;
      const failure = await handleFailedStart(context, error);
      if (failure !== undefined) throw failure;
    }
    if (stateProvingBoot(context.engine.plan.options) === 'start') await noteUp(context);
  },
};

/**
 * Waits until the node has ended its boot and answers with the installed version. A rollback is then impossible, so the data
 * copy is dropped.
 */
export const awaitBoot: Step = {
  state: 'await-boot',
  isDone: () => false,
  perform: async (context) => {
    await context.wait(
      withEmptyNodeCheck(context, () => checkBooted(context)),
      { every: 1000, helps: isRetryableAfterStart },
    );
    if ((await noteUp(context)) && wantsDataCopy(context)) await dropDataCopy(context);
    if (context.engine.plan.options.kind === 'upgrade') await unmaskPackageUnit(context);
    const probe = await context.member.service.probe().catch(ifUnreachable(undefined));
    const warning = slowBootWarning(probe?.boot);
    if (warning !== undefined) context.warn(warning);
  },
};

/** The installation masks the package's unit, and only a start of that unit unmasks it. A node may use another unit. */
export async function unmaskPackageUnit({ member, engine, warn }: NodeContext): Promise<void> {
  if (engine.plan.options.packages === 'command' || (await member.service.probe()).unit === brokerUnit) return;
  const argv = ['systemctl', 'unmask', '--runtime', brokerUnit];
  const { code, stderr } = await runAsRoot(member.node.host, argv, { deadline: 60_000 });
  if (code !== 0)
    warn(`${brokerUnit} stays masked until the next reboot, because it could not be unmasked: ${stderr.trim()}`);
}

async function checkBooted(context: NodeContext): Promise<true | string> {
  const { member, engine, peers } = context;
  // A resumed run has no job that would report the end of a container.
  if (engine.plan.options.byEngine && (await member.service.probe()).service !== 'active') {
    const failure = await handleFailedStart(context, new CheckFailed(`the container of ${member.name} has ended`));
    if (failure)
      throw new StoppedAfterStart('await-boot', failure.message, { node: member.name, hint: failure.hint ?? '' });
  }
  const answer = await getOverview(member.node.api, identityColumns).catch(async (error: unknown) => {
    if (error instanceof Unavailable && (await isSeenDrained(member, peers))) return undefined;
    throw error;
  });
  if (answer === undefined)
    return `it has been drained; to revive it: ${commandToType('revive', [], { node: member.name })}`;
  const { node, rabbitmq_version: version } = answer;
  if (node !== member.name) return `${node} answers instead`;
  if (!((await hasBooted(member.node)) ?? (await isApplicationRunning(member)))) return 'it has not finished booting';
  // A node that booted without its data does not count as up: the data copy still allows a rollback.
  if (peers.length > 0 && (await viewFrom(member)).length === 1) return 'it lists no other member';
  if (!engine.spec.upgradesPackages || version === undefined) return true;
  const { rabbitmq } = await member.packages.installed();
  return version === rabbitmq ? true : `it still runs ${version}`;
}

/**
 * Whether a peer sees the node as running and drained. A drained node has no listener, so it appears to be down. A node
 * keeps the mark of its drain until its boot ends.
 */
async function isSeenDrained(member: Member, peers: readonly Member[]): Promise<boolean> {
  const [peer] = peers;
  if (peer === undefined) return false;
  // The caller still reports that the node does not answer.
  const views = (await viewFrom(peer).catch(asUnknown)) ?? [];
  return views.some(({ name, running, drained }) => name === member.name && running && drained === true);
}

/**
 * Records that the node runs the new version. Returns false for a restart, or if an aborted run rolled back to the old
 * version.
 */
async function noteUp({ member, plan, engine }: NodeContext): Promise<boolean> {
  if (!engine.spec.upgradesPackages) return false;
  if (!startsNewVersion(await member.packages.installed(), plan)) return false;
  engine.lock.noteUp(member.name);
  return true;
}

/**
 * Stops the service and returns the error to report. Returns undefined if the broker is up after all, started by a
 * systemd retry or by a process that took over the run while this one was disconnected.
 */
async function handleFailedStart(context: NodeContext, error: CheckFailed): Promise<CheckFailed | undefined> {
  const { member, engine } = context;
  if (await startsAfterReboot(context)) return undefined;
  const log = await readLogTail(member.node);
  await engine.lock.check().catch(ifUnreachable(undefined));
  if ((await member.service.probe()).service === 'active') return undefined;
  await stopFailedBroker({ member, engine });
  const { reason, excerpt } = explainFailedBoot(log);
  const copy = wantsDataCopy(context) ? await findDataCopy(context) : undefined;
  const data = engine.spec.upgradesPackages
    ? ` The new version may have changed its data${copy === undefined ? '' : `; a copy of the old data is in ${copy}`}.`
    : '';
  return new StartFailed(`the broker of ${member.name} failed to start${reason === undefined ? '' : `: ${reason}`}`, {
    node: member.name,
    cause: error,
    excerpt: excerpt.trimStart(),
    hint: `${excerpt}\nIt is stopped now.${data}`.trim(),
  });
}

/** After a reboot, the job's unit is gone and the machine starts the broker automatically. */
async function startsAfterReboot(context: NodeContext): Promise<boolean> {
  const { member, engine } = context;
  if ((await member.launcher.state(jobName(engine, 'start', member.name))).state !== 'absent') return false;
  let service = '';
  const settled = async () => {
    const probe = await member.service.probe();
    service = probe.service;
    return service === 'activating' && !probe.bootLoop
      ? 'its machine was rebooted, and systemd is starting the broker'
      : true;
  };
  await context.wait(settled, { every: 1000, helps: (error) => error instanceof Unavailable });
  return service === 'active';
}

export class StartFailed extends CheckFailed {
  override readonly name = 'CheckFailed';
  /** Lines from the log of that boot. */
  readonly excerpt: string;

  constructor(message: string, facts: ErrorFacts & { readonly excerpt: string }) {
    super(message, facts);
    this.excerpt = facts.excerpt;
  }
}

/** The run has stopped a node again that it had started. */
export class StoppedAfterStart extends Paused {}

/** A member started as a cluster of its own, because its data is lost or on an unmounted disk. */
export class CameBackEmpty extends StoppedAfterStart {}

/** Polling interval in ms. Each poll starts two node tools on a node that may be booting. */
const pollIntervalMs = 10_000;

/** Time in ms that is enough for a slow node to join. */
const joinGraceMs = 60_000;

/**
 * Wraps `ask` for a newly started node: until it returns true, also checks the node's member list. A node with its data
 * lists the other members, running or not. Throws CameBackEmpty if it keeps listing only itself: waiting does not help,
 * and clients would use an empty broker meanwhile.
 */
export function withEmptyNodeCheck(
  context: NodeContext,
  ask: () => Promise<true | string>,
): () => Promise<true | string> {
  const { clock } = context.engine;
  let lookedAt = clock.now();
  let aloneSince: number | undefined;
  const look = async () => {
    const now = clock.now();
    if (now - lookedAt < pollIntervalMs) return;
    lookedAt = now;
    aloneSince = (await isAlone(context)) ? (aloneSince ?? now) : undefined;
    if (aloneSince !== undefined && now - aloneSince >= joinGraceMs) throw await stopEmptyNode(context);
  };
  return async () => {
    try {
      const answer = await ask();
      if (answer !== true) await look();
      return answer;
    } catch (error) {
      // An empty node has lost its users too. A node that does not answer at all is not up yet.
      if (error instanceof NotPermitted) await look();
      throw error;
    }
  };
}

/** Whether the node lists only itself. False until RabbitMQ runs, because peer discovery may join it during the boot. */
async function isAlone({ engine, member }: NodeContext): Promise<boolean> {
  if (engine.members.length === 1) return false;
  try {
    return (await isApplicationRunning(member)) && (await readLocalView(member)).members.join() === member.name;
  } catch (error) {
    if (error instanceof CliError) return false;
    throw error;
  }
}

async function stopEmptyNode({ engine, member }: NodeContext): Promise<CameBackEmpty> {
  const { name: node } = member;
  await engine.lock.check();
  await stopFailedBroker({ member, engine });
  return new CameBackEmpty('await-boot', `${node} came back without its data: it started, but lists no other member`, {
    node,
    hint: `It was stopped again so that no client uses an empty broker. Check that its data disk is mounted. Once the data is back, resume the run.\nIf the data is lost, the other nodes still have their replicas. Abort the run, then: ${commandToType('remove-node', [node])}\nand after that: ${commandToType('add-node', [node])}`,
  });
}
