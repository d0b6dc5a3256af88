import { stopwatch } from '../async/clock.ts';
import { onAbort } from '../async/on-abort.ts';
import { CheckFailed, type CliError, Interrupted, TimedOut } from '../errors.ts';
import type { Message } from './message.ts';
import type { AmqpSession, PublishOutcome } from './session.ts';
import { Wakeup } from './wakeup.ts';

/** At most this many messages, or bytes, wait for their confirm. A larger message is sent alone. */
const windowSize = 1000;
const windowBytes = 8 * 2 ** 20;
/** How long the last confirms may take after Ctrl-C or a timeout, in ms. */
const grace = 3000;

interface Sent {
  readonly line: number;
  /** How many messages were sent before it. */
  readonly index: number;
  error?: CliError | undefined;
}

/** Publishes numbered lines ahead of their confirms, and knows the first line that is not safely in the broker. */
export class Confirms {
  confirmed = 0;
  readonly #session: AmqpSession;
  readonly #signal: AbortSignal;
  readonly #timeout: number | undefined;
  readonly #stop = new AbortController();
  readonly #wakeup = new Wakeup();
  /** Unconfirmed and failed messages, in the order of sending. */
  readonly #open = new Set<Sent>();
  #sent = 0;
  #waiting = 0;
  #waitingBytes = 0;
  #rejected = 0;

  /** `timeout` limits the wait for the next confirm, in ms. */
  constructor(session: AmqpSession, signal: AbortSignal, timeout: number | undefined) {
    this.#session = session;
    this.#signal = signal;
    this.#timeout = timeout;
    onAbort(signal, () => this.#fail(new Interrupted('interrupted')));
    if (signal.aborted) this.#fail(new Interrupted('interrupted'));
    void session.failed.then(() => this.#fail(session.failure));
  }

  /** Aborted at the first failure, with the error as its reason. Every method but `awaitRest` then throws that error. */
  get stopped(): AbortSignal {
    return this.#stop.signal;
  }

  /** `repeats` counts the messages from that line on that are, or may be, in the broker. */
  get firstOpen(): (Sent & { readonly repeats: number }) | undefined {
    const [first] = this.#open;
    return first && { ...first, repeats: this.#sent - first.index - this.#rejected };
  }

  hasRoomFor(bytes: number): boolean {
    return this.#waiting === 0 || (this.#waiting < windowSize && this.#waitingBytes + bytes <= windowBytes);
  }

  awaitRoomFor(bytes: number): Promise<void> {
    return this.#until(() => this.hasRoomFor(bytes));
  }

  awaitAll(): Promise<void> {
    return this.#until(() => this.#waiting === 0);
  }

  /** After a failure: waits for the outstanding answers, so that the counts are final. */
  async awaitRest(): Promise<void> {
    const isImpatient = () => this.#signal.aborted || this.stopped.reason instanceof TimedOut;
    while (this.#waiting > 0 && !isImpatient()) if (!(await this.#wakeup.wait(this.#timeout))) return;
    for (const elapsed = stopwatch(); this.#waiting > 0 && elapsed() < grace;)
      await this.#wakeup.wait(grace - elapsed());
  }

  /** Also throws DataError, with nothing sent, if a property is invalid. */
  publish(message: Message, line: number, bytes: number): void {
    this.stopped.throwIfAborted();
    const outcome = this.#session.publish(message);
    const sent: Sent = { line, index: this.#sent++ };
    this.#open.add(sent);
    this.#waiting++;
    this.#waitingBytes += bytes;
    void outcome.then((result) => {
      this.#waiting--;
      this.#waitingBytes -= bytes;
      if (result === 'confirmed') {
        this.confirmed++;
        this.#open.delete(sent);
      } else {
        if (result === 'unroutable') this.#rejected++;
        sent.error = this.#explain(result, message.routingKey);
        this.#fail(sent.error);
      }
      this.#wakeup.fire();
    });
  }

  #explain(outcome: PublishOutcome, routingKey: string): CliError | undefined {
    if (outcome === 'unknown') return this.#session.failure;
    if (outcome === 'unroutable')
      return new CheckFailed(`no queue received the message with the routing key "${routingKey}"`, {
        hint: 'Check the bindings of the exchange, and that the queue still exists.',
      });
    return new CheckFailed('the broker refused the message', { hint: 'The target queue is full or unavailable.' });
  }

  async #until(isDone: () => boolean): Promise<void> {
    while (!this.stopped.aborted && !isDone()) {
      if (!(await this.#wakeup.wait(this.#timeout)))
        this.#fail(new TimedOut(`the broker confirmed nothing for ${Number(this.#timeout) / 1000} s`));
    }
    this.stopped.throwIfAborted();
  }

  #fail(error: CliError | undefined): void {
    this.#stop.abort(error);
    this.#wakeup.fire();
  }
}
