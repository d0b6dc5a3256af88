// Five clients die in five ways when the first node stops. The broker refuses none of them, and cancels no consumer.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { Outage } from '../../src/runs/records/outages.ts';
import { typeLine } from '../hosts/typed-lines.ts';
import { withLab } from '../lab/with-lab.ts';
import {
  consuming,
  declare,
  FlowClients,
  harmlessQueues,
  message,
  publishing,
  type Session,
  startHarmlessClients,
} from '../traffic/flow-clients.ts';

interface Report {
  overrides: { override: string; message: string }[];
  application_outages: Outage[];
}

withLab('trixie', 'applications that stand still', (lab) => {
  test('each pauses the run after that node, and harmless ones do not', { timeout: 1_800_000 }, async () => {
    await lab().reset();
    await lab().formCluster();
    const clients = new FlowClients(lab());
    onTestFinished(async () => {
      await clients.stop();
      await lab().reset();
    });
    const type = (line: string, code = 0) => typeLine(lab(), line, code);
    const restarted = new Set<string>();

    /** Works on its first connection. Later it is `broken`, until the test restarts it. */
    const dying = (user: string, work: (session: Session) => Promise<unknown>, broken: (session: Session) => unknown) =>
      clients.start(user, async (session) => {
        if (session.number === 0 || restarted.has(user)) return work(session);
        await broken(session);
        await session.every(200, () => restarted.has(user) && Promise.reject(new Error('restarted')));
      });

    await clients.addUsers('mute', 'crashed', 'hanging', 'unbound', 'lost', 'partner');
    // A run begins with the node that leads the fewest queues.
    for (const queue of [...harmlessQueues, 'orders', 'audit', 'invoices', 'mails'])
      await type(
        `rabbitctl -q -n ${lab().hosts[queue.length % 2]?.node} declare_queue -p flows ${queue} --queue-type quorum`,
      );

    // It is connected to another node throughout, and gives up when it sees a node go.
    let hasSeenStop = false;
    clients.start('partner', async ({ every }) => every(200, () => {}).then(() => (hasSeenStop = true)));
    const mute = async ({ channel, every }: Session) => {
      await declare(channel, 'orders');
      await every(500, () => (!hasSeenStop || restarted.has('mute')) && channel.sendToQueue('orders', message));
    };
    clients.start('mute', mute, { host: 0 });
    clients.start('partner', consuming('orders'), { host: 1 });

    // It exits, and nothing starts it again.
    clients.start('crashed', publishing('audit'), { pauseMs: 86_400_000 });
    clients.start('partner', consuming('audit'), { host: 1 });

    dying('hanging', consuming('invoices'), ({ channel }) => channel.consume('invoices', () => {}));
    clients.start('partner', publishing('invoices'), { host: 1 });

    // Its queue has a new name on each connection, but it binds only the first.
    const subscribe = async ({ channel }: Session, binds: boolean) => {
      const { queue } = await channel.assertQueue(`events-${randomUUID()}`, { exclusive: true, durable: false });
      if (binds) await channel.bindQueue(queue, 'amq.fanout', '');
      await channel.consume(queue, () => {}, { noAck: true });
    };
    const listen = (session: Session) => subscribe(session, true).then(() => session.every(200, () => {}));
    dying('unbound', listen, (session) => subscribe(session, false));
    clients.start('partner', ({ channel, every }) => every(500, () => channel.publish('amq.fanout', '', message)), {
      host: 1,
    });

    // It goes on publishing, but forgets its routing key.
    clients.start('lost', async ({ channel, number, every }) => {
      await declare(channel, 'mails');
      await every(500, () => channel.sendToQueue(number === 0 || restarted.has('lost') ? 'mails' : '', message));
    });
    clients.start('partner', consuming('mails'), { host: 1 });

    await startHarmlessClients(clients, 170);
    const deaths = {
      mute: /user mute at [\d.]+ publishes no messages in flows; the last was at about \d\d:\d\d:\d\d/,
      hanging: /user hanging at [\d.]+ takes no messages from queue invoices in flows/,
      unbound: /user unbound at [\d.]+ takes no messages from its temporary queues in flows/,
      lost: /queue mails in flows gets no messages; /,
      crashed: /queue audit in flows gets no messages; .*user crashed at [\d.]+/,
    };
    const nodes = lab()
      .hosts.map(({ node }) => node)
      .toReversed();
    let output = await type('rabbitctl rolling-restart --yes', 75);
    const pause = () => /Paused in watch-clients: messages that flowed.*?\n\n/s.exec(output)?.[0] ?? output;
    for (const user of Object.keys(deaths)) {
      expect(pause()).toContain(`before the stop of ${nodes[0]}`);
      const named = Object.entries(deaths).filter(([, text]) => text.test(pause()));
      expect(
        named.map(([name]) => name),
        output,
      ).toEqual(Object.keys(deaths).filter((name) => !restarted.has(name)));
      expect(pause()).not.toMatch(
        /^ +(user|queue) (cron|minutely|sometimes|idle|backlog|results|finished|slow|renamed|sink)/m,
      );
      expect(output).toMatch(/^ +untouched +rabbit@\w+, rabbit@\w+$/m);
      if (user === 'crashed') break;
      restarted.add(user);
      output = await type('rabbitctl rolling-restart resume --yes --state-timeout watch-clients=5', 75);
    }

    const accept = /To accept these silent applications.*?: (rabbitctl .*)/.exec(output)?.[1];
    const report: Report = JSON.parse(
      await type(`${accept} --yes --state-timeout watch-clients=60 -o json 2>/dev/null`),
    );
    // Nothing else has fallen silent at the other nodes.
    expect(
      report.overrides
        .filter(({ override }) => override === 'silent-clients')
        .map(({ message }) => message)
        .join(),
    ).not.toMatch(new RegExp(`${nodes[1]}|${nodes[2]}`));
    const outageOf = (user: string) =>
      report.application_outages.find(({ queue, clients }) => queue === null && clients[0]?.user === user);
    expect(outageOf('crashed')).toMatchObject({ kind: 'silent', back: false });
    expect(outageOf('mute')).toMatchObject({ kind: 'silent', back: true });
    expect(outageOf('slow')).toMatchObject({ kind: 'silent', back: true });
  });

  test('a publisher that gives up during a lock-out pauses the run', async () => {
    await lab().reset();
    const clients = new FlowClients(lab());
    onTestFinished(() => clients.stop());
    const type = (line: string, code = 0) => typeLine(lab(), `rabbitctl -n ${lab().hosts[0]?.node} ${line}`, code);
    await type('-q plugins enable rabbitmq_shovel');
    await clients.addUsers('crashed', 'partner');
    const jobs = async ({ channel, every }: Session) => {
      await channel.assertQueue('jobs', { arguments: { 'x-queue-type': 'classic' } });
      await every(500, () => channel.sendToQueue('jobs', message));
    };
    clients.start('crashed', jobs, { host: 0, pauseMs: 86_400_000 });
    clients.start('partner', publishing('other'), { host: 0 });
    await sleep(100_000);
    const paused = await type(
      'change-queue jobs -p flows --set x-max-length=5000 --yes --state-timeout watch-clients=15',
      75,
    );
    expect(paused).toMatch(
      /before the downtime of flows, which began at [\d:]+, do not flow again:\n +user crashed .*\n +queue jobs .*\n\n/,
    );
    clients.start('crashed', ({ channel, every }) => every(500, () => channel.sendToQueue('jobs', message)), {
      host: 0,
    });
    expect(await type('change-queue resume --yes')).toMatch(/user crashed .* is back since .* silent for about/);
  });
});
