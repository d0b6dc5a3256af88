// Notes the steady flows before a run disturbs the clients, and waits for them afterwards. All times are in ms.

import type { Refusal } from '../../checks/applications/refusal.ts';
import {
  followFlow,
  isMoving,
  judgeFlows,
  keyOf,
  listPluginClients,
  type Measurement,
  mayBelongTo,
  measureFlows,
  steadyFlows,
  type WatchedFlow,
  workerKeys,
} from '../../checks/applications/steady-flows.ts';
import { readClusterFlow, readSampleInterval, type Window } from '../../checks/facts/flows.ts';
import { joinNames, queueName } from '../../checks/finding.ts';
import { CheckFailed, CliError, Interrupted } from '../../errors.ts';
import { clockTime, duration } from '../../format/time-text.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { andMore } from '../../text/first-few.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { wasNamed } from '../engine/consent.ts';
import { type Engine, Paused, runClusterState } from '../engine/engine.ts';
import { flowTitle, lastMessageText } from '../progress/outage-text.ts';
import { silencesOf } from '../records/outages.ts';
import { type FlowNotes, loadFlowNotes, saveFlowNotes } from './application-notes.ts';

/** A node samples its counters once in each interval. A busy one is late. */
const lagOf = (interval: number): number => interval + 5000;

/**
 * Notes the steady flows just before a step disturbs them, in `vhost` or everywhere. `step` completes "before …".
 * `version` serves the clients afterwards. Throws Paused if an earlier step has silenced a flow.
 */
export async function noteFlows(
  engine: Engine,
  step: string,
  vhost?: string,
  version = engine.plan.options.target,
): Promise<void> {
  if (!watchesFlows(engine)) return;
  // The step's own first attempt may have silenced a flow, so its notes stay.
  const { clock } = engine;
  const { open, lookedAt } = loadFlowNotes(engine) ?? noFlows;
  const isRepeated = open?.step === step;
  if (open ? !isRepeated : lookedAt < clock.now() - 10_000) await watchFlows(engine);
  const earlier = isRepeated ? { notedAt: open.notedAt, beganAt: open.beganAt } : undefined;
  if (earlier !== undefined && earlier.notedAt > clock.now() - 60_000)
    return saveFlowNotes(engine, { ...(loadFlowNotes(engine) ?? noFlows), open: { step, vhost, ...earlier } });
  const measure = () => {
    const stored = loadFlowNotes(engine) ?? noFlows;
    return withSteadyFlows(engine, stored, version).catch((error: unknown) => ({
      ...stored,
      unknown: `whether messages flow as before: ${reasonOf(error)}`,
    }));
  };
  let notes = await measure();
  if (!isRepeated && (await awaitNextSamples(engine, notes, vhost))) {
    await watchFlows(engine);
    notes = await measure();
  }
  saveFlowNotes(engine, { ...notes, open: { step, vhost, beganAt: clock.now(), ...earlier, notedAt: clock.now() } });
}

/**
 * After a step, nothing can tell a flow that had just ended from one that the step has silenced. So this waits while a
 * fast flow is missing from the newest samples. Returns true if one has stopped.
 */
async function awaitNextSamples(engine: Engine, notes: FlowNotes, vhost: string | undefined): Promise<boolean> {
  const { clock, signal, stopwatch } = engine;
  const lag = lagOf(notes.interval);
  let missing = notes.flows.filter(
    (flow) =>
      flow.status === undefined &&
      (vhost ?? flow.vhost) === flow.vhost &&
      flow.pace <= 3000 &&
      flow.lastAt < notes.lookedAt - notes.interval + 2000,
  );
  try {
    while (missing.length > 0) {
      await stopwatch.waiting(() => clock.sleep(2000, signal));
      const { notes: followed, now } = await follow(engine, { ...notes, flows: missing });
      missing = missing.filter((flow, at) => flow.lastAt + 2000 > (followed.flows[at]?.lastAt ?? 0));
      if (missing.length > 0 && !missing.some((flow) => isMoving(flow, now, lag))) return true;
    }
  } catch (error) {
    // The judgement after the step reports a cluster that does not answer.
    reasonOf(error);
  }
  return false;
}

export const watchesFlows = ({ spec }: Engine): boolean => spec.overrides['silent-clients'] !== undefined;

const noFlows: FlowNotes = { flows: [], interval: 5000, lookedAt: 0, stoppedAt: 0, judgedAt: 0 };

