import type { ManagementApi } from '../api/management-api.ts';
import { listPolicies } from '../api/policies.ts';
import { listQueueRecords, type Queue } from '../api/queues.ts';
import { pause, stopwatch, systemClock } from '../async/clock.ts';
import { allInOrder, mapSideBySide } from '../async/side-by-side.ts';
import { CheckFailed, TimedOut } from '../errors.ts';
import type { Loss } from '../queues/loss.ts';
import { mayHaveKey } from '../queues/rules/policy.ts';
import { RouteReader } from '../queues/rules/route-reader.ts';
import { hasFederationKey, type RoutingExchange } from '../queues/rules/routes.ts';
import { commandToType, lines } from '../text/advice.ts';
import type { AmqpSession } from './session.ts';
import { copyId, othersOf, type WatchBindings, watchBindings } from './watch-bindings.ts';
import { WatchQueue } from './watch-queue.ts';

export interface Watched {
  readonly vhost: string;
  readonly exchange: string;
  /** A topic pattern. */
  readonly routingKey: string;
}

export interface KeeperEvents {
  /** All copies are bound. It comes after each look at the bindings. */
  onBound(bindings: WatchBindings & { readonly alternate: string | undefined }): void;
  /** A copy was removed, which may have outlived its original for a moment. */
  onUnbound(alternate: string | undefined): void;
}

/** Each binding is a write to the metadata store. */
const maxCopies = 1000;

/** Keeps the bindings of a WatchQueue in step with those of the applications. */
export class BindingKeeper {
  readonly queue: WatchQueue;
  readonly #api: ManagementApi;
  readonly #watched: Watched;
  #records = new Map<string | undefined, Queue>();
  /** The alternate exchange that `check` has reported. */
  #accepted: string | undefined;

  constructor(api: ManagementApi, watched: Watched) {
    this.#api = api;
    this.#watched = watched;
    this.queue = new WatchQueue(watched.exchange);
  }

