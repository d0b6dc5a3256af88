// A full queue confirms a message and drops its oldest one. While messages move, a temporary policy makes it refuse
// instead, so the rest stays in the source. A quorum queue refuses late, and drops its excess once that policy is gone.

import { isDeepStrictEqual } from 'node:util';
import { hasStatisticsDisabled } from '../../api/overview.ts';
import { listPolicies } from '../../api/policies.ts';
import { listQueues, type Queue } from '../../api/queues.ts';
import { QueueUnlisted } from '../../api/unlisted-queues.ts';
import { joinNames } from '../../checks/finding.ts';
import { CheckFailed, TimedOut } from '../../errors.ts';
import { patternMatches } from '../../queues/policies.ts';
import { typeOfQueue } from '../../queues/quorum/convert.ts';
import { currentPolicy, exactPatterns, withDefaults } from '../../queues/quorum/policies.ts';
import { limitOf, policyDefinitionOf } from '../../queues/rules/policy.ts';
import { overflowInMove } from '../../queues/rules/room.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { allowsLoss, awaitQuorumCounts, excessFinding, mayDropExcess, readPolicies } from './counts.ts';
import { priorityAbove } from './entrances.ts';
import { removeTemporaryPolicies, writePolicy } from './holding.ts';
import { type MigrationRun, messagesIn, sum } from './migration-run.ts';
import { digest, isTemporary, temporaryPrefix } from './plan/record.ts';

const prefix = `${temporaryPrefix}overflow-`;

const isProtected = ({ policy }: Queue): boolean => policy?.startsWith(prefix) === true;

/**
 * Makes the named queues refuse what exceeds their length limits. A repeated call follows a limit that has changed.
 * Returns false if a queue can still drop messages.
 */
export async function refuseOverflow(run: MigrationRun, vhost: string, names: readonly string[]): Promise<boolean> {
  if (allowsLoss(run)) return removeOverflowPolicies(run, vhost).then(() => false);
  const { api, version } = run;
  const [present, all, operatorPolicies] = await Promise.all([
    run.queues(vhost),
    listPolicies(api, vhost),
    listPolicies(api, vhost, 'operator-policies'),
  ]);
  const policies = all.filter((policy) => !isTemporary(policy)).map(withDefaults);
  // The other queues of such a policy get a new one before it is deleted.
  const released = names.filter((name) => mayDropExcess(run, name));
  const outdated = all.flatMap(({ name = '', pattern = '' }) =>
    name.startsWith(prefix) && released.some((queue) => patternMatches(pattern, queue)) ? name : [],
  );
  const sharing = [...present].flatMap(([name, { policy }]) => (outdated.includes(policy ?? '') ? name : []));
  const queues = [...new Set([...names, ...sharing])].flatMap<Queue>((name) =>
    mayDropExcess(run, name) ? [] : (present.get(name) ?? []),
  );
  const overflowOf = (queue: Queue) =>
    overflowInMove(
      queue,
      policyDefinitionOf(queue, { policies, operatorPolicies }, version),
      policyDefinitionOf(queue, { policies: [], operatorPolicies }, version),
      version,
    );
  const dropping = queues.filter((queue) => overflowOf(queue) === 'drops').map(({ name = '' }) => name);
  if (dropping.length > 0)
    run.warn(
      `no policy can keep these queues of ${vhost} from dropping messages at their length limit: ${joinNames(dropping)}`,
    );
  // An upgraded node refuses mirroring keys. With reject-publish, an idle dead-letter-strategy would take effect.
  const isKept = (key: string) =>
    key !== 'dead-letter-strategy' && !(key.startsWith('ha-') && !hasFeature(version, 'mirrored_queues'));
  const needs = queues.flatMap((queue) => {
    if (!isProtected(queue) && overflowOf(queue) !== 'needs policy') return [];
    const { name = '', policy: reported } = queue;
    const { policy, certain } = currentPolicy(
      policies,
      { name, type: typeOfQueue(queue), reported: reported ?? null },
      version,
    );
    // A queue has only one policy, so the temporary one repeats its keys.
    const keys = Object.entries(policy?.definition ?? {}).filter(([key]) => isKept(key));
    const definition = { ...Object.fromEntries(keys), overflow: 'reject-publish' };
    const isCurrent =
      !certain || isDeepStrictEqual({ ...all.find((one) => one.name === reported)?.definition }, definition);
    return isProtected(queue) && isCurrent && !outdated.includes(reported ?? '')
      ? []
      : [{ name, original: policy?.name ?? '', definition }];
  });
  for (const group of Map.groupBy(needs, ({ original }) => original).values()) {
    for (const { pattern } of exactPatterns(group.map(({ name }) => name))) {
      await writePolicy(run, vhost, {
        name: `${prefix}${digest(pattern)}`,
        pattern,
        'apply-to': 'queues',
        priority: priorityAbove(all),
        definition: { ...group[0]?.definition },
      });
    }
  }
  for (const name of outdated) await removeTemporaryPolicies(run, vhost, name);
  return dropping.length === 0 && released.length === 0;
}

/** Repeats `refuseOverflow` where it is in force, so that a resumed run follows a raised limit or an accepted loss. */
export async function refreshOverflow(run: MigrationRun, vhost: string): Promise<void> {
  const names = [...(await run.queues(vhost))].flatMap(([name, queue]) => (isProtected(queue) ? [name] : []));
  if (names.length > 0) await refuseOverflow(run, vhost, names);
}

