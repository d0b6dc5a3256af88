import { listClientConnections } from '../../api/connections.ts';
import { listLogFiles, readRefusals } from '../../checks/applications/read-refusals.ts';
import {
  continuesAfter,
  lastTime,
  mergeRefusals,
  type Refusal,
  refusalsText,
} from '../../checks/applications/refusal.ts';
import { refusalAdvice } from '../../checks/applications/refusal-advice.ts';
import { readLastingUsage, readUsage, type Usage } from '../../checks/applications/usage.ts';
import { missingConsumers, usageWarnings } from '../../checks/applications/usage-changes.ts';
import { joinNames, messageOf } from '../../checks/finding.ts';
import { notChecked, type RunFinding } from '../../checks/preflight/verdict.ts';
import { commandOfRun } from '../../cluster/stored-runs/lock-record.ts';
import { replacesQueues } from '../../cluster/stored-runs/run-kind.ts';
import { asUnknown, CliError, Interrupted } from '../../errors.ts';
import { visible } from '../../format/visible.ts';
import { lines } from '../../text/advice.ts';
import { isAccepted } from '../engine/consent.ts';
import { type Engine, Paused, runClusterState } from '../engine/engine.ts';
import { verdictEvent } from '../records/event.ts';
import { type CountedRefusal, countRefusal } from '../records/outages.ts';
import { type ApplicationNotes, loadNotes, saveNotes } from './application-notes.ts';
import { isInClosedVhost, isRepeated, overAt, withoutLockOuts } from './new-refusals.ts';
import { watchFlows } from './watch-flows.ts';

/** Notes consumers, default queue types and the refusals that clients already get, unless the run has done so. */
export async function noteApplications(engine: Engine): Promise<ApplicationNotes> {
  const stored = loadNotes(engine);
  if (stored !== undefined) return stored;
  const [usage, logs] = await Promise.all([readLastingUsage(engine.cluster), readLogs(engine, new Map())]);
  const since = engine.clock.now();
  const ongoing = mergeRefusals([...logs.values()].flat())
    .filter((refusal) => continuesAfter(refusal, 0) && overAt(refusal) > since)
    .map(({ key }) => key);
  const first = { expected: usage, latest: usage, known: [], readNodes: [], lockOuts: [], since, ongoing };
  const notes = withOldRefusals(first, logs);
  saveNotes(engine, notes);
  return notes;
}

/**
 * Compares the applications with the notes, and leaves the warnings in `engine.warnings`. Waits only while clients are
 * missing or a new refusal may recur. Throws Paused if one is repeated, or a flow stays silent, and the operator has not
 * accepted it.
 */
export async function watchApplications(engine: Engine): Promise<void> {
  const { clock, signal, stopwatch } = engine;
  const stepEnded = clock.now();
  const unread = new Map<string, string>();
  if (loadNotes(engine) === undefined) {
    const message =
      'this machine has no notes of the run, so it cannot tell which applications its earlier steps have harmed';
    engine.emit({ event: 'warning', message });
  }
  let seen = await observe(engine, await noteApplications(engine), stepEnded, unread);
  const wait = async (timeout: number) => {
    while (seen.awaited !== undefined && clock.now() < stepEnded + timeout * 1000) {
      engine.emit({ event: 'waiting', state: 'watch-clients', reason: seen.awaited });
      await clock.sleep(2500, signal);
      seen = await observe(engine, seen.notes, stepEnded, unread);
    }
  };
  if (seen.awaited !== undefined)
    await runClusterState(engine, 'watch-clients', (timeout) => stopwatch.waiting(() => wait(timeout)), false);
  const { notes, usage, refusals, repeated, current } = seen;
  const pauses = repeated.length > 0 && !isAccepted(engine, consentTo(repeated));
  const accepted = pauses ? [] : repeated;
  if (notes.pausedFor !== undefined && repeated.length === 0) {
    const message = `the run has not seen these refusals again; check that their clients still run:\n${notes.pausedFor}`;
    engine.emit({ event: 'warning', message });
  }
  saveNotes(engine, {
    ...notes,
    latest: usage,
    expected: withoutAdvisedTypes(notes.expected, repeated),
    pausedFor: pauses ? refusalsText(repeated) : undefined,
    known: [...notes.known, ...accepted.map(({ key }) => key)],
    refused: await countRefusals(engine, notes, refusals, stepEnded),
  });
  if (accepted.length > 0) {
    const message = `the run continues, although clients are refused:\n${refusalsText(accepted)}`;
    engine.emit({ event: 'override', ...consentTo(accepted), message });
  }
  report(engine, [
    ...refusalWarnings(pauses ? [] : current),
    ...usageWarnings(notes.expected, usage),
    ...unreadWarnings(unread),
  ]);
  if (pauses) throw refusedClients(engine, repeated);
  await watchFlows(
    engine,
    stepEnded,
    current.filter((one) => isAccepted(engine, consentTo([one]))),
  );
}