/** Records that the step has done its harm: its node is down. Without that, a flow must show after the whole step. */
export function noteStop(engine: Engine): void {
  const notes = watchesFlows(engine) ? loadFlowNotes(engine) : undefined;
  if (notes?.open) saveFlowNotes(engine, { ...notes, open: { ...notes.open, stoppedAt: engine.clock.now() } });
}

/** Records that the consumers of these queues are gone, for a pause that comes before the flows are judged. */
export function noteLostConsumers(engine: Engine, lost: readonly { vhost: string; queue: string }[]): void {
  const notes = watchesFlows(engine) ? loadFlowNotes(engine) : undefined;
  if (notes === undefined) return;
  const keys = new Set(lost.map(({ vhost, queue }) => keyOf({ vhost, queue, direction: 'consume' })));
  const isLost = (flow: WatchedFlow) => flow.status === undefined && keys.has(keyOf(flow));
  const flows = notes.flows.map((flow): WatchedFlow => (isLost(flow) ? { ...flow, status: 'silent' } : flow));
  saveFlowNotes(engine, { ...notes, flows });
}

function reasonOf(error: unknown): string {
  if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
  return error.message;
}

async function withSteadyFlows(engine: Engine, stored: FlowNotes, version: string | undefined): Promise<FlowNotes> {
  const { clock, cluster, plan } = engine;
  if ((await readClusterFlow(cluster.api, { seconds: 120, step: 5 })).count === 0) return stored;
  const interval = await readSampleInterval(cluster.api);
  if (interval > 90_000)
    throw new CheckFailed(
      `the nodes sample their counters only every ${duration(interval / 1000)}. See management.sample_retention_policies.basic`,
    );
  const window = { seconds: 600, step: Math.max(20, interval / 1000 + 10) };
  const history = await measureFlows(cluster.api, window, () => clock.now());
  const known = new Set(stored.flows.filter(isWatched).map(keyOf));
  const steady = steadyFlows(history).filter((flow) => !known.has(keyOf(flow)));
  if (steady.length === 0) return stored;
  const changesBroker = (version ?? plan.options.partOf ?? plan.options.hookSwitch) !== undefined;
  const losesStomp = version !== undefined && !hasFeature(version, 'channels_of_stomp');
  const plugins = changesBroker ? await listPluginClients(cluster.api, history, losesStomp) : [];
  const uncounted = steady.filter((flow) => mayBelongTo(plugins, flow));
  const { notes, now } = await follow(engine, { ...stored, interval }, steady.length);
  const lag = lagOf(interval);
  // What moved during the step before may have been the run's own work.
  const added = steady
    .filter((flow) => !mayBelongTo(plugins, flow))
    .map((flow) => ({ ...followFlow({ ...flow, lastAt: 0 }, now, lag), silentMs: 0, backAt: undefined }))
    .filter((flow) => isMoving(flow, now, lag) && flow.lastAt > stored.stoppedAt + lag);
  const vhosts = joinNames([...new Set(uncounted.map(({ vhost }) => vhost))]);
  const unknown = `some flows of messages in ${vhosts}, because later versions do not count those of ${losesStomp ? 'STOMP, ' : ''}MQTT and AMQP 1.0`;
  return { ...notes, flows: [...notes.flows, ...added], ...(uncounted.length > 0 && { unknown }) };
}

const isWatched = ({ status }: WatchedFlow): boolean => status !== 'ended';

/** True if the flow outlived the last step, and stopped while the run left it alone. */
function hasEndedByItself(flow: WatchedFlow, { judgedAt, interval }: FlowNotes, now: Measurement): boolean {
  const lag = lagOf(interval);
  // A client that has just come back may only have emptied its buffer.
  const outlived = flow.lastAt > judgedAt + (flow.silentMs > 0 ? lag : 0);
  // A client that exits takes the samples of its user along, and the broker forgets old ones.
  const isUntraceable = (flow.user !== undefined && !now.flows.has(keyOf(flow))) || now.until - judgedAt > 600_000;
  return flow.status === undefined && (outlived || isUntraceable) && !isMoving(flow, now, lag);
}

/** Measures the time since the last look. Throws CheckFailed without rates, and API errors. */
async function follow({ cluster, clock }: Engine, notes: FlowNotes, more = 0) {
  const lag = lagOf(notes.interval);
  const unseen = notes.flows.some(isWatched) ? clock.now() - notes.lookedAt : 0;
  const seconds = Math.min(3000, Math.max(unseen + lag, lag + 20_000) / 1000);
  // The broker's work grows with the number of samples.
  const samples = notes.flows.length + more > 500 ? 6 : 20;
  const window: Window = { seconds, step: Math.max(2, Math.ceil(seconds / samples)) };
  await readClusterFlow(cluster.api, { seconds: 5, step: 5 });
  const now = await measureFlows(cluster.api, window, () => clock.now());
  const flows = notes.flows.map((flow) => (isWatched(flow) ? followFlow(flow, now, lag, notes.lookedAt) : flow));
  return { notes: { ...notes, flows, lookedAt: now.until }, now };
}

