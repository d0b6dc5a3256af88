import { stopwatch, systemClock } from '../../async/clock.ts';
import { explainFailedBoot } from '../../checks/facts/failed-boot.ts';
import { isApplicationRunning } from '../../checks/facts/views.ts';
import { joinNames, messageOf, queueName } from '../../checks/finding.ts';
import { listRepairable } from '../../checks/inventory/ask-node.ts';
import { groupsThatNeed, groupTitle } from '../../checks/inventory/raft-groups.ts';
import { readLogTail } from '../../checks/machine/machine-inspection.ts';
import { deletedMetadata } from '../../checks/machine/metadata-files.ts';
import { brokerFindings } from '../../checks/preflight/reach.ts';
import { type CriticalQueue, quorumCritical, quorumCriticalByTool } from '../../checks/queue-health/quorum.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import { mayStartDuringRun } from '../../cluster/stored-runs/lock-record.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { ToolCannotConnect } from '../../cluster/tool-connection.ts';
import { diagnoseNode } from '../../diagnosis/diagnose-node.ts';
import { concernsCluster, explanation, type Incident } from '../../diagnosis/incident.ts';
import { asUnknown, CheckFailed, Interrupted, NotPermitted, TimedOut, Unavailable } from '../../errors.ts';
import type { Result } from '../../format/result.ts';
import { slowBootWarning } from '../../machines/broker/boot-time.ts';
import {
  type BrokerProbe,
  isDown,
  isKnownDown,
  uncleanStop,
  unverifiedMessage,
} from '../../machines/broker/broker-service.ts';
import type { brokerState } from '../../output/answers/operations.ts';
import { asReport, reportResult } from '../../output/report.ts';
import type { commands, keepConnections } from '../../run-options/shared.ts';
import { readLockIfUp } from '../../runs/lock/read-lock.ts';
import { lockedBy } from '../../runs/lock/run-lock.ts';
import { type FlagsFor, runOptionsOf } from '../../runs/options/operation-flags.ts';
import { chooseEngine } from '../../runs/reach/by-engine.ts';
import { openOutsiders } from '../../runs/reach/open-members.ts';
import { fullName } from '../../runs/reach/open-run-nodes.ts';
import { reachThroughAnyMember } from '../../runs/reach/reach-cluster.ts';
import { openRunsOf, stateDirectory } from '../../runs/records/journal.ts';
import { commandToType } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { announceConsumers } from './cancelled-consumers.ts';
import { assertNoBacklog, assertStopIsSafe } from './stop-checks.ts';

/** The input of the `start-node` and `stop-node` commands. */
export interface BrokerCommandInput {
  readonly cluster: Cluster;
  readonly args: { readonly node: string };
  readonly flags: FlagsFor<{ commands: typeof commands; keepConnections: typeof keepConnections }> & {
    readonly wait: number;
    readonly 'dry-run'?: boolean;
    readonly 'allow-unavailable-queues'?: boolean;
  };
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly signal: AbortSignal;
  readonly outputFormat: 'text' | 'json' | 'erlang';
  note(line: string): void;
  confirm(question: string): Promise<boolean>;
}