/** The key has the user, the virtual host, the reply code and what was refused. */
const consentTo = (refusals: readonly Refusal[]) => ({
  override: 'refused-clients',
  findings: refusals.map(
    ({ key }) =>
      `refused: ${(JSON.parse(key) as unknown[])
        .filter(Boolean)
        .map((one) => visible(String(one)))
        .join(', ')}`,
  ),
});

/** Adds the latest refusals to those that the last lines report, and notes whether their clients are back. */
async function countRefusals(
  { cluster, clock }: Engine,
  { refused = [], ongoing = [], since = clock.now() }: ApplicationNotes,
  refusals: readonly Refusal[],
  stepEnded: number,
): Promise<readonly CountedRefusal[]> {
  const all = new Map(refused.map((one) => [one.key, one]));
  for (const refusal of refusals.filter(({ key }) => !ongoing.includes(key))) {
    const counted = countRefusal(refusal, all.get(refusal.key), since);
    if (counted !== undefined) all.set(refusal.key, counted);
  }
  if (all.size === 0) return [];
  const connections = await listClientConnections(cluster.api).catch(asUnknown);
  const connected = new Set(connections?.flatMap(({ user, vhost }) => [`${user}\0${vhost}`, `${user}\0undefined`]));
  const lasting = refusals.filter(
    (one) => continuesAfter(one, one.mayPass ? stepEnded : 0) && overAt(one) > clock.now(),
  );
  const keys = new Set(lasting.map(({ key }) => key));
  return [...all.values()].map((one) => ({
    ...one,
    back: keys.has(one.key) ? false : connected.has(`${one.user}\0${one.vhost}`) || null,
  }));
}

/** The remedy for a refused queue type is the default `quorum`, so the run must not advise setting that back. */
function withoutAdvisedTypes(usage: Usage, refusals: readonly Refusal[]): Usage {
  const advised = new Set(
    refusals.filter(({ cause }) => /^\w+ arg 'x-queue-type'/.test(cause)).map(({ vhost }) => vhost),
  );
  const kept = Object.entries(usage.defaultQueueTypes ?? {}).filter(
    ([vhost, type]) => type === 'quorum' || !advised.has(vhost),
  );
  return { ...usage, defaultQueueTypes: usage.defaultQueueTypes && Object.fromEntries(kept) };
}

/** Time in ms for clients to reconnect, and for the statistics to list them. */
const reconnectMs = 15_000;

async function observe(engine: Engine, before: ApplicationNotes, stepEnded: number, unread: Map<string, string>) {
  const { cluster, clock, stopwatch } = engine;
  const usage = await readUsage(cluster);
  const logs = await readLogs(engine, unread);
  const notes = withOldRefusals(before, logs);
  const now = clock.now();
  const known = new Set(notes.known);
  const isNew = ({ key }: Refusal) => !known.has(key);
  const logged = mergeRefusals([...logs.values()].flat()).filter(({ vhost }) => !isInClosedVhost(vhost, notes));
  const refusals = logged.map((refusal) => withoutLockOuts(refusal, notes));
  const resumed = now - stopwatch.seconds * 1000;
  const repeated = refusals.filter((one) => isNew(one) && isRepeated(one, resumed, stepEnded));
  // A client that was locked out is about to try again, so it is worth the wait too.
  const suspect = logged.find((one) => isNew(one) && overAt(one) > now);
  const absent = now < stepEnded + reconnectMs ? absentClients(notes, usage, logs) : undefined;
  const awaited = suspect === undefined ? absent : awaitedOf(suspect, notes);
  // A client may exit at its first refusal. An old or accepted refusal matters only while it continues.
  const current = refusals.filter(
    (one) => lastTime(one) > resumed && ((isNew(one) && !one.mayPass) || (continuesAfter(one, 0) && overAt(one) > now)),
  );
  return { notes, usage, refusals, repeated, current, awaited: repeated.length > 0 ? undefined : awaited };
}

