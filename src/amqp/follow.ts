import { CheckFailed, Interrupted, NotPermitted, type ReportGap } from '../errors.ts';
import { counted, folded } from '../format/prose.ts';
import { visible } from '../format/visible.ts';
import { lines } from '../text/advice.ts';
import type { BindingKeeper, KeeperEvents, Watched } from './binding-keeper.ts';
import type { MessageFilter } from './message-filter.ts';
import { openAmqp } from './open.ts';
import { ReloadCheck } from './reload-check.ts';
import type { ReadContext } from './search.ts';
import type { AmqpSession, Delivery } from './session.ts';
import { Wakeup } from './wakeup.ts';
import { matchesKey } from './watch-bindings.ts';
import { withProgress } from './with-progress.ts';

export interface FollowRequest extends Watched {
  /** Its `check` has passed. */
  readonly keeper: BindingKeeper;
  readonly filter: MessageFilter | undefined;
  readonly limit: number | undefined;
  /** Returns the text of a message. `position` counts from 1. */
  readonly format: (message: Delivery, position: number) => string;
  /** How many characters may wait for a slow reader before messages are skipped. */
  readonly maxUnwritten: number;
  /** Omits remarks, but no warnings. */
  readonly isQuiet: boolean;
  readonly amqpUrl: string | undefined;
}

export type FollowContext = ReadContext & { readonly reportGap: ReportGap };

/** Prints the messages that pass an exchange. A slow reader never holds the broker up: it misses messages instead. */
export class Follow implements KeeperEvents {
  #taken = 0;
  #skipped = 0;
  #isBound = false;
  readonly #unwritten: string[] = [];
  #unwrittenLength = 0;
  readonly #request: FollowRequest;
  readonly #context: FollowContext;
  readonly #wakeup = new Wakeup();
  readonly #end = new AbortController();
  /** What makes the command fail at its end, by kind. */
  readonly #gaps = new Map<string, string>();
  readonly #warned = new Set<string>();

  constructor(request: FollowRequest, context: FollowContext) {
    this.#request = request;
    this.#context = context;
  }

