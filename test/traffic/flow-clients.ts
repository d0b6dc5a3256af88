// Clients with steady flows, each with a user of its own, for the tests of a run's watch over flows.
import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ChannelModel, type ConfirmChannel, connect } from 'amqplib';
import { typeLine } from '../hosts/typed-lines.ts';
import type { Lab } from '../lab/lab.ts';

export interface Session {
  readonly channel: ConfirmChannel;
  /** 0 for the first connection of the client. */
  readonly number: number;
  /** Repeats `work` while the connection lasts, or for `seconds`. */
  every(ms: number, work: () => unknown, seconds?: number): Promise<void>;
}

export const vhost = 'flows';
export const message = Buffer.from('message');
export const declare = (channel: ConfirmChannel, queue: string) =>
  channel.assertQueue(queue, { arguments: { 'x-queue-type': 'quorum' } });

export class FlowClients {
  readonly #lab: Lab;
  readonly #tls: object | undefined;
  readonly #end = new AbortController();
  readonly #running: Promise<void>[] = [];

  constructor(lab: Lab, tls?: object) {
    [this.#lab, this.#tls] = [lab, tls];
    setMaxListeners(0, this.#end.signal);
  }

  async addUsers(...users: string[]): Promise<void> {
    const lines = [`add_vhost ${vhost}`, ...users.map((user) => `add_user ${user} ${user}`)];
    for (const user of [...users, this.#lab.username]) lines.push(`set_permissions -p ${vhost} ${user} '.*' '.*' '.*'`);
    await typeLine(this.#lab, lines.map((line) => `rabbitctl -q ${line}`).join(' && '));
  }

  /** Connects to the first node that answers, from `host` on, and again `pauseMs` after a session. */
  start(user: string, run: (session: Session) => Promise<unknown>, { host = 2, pauseMs = 500 } = {}): void {
    const { hosts } = this.#lab;
    const { signal } = this.#end;
    const loop = async () => {
      for (let [at, number] = [host, 0]; !signal.aborted;) {
        const target = { hostname: hosts[at % hosts.length]?.address ?? '', username: user, password: user, vhost };
        const protocol = this.#tls ? 'amqps' : 'amqp';
        const link = await connect({ ...target, protocol }, { ...this.#tls, timeout: 3000 }).catch(() => undefined);
        if (link === undefined) at++;
        // Any error ends the session, as in an application.
        else await this.#session(link, number++, run).catch(() => {});
        await sleep(link ? pauseMs : 500, undefined, { signal }).catch(() => {});
      }
    };
    this.#running.push(loop());
  }

  async #session(link: ChannelModel, number: number, run: (session: Session) => Promise<unknown>) {
    let isOpen = true;
    const close = () => {
      isOpen = false;
    };
    link.on('error', close).on('close', close);
    const every: Session['every'] = async (ms, work, seconds = Number.POSITIVE_INFINITY) => {
      const end = Date.now() + seconds * 1000;
      for (; isOpen && !this.#end.signal.aborted && Date.now() < end; await sleep(ms)) await work();
    };
    try {
      const channel = (await link.createConfirmChannel()).on('error', close).on('close', close);
      await run({ channel, number, every });
    } finally {
      await Promise.race([link.close(), sleep(1000)]);
    }
  }

  async stop(): Promise<void> {
    this.#end.abort();
    await Promise.race([Promise.all(this.#running), sleep(3000)]);
  }
}

export const publishing =
  (queue: string, seconds?: number) =>
  async ({ channel, every }: Session) => {
    await declare(channel, queue);
    await every(500, () => channel.sendToQueue(queue, message), seconds);
  };

export const consuming =
  (queue: string) =>
  async ({ channel, every }: Session) => {
    await declare(channel, queue);
    await channel.consume(queue, (one) => one && channel.ack(one));
    await every(200, () => {});
  };

export const harmlessQueues = ['minutely', 'sometimes', 'finished', 'slow', 'results', 'idle', 'backlog'];

/** Runs `work` beside the harmless clients, whose backlog ends after about six minutes. */
export async function besideHarmlessClients<Result>(lab: Lab, work: () => Promise<Result>, tls?: object) {
  const clients = new FlowClients(lab, tls);
  try {
    await startHarmlessClients(clients, 480);
    return await work();
  } finally {
    await clients.stop();
  }
}

/**
 * Starts the clients for which no run may pause. The backlog lasts for about `backlogSeconds`. Resolves when the flows
 * are steady, and one of them has ended.
 */
export async function startHarmlessClients(clients: FlowClients, backlogSeconds: number): Promise<void> {
  await clients.addUsers('cron', 'idle', 'backlog', 'finished', 'slow', 'renamed', 'sink');
  clients.start('cron', publishing('minutely', 5), { pauseMs: 55_000 });
  clients.start('cron', publishing('sometimes', 35), { pauseMs: 115_000, host: 1 });
  clients.start('idle', consuming('idle'));
  clients.start('finished', publishing('finished', 90), { pauseMs: 86_400_000 });
  clients.start('slow', publishing('slow'), { pauseMs: 50_000 });
  for (const [host, queue] of harmlessQueues.slice(0, 5).entries()) clients.start('sink', consuming(queue), { host });
  clients.start('backlog', async ({ channel, number, every }) => {
    for (const queue of ['backlog', 'results']) await declare(channel, queue);
    if (number === 0) for (let left = 2 * backlogSeconds; left > 0; left--) channel.sendToQueue('backlog', message);
    await channel.prefetch(1);
    const waiting: (() => void)[] = [];
    await channel.consume('backlog', (one) => one && waiting.push(() => channel.ack(one)));
    await every(500, () => waiting.length > 0 && channel.sendToQueue('results', message) && waiting.shift()?.());
  });
  clients.start('renamed', async ({ channel, every }) => {
    const { queue } = await channel.assertQueue(`replies-${randomUUID()}`, { exclusive: true, durable: false });
    await channel.consume(queue, () => {}, { noAck: true });
    await every(500, () => channel.sendToQueue(queue, message));
  });
  // The broker's history is what the run judges, and only time makes that.
  await sleep(115_000);
}
