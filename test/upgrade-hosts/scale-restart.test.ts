import { setTimeout as sleep } from 'node:timers/promises';
import { type ChannelModel, connect } from 'amqplib';
import { expect, test } from 'vitest';
import type { Queue } from '../../src/api/queues.ts';
import { mapSideBySide } from '../../src/async/side-by-side.ts';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { declareQueues } from '../hosts/scale/declare-queues.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { withTraffic } from './traffic-through.ts';
import { toldBy, UpgradeOperator } from './upgrade-operator.ts';

const [classic, quorum, connections] = [2000, 200, 1000];

withOwnLab({ suite: 'trixie', hosts: 5, prefix: 'scfive' }, 'a large cluster', (lab) => {
  test('restarts within the default limits and loses no message', { timeout: 3_600_000 }, async ({
    onTestFinished,
  }) => {
    await lab().formCluster();
    await declareQueues(lab(), { vhost: 'shop', type: 'classic', count: classic, messages: 1 });
    await declareQueues(lab(), { vhost: 'shop', type: 'quorum', count: quorum, messages: 1 });
    const clients = new IdleClients(lab());
    const operator = new UpgradeOperator(lab());
    onTestFinished(async () => {
      operator.leave();
      await clients.close();
    });
    await mapSideBySide(Array.from({ length: connections }), () => clients.add());
    const ran = await withTraffic(lab(), false, async () => {
      await operator.awaitUnblocked('rolling-restart', 'plan');
      return operator.start(['rolling-restart', '--yes'], (event) => {
        if (['state-done', 'node-done', 'warning', 'ended'].includes(event.event))
          process.stdout.write(`  ${JSON.stringify(event)}\n`);
      }).ended;
    });
    expect(ran.code, toldBy(ran)).toBe(0);
    expect(ran.events.filter(({ event }) => event === 'node-done')).toHaveLength(5);
    expect(ran.stdout).not.toContain('the durable queues held');
    const ask = asAdministrator(lab(), lab().hosts[0] as LabHost);
    const haveMessages = async () => {
      const queues = (await ask('GET', 'queues/shop?disable_stats=true&enable_queue_totals=true')) as Queue[];
      return queues.filter(({ messages }) => messages === 1).length === classic + quorum;
    };
    await until('every queue to have its message', haveMessages, { every: 3000 });
    await until('every client to be back', () => clients.open.size === connections);
  });
});

/** Connections with a channel each. One that is closed returns to the next node. */
class IdleClients {
  readonly open = new Set<ChannelModel>();
  #attempts = 0;
  #isWanted = true;

  readonly lab: Lab;

  constructor(lab: Lab) {
    this.lab = lab;
  }

  async add(): Promise<void> {
    while (this.#isWanted) {
      try {
        return await this.#connect();
      } catch {
        // The node is drained or down.
        await sleep(1000);
      }
    }
  }

  async close(): Promise<void> {
    this.#isWanted = false;
    await Promise.allSettled([...this.open].map((connection) => connection.close()));
  }

  async #connect(): Promise<void> {
    const { hosts, username, password } = this.lab;
    const { address: hostname } = hosts[this.#attempts++ % hosts.length] as LabHost;
    const connection = await connect({ hostname, username, password, vhost: 'shop', heartbeat: 0 }, { noDelay: true });
    // `close` follows every error.
    connection.on('error', () => {});
    await connection.createChannel();
    this.open.add(connection);
    connection.once('close', () => {
      this.open.delete(connection);
      void this.add();
    });
  }
}