/**
 * Undoes `refuseOverflow` before clients return, because one more message would put a full queue above its limit. If a
 * queue is not within its limits, only consumers can help, and `restoreOverflow` reports it later.
 */
export async function restoreOverflowEarly(run: MigrationRun): Promise<void> {
  const { vhost, done } = run.record;
  try {
    // `move-in` ends with current counts, or has seen the queue within its limits. The time limit leaves room for two samples at the default interval.
    await removeWithinLimits(run, vhost, { hasCurrentCounts: done.includes('move-in'), timeout: 12 });
  } catch (error) {
    if (!(error instanceof TimedOut || error instanceof QueueUnlisted)) throw error;
    run.warn(
      `clients can connect again, but for now a full queue in ${vhost} refuses new messages instead of dropping old ones: ${error.message}`,
    );
  }
}

/** Undoes `refuseOverflow`. Throws CheckFailed, and changes nothing, unless every queue is within its limits. */
export async function restoreOverflow(run: MigrationRun, vhost: string): Promise<void> {
  try {
    await removeWithinLimits(run, vhost);
  } catch (cause) {
    if (!(cause instanceof TimedOut)) throw cause;
    const again = run.record.aborting ? 'abort again' : 'resume';
    const hint = [
      `Clients may use ${vhost}. Until the run ends, a full queue there refuses new messages instead of dropping old ones.`,
      `Let consumers empty the queue, or raise a limit that it exceeds. Then ${again}.`,
    ].join('\n');
    throw new CheckFailed(`a length limit could still drop moved messages: ${cause.message}`, {
      hint,
      accept: cause.accept && { ...cause.accept, lead: 'To let the queue drop what exceeds its limit' },
      cause,
    });
  }
}

export const removeOverflowPolicies = (run: MigrationRun, vhost: string): Promise<void> =>
  removeTemporaryPolicies(run, vhost, prefix);

interface Waiting {
  readonly hasCurrentCounts?: boolean;
  /** Seconds. Default: the time limit of the state. */
  readonly timeout?: number;
}

async function removeWithinLimits(run: MigrationRun, vhost: string, waiting: Waiting = {}): Promise<void> {
  const queues = [...(await run.queues(vhost, 'throw')).values()].filter(
    (queue) => isProtected(queue) && typeOfQueue(queue) === 'quorum' && !mayDropExcess(run, queue.name ?? ''),
  );
  if (queues.length > 0) await awaitWithinLimits(run, vhost, queues, waiting);
  await removeOverflowPolicies(run, vhost);
}

async function awaitWithinLimits(
  run: MigrationRun,
  vhost: string,
  queues: readonly Queue[],
  { hasCurrentCounts, ...timeLimit }: Waiting,
): Promise<void> {
  const { api, record } = run;
  const policyOf = await readPolicies(run, vhost);
  const limit = (key: string, queue: Queue) => limitOf(key, queue.arguments, policyOf(queue));
  const hasByteLimit = (queue: Queue) => Number.isFinite(limit('max-length-bytes', queue));
  const moved = sum(record.held ?? record.counted ?? [Number.POSITIVE_INFINITY]);
  // A queue needs no fresh count if it has room for all moved messages on top of its last one.
  const doubtful = queues.filter(
    (queue) =>
      hasByteLimit(queue) || queue.messages === undefined || queue.messages + moved > limit('max-length', queue),
  );
  if (doubtful.length === 0) return;
  const readsSizes = doubtful.some(hasByteLimit) && !(await hasStatisticsDisabled(api));
  if (!hasCurrentCounts) await awaitQuorumCounts(run);
  let named = '';
  const ask = async () => {
    const list = () => run.queues(vhost, 'throw');
    // `move-in` may have ended with counts that the statistics do not have yet.
    const direct = hasCurrentCounts ? run.directCounts : undefined;
    const found = await (direct?.correct(
      list,
      doubtful.map(({ name = '' }) => name),
    ) ?? list());
    const samples = readsSizes ? await listQueues(api, vhost, ['messages', 'message_bytes', 'open_files']) : [];
    for (const queue of doubtful) {
      const { name = '' } = queue;
      named = name;
      const [count, length, bytes] = [
        messagesIn(found, name),
        limit('max-length', queue),
        limit('max-length-bytes', queue),
      ];
      if (count > length) return `queue ${name} holds ${count} messages, and its limit is ${length}`;
      if (count === 0 || !hasByteLimit(queue)) continue;
      // The sample must cover all messages, and not be that of the replaced classic queue, which has no open_files.
      const size = samples.find(
        (one) => one.name === name && 'open_files' in one && Number(one.messages) >= count,
      )?.message_bytes;
      if (typeof size !== 'number') return `the statistics have no current size for queue ${name}`;
      if (size > bytes) return `queue ${name} holds ${size} bytes, and its limit is ${bytes}`;
    }
    return true;
  };
  // The broker collects counts and sizes separately, so one answer can mix two samples.
  await run.wait(ask, { every: 1000, times: 2, ...timeLimit }).catch((cause: unknown) => {
    if (!(cause instanceof TimedOut) || !cause.message.includes(`queue ${named}`)) throw cause;
    throw new TimedOut(cause.message, {
      accept: { override: 'message-loss', findings: [excessFinding(named)] },
      cause,
    });
  });
}