/** Starts the broker of one node, a member or not. Throws CheckFailed with the end of its log when it does not come up. */
export async function startNode(input: BrokerCommandInput): Promise<Result> {
  const { member, probe } = await findBroker(input, 'start');
  // systemd may be starting the broker itself, as after a crash. Its start command then waits for that boot.
  const isStarting = probe.service === 'activating' && input.flags['start-command'] === undefined;
  // A broker with a start command of its own may be out of sight, so its machine is no evidence before the start.
  const incident =
    isDown(probe) && input.flags['start-command'] !== undefined
      ? undefined
      : await diagnoseNode(input.cluster, member.name);
  if (incident?.forbidsStart) throw incidentError(incident);
  if (incident !== undefined && concernsCluster(incident)) noteIncident(input, incident);
  if (!isDown(probe) && !isStarting) {
    if (await isApplicationRunning(member)) return brokerResult(input, member, probe, 'runs', 'already running');
    throw new CheckFailed(
      `the runtime of ${member.name} is running, but the RabbitMQ application is stopped or starting`,
      {
        node: member.name,
        hint:
          incident?.cause === 'application-stopped'
            ? incident.advice
            : `Do not start the application before you know why: ${commandToType('doctor', [member.name])}`,
      },
    );
  }
  try {
    await runBrokerJob(input, member, 'start', member.service.startArgv);
  } catch (error) {
    if (!(error instanceof CheckFailed || error instanceof TimedOut)) throw error;
    const found = await diagnoseNode(input.cluster, member.name);
    if (found !== undefined && concernsCluster(found)) throw incidentError(found, error);
    if (error instanceof TimedOut) throw error;
    const log = await readLogTail(member.node);
    const { reason, excerpt } = explainFailedBoot(log);
    throw new CheckFailed(`the broker of ${member.name} failed to start${reason === undefined ? '' : `: ${reason}`}`, {
      node: member.name,
      cause: error,
      hint: [error.hint, excerpt].filter(Boolean).join('\n'),
    });
  }
  const now = await member.service.probe();
  const warning = slowBootWarning(now.boot);
  if (warning !== undefined) input.note(`warning: ${member.name}: ${warning}`);
  return brokerResult(input, member, now, 'runs', 'started');
}

/** Keeps the exit code of a start that has failed or still runs. */
function incidentError(incident: Incident, cause?: CheckFailed | TimedOut): CheckFailed | TimedOut {
  const { node, problem } = incident;
  const facts = { node, hint: explanation(incident), cause };
  return cause instanceof TimedOut
    ? new TimedOut(`${node} ${problem}. Its start continues in the background`, facts)
    : new CheckFailed(`${node} ${problem}`, facts);
}

function noteIncident({ note }: BrokerCommandInput, incident: Incident): void {
  for (const line of `warning: ${incident.node} ${incident.problem}\n${explanation(incident)}`.split('\n')) note(line);
}

/** Stops the broker of one node, member or not. Other brokers on its machine keep running. */
export async function stopNode(input: BrokerCommandInput): Promise<Result> {
  const { member, probe } = await findBroker(input, 'stop');
  if (isKnownDown(probe)) return brokerResult(input, member, probe, 'stopped', 'already stopped');
  if (probe.unverified) input.note(`${member.name}: ${unverifiedMessage}`);
  if (probe.metadataFiles === 'deleted') {
    const { problem, advice } = deletedMetadata(member.name);
    throw new CheckFailed(`${member.name} ${problem}`, { node: member.name, hint: advice });
  }
  const checksQuorum = !probe.unverified && input.flags['allow-unavailable-queues'] !== true;
  if (checksQuorum) await assertNotQuorumCritical(member, probe);
  await assertStopIsSafe(input, member, probe);
  const reconnectConsumers = await announceConsumers(input, member.name);
  if (input.flags['dry-run']) return brokerResult(input, member, probe, 'runs', 'can be stopped');
  const sinceCheck = stopwatch();
  if (!(await input.confirm(`Stop ${member.name}, ${runnerOf(probe)} on ${machineOf(member, probe)}?`))) {
    throw new Interrupted('not confirmed: nothing was stopped');
  }
  // The question may have been open for a long time.
  if (sinceCheck() > 1000) {
    await assertNoBacklog(input, member, probe);
    if (checksQuorum) await assertNotQuorumCritical(member, probe);
  }
  await runBrokerJob(input, member, 'stop', member.service.stopArgv);
  const now = await member.service.probe();
  if (now.processes > 0)
    throw new CheckFailed(`${member.name} is running again`, {
      node: member.name,
      hint: 'Something on its machine restarted it.',
    });
  const warning = uncleanStop(now);
  if (warning !== undefined) input.note(`warning: ${member.name}: ${warning}`);
  await reconnectConsumers();
  return brokerResult(input, member, { ...probe, ...now }, 'stopped', 'stopped');
}

/**
 * Finds the broker on its machine. Throws Locked if a run holds the cluster lock and does not allow this action, and
 * CheckFailed if the process cannot be identified.
 */