  /** Yields the output until the limit. Throws Interrupted, and the errors of BindingKeeper and WatchQueue. */
  async *run(): AsyncGenerator<Uint8Array, void> {
    const { vhost, exchange, keeper, amqpUrl: url } = this.#request;
    const { cluster, signal, note, reportGap } = this.#context;
    const check = await ReloadCheck.open(cluster, { removes: false, allowsInexact: false }, note);
    // The short heartbeat makes the broker delete the queue soon if this process or its machine is suspended.
    const session = await openAmqp(cluster, {
      vhost,
      url,
      signal,
      name: 'rabbitctl (dump-messages)',
      warn: note,
      heartbeat: 5,
    });
    let outcome: { readonly error?: unknown } | undefined;
    const watching = this.#watch(session, keeper, check)
      .then(
        () => ({}),
        (error: unknown) => ({ error }),
      )
      .then((ended) => {
        outcome = ended;
        this.#wakeup.fire();
      });
    try {
      while (outcome === undefined || this.#unwritten.length > 0)
        if (this.#unwritten.length > 0) yield this.#takeOutput();
        else await this.#wakeup.wait();
    } finally {
      this.#end.abort();
      await watching;
    }
    const summary = `Copied ${counted(this.#taken, 'message')} of exchange "${visible(exchange)}".`;
    const error = signal.aborted ? new Interrupted('interrupted') : outcome.error;
    const progress = lines(this.#isBound && summary, ...this.#gaps.values());
    if (error !== undefined)
      throw withProgress(error, signal, progress, { written: this.#taken, skipped: this.#skipped });
    if (!this.#request.isQuiet) note(summary);
    for (const gap of this.#gaps.values()) reportGap(new CheckFailed(gap));
  }

  onBound({ copies, omitted, alternate }: Parameters<KeeperEvents['onBound']>[0]): void {
    const { exchange, isQuiet } = this.#request;
    const unseen = alternate === undefined ? '' : ` They go to the alternate exchange "${alternate}".`;
    if (!this.#isBound && !isQuiet)
      this.#note(
        `Watching exchange "${exchange}" through copies of its bindings, so unroutable messages are not seen.${unseen} Ctrl-C stops.`,
      );
    this.#isBound = true;
    if (copies.length === 0) this.#warn('unbound', 'No binding is left to copy. Waiting for a new one.');
    else this.#warned.delete('unbound');
    const more = omitted.length > 1 ? `, nor all those of ${counted(omitted.length - 1, 'other binding')}` : '';
    if (omitted.length > 0) this.#lack('omitted', `${omitted[0]}. Not all its messages are seen${more}.`);
  }

  onUnbound(alternate: string | undefined): void {
    const text =
      'A binding was deleted, and its copy a moment later. Any message that matched only this copy in between';
    if (alternate === undefined) this.#warn('removed', `${text} was not returned as unroutable.`);
    else this.#lack('taken', `${text} did not reach the alternate exchange "${alternate}".`);
  }

  /** Ends the session, and with it the queue, without waiting for the reader of the output. */
  async #watch(session: AmqpSession, keeper: BindingKeeper, check: ReloadCheck): Promise<void> {
    const { queue } = keeper;
    const signal = AbortSignal.any([this.#context.signal, this.#end.signal]);
    try {
      await queue.declare(session);
      await Promise.race([
        queue.read(session, signal, (batch, mayLack) => this.#receive(batch, mayLack, check)),
        keeper.keep(session, signal, this),
      ]);
    } catch (error) {
      if (error === session.failure && error instanceof NotPermitted) Object.assign(error, { hint: permissionHint });
      if (!signal.aborted) throw error;
    } finally {
      this.#end.abort();
      await session.close();
    }
  }

  #receive(batch: readonly Delivery[], mayLack: boolean, check: ReloadCheck): void {
    const { routingKey, filter, format, limit, maxUnwritten } = this.#request;
    for (const delivery of batch) {
      const keys = [delivery.routingKey, ...[delivery.properties.headers?.CC ?? []].flat()];
      if (routingKey !== '#' && !keys.some((key) => matchesKey(routingKey, String(key)))) continue;
      if (filter?.(delivery) === false) continue;
      if (this.#unwrittenLength >= maxUnwritten) {
        this.#warn('slow', 'The output is too slow, so messages are being skipped. --filter selects fewer.');
        this.#gaps.set('slow', `Skipped ${counted(++this.#skipped, 'message')}, because the output was too slow.`);
        continue;
      }
      const text = format(check.accept(delivery, this.#taken + 1), ++this.#taken);
      this.#unwritten.push(text);
      this.#unwrittenLength += text.length;
      this.#wakeup.fire();
      if (this.#taken !== limit) continue;
      this.#end.abort();
      return;
    }
    if (mayLack)
      this.#lack(
        'dropped',
        'Messages came faster than rabbitctl could read them, so its queue may have skipped some. --routing-key selects fewer.',
      );
  }

  /** A write to a terminal blocks the process, so it must be short. */
  #takeOutput(): Buffer {
    let [count, length] = [0, 0];
    while (count < this.#unwritten.length && length < 65_536) length += this.#unwritten[count++]?.length ?? 0;
    this.#unwrittenLength -= length;
    return Buffer.from(this.#unwritten.splice(0, count).join(''));
  }

  #lack(kind: string, text: string): void {
    this.#gaps.set(kind, visible(text));
    this.#warn(kind, text);
  }

  #warn(kind: string, text: string): void {
    if (!this.#warned.has(kind)) this.#note(`Warning: ${text}`);
    this.#warned.add(kind);
  }

  #note(text: string): void {
    this.#context.note(folded(visible(text)));
  }
}

const permissionHint =
  'The user needs read permission for the exchange, and configure, write and read permission for names that end like the temporary queue: rabbitctl-follow\\.\\w+$\nUnder a topic permission, give a --routing-key that the user may read.';