/**
 * Waits until the noted flows move again. Throws Paused if one stays silent, unless the operator has accepted that, or
 * its cause: lost consumers, or the `refused` clients.
 */
export async function watchFlows(
  engine: Engine,
  stepEnded = engine.clock.now(),
  refused: readonly Refusal[] = [],
): Promise<void> {
  const { clock, signal, stopwatch, plan } = engine;
  const stored = loadFlowNotes(engine);
  if (stored === undefined) return;
  const open = stored.open && { stoppedAt: stepEnded, ...stored.open };
  const judged = () => open && { open: undefined, stoppedAt: open.stoppedAt, judgedAt: clock.now() };
  if (!stored.flows.some(isWatched)) return saveFlowNotes(engine, { ...stored, ...judged() });
  const accepts = plan.options.overrides.includes('silent-clients');
  const returned = new Set<string>();
  let seen = await look(engine, { ...stored, open }, returned);
  const step = open?.step ?? 'the last step';
  const findingOf = (flow: WatchedFlow) =>
    `${flowTitle(flow)} ${seen.failure === undefined ? 'has stopped' : 'cannot be measured'} after ${step}`;
  const awaited = () => {
    const hasCause = acceptedCauses(engine, step, refused, seen);
    // Consent to a flow that could not be measured does not cover its silence.
    const isAccepted = (flow: WatchedFlow) =>
      flow.status === 'accepted'
        ? accepts || !flow.isUnmeasured || seen.failure !== undefined
        : flow.status === 'silent' && (accepts || wasNamed(plan.accepted, findingOf(flow)));
    return seen.silent.filter((flow) => !isAccepted(flow) && !hasCause(flow));
  };
  const wait = async (timeout: number) => {
    const deadline = stepEnded + timeout * 1000 + lagOf(stored.interval) + 5000;
    while (awaited().length > 0 && seen.at < deadline) {
      const reason = `messages ${seen.failure ?? `do not flow yet: ${joinNames([...new Set(awaited().map(subjectOf))])}`}`;
      engine.emit({ event: 'waiting', state: 'watch-clients', reason });
      await clock.sleep(Math.max(2000, clock.now() - seen.at), signal);
      seen = await look(engine, seen.notes, returned);
    }
  };
  if (awaited().length > 0)
    await runClusterState(engine, 'watch-clients', (timeout) => stopwatch.waiting(() => wait(timeout)), false);
  const [silent, blocking] = [new Set(seen.silent), new Set(accepts ? [] : awaited())];
  const flows = seen.notes.flows.map((flow): WatchedFlow => {
    const isUnmeasured = seen.failure !== undefined;
    if (silent.has(flow)) return { ...flow, isUnmeasured, status: blocking.has(flow) ? 'silent' : 'accepted' };
    return { ...flow, isUnmeasured: false, status: isWatched(flow) && !seen.over.has(flow) ? undefined : 'ended' };
  });
  // An ended flow stays for the run's last lines, or to explain why the results of a backlog end.
  const workers = new Set(flows.flatMap(workerKeys));
  const isTelling = (flow: WatchedFlow) => flow.silentMs > 0 || flow.isBacklog || workers.has(keyOf(flow));
  const kept = flows.filter((flow) => isWatched(flow) || (isTelling(flow) && !flow.mayChangeName));
  saveFlowNotes(engine, { ...seen.notes, flows: kept, ...(blocking.size === 0 && judged()) });
  const began =
    open?.beganAt === undefined ? '' : `, which began at ${clockTime(new Date(open.beganAt).toISOString())},`;
  const problem = `messages that flowed steadily before ${step}${began} ${seen.failure ?? 'do not flow again'}`;
  const changed = flows.filter(({ status }, at) => status === 'accepted' && stored.flows[at]?.status !== 'accepted');
  if (changed.length > 0) {
    const message = `the run continues, although ${problem}:\n${silentText(changed, flows)}`;
    // A resumed run takes the event `override` for its option.
    engine.emit(accepts ? { event: 'override', override: 'silent-clients', message } : { event: 'warning', message });
  }
  const unaccepted = flows.filter(({ status }) => status === 'silent');
  if (unaccepted.length === 0) return;
  throw new Paused('watch-clients', `${problem}:\n${silentText(unaccepted, flows)}`, {
    hint: lines(
      `Check these applications, restart them if they hang, then resume. To look for the cause on the nodes: ${commandToType('doctor')}`,
      unaccepted.some(({ lastAt }) => lastAt <= (open?.beganAt ?? 0) + lagOf(stored.interval)) &&
        seen.failure === undefined &&
        'If an application stopped on purpose at about that time, accept its silence.',
    ),
    accept: {
      override: 'silent-clients',
      findings: unaccepted.map(findingOf),
      lead: 'To accept these silent applications',
    },
  });
}