async function findBroker(
  { cluster, args, flags, env, note }: BrokerCommandInput,
  action: 'start' | 'stop',
): Promise<{ member: Member; probe: BrokerProbe }> {
  const name = fullName(
    args.node,
    cluster.nodes.map((node: Node) => node.name),
  );
  const command = flags[`${action}-command`];
  const where = flags['commands-on'] ?? 'node';
  // A restart needs three commands. Only the given one runs here.
  const unused = { 'start-command': [], 'stop-command': [], 'version-command': [] };
  const typed = command && { ...unused, [`${action}-command`]: command, 'commands-on': where };
  const given = runOptionsOf('restart-node', { ...typed }, [name]);
  const options = await chooseEngine(cluster, given, await cluster.named([name]));
  const [member] = await openOutsiders(cluster, [name], options);
  if (member === undefined) throw new CheckFailed(`${name} was not found`);
  await reachThroughAnyMember(cluster, () => openRunsOf(stateDirectory(env), cluster));
  // A stopped cluster or an unclustered node shows no lock.
  const held = await readLockIfUp(cluster).then(
    (seen) => seen.held,
    (error: unknown) => {
      if (error instanceof Unavailable) return undefined;
      if (!(error instanceof NotPermitted)) throw error;
      note(`Could not check whether an operation is running on the cluster: ${error.message}`);
      return undefined;
    },
  );
  // Only a restart ends a partition without a majority, and the run waits for that.
  const helpsRun = async () => action === 'start' || (await diagnoseNode(cluster, name))?.cause === 'partitioned';
  if (held !== undefined && !(mayStartDuringRun(held, name) && (await helpsRun()))) throw lockedBy(held);
  const probe = await member.service.probe();
  const hint = `Specify the command that ${action}s it: ${action === 'start' ? commandToType('start-node', [name], { 'start-command': 'COMMAND' }) : commandToType('stop-node', [name], { 'stop-command': 'COMMAND' })}`;
  const { name: machine, container } = member.node.host;
  const blocker = brokerFindings({ name, machine, container, probe, action }, options, hint).find(
    ({ level }) => level === 'blocker',
  );
  if (blocker === undefined) return { member, probe };
  const incident = probe.service === 'unknown' ? await diagnoseNode(cluster, name) : undefined;
  if (incident?.cause === 'renamed') throw incidentError(incident);
  throw new CheckFailed(`${name}: ${messageOf(blocker).trim()}`, { node: name });
}

/** Throws if stopping the node would break a majority. Skipped if RabbitMQ is not running there. */
async function assertNotQuorumCritical(member: Member, probe: BrokerProbe): Promise<void> {
  const reported = await criticalQueuesOf(member, probe);
  if (reported.length === 0) return;
  // RabbitMQ also names the queues whose replica on this very node is dead. The stop takes nothing from them.
  const differences = (await listRepairable(member.node).catch(asUnknown)) ?? [];
  const dead = new Set(differences.filter(({ kind, isEmpty }) => kind === 'dead' && !isEmpty).map(objectKey));
  const critical = reported.filter((one) => !dead.has(objectKey(one)));
  if (critical.length === 0) return;
  const names = joinNames(critical.map(({ vhost, name }) => queueName(vhost, name)));
  throw new CheckFailed(`these queues would be unavailable without ${member.name}: ${names}`, {
    node: member.name,
    hint: `Wait until their other replicas are back, or stop it anyway: ${commandToType('stop-node', [member.name], { 'allow-unavailable-queues': true })}`,
  });
}

/** A broker that refuses the node tool may still serve its queues. */
async function criticalQueuesOf(member: Member, probe: BrokerProbe): Promise<readonly CriticalQueue[]> {
  try {
    if (!(await isApplicationRunning(member, probe))) return [];
    const [queues, groups] = await Promise.all([quorumCriticalByTool(member), groupsThatNeed(member.node)]);
    return [...queues, ...groups.map(({ name }) => ({ name: groupTitle(name), vhost: '', type: 'process' }))];
  } catch (error) {
    if (!(error instanceof ToolCannotConnect)) throw error;
    const critical = await quorumCritical(member).catch(asUnknown);
    if (critical !== undefined) return critical;
    throw new CheckFailed(`neither the node tool nor HTTP says which queues need ${member.name}`, {
      node: member.name,
      cause: error,
      hint: `${error.hint}\nOr stop it anyway: ${commandToType('stop-node', [member.name], { 'allow-unavailable-queues': true })}`,
    });
  }
}

