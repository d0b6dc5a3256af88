// What applications went through during a run.

import { lastTime, type Refusal } from '../../checks/applications/refusal.ts';
import { type FlowClient, keyOf, silentSince, type WatchedFlow } from '../../checks/applications/steady-flows.ts';

/** What applications went through, over all parts and sittings of a run. */
export interface ApplicationRecord {
  readonly outages: readonly Outage[];
  /** When the run last measured the flows, in ISO 8601. */
  readonly measured?: string | undefined;
  /** What the run could not check. */
  readonly unknown?: string | undefined;
}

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
  /** Since when it has been back, or not back, in ISO 8601. Absent if unknown. */
  readonly since?: string | undefined;
  /** If a flow is not back: the part of `seconds` that belongs to its earlier silences. */
  readonly earlierSeconds?: number;
  /** The flow came back, and later ended by itself. */
  readonly ended?: true;
}

/** The refusals of one key during a run. */
export type CountedRefusal = Pick<Refusal, 'key' | 'user' | 'vhost' | 'code' | 'cause'> &
  Pick<Outage, 'back'> & {
    readonly ms: number;
    readonly lastAt: number /** The start of the last series. */;
    readonly firstAt?: number | undefined;
  };

/** Adds the times after `since` that are not counted yet. Attempts within a minute belong to one outage. */
export function countRefusal(refusal: Refusal, before: CountedRefusal | undefined, since: number) {
  const { key, user, vhost, code, cause } = refusal;
  let { ms = 0, lastAt = Number.NEGATIVE_INFINITY, firstAt } = before ?? {};
  const times = refusal.times.filter((time) => time > Math.max(since, lastAt)).toSorted((one, other) => one - other);
  for (const [index, time] of times.entries()) {
    // Of a long series, the log's reader keeps only the first and the last 12.
    const isAbridged = index > 0 && index === times.length - 12;
    if (time - lastAt <= 65_000 || isAbridged) ms += time - lastAt;
    else firstAt = time;
    lastAt = time;
  }
  return times.length === 0
    ? before
    : { key, user, vhost, code, cause, ms, firstAt, lastAt: lastTime({ times }), back: null };
}

export function outagesOf(refusals: readonly CountedRefusal[], flows: readonly WatchedFlow[], now: number): Outage[] {
  const refused = refusals.map(
    ({ user, vhost, code, cause, ms, firstAt, lastAt, back }): Outage => ({
      kind: 'refused',
      vhost,
      clients: user === undefined ? [] : [{ user }],
      code,
      cause,
      seconds: Math.round(ms / 1000),
      last: new Date(lastAt).toISOString(),
      back,
      since: back === false ? isoTime(firstAt) : undefined,
    }),
  );
  const all = mergeRepeats(flows);
  const rank = ({ back }: Outage) => (back === false ? 0 : back === null ? 1 : 2);
  return [...refused, ...silencesOf(all.filter(wasSilent), all, now)].toSorted(
    (one, other) => rank(one) - rank(other) || other.seconds - one.seconds,
  );
}

/** A flow that has ended is noted again if it becomes steady again. Its last entry has its state. */
function mergeRepeats(flows: readonly WatchedFlow[]): readonly WatchedFlow[] {
  const merged = new Map<string, WatchedFlow>();
  for (const flow of flows)
    merged.set(keyOf(flow), { ...flow, silentMs: flow.silentMs + (merged.get(keyOf(flow))?.silentMs ?? 0) });
  return [...merged.values()];
}

const isoTime = (time: number | undefined) => (time === undefined ? undefined : new Date(time).toISOString());

const isSilent = ({ status }: WatchedFlow): boolean => status === 'silent' || status === 'accepted';
const wasSilent = (flow: WatchedFlow): boolean => (isSilent(flow) && !flow.isUnmeasured) || flow.silentMs > 0;

/** Describes `some` of all flows. */
export function silencesOf(some: readonly WatchedFlow[], all: readonly WatchedFlow[], now: number): Outage[] {
  const guesses = new Map<string, readonly FlowClient[]>();
  const publishersOf = (queue: WatchedFlow) => {
    const key = `${isSilent(queue) || queue.backAt} ${queue.vhost}`;
    if (!guesses.has(key)) guesses.set(key, returnedWith(queue, all) ?? likelyPublishers(queue, all));
    return guesses.get(key) ?? [];
  };
  return some.map((flow) => {
    const { vhost, queue, direction, clients, silentMs, lastAt, backAt, status } = flow;
    const back = flow.isUnmeasured ? null : !isSilent(flow);
    return {
      kind: 'silent',
      vhost,
      clients: direction === 'publish' && queue !== undefined ? publishersOf(flow) : clients,
      queue,
      direction,
      seconds: Math.round((silentMs + (back === false ? now - silentSince(flow) : 0)) / 1000),
      last: new Date(lastAt).toISOString(),
      back,
      since: back === null ? undefined : isoTime(back ? backAt : silentSince(flow)),
      ...(back === false && silentMs > 0 && { earlierSeconds: Math.round(silentMs / 1000) }),
      ...(status === 'ended' && { ended: true }),
    };
  });
}

/** The users that came back when the queue did. Undefined unless their rate explains all queues that came back then. */
function returnedWith(queue: WatchedFlow, all: readonly WatchedFlow[]): readonly FlowClient[] | undefined {
  if (isSilent(queue)) return undefined;
  const together = all
    .filter((flow) => flow.vhost === queue.vhost && flow.direction === 'publish' && !isSilent(flow))
    .filter(({ backAt }) => Math.abs((backAt ?? Number.NaN) - (queue.backAt ?? Number.NaN)) <= 5000);
  const users = together.filter(({ user }) => user !== undefined);
  return users.length > 0 && areExplained(together) ? users.flatMap(({ clients }) => clients).slice(0, 20) : undefined;
}

/** True if the users among these flows publish about as much as the queues among them receive. */
function areExplained(flows: readonly WatchedFlow[]): boolean {
  const rate = (isUser: boolean) =>
    flows.reduce((sum, { user, pace }) => sum + ((user !== undefined) === isUser ? 1 / pace : 0), 0);
  return rate(false) <= 1.25 * rate(true);
}

/** The users that were silent like the queue come first. They are the only ones if their rate explains the queues' rate. */
function likelyPublishers(queue: WatchedFlow, all: readonly WatchedFlow[]): readonly FlowClient[] {
  const flows = all
    .filter(({ vhost, direction }) => vhost === queue.vhost && direction === 'publish')
    .filter((flow) => flow.status !== 'ended' || wasSilent(flow));
  const alike = flows.filter((flow) => wasSilent(flow) && isSilent(flow) === isSilent(queue));
  const users = new Set([...alike, ...(areExplained(alike) ? [] : flows)]);
  return [...users].flatMap(({ clients }) => clients).slice(0, 20);
}
