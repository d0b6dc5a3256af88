import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

export interface Traffic {
  /** Over HTTP. */
  readonly requests: number;
  /** The longest series of requests that do not overlap. */
  readonly chain: number;
  /** In both directions and all protocols, as they are on the wire. */
  readonly bytes: number;
}

/** From a request's first byte to its answer's last, in ms. */
interface Span {
  readonly start: number;
  end: number;
}

/** Forwards TCP connections, adds distance, and counts. Unlike netem, it needs no kernel module. */
export class Relay {
  /** In ms. A new connection takes one more, for TCP's handshake. */
  roundTrip = 0;
  #spans: Span[] = [];
  #bytes = 0;
  readonly #servers: Server[] = [];

  /** Returns the port at `from`, which is chosen if it is 0. */
  async forward(from: { host: string; port: number }, to: { host: string; port: number }): Promise<number> {
    const options = { allowHalfOpen: true, noDelay: true };
    const server = createServer(options, async (client) => {
      client.on('error', () => client.destroy());
      if (this.roundTrip > 0) await sleep(this.roundTrip);
      if (!client.destroyed) this.#join(client, connect({ ...to, ...options }));
    });
    this.#servers.push(server);
    await once(server.listen(from), 'listening');
    return (server.address() as { port: number }).port;
  }

  /** The traffic since the last call. */
  take(): Traffic {
    let [chain, free] = [0, 0];
    for (const { start, end } of this.#spans.toSorted((one, other) => one.end - other.end))
      if (start >= free) [chain, free] = [chain + 1, end];
    const traffic = { requests: this.#spans.length, chain, bytes: this.#bytes };
    [this.#spans, this.#bytes] = [[], 0];
    return traffic;
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers) server.close();
  }

  #join(client: Socket, server: Socket): void {
    // An unanswered request overlaps all later ones.
    let span: Span | undefined;
    client.on('data', (chunk: Buffer) => {
      if (!/^(GET|HEAD|PUT|POST|DELETE) \//.test(chunk.toString('latin1', 0, 8))) return;
      span = { start: performance.now(), end: Number.POSITIVE_INFINITY };
      this.#spans.push(span);
    });
    this.#pass(client, server);
    this.#pass(server, client, () => {
      if (span) span.end = performance.now();
    });
  }

  #pass(from: Socket, to: Socket, onArrival = () => {}): void {
    const oneWay = this.roundTrip / 2;
    const later = (action: () => void) => (oneWay > 0 ? setTimeout(action, oneWay) : action());
    from.on('data', (chunk: Buffer) => {
      this.#bytes += chunk.length;
      later(() => {
        onArrival();
        to.write(chunk);
      });
    });
    from.on('end', () => later(() => to.end())).on('error', () => later(() => to.destroy()));
  }
}