/** Runs the start or stop job. Unless it is a custom command, it continues on the machine after this process exits. */
async function runBrokerJob(
  { flags, signal, note }: BrokerCommandInput,
  member: Member,
  action: 'start' | 'stop',
  argv: readonly string[],
): Promise<void> {
  const { launcher, name } = member;
  const isCustomCommand = flags[`${action}-command`] !== undefined;
  const unit = `rabbitctl-${action}-node-${name.replace(/[^A-Za-z0-9.-]/g, '_')}`;
  const deadline = systemClock.now() + flags.wait * 1000;
  if ((await launcher.state(unit)).state !== 'running') {
    await launcher.clear(unit);
    await launcher.begin(unit, argv);
  }
  note(`${name} is being ${action === 'start' ? 'started' : 'stopped'}`);
  let now = await launcher.state(unit);
  const isReached = action === 'start' ? startWatcher(member) : async () => isDown(await member.service.probe());
  // The operator's command may return early, as `rabbitmq-server -detached` does.
  while (now.state === 'running' || (isCustomCommand && now.code === 0 && !(await isReached()))) {
    if (systemClock.now() > deadline) {
      throw new TimedOut(`${name} is still being ${action === 'start' ? 'started' : 'stopped'} after ${flags.wait} s`, {
        node: name,
        hint:
          isCustomCommand && now.state === 'running'
            ? `The --${action}-command has not returned. It must not stay in the foreground.`
            : `This continues in the background.${action === 'start' ? ` It may be waiting for other members: ${commandToType('start-cluster')}` : ''}`,
      });
    }
    await systemClock.sleep(500, signal).catch((error: unknown) => {
      throw signal.aborted
        ? new Interrupted(`interrupted: the ${action} of ${name} continues in the background`, { cause: error })
        : error;
    });
    now = await launcher.state(unit);
  }
  const hint = now.code === 0 ? '' : await launcher.output(unit);
  await launcher.clear(unit);
  if (now.code !== 0)
    throw new CheckFailed(`${name} could not be ${action === 'start' ? 'started' : 'stopped'}`, { node: name, hint });
}

/** How long a machine may show no broker after the start command has returned, in ms. */
const longestAbsence = 30_000;

/** Returns a check of whether RabbitMQ is up. The check throws CheckFailed when the broker's process stays absent. */
function startWatcher(member: Member): () => Promise<boolean> {
  let absentSince: number | undefined;
  return async () => {
    if (!isDown(await member.service.probe())) {
      absentSince = undefined;
      // A broker that boots may not accept the node tool yet.
      return isApplicationRunning(member).catch((error: unknown) => {
        if (error instanceof ToolCannotConnect) return false;
        throw error;
      });
    }
    absentSince ??= systemClock.now();
    if (systemClock.now() - absentSince < longestAbsence) return false;
    throw new CheckFailed(`${member.name} could not be started`, {
      node: member.name,
      hint: 'The --start-command succeeded, but no broker with this name is running.',
    });
  };
}

const machineOf = ({ node: { host } }: Member, { runner, unit }: BrokerProbe): string =>
  ((runner === 'container' && unit && host.container?.machine) || host).name;

const runnerOf = ({ unit }: BrokerProbe): string => unit ?? 'which is not run by systemd,';

function brokerResult(
  { outputFormat }: BrokerCommandInput,
  { name }: Member,
  probe: BrokerProbe,
  state: 'runs' | 'stopped',
  message: string,
): Result {
  const { unit, runner } = probe;
  if (outputFormat === 'json')
    return reportResult<typeof brokerState>(asReport({ version: 1, node: name, state, runner, unit }));
  return textResult(`${name}: ${message}${unit === undefined ? '' : ` (${unit})`}\n`);
}

const textResult = (line: string): Result => ({
  kind: 'passed',
  start: async (sink) => {
    await sink('stdout', Buffer.from(line));
    return 0;
  },
});
