// RabbitMQ's drain closes the connections of MQTT and STOMP, but not those of the stream protocol, or of AMQP 1.0 before 4.0.
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { startPluginClients } from '../parity/plugin-clients.ts';
import { UpgradeOperator } from '../upgrade-hosts/upgrade-operator.ts';
import { asAdministrator } from './as-administrator.ts';
import { outputOf, toolSays } from './states.ts';

/** Logs in with AMQP 1.0, and begins a session. */
async function openSession({ username, password }: Lab, address: string): Promise<void> {
  const hex = (text: string) => Buffer.from(text).toString('hex');
  const size = (bytes: string, more: number, digits: number) =>
    (bytes.length / 2 + more).toString(16).padStart(digits, '0');
  const frame = (type: string, code: string, list: string) =>
    `${size(list, 13, 8)}02${type}00000053${code}c0${size(list, 0, 2)}${list}`;
  const login = hex(`\0${username}\0${password}`);
  const sasl = frame('01', '41', `02a305${hex('PLAIN')}a0${size(login, 0, 2)}${login}`);
  const [open, begin] = [frame('00', '10', '01a10163'), frame('00', '11', '04404352645264')];
  const socket = connect(5672, address).setEncoding('hex');
  onTestFinished(() => void socket.destroy());
  // From 4.0, the drain resets this connection.
  socket.on('error', () => {});
  let answers = '';
  socket.on('data', (bytes) => {
    answers += bytes;
  });
  socket.write(`${hex('AMQP')}03010000${sasl}${hex('AMQP')}00010000${open}${begin}`, 'hex');
  await until('the session to begin', async () => answers.includes('005311'));
}

for (const suite of ['3.13', '4.2'])
  withLab(suite, 'drain-node with clients of plugins', (lab) => {
    beforeAll(async () => {
      await lab().formCluster();
      const plugins = ['mqtt', 'stomp', 'stream', 'amqp1_0'].map((name) => `rabbitmq_${name}`);
      for (const host of lab().hosts) outputOf('enable', await host.run(['rabbitmq-plugins', 'enable', ...plugins]));
    });
    afterAll(() => lab().reset());

    test.each(['on', 'off'])('does not wait for a stream client, and names it; statistics: %s', async (statistics) => {
      const host = lab().host(`${lab().prefix}1`);
      const operator = new UpgradeOperator(lab());
      const setting = `application:set_env(rabbitmq_management, disable_management_stats, ${statistics === 'off'}).`;
      await Promise.all(lab().hosts.map((one) => toolSays(one, 'eval', setting)));
      const clients = await startPluginClients(lab());
      onTestFinished(async () => {
        clients.end();
        operator.leave();
        await host.tool('rabbitmq-upgrade', ['revive']);
        await asAdministrator(lab(), host)('DELETE', `queues/%2F/${encodeURIComponent('events é')}`);
      });
      await openSession(lab(), host.address);
      await operator.awaitUnblocked('drain-node', 'plan', host.node);
      const { code, stdout, stderr } = await operator.run('drain-node', host.node, '--yes');
      expect(code, stdout + stderr).toBe(0);
      expect(stdout).toContain(`open until the node stops: 1 connection, of ${lab().username}`);
    });
  });
