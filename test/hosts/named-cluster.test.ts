import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { asAdministrator } from './as-administrator.ts';
import { Operator } from './operator.ts';
import { ensureAlone, members, runningMembers, toolSays } from './states.ts';

withLab('trixie', 'a named cluster', (lab) =>
  withLab('forky', 'beside another one', (otherLab) => {
    const host = (index: number) => lab().hosts[index] as LabHost;
    const stranger = () => otherLab().hosts[0] as LabHost;
    let operator: Operator;
    let tunnel: Tunnel;

    beforeAll(async () => {
      await ensureAlone(...lab().hosts, stranger());
      operator = new Operator(lab(), { hosts: lab().hosts });
      tunnel = await openTunnel(host(0));
      // Only the identity of the clusters may tell them apart: neither the login nor the cluster name does.
      await toolSays(stranger(), 'change_password', lab().username, lab().password);
      for (const one of [host(0), stranger()]) await toolSays(one, 'set_cluster_name', 'prod');
      // Without its statistics, a node that has just booted cannot be recognised behind the tunnel.
      const askFirst = asAdministrator(lab(), host(0));
      await until('the first statistics', async () =>
        JSON.stringify(await askFirst('GET', 'nodes')).includes('os_pid'),
      );
    });
    afterAll(async () => {
      operator?.leave();
      tunnel?.close();
      await Promise.all([...lab().hosts, stranger()].map((one) => one.reset()));
    });

    const through = (env: NodeJS.ProcessEnv, ...argv: readonly string[]) =>
      operator.runAs({ env }, '-C', 'lab', ...argv);
    const done = async (...argv: readonly string[]) => {
      const ran = await through({ RABBITCTL_URL: tunnel.url }, ...argv);
      expect({ argv, ...ran }, ran.stderr).toMatchObject({ argv, code: 0 });
      return ran;
    };
    const join = async ({ node }: LabHost) => {
      for (const step of [['stop_app'], ['reset'], ['join_cluster', host(0).node], ['start_app']])
        await done('-n', node, ...step);
    };
    const allNodes = () => lab().hosts.map(({ node }) => node);

    describe('with RABBITCTL_URL at a tunnel to a member', () => {
      test('three hosts become a cluster', async () => {
        for (const one of [host(1), host(2)]) await join(one);
        expect(await runningMembers(host(0))).toEqual(allNodes());
      });

      test('cluster_status and set_policy go through the tunnel', async () => {
        const status = await done('cluster_status', '--api-only');
        for (const node of allNodes()) expect(status.stdout).toContain(node);
        expect(await done('set_policy', 'short', '^short[.]', '{"max-length":10}')).toMatchObject({ stderr: '' });
        expect(tunnel.sent()).toContain('PUT /api/policies/%2F/short');
        expect(await toolSays(host(2), 'list_policies')).toContain('short');
      });

      test('a node is forgotten, and joins again', async () => {
        await done('-n', host(2).node, 'stop_app');
        await done('-n', host(0).node, 'forget_cluster_node', host(2).node);
        expect(await members(host(0))).toEqual(allNodes().slice(0, 2));
        await host(2).reset();
        await join(host(2));
        expect(await runningMembers(host(0))).toEqual(allNodes());
      });
    });

    test('with RABBITCTL_URL at another cluster, each command stops and neither cluster changes', async () => {
      const state = (one: LabHost) =>
        toolSays(
          one,
          'eval',
          '{whereis(rabbit_sup), rabbit_nodes:list_running(), rabbit_policy:list(), rabbit_nodes:persistent_cluster_id()}.',
        );
      const states = () => Promise.all([...lab().hosts, stranger()].map(state));
      const before = await states();
      const url = `http://${stranger().address}:15672`;
      for (const argv of [
        ['-n', host(1).node, 'stop_app'],
        ['-n', host(1).node, 'reset'],
        ['-n', host(1).node, 'join_cluster', host(0).node],
        ['-n', host(1).node, 'start_app'],
        ['-n', host(0).node, 'forget_cluster_node', host(2).node],
        ['cluster_status'],
        ['set_policy', 'wrong', '.*', '{"max-length":1}'],
        ['rolling-upgrade', '--to', '4.1.3', '--yes'],
      ]) {
        const ran = await through({ RABBITCTL_URL: url }, ...argv);
        expect({ argv, ...ran }).toMatchObject({ argv, code: 78, stdout: '', stderr: expect.stringContaining(url) });
        expect(ran.stderr).toContain(operator.configFile);
      }
      expect(await states()).toEqual(before);
    });

    test('AMQP beside a tunnel must lead to the cluster too, although the other one has the same name', async () => {
      await done('declare_queue', 'orders');
      const dumpFrom = async (broker: LabHost) => {
        const amqp = await openTunnel(broker, 5672, 5672);
        return through({ RABBITCTL_URL: tunnel.url }, 'dump-messages', 'orders', '--yes').finally(amqp.close);
      };
      await done(
        'publish_message',
        '--routing-key',
        'orders',
        '--payload',
        'first order',
        '--properties',
        '{"delivery_mode":2}',
      );
      expect(await dumpFrom(host(1))).toMatchObject({ code: 0, stdout: expect.stringContaining('first order') });
      expect(await dumpFrom(stranger())).toMatchObject({ code: 78, stderr: expect.stringContaining('AMQP at') });
    });

    test('RABBITCTL_SSH may name the machine of a member in another way, but not that of another cluster', async () => {
      const viaSsh = (RABBITCTL_SSH: string, command: string) =>
        through({ RABBITCTL_SSH }, '-n', host(1).node, command);
      expect(await viaSsh(host(0).address, 'stop_app')).toMatchObject({ code: 0 });
      expect(await viaSsh(host(1).name, 'start_app')).toMatchObject({ code: 0 });
      await host(1).stopBroker();
      const stopped = await viaSsh(host(1).name, 'ping');
      expect(stopped).toMatchObject({ code: 69, stderr: expect.not.stringContaining('RABBITCTL_SSH') });
      await toolSays(host(0), 'forget_cluster_node', host(1).node);
      // It is now a machine outside the cluster.
      const refused = await through({ RABBITCTL_SSH: host(1).name }, '-n', host(0).node, 'stop_app');
      expect(refused).toMatchObject({ code: 78, stderr: expect.stringContaining('a machine of the cluster lab') });
      expect(await runningMembers(host(0))).toEqual([host(0).node, host(2).node]);
    });
  }),
);

interface Tunnel {
  readonly url: string;
  sent(): string;
  close(): void;
}

/** Forwards a local port to a port of the host, as `ssh -L` does. */
async function openTunnel({ address }: LabHost, farPort = 15_672, nearPort = 0): Promise<Tunnel> {
  let sent = '';
  const server = createServer((near) => {
    const far = connect(farPort, address);
    near.on('data', (chunk) => (sent += chunk));
    near.on('error', () => far.destroy()).pipe(far);
    far.on('error', () => near.destroy()).pipe(near);
  }).listen(nearPort, '127.0.0.77');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return { url: `http://127.0.0.77:${port}`, sent: () => sent, close: () => void server.close() };
}
