import { joinNames, queueName } from '../../checks/finding.ts';
import { notChecked, type Verdict } from '../../checks/preflight/verdict.ts';
import {
  type Baseline,
  countMessagesOf,
  missingFrom,
  missingQueues,
  takeBaselineWithoutCount,
  withoutQueues,
} from '../../checks/survey/baseline.ts';
import { asUnknown, type ErrorFacts, Interrupted, TimedOut } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { isLinkQueue } from '../../queues/link-queues.ts';
import { commandToType } from '../../text/advice.ts';
import { parseObjectKey } from '../../text/object-key.ts';
import { isAccepted } from '../engine/consent.ts';
import { type Engine, Paused } from '../engine/engine.ts';
import { waitUntil } from '../engine/wait-until.ts';
import { verdictEvent } from '../records/event.ts';
import { reportInventory } from './report-inventory.ts';

/** Time in ms after which a missing queue counts as deleted. A queue may be briefly unlisted after a rebalance. */
const missingGraceMs = 10_000;

/**
 * Compares the cluster with the baseline. If anything is missing, pauses the run with the lock held so that the
 * operator can investigate. The operator may accept missing queues as deleted on purpose.
 */
export async function verify(engine: Engine, timeout: number): Promise<void> {
  const { clock, signal } = engine;
  // At most half the timeout, or a short timeout would expire before missing queues can be accepted.
  const graceMs = Math.min(missingGraceMs, timeout * 500);
  let before = engine.plan.baseline;
  let now: Baseline | undefined;
  let missing: readonly string[] = [];
  let since = clock.now();
  const settled = async () => {
    // Fails if any node does not answer, even one whose turn ended long ago.
    now = await takeBaselineWithoutCount(engine.cluster, engine.members);
    if (before === undefined) return true;
    const gone = missingQueues(before, now);
    if (gone.join() !== missing.join()) since = clock.now();
    missing = gone;
    if (gone.length > 0 && clock.now() - since >= graceMs && (await areDeletedOnPurpose(engine, gone))) {
      before = withoutQueues(before, gone);
    }
    const blocker = compareBaseline(before, now).find(({ level }) => level === 'blocker');
    return blocker === undefined || { reason: blocker.problem, left: gone.length + now.leaderless.length };
  };
  let reason = '';
  const report = (why: string) => {
    reason = why;
    engine.emit({ event: 'waiting', state: 'verify', reason });
  };
  await engine.stopwatch
    .waiting(() => waitUntil(settled, { clock, signal, timeout, report }))
    .catch((error: unknown) => {
      if (signal.aborted && reason !== '') throw interrupted(reason, missing);
      if (!(error instanceof TimedOut) || now === undefined) throw error;
    });
  if (now === undefined) return;
  await reportInventory(engine);
  if (before === undefined) {
    engine.emit(notCompared(engine));
    return;
  }
  const verdicts = compareBaseline(before, { ...now, messages: await countSettled(engine, before, now) });
  for (const verdict of verdicts) engine.emit(verdictEvent(verdict));
  const blockers = verdicts.filter(({ level }) => level === 'blocker').map(({ problem }) => problem);
  if (blockers.length > 0) throw new Paused('verify', blockers.join('; '), acceptance(missing));
}

/** Repeats an alarming count: a leader that has just moved does not answer, or is still reading its log. */
async function countSettled(engine: Engine, before: Baseline, now: Baseline): Promise<number | null> {
  const { cluster, members, clock, signal, stopwatch } = engine;
  for (let attempt = 1; ; attempt += 1) {
    const messages = (await countMessagesOf(now, cluster, members).catch(asUnknown)) ?? null;
    const isAlarming = before.messages !== null && messageDropWarnings(before, { ...now, messages }).length > 0;
    if (!isAlarming || attempt === 3) return messages;
    await stopwatch.waiting(() => clock.sleep(1500, signal));
  }
}

/**
 * Whether the option or the user's answer accepts the missing queues. Journals this for a later `resume`. Throws Paused
 * if the user declines.
 */
async function areDeletedOnPurpose(engine: Engine, gone: readonly string[]): Promise<boolean> {
  const queues = gone.map(queueOf);
  const names = joinNames(queues.map(({ vhost, name }) => queueName(vhost, name)));
  if (!isAccepted(engine, consentTo(gone))) {
    if (!engine.person) return false;
    const question = `These queues existed before the run and are now missing: ${names}\nAccept them as deleted on purpose?`;
    if (!(await engine.confirm(question)))
      throw new Paused('verify', `queues that existed before are missing: ${names}`, acceptance(gone));
  }
  const message = `the run continues, because you have confirmed that these queues were deleted on purpose: ${names}`;
  engine.emit({ event: 'override', override: 'missing-queues', message, queues });
  return true;
}

function interrupted(reason: string, missing: readonly string[]): Interrupted {
  return new Interrupted(`interrupted in verify: ${reason}`, acceptance(missing));
}

const acceptance = (missing: readonly string[]): ErrorFacts =>
  missing.length === 0 ? {} : { accept: { ...consentTo(missing), lead: 'If these queues were deleted on purpose' } };

const consentTo = (missing: readonly string[]) => ({
  override: 'missing-queues',
  findings: missing.map(queueOf).map(({ vhost, name }) => `queue ${queueName(vhost, name)} is missing`),
});

