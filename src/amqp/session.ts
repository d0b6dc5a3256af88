import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Message as AmqplibMessage, Channel, ChannelModel, ConfirmChannel } from 'amqplib';
import { AccessRefused } from '../api/errors.ts';
import { onAbort } from '../async/on-abort.ts';
import {
  CheckFailed,
  CliError,
  DataError,
  Defect,
  Interrupted,
  NotFound,
  NotPermitted,
  Unavailable,
} from '../errors.ts';
import { commandToType, lines } from '../text/advice.ts';
import { type Message, maxHeaderBytes } from './message.ts';
import { publishOptions } from './publish-options.ts';
import { readProperties } from './read-properties.ts';
import { Relay } from './relay.ts';

export interface SessionOptions {
  readonly vhost: string;
  /** The name in the broker's list of connections, such as `rabbitctl (dump-messages)`. */
  readonly name: string;
  /** Identifies the connection in that list, as the client property `rabbitctl_id`. */
  readonly id?: string;
  /** Logs in only if the broker has exactly this cluster name. */
  readonly clusterName?: string | undefined;
  /** Aborts the connecting only: an open session must still return its messages. */
  readonly signal?: AbortSignal | undefined;
  /** Told when an alarm blocks publishing. */
  readonly warn: (line: string) => void;
  /** Gets the broker's reason for such a block, in place of `warn`. */
  readonly onBlocked?: (reason: string) => void;
  /** In seconds. By default, the broker's. */
  readonly heartbeat?: number;
}

/** A message that the broker holds for this session until `ack` or `requeue`. */
export interface Delivery extends Message {
  readonly tag: number;
  readonly redelivered: boolean;
  /** The bytes of body and properties. */
  readonly size: number;
}

/** `refused`: a queue is full or unavailable. `unroutable`: it reached no queue. `unknown`: see `failure`. */
export type PublishOutcome = 'confirmed' | 'refused' | 'unroutable' | 'unknown';

interface Unconfirmed {
  readonly routingKey: string;
  readonly body: Buffer;
  isReturned: boolean;
}

/** In ms. */
const handshakeDeadline = 30_000;
const closeDeadline = 30_000;

/**
 * An AMQP connection with one channel for messages. Once either has ended, every method but `close` throws `failure`: NotFound,
 * NotPermitted, CheckFailed or Unavailable, with the broker's reason.
 */
export class AmqpSession {
  failure: CliError | undefined;
  /** Resolves when `failure` is set. */
  readonly failed: Promise<void>;
  readonly clusterName: string | undefined;
  readonly #relay: Relay;
  readonly #connection: ChannelModel;
  readonly #channel: ConfirmChannel;
  readonly #unconfirmed = new Set<Unconfirmed>();
  /** The idle channels of `probe`. */
  readonly #probes: Channel[] = [];
  #isBlocked = false;
  #requests = 0;
  #prefetch = 0;

  /** Logs in on an open socket, which it closes if that fails. `where` is `HOST:PORT`, for errors. */
  static async open(
    socket: Duplex,
    where: string,
    login: { readonly username: string; readonly password: string },
    options: SessionOptions,
  ): Promise<AmqpSession> {
    const relay = new Relay(socket, options.clusterName);
    const timer = setTimeout(() => socket.destroy(new Error('no answer within 30 s')), handshakeDeadline);
    const abort = () => socket.destroy(new Error('interrupted'));
    onAbort(options.signal, abort);
    try {
      const { connect } = await import('amqplib');
      // Without a heartbeat, amqplib accepts the broker's. With 0 it would turn heartbeats off.
      const { vhost, heartbeat } = options;
      const address = {
        hostname: 'localhost',
        vhost: encodeURIComponent(vhost),
        ...(heartbeat && { heartbeat }),
        ...login,
      };
      const clientProperties = { connection_name: options.name, rabbitctl_id: options.id };
      return await relay.offer(async (path) => {
        const connection = await connect(address, { path, clientProperties });
        // The event `close` follows with the same error.
        connection.on('error', () => {});
        relay.keepAlive((connection.connection as { readonly heartbeat?: number }).heartbeat ?? 0);
        return new AmqpSession(relay, connection, await connection.createConfirmChannel(), where, options);
      });
    } catch (error) {
      relay.destroy();
      if (error instanceof CliError) throw error;
      if (options.signal?.aborted) throw new Interrupted('interrupted');
      // The broker may reset the connection right after its refusal.
      const isRefusal = /ACCESS.REFUSED|Expected ConnectionOpenOk/.test(String(error));
      throw loginError(
        (isRefusal ? undefined : relay.failure) ?? (error as Error),
        where,
        options.vhost,
        login.username,
      );
    } finally {
      clearTimeout(timer);
      options.signal?.removeEventListener('abort', abort);
    }
  }

