import { once } from 'node:events';
import { Agent, createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import type { Finished } from '../../lab/child-process.ts';
import type { Lab } from '../../lab/lab.ts';
import { Operator } from '../operator.ts';

/** What a command has asked of the cluster. */
export interface Cost {
  /** Each as `METHOD path?query`, below /api. */
  readonly requests: string[];
  queueLists: number;
  queueRows: number;
  connectionRows: number;
  /** The most requests that were open at once. */
  mostAtOnce: number;
}

export type Metered = Finished & Cost & { readonly toolStarts: readonly string[] };

const noCost = (): Cost => ({ requests: [], queueLists: 0, queueRows: 0, connectionRows: 0, mostAtOnce: 0 });

/** An HTTP proxy to the nodes of a lab. It adds distance, and counts requests and listed rows. */
export class Meter {
  /** Added to each request. SSH and AMQP get no delay. */
  delayMs = 0;
  /** Since the start of the last `run`. */
  cost = noCost();
  #open = 0;
  #operator: Operator | undefined;
  readonly #agent = new Agent({ keepAlive: true, timeout: 3000 });
  readonly #server = createServer({ keepAliveTimeout: 60_000 }, (incoming, outgoing) => {
    this.cost.mostAtOnce = Math.max(this.cost.mostAtOnce, ++this.#open);
    this.#forward(incoming, outgoing)
      .catch(() => outgoing.destroy())
      .finally(() => this.#open--);
  });

  readonly lab: Lab;

  private constructor(lab: Lab) {
    this.lab = lab;
  }

  static async open(lab: Lab): Promise<Meter> {
    const meter = new Meter(lab);
    await once(meter.#server.listen(0, '127.0.0.1'), 'listening');
    return meter;
  }

  /** For `api.proxy`. */
  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Its config file leads through this proxy. */
  get operator(): Operator {
    this.#operator ??= new Operator(this.lab, { hosts: this.lab.hosts, api: { proxy: this.url } });
    return this.#operator;
  }

  /** Runs rabbitctl with --debug, whose lines show the starts of node tools. */
  async run(...argv: readonly string[]): Promise<Metered> {
    this.cost = noCost();
    const finished = await this.operator.runAs({ deadline: 1800 }, ...argv, '--debug');
    const toolStarts = finished.stderr.match(/(?<= rabbitctl (?:sudo|plain) )rabbitmq.{0,100}/g) ?? [];
    return { ...finished, ...structuredClone(this.cost), toolStarts };
  }

  close(): void {
    this.#operator?.leave();
    this.#server.close().closeAllConnections();
    this.#agent.destroy();
  }

  async #forward(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const { method, headers } = incoming;
    const url = new URL(incoming.url ?? '');
    if (!this.lab.hosts.some(({ address }) => address === url.hostname)) return void outgoing.writeHead(502).end();
    this.cost.requests.push(`${method} ${url.pathname.replace('/api/', '')}${decodeURIComponent(url.search)}`);
    const sent = await buffer(incoming);
    if (this.delayMs > 0) await sleep(this.delayMs);
    const answer = await new Promise<IncomingMessage>((resolve, reject) =>
      request(url, { method, headers, agent: this.#agent }, resolve).on('error', reject).end(sent),
    );
    const body = await buffer(answer);
    if (method === 'GET' && answer.statusCode === 200) {
      if (/^\/api\/queues(\/[^/]+)?$/.test(url.pathname)) {
        this.cost.queueLists += 1;
        this.cost.queueRows += countRows(answer, body);
      }
      if (/\/connections(\/username\/[^/]+)?$/.test(url.pathname)) this.cost.connectionRows += countRows(answer, body);
    }
    outgoing.writeHead(answer.statusCode ?? 502, answer.headers).end(body);
  }
}

function countRows({ headers }: IncomingMessage, body: Buffer): number {
  const text = (headers['content-encoding'] === 'gzip' ? gunzipSync(body) : body).toString();
  const list = JSON.parse(text) as unknown[] | { items: unknown[] };
  return (Array.isArray(list) ? list : list.items).length;
}
