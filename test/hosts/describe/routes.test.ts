import { type ChannelModel, connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openApi } from '../../../src/api/client.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { asAdministrator } from '../as-administrator.ts';
import { Operator } from '../operator.ts';
import { outputOf, toolSays } from '../states.ts';
import { brokenBinding, drawnTopologies, hashRing, recentHistory, type Stage } from './route-scenes.ts';

withLab('trixie', 'describe-exchange and publish_message --dry-run', (lab) => {
  const vhost = 'routes';
  const plugins = ['rabbitmq_consistent_hash_exchange', 'rabbitmq_recent_history_exchange'];
  let operator: Operator;
  let connection: ChannelModel;
  let stage: Stage;
  const typed = async (...words: readonly string[]) => outputOf(words.join(' '), await operator.run(...words));

  beforeAll(async () => {
    const host = lab().hosts[0] as LabHost;
    const { username, password } = lab();
    const api = asAdministrator(lab(), host);
    operator = new Operator(lab(), { hosts: [host] });
    await typed('-n', host.node, 'plugins', 'enable', ...plugins);
    await api('PUT', `vhosts/${vhost}`, {});
    connection = await connect({ hostname: host.address, username, password, vhost });
    stage = {
      vhost,
      api,
      client: openApi({
        url: `http://${host.address}:15672`,
        username,
        password: async () => password,
        credentialsGiven: true,
      }),
      channel: await connection.createConfirmChannel(),
      run: (...words) => operator.run(...words, '-p', vhost),
      evaluate: (expression) => toolSays(host, 'eval', expression),
    };
  });
  afterAll(async () => {
    await Promise.all([connection.close(), stage.client.close()]);
    await stage.api('DELETE', `vhosts/${vhost}`);
    await typed('-n', (lab().hosts[0] as LabHost).node, 'plugins', 'disable', ...plugins);
    operator.leave();
  });

  test('predicts where real messages go', () => drawnTopologies(stage, 10));
  test('shows a binding that is listed but does not route, and its remedy works', () => brokenBinding(stage));
  test('leaves a hash ring to the router', () => hashRing(stage));
  test('puts nothing into a recent history', () => recentHistory(stage));

  test('passes names, keys and headers to the router as data', async () => {
    const odd = `é ">>), node(). %\\ '$x`;
    await stage.channel.assertExchange(odd, 'direct');
    await stage.channel.assertQueue(odd);
    await stage.channel.bindQueue(odd, odd, odd);
    const words = ['describe-exchange', odd, '--routing-key', odd, '--headers', JSON.stringify({ [odd]: odd })];
    const { route } = JSON.parse(await typed(...words, '-p', vhost, '-o', 'json'));
    expect(route).toMatchObject({ queues: [odd], router: { not_asked_because: null } });
  });

  test('shows the rates of an exchange', async () => {
    await until('a rate', async () => {
      for (let sent = 0; sent < 20; sent++) stage.channel.publish('amq.direct', 'nowhere', Buffer.from('x'));
      const described = JSON.parse(await typed('describe-exchange', 'amq.direct', '-p', vhost, '-o', 'json'));
      expect(described.publish_out_rate).toBe(0);
      return described.publish_in_rate > 0;
    });
  });
});
