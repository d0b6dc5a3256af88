// What applications went through during a run.

import { lastTime, type Refusal } from '../../checks/applications/refusal.js';
import type { FlowClient, WatchedFlow } from '../../checks/applications/steady-flows.js';

/** A part of the last event of a run, and so a stable interface. */
export interface Outage {
  readonly kind: 'refused' | 'silent';
  readonly vhost?: string | undefined;
  /** For messages to a queue, the users who may have published them. */
  readonly clients: readonly FlowClient[];
  readonly queue?: string | undefined;
  readonly direction?: WatchedFlow['direction'];
  /** For a refusal, its code and the broker's explanation. */
  readonly code?: string;
  readonly cause?: string;
  /** An estimate, over all steps. */
  readonly seconds: number;
  /** The time of the last message or refusal, in ISO 8601. */
  readonly last: string;
  /** Null if a client is neither refused nor connected now, or if its flow could not be measured. */
  readonly back: boolean | null;
}

/** The refusals of one key during a run. */
export type CountedRefusal = Pick<Refusal, 'key' | 'user' | 'vhost' | 'code' | 'cause'> &
  Pick<Outage, 'back'> & { readonly ms: number; readonly lastAt: number };

/** Adds the times after `since` that are not counted yet. Attempts within a minute belong to one outage. */
export function countRefusal(refusal: Refusal, before: CountedRefusal | undefined, since: number) {
  const { key, user, vhost, code, cause } = refusal;
  let { ms = 0, lastAt = Number.NEGATIVE_INFINITY } = before ?? {};
  const times = refusal.times.filter((time) => time > Math.max(since, lastAt)).toSorted((one, other) => one - other);
  for (const [index, time] of times.entries()) {
    // Of a long series, the log's reader keeps only the first and the last 12.
    const isAbridged = index > 0 && index === times.length - 12;
    if (time - lastAt <= 65_000 || isAbridged) ms += time - lastAt;
    lastAt = time;
  }
  return times.length === 0 ? before : { key, user, vhost, code, cause, ms, lastAt: lastTime({ times }), back: null };
}

export function outagesOf(refusals: readonly CountedRefusal[], flows: readonly WatchedFlow[], now: number): Outage[] {
  const refused = refusals.map(
    ({ user, vhost, code, cause, ms, lastAt, back }): Outage => ({
      kind: 'refused',
      vhost,
      clients: user === undefined ? [] : [{ user }],
      code,
      cause,
      seconds: Math.round(ms / 1000),
      last: new Date(lastAt).toISOString(),
      back,
    }),
  );
  return [...refused, ...silencesOf(flows.filter(wasSilent), flows, now)];
}

const isSilent = ({ status }: WatchedFlow): boolean => status === 'silent' || status === 'accepted';
const wasSilent = (flow: WatchedFlow): boolean => (isSilent(flow) && !flow.isUnmeasured) || flow.silentMs > 0;

/** Describes `some` of all flows. */
export function silencesOf(some: readonly WatchedFlow[], all: readonly WatchedFlow[], now: number): Outage[] {
  const guesses = new Map<string, readonly FlowClient[]>();
  return some.map((flow) => {
    const { vhost, queue, direction, clients, silentMs, lastAt } = flow;
    const [lasts, isGuess] = [isSilent(flow), direction === 'publish' && queue !== undefined];
    const key = `${lasts} ${vhost}`;
    if (isGuess && !guesses.has(key)) guesses.set(key, likelyPublishers(flow, all));
    return {
      kind: 'silent',
      vhost,
      clients: (isGuess && guesses.get(key)) || clients,
      queue,
      direction,
      seconds: Math.round((silentMs + (lasts && !flow.isUnmeasured ? now - lastAt : 0)) / 1000),
      last: new Date(lastAt).toISOString(),
      back: flow.isUnmeasured ? null : !lasts,
    };
  });
}

/** The users that were silent like the queue come first. They are the only ones if their rate explains the queues' rate. */
function likelyPublishers(queue: WatchedFlow, all: readonly WatchedFlow[]): readonly FlowClient[] {
  const flows = all
    .filter(({ vhost, direction }) => vhost === queue.vhost && direction === 'publish')
    .filter((flow) => flow.status !== 'ended' || wasSilent(flow));
  const alike = flows.filter((flow) => wasSilent(flow) && isSilent(flow) === isSilent(queue));
  const rate = (isUser: boolean) =>
    alike.reduce((sum, { user, pace }) => sum + ((user !== undefined) === isUser ? 1 / pace : 0), 0);
  const users = new Set([...alike, ...(rate(false) > 1.25 * rate(true) ? flows : [])]);
  return [...users].flatMap(({ clients }) => clients).slice(0, 20);
}