  /** Returns what the watch could lose. Throws CheckFailed if nothing can be watched safely, DataError, and API errors. */
  async check(): Promise<readonly Loss[]> {
    const { vhost, exchange, routingKey } = this.#watched;
    const { copies, omitted, alternate, next } = await this.#look();
    this.#accepted = alternate;
    if (copies.length > 0) return alternate === undefined ? [] : [alternateLoss(this.#watched, alternate)];
    const which = routingKey === '#' ? 'no binding' : `no binding for the routing key "${routingKey}"`;
    const other = omitted.length > 0 ? next : alternate;
    throw new CheckFailed(`exchange "${exchange}" has ${which}${omitted.length > 0 ? ' that is safe to copy' : ''}`, {
      hint: lines(
        ...omitted.slice(0, 3).map((why) => `${why}.`),
        omitted.length === 0 &&
          `A new binding would ${alternate ? `take messages from the alternate exchange "${alternate}"` : 'keep the broker from returning mandatory messages'}.`,
        other &&
          `To watch exchange "${other}" instead: ${commandToType('dump-messages', [], { vhost, exchange: other, follow: true })}`,
      ),
    });
  }

  /** Runs until the signal. Throws if it cannot read the bindings, and the caller must then end the session. */
  async keep(session: AmqpSession, signal: AbortSignal, events: KeeperEvents): Promise<void> {
    while (!signal.aborted) {
      const elapsed = stopwatch();
      const found = await Promise.race([this.#look(), pause(10_000)]);
      if (found === undefined)
        throw new TimedOut('the HTTP API has not listed the bindings for 10 s, so their copies may be out of date');
      const { copies, own, alternate, coversAll } = found;
      if (alternate !== undefined && alternate !== this.#accepted)
        throw new CheckFailed(`exchange "${this.#watched.exchange}" now has the alternate exchange "${alternate}"`, {
          hint: 'Repeat the command, which then says how a watch can affect that exchange.',
        });
      const [wanted, bound] = [new Set(copies.map(copyId)), new Set(own.map(copyId))];
      const set = ({ routing_key: key = '', arguments: args = {} }: (typeof own)[number], isBound: boolean) =>
        session.setBinding(this.queue.name, this.#watched.exchange, key, args, isBound);
      const stale = own.filter((binding) => !wanted.has(copyId(binding)));
      const missing = copies.filter((copy) => !bound.has(copyId(copy)));
      // A copy that only replaces narrower ones comes first, so that no message falls between them.
      for (const copy of coversAll ? missing.splice(0) : []) await set(copy, true);
      for (const binding of stale) await set(binding, false);
      if (stale.length > 0 && !coversAll) events.onUnbound(alternate);
      // Many new copies must not delay the next look.
      for (const binding = stopwatch(); missing.length > 0 && binding() < 1000;) await set(missing.pop() ?? {}, true);
      if (missing.length > 0) continue;
      events.onBound(found);
      await systemClock.sleep(Math.max(alternate === undefined ? 1000 : 200, elapsed()), signal);
    }
  }

  async #look() {
    const { vhost, exchange: name, routingKey } = this.#watched;
    const reader = new RouteReader(this.#api, vhost);
    const [exchange, policies, operatorPolicies] = await allInOrder([
      reader.existing(name),
      reader.policies(),
      listPolicies(this.#api, vhost, 'operator-policies'),
    ]);
    this.queue.policies = [...policies, ...operatorPolicies];
    const isFederated = hasFederationKey(policies.find((one) => one.name === exchange.record.policy)?.definition);
    const routes = await withLaterExchanges(reader, name, { ...exchange, isFederated });
    const { alternate, bindings } = exchange;
    const queues = bindings
      .filter((one) => one.destination_type === 'queue')
      .map(({ destination = '' }) => destination);
    const own = bindings.filter(({ destination }) => destination === this.queue.name);
    const mayExpire = mayHaveKey({ policies, operatorPolicies }, 'expires');
    const fleeting = await this.#fleeting(alternate === undefined ? [] : queues, mayExpire);
    const found = watchBindings(routes, name, routingKey, fleeting);
    if (found.copies.length > maxCopies)
      throw new CheckFailed(
        `exchange "${name}" has ${found.copies.length} different bindings, and rabbitctl copies at most ${maxCopies}`,
        { hint: 'Select fewer with --routing-key.' },
      );
    return { ...found, own, alternate, next: nextExchanges(exchange)[0] };
  }

  /** The queues that can end by themselves. One that the list lacks has just been deleted. */
  async #fleeting(queues: readonly string[], mayExpire: (queue: Queue) => boolean): Promise<ReadonlySet<string>> {
    if (queues.some((name) => !this.#records.has(name))) {
      const all = await listQueueRecords(this.#api, this.#watched.vhost, ['exclusive', 'auto_delete', 'arguments']);
      this.#records = new Map(all.map((queue) => [queue.name, queue]));
    }
    const isFleeting = (queue?: Queue) => !queue || queue.exclusive || queue.auto_delete || mayExpire(queue);
    return new Set(queues.filter((name) => isFleeting(this.#records.get(name))));
  }
}

/** No request can delete a copy together with its original. */
const alternateLoss = ({ vhost, exchange }: Watched, alternate: string): Loss => ({
  object: `alternate exchange "${alternate}" in virtual host "${vhost}"`,
  effect: `if someone deletes a binding of exchange "${exchange}" during the watch, it misses the messages for that binding for up to a second`,
  avoid: 'Nothing is lost as long as no binding of that exchange, and no queue that is bound to it, is deleted.',
});

/** The alternate exchange of the first does not matter, because no copy matches its messages. */
async function withLaterExchanges(reader: RouteReader, name: string, first: RoutingExchange) {
  const routes = new Map([[name, first]]);
  for (let level = nextExchanges(first); level.length > 0;) {
    const names = [...new Set(level)].filter((one) => !routes.has(one));
    level = (
      await mapSideBySide(names, async (one) => {
        const found = await reader.exchange(one);
        if (found !== undefined) routes.set(one, { ...found, isAutoDelete: Boolean(found.record.auto_delete) });
        return found === undefined ? [] : [...nextExchanges(found), ...(found.alternate ? [found.alternate] : [])];
      })
    ).flat();
  }
  return routes;
}

/** A fanout exchange with a queue routes every message, wherever else it leads. */
function nextExchanges(exchange: RoutingExchange): readonly string[] {
  const others = othersOf(exchange);
  const next = others.filter((one) => one.destination_type === 'exchange');
  return exchange.type === 'fanout' && next.length < others.length
    ? []
    : next.map(({ destination = '' }) => destination);
}