  private constructor(
    relay: Relay,
    connection: ChannelModel,
    channel: ConfirmChannel,
    where: string,
    { warn, onBlocked }: SessionOptions,
  ) {
    this.#relay = relay;
    this.#connection = connection;
    // Each open request listens for the end of the channel.
    this.#channel = channel.setMaxListeners(0);
    this.clusterName = connection.connection.serverProperties.cluster_name;
    this.failed = new Promise((resolve) => {
      const fail = (error?: Error) => {
        this.failure ??= sessionError(relay.failure ?? error, where);
        resolve();
      };
      channel.on('error', fail);
      connection.on('close', fail);
    });
    connection.on('blocked', (reason) => {
      this.#isBlocked = true;
      if (onBlocked) onBlocked(reason);
      else warn(`The broker blocks publishers (${reason}). Waiting until the alarm ends ...`);
    });
    connection.on('unblocked', () => {
      this.#isBlocked = false;
    });
    channel.on('return', (message) => this.#markReturned(message));
  }

  /** Declares a durable queue of this type, or with `exclusive` a classic one that ends with the connection. */
  async declare(queue: string, type: string, more: object = {}): Promise<void> {
    const exclusive = type === 'exclusive';
    const args = { 'x-queue-type': exclusive ? 'classic' : type, ...more };
    await this.#call((channel) => channel.assertQueue(queue, { exclusive, durable: !exclusive, arguments: args }));
  }

  /** HTTP cannot change the bindings of an exclusive queue. */
  async setBinding(queue: string, exchange: string, key: string, args: object, isBound: boolean): Promise<void> {
    await this.#call((channel) => channel[isBound ? 'bindQueue' : 'unbindQueue'](queue, exchange, key, args));
  }

  /** Asks the queue itself, not the statistics. */
  async count(queue: string): Promise<{ readonly ready: number; readonly consumers: number }> {
    const { messageCount, consumerCount } = await this.#call((channel) => channel.checkQueue(queue));
    return { ready: messageCount, consumers: consumerCount };
  }

  /**
   * Like `count`, on a channel of its own, so calls can overlap. Undefined if the queue is missing, down, or exclusive
   * to another connection: that refusal does not end the session.
   */
  probe(queue: string): Promise<Awaited<ReturnType<AmqpSession['count']>> | undefined> {
    return this.#call(async () => {
      const channel = this.#probes.pop() ?? (await this.#connection.createChannel()).on('error', () => {});
      try {
        const { messageCount, consumerCount } = await channel.checkQueue(queue);
        this.#probes.push(channel);
        return { ready: messageCount, consumers: consumerCount };
      } catch (error) {
        if ([404, 405].includes(Number((error as { code?: unknown }).code))) return undefined;
        throw this.failure ?? sessionError(error as Error, 'the broker');
      }
    });
  }

  /** Fetches one message with basic.get; undefined if the queue has no ready message. */
  async get(queue: string): Promise<Delivery | undefined> {
    const message = await this.#call((channel) => channel.get(queue));
    return message === false ? undefined : this.#delivery(message);
  }

  /**
   * Starts a consumer and returns the function that cancels it. `receive` gets undefined if the broker cancels it.
   * `prefetch` is at most 65,535.
   */
  async consume(
    queue: string,
    options: { readonly prefetch: number; readonly arguments?: Readonly<Record<string, unknown>> },
    receive: (delivery: Delivery | undefined) => void,
  ): Promise<() => Promise<void>> {
    if (options.prefetch !== this.#prefetch) await this.#call((channel) => channel.prefetch(options.prefetch));
    this.#prefetch = options.prefetch;
    const { consumerTag } = await this.#call((channel) =>
      channel.consume(queue, (message) => receive(message === null ? undefined : this.#delivery(message)), {
        arguments: options.arguments,
      }),
    );
    return async () => void (await this.#call((channel) => channel.cancel(consumerTag)));
  }

  /** Stops or resumes reading from the broker, to bound the memory. It reads on while a request awaits its answer. */
  hold(isHeld: boolean): void {
    this.#relay.hold(isHeld && this.#requests === 0);
  }

  /** Removes the message from its queue; with `andEarlier`, also all earlier deliveries. */
  ack(tag: number, andEarlier = false): void {
    if (this.failure) throw this.failure;
    this.#channel.ack(withTag(tag), andEarlier);
  }

  /**
   * Call it before `close`. An ack reaches a classic queue on another node through a relaying process, so the close can
   * overtake it and return the message. Nothing confirms an ack: a request brings it to that node, and a pause to the queue.
   */
  async flushAcks(queue: string): Promise<void> {
    await this.count(queue);
    await sleep(100);
    await this.count(queue);
  }

  /** Returns messages with basic.nack, which a quorum queue of 4.3 does not count against its delivery limit. */
  requeue(tag: number, andEarlier = false): void {
    if (this.failure) throw this.failure;
    this.#channel.nack(withTag(tag), andEarlier, true);
  }

  /** Removes the message from its queue, which dead-letters it. */
  reject(tag: number): void {
    if (this.failure) throw this.failure;
    this.#channel.reject(withTag(tag), false);
  }

  /**
   * Publishes as mandatory, to the message's `exchange` and `routingKey`. It ignores `inexact`, so check that first. The
   * promise never rejects. Throws DataError at once, with nothing sent, if a property is invalid.
   */
  publish(message: Message): Promise<PublishOutcome> {
    if (this.failure) throw this.failure;
    const options = publishOptions(message);
    options.mandatory = true;
    const sent: Unconfirmed = { routingKey: message.routingKey, body: message.body, isReturned: false };
    let settle: (outcome: PublishOutcome) => void;
    const outcome = new Promise<PublishOutcome>((resolve) => {
      settle = resolve;
    });
    try {
      this.#channel.publish(message.exchange, message.routingKey, message.body, options, (error) => {
        this.#unconfirmed.delete(sent);
        if (!error) settle(sent.isReturned ? 'unroutable' : 'confirmed');
        // A connection that ends fails its messages first, and reports the reason afterwards.
        else queueMicrotask(() => settle(this.failure ? 'unknown' : 'refused'));
      });
    } catch (cause) {
      if (!(cause instanceof RangeError)) throw cause;
      throw new DataError(`the headers are larger than ${maxHeaderBytes / 1024} KiB`, { cause });
    }
    this.#unconfirmed.add(sent);
    return outcome;
  }

  /** Never throws. Returns true if the broker confirmed the close, and so has read every `ack` and `requeue`. */
  async close(): Promise<boolean> {
    const timer = setTimeout(() => this.#relay.destroy(), closeDeadline);
    const attempt = (closing: Promise<void>, lost: Promise<unknown>) =>
      Promise.race([closing.then(() => true), lost.then(() => false)]).catch(() => false);
    const ended = new Promise((resolve) => this.#connection.once('close', resolve));
    this.#requests++;
    this.#relay.hold(false);
    // A blocked connection reads nothing. Otherwise the channel goes first, or the close could overtake its last frames.
    const isClosed = !this.failure && !this.#isBlocked && (await attempt(this.#channel.close(), this.failed));
    // amqplib also resolves a close that a lost connection interrupts.
    const isClean = isClosed && !this.failure;
    await attempt(this.#connection.close(), ended);
    clearTimeout(timer);
    this.#relay.destroy();
    return isClean;
  }

  /** Drops the connection without waiting for the broker, which may not answer. It returns all held messages. */
  destroy(): void {
    this.#relay.destroy();
  }

  async #call<T>(request: (channel: ConfirmChannel) => Promise<T>): Promise<T> {
    if (this.failure) throw this.failure;
    this.#relay.hold(false);
    this.#requests++;
    let onClose = () => {};
    try {
      // amqplib never settles a get if the connection ends in the middle of the message.
      return await new Promise<T>((resolve, reject) => {
        onClose = () => reject(new Error('the channel was closed'));
        this.#channel.once('close', onClose);
        request(this.#channel).then(resolve, reject);
      });
    } catch (error) {
      throw this.failure ?? error;
    } finally {
      this.#requests--;
      this.#channel.off('close', onClose);
    }
  }

  #delivery({ fields, content }: AmqplibMessage): Delivery {
    const { deliveryTag: tag, exchange, routingKey, redelivered } = fields;
    const raw = this.#relay.tap.take(tag);
    if (raw === undefined) throw new Defect(`the properties of delivery ${tag} were not seen`);
    const { properties, headerTypes, inexact } = readProperties(raw);
    return {
      tag,
      redelivered,
      exchange,
      routingKey,
      properties,
      headerTypes,
      inexact,
      body: content,
      size: content.length + raw.length,
    };
  }

  /** A return has no sequence number, but it precedes its confirm. Among equal messages, the earliest is blamed. */
  #markReturned({ fields, content }: AmqplibMessage): void {
    for (const sent of this.#unconfirmed) {
      if (sent.isReturned || sent.routingKey !== fields.routingKey || !sent.body.equals(content)) continue;
      sent.isReturned = true;
      return;
    }
    for (const sent of this.#unconfirmed) sent.isReturned = true;
  }
}

/** amqplib reads only the tag of a message, so the messages need not stay in memory. */
const withTag = (deliveryTag: number) => ({ fields: { deliveryTag } }) as AmqplibMessage;

export const refusedVhostCauses =
  'The user may lack permissions there, or the user or the virtual host may have reached max-connections.';

/** `username` is empty with a token. */
function loginError(cause: Error, where: string, vhost: string, username: string): CliError {
  if (/ACCESS.REFUSED|SASL mechanism/.test(cause.message))
    return new NotPermitted(`AMQP at ${where} refused the login that the HTTP API accepted`, {
      hint: 'The listener must offer the mechanism PLAIN, and guest may connect only from localhost. The log of the node has the reason.',
      cause,
    });
  if (/Expected ConnectionOpenOk/.test(cause.message))
    return new AccessRefused(`AMQP at ${where} refused access to the virtual host "${vhost}"`, {
      username: username || undefined,
      hint: lines(
        refusedVhostCauses,
        username === ''
          ? `The token needs scopes such as rabbitmq.read:${encodeURIComponent(vhost)}/* and rabbitmq.write:${encodeURIComponent(vhost)}/*`
          : `To set the permissions: ${commandToType('set_permissions', [username, 'CONFIGURE', 'WRITE', 'READ'], { vhost, username: 'ADMINISTRATOR' })}`,
      ),
      cause,
    });
  return new Unavailable(`no AMQP connection to ${where}: ${cause.message}`, {
    hint: 'Check the port, TLS (amqp or amqps) and the client certificate. --amqp-url gives another address.',
    cause,
  });
}

function sessionError(cause: (Error & { readonly code?: unknown }) | undefined, where: string): CliError {
  const reason = /with message "(.*)"$/s.exec(cause?.message ?? '')?.[1] ?? cause?.message ?? 'closed';
  if (cause?.code === 404) return new NotFound(`the broker answered: ${reason}`, { cause });
  if (cause?.code === 403) return new NotPermitted(`the broker answered: ${reason}`, { cause });
  if (cause?.code === 405 || cause?.code === 406) return new CheckFailed(`the broker answered: ${reason}`, { cause });
  return new Unavailable(`the AMQP connection to ${where} ended: ${reason}`, { reached: true, cause });
}