const awaitedOf = (suspect: Refusal, notes: ApplicationNotes): string =>
  withoutLockOuts(suspect, notes).times.length === 0
    ? 'waiting for the clients that were refused during the migration to connect again'
    : `checking whether this refusal recurs: ${refusalsText([suspect])}`;

function absentClients({ expected, latest }: ApplicationNotes, now: Usage, logs: Logs): string | undefined {
  const reported = new Set(missingConsumers(expected, latest));
  const missing = missingConsumers(expected, now).filter((queue) => !reported.has(queue));
  if (missing.length > 0) return `consumers have not come back to ${joinNames(missing)}`;
  const connections = Math.min(expected.connections ?? 0, latest.connections ?? 0);
  // Only a log can show what became of the other clients.
  if (logs.size === 0 || now.connections === undefined || now.connections >= connections) return undefined;
  return `${now.connections} of ${connections} connections are back`;
}

type Logs = ReadonlyMap<string, readonly Refusal[]>;

/** Reads the refusals by node. Skips the nodes in `unread`, and adds those that fail, with the reason. */
async function readLogs({ cluster, members, clock }: Engine, unread: Map<string, string>): Promise<Logs> {
  const files = await listLogFiles(cluster.api).catch(asUnknown);
  const logs = new Map<string, readonly Refusal[]>();
  await Promise.all(
    members.map(async ({ name, node }) => {
      try {
        if (!unread.has(name)) logs.set(name, await readRefusals(node, files?.get(name) ?? [], clock.now()));
      } catch (error) {
        if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
        unread.set(name, error.message);
      }
    }),
  );
  return logs;
}

/** What a log has when the run first reads it counts as old. */
function withOldRefusals(notes: ApplicationNotes, logs: Logs): ApplicationNotes {
  const nodes = [...logs.keys()].filter((node) => !notes.readNodes.includes(node));
  const keys = nodes.flatMap((node) => logs.get(node) ?? []).map(({ key }) => key);
  return { ...notes, known: [...new Set([...notes.known, ...keys])], readNodes: [...notes.readNodes, ...nodes] };
}

function refusalWarnings(refusals: readonly Refusal[]): readonly RunFinding[] {
  if (refusals.length === 0) return [];
  const problem = `clients were refused during the run:\n${refusalsText(refusals)}`;
  const remedies = refusalAdvice(refusals);
  return [{ level: 'warning', problem, advice: remedies.length === 0 ? undefined : lines(...remedies) }];
}

function unreadWarnings(unread: ReadonlyMap<string, string>): readonly RunFinding[] {
  const nodes = [...unread.keys()].toSorted();
  if (nodes[0] === undefined) return [];
  return [notChecked(`whether clients are refused on ${joinNames(nodes)}: ${unread.get(nodes[0])}`)];
}

/** Shows a warning when it first appears. The last lines of the run repeat those that remain. */
function report(engine: Engine, findings: readonly RunFinding[]): void {
  const shown = new Set(engine.warnings?.map(messageOf));
  engine.warnings = findings.map((finding) => ({ check: 'applications', ...finding }));
  for (const warning of engine.warnings) if (!shown.has(messageOf(warning))) engine.emit(verdictEvent(warning));
}

function refusedClients({ plan: { options } }: Engine, refusals: readonly Refusal[]): Paused {
  const command = commandOfRun(options);
  const order = replacesQueues(command)
    ? 'first finish this run with resume --accept, because its work is complete.'
    : 'first end this run. If some nodes are not done yet, abort the run and repeat its command afterwards. If all nodes are done, use resume --accept, so that its last steps run.';
  const hint = [
    `Remove the cause, then resume. If that needs a restart of the nodes, ${order}`,
    ...refusalAdvice(refusals),
  ];
  return new Paused('watch-clients', `clients are refused that were not refused before:\n${refusalsText(refusals)}`, {
    hint: hint.join('\n'),
    accept: { ...consentTo(refusals), lead: 'To accept these refusals' },
  });
}