/** Those that name their client come first. */
function silentText(silent: readonly WatchedFlow[], all: readonly WatchedFlow[]): string {
  const sorted = silent.toSorted((one, other) => Math.sign(other.clients.length) - Math.sign(one.clients.length));
  const shown = silencesOf(sorted.slice(0, 10), all, 0).map((one) => `  ${lastMessageText(one)}`);
  return lines(...shown, ...andMore(silent.length - 10, '  '));
}

const subjectOf = ({ user, queue }: WatchedFlow): string => (queue === undefined ? `user ${user}` : `queue ${queue}`);

/** Consent to this finding also covers the silence of the queue's consumers. */
export const lostConsumerFinding = (
  { vhost, queue = '' }: { vhost: string; queue?: string | undefined },
  step: string,
): string => `queue ${queueName(vhost, queue)} has no consumer after ${step}`;

/** If the cluster does not answer, no flow counts as back. `returned` collects the keys of those that have flowed. */
async function look(engine: Engine, before: FlowNotes, returned: Set<string>) {
  const at = engine.clock.now();
  try {
    const { notes, now } = await follow(engine, before);
    const { open, interval } = notes;
    const lagMs = lagOf(interval);
    const isTouched = ({ vhost }: WatchedFlow) => open !== undefined && (open.vhost ?? vhost) === vhost;
    const [watched, ended] = [notes.flows.filter(isWatched), notes.flows.filter((flow) => !isWatched(flow))];
    const states = new Map([
      ...judgeFlows(watched.filter(isTouched), now, { since: (open?.stoppedAt ?? 0) + lagMs, lagMs, ended }),
      ...judgeFlows(
        watched.filter((flow) => !isTouched(flow)),
        now,
        { since: 0, lagMs, ended },
      ),
    ]);
    const isOver = (flow: WatchedFlow) =>
      states.get(flow) === 'over' || (!isTouched(flow) && hasEndedByItself(flow, notes, now));
    for (const [flow, state] of states) if (state === 'flowing') returned.add(keyOf(flow));
    // Of many slow flows, one is always quiet for a while.
    const isBack = (flow: WatchedFlow) => returned.has(keyOf(flow)) && flow.lastAt > now.until - lagMs - 50_000;
    const silent = watched.filter((flow) => states.get(flow) === 'silent' && !isOver(flow) && !isBack(flow));
    return { at, notes, now, silent, over: new Set(watched.filter(isOver)), failure: undefined };
  } catch (error) {
    const [silent, failure] = [before.flows.filter(isWatched), `cannot be measured (${reasonOf(error)})`];
    return { at, notes: before, now: undefined, silent, over: new Set<WatchedFlow>(), failure };
  }
}

/** Returns a test for the flows whose silence follows from lost consumers or refusals that the operator has accepted. */
function acceptedCauses(
  { plan }: Engine,
  step: string,
  refused: readonly Refusal[],
  { silent, now }: Awaited<ReturnType<typeof look>>,
) {
  const isRefused = ({ vhost, clients }: WatchedFlow) =>
    refused.some((one) => (one.vhost ?? vhost) === vhost && clients.some(({ user }) => user === one.user));
  const publishers = silent.filter((flow) => flow.direction === 'publish' && isRefused(flow));
  const vhosts = new Set(publishers.map(({ vhost }) => vhost));
  const mayLose = (flow: WatchedFlow) =>
    plan.options.overrides.includes('lost-consumers') || wasNamed(plan.accepted, lostConsumerFinding(flow, step));
  return (flow: WatchedFlow): boolean =>
    isRefused(flow) ||
    (flow.direction === 'publish'
      ? flow.queue !== undefined && vhosts.has(flow.vhost)
      : mayLose(flow) && now !== undefined && !now.flows.get(keyOf(flow))?.clients.length);
}