function queueOf(identity: string) {
  const { vhost, name } = parseObjectKey(identity);
  return { vhost, name };
}

const checkQueues = () =>
  `Check the queues: ${commandToType('list_queues', ['name', 'messages'], { 'all-vhosts': true })}`;

function notCompared({ plan }: Engine): { readonly event: 'note' | 'warning'; readonly message: string } {
  if (plan.options.kind === 'start-cluster') {
    const reason =
      'there is no record of that state. stop-cluster makes one, which lasts until the nodes are started again';
    return { event: 'note', message: `not compared with the previous state: ${reason}` };
  }
  const message = `not compared with the previous state, so a missing queue would go unnoticed: this machine has no record of that state, because the run was taken over or its plan could not read it. ${checkQueues()}`;
  return { event: 'warning', message };
}

/** Compares two baselines. Missing queues, leaders and members are blockers; other changes are only reported. */
export function compareBaseline(before: Baseline, after: Baseline): readonly Verdict[] {
  const check = 'verify';
  const gone = missingQueues(before, after).map(nameOf);
  const leaderless = missingFrom(after.leaderless, before.leaderless).map(nameOf);
  const members = missingFrom(before.members, after.members);
  const blocker = (names: readonly string[], what: string): Verdict[] =>
    names.length === 0 ? [] : [{ check, level: 'blocker', problem: `${what}: ${joinNames(names)}` }];
  const versions = [...new Set(Object.values(after.versions))];
  const amount = (noun: string, now: number | null, then: number | null) =>
    `${now === null ? `an unknown number of ${noun}s` : counted(now, noun)}${now === then ? '' : ` (before the run: ${then ?? 'unknown'})`}`;
  const summary = [
    `the cluster runs ${versions.join(' and ')}, and has ${amount('durable queue', after.queues.length, before.queues.length)}`,
    `with ${amount('message', after.messages, before.messages)}.`,
    `Clients have ${amount('connection', after.connections, before.connections)}.`,
    ...(Object.keys(after.leaders).length > 0 ? [`Leaders: ${leadersText(after)}`] : []),
  ].join(' ');
  return [
    ...blocker(gone, 'queues that existed before are missing'),
    ...blocker(leaderless, 'queues have lost their leader'),
    ...blocker(members, 'previous members are missing'),
    ...messageDropWarnings(before, after),
    ...linkWarnings(before, after),
    ...mirrorWarnings(before, after),
    ...idleNodeWarnings(before, after),
    ...(versions.length > 1
      ? [{ check, level: 'warning', problem: `members run ${versions.join(' and ')}` } as const]
      : []),
    { check, level: 'ok', problem: summary },
  ];
}

/** A steep drop is only a warning: consumers keep taking messages. */
function messageDropWarnings(before: Baseline, after: Baseline): readonly Verdict[] {
  if (after.messages === null || before.messages === null)
    return [{ check: 'verify', ...notChecked('the number of messages before or after the run is unknown') }];
  if (after.messages >= (before.messages - (before.inFlight ?? 0)) / 2) return [];
  const problem = `the durable queues held ${counted(before.messages, 'message')} before the run, and hold ${after.messages} now. That is normal if consumers have caught up. Otherwise the restarts may have dropped messages that were not published as persistent`;
  const advice = checkQueues();
  return [{ check: 'verify', level: 'warning', problem, separator: '. ', advice }];
}

/** Such a queue is not missing, but its messages went with it. */
function linkWarnings(before: Baseline, after: Baseline): readonly Verdict[] {
  const names = missingFrom(before.queues, after.queues).filter(isLinkQueue).map(nameOf);
  if (names.length === 0) return [];
  const problem = `federation links have given up these upstream queues, with any messages that waited in them: ${joinNames(names)}`;
  return [{ check: 'verify', level: 'warning', problem }];
}

/** Warns about newly unsynchronised mirrors. Those on the nodes restarted last are still empty. */
function mirrorWarnings(before: Baseline, after: Baseline): readonly Verdict[] {
  const names = missingFrom(after.unsynchronised ?? [], before.unsynchronised ?? []).map(nameOf);
  if (names.length === 0) return [];
  const problem = `some mirrors of ${joinNames(names)} are no longer synchronised`;
  const advice = `When the queue can be blocked for a while: ${commandToType('sync_queue', ['NAME'], { vhost: 'VHOST' })}`;
  return [{ check: 'verify', level: 'warning', problem, separator: '. ', advice }];
}

/** Warns about nodes that no longer lead any queue. Ignores nodes that led only a few, where this can be chance. */
function idleNodeWarnings(before: Baseline, after: Baseline): readonly Verdict[] {
  const idle = after.members.filter((name) => (before.leaders[name] ?? 0) >= 3 && (after.leaders[name] ?? 0) === 0);
  if (idle.length === 0) return [];
  const problem = `${joinNames(idle)} ${idle.length === 1 ? 'leads' : 'lead'} no queue any more`;
  const advice = commandToType('rebalance-leaders');
  return [{ check: 'verify', level: 'warning', problem, separator: ': ', advice }];
}

function nameOf(identity: string): string {
  const { vhost, name } = parseObjectKey(identity);
  return queueName(vhost, name);
}

const leadersText = ({ leaders }: Baseline): string =>
  Object.entries(leaders)
    .toSorted()
    .map(([node, count]) => `${count} on ${node}`)
    .join(', ');
