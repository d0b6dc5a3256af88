import { connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { balancerPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { Operator } from './operator.ts';
import { outputOf } from './states.ts';
import { lastHosts } from './two-hosts.ts';

// One story: both hosts run HAProxy and keepalived, and the second also runs the broker.

withOwnLab({ suite: 'trixie', hosts: 2, prefix: 'hb' }, 'an address that keepalived moves', (lab) => {
  let operator: Operator;
  let first: LabHost;
  let second: LabHost;
  let address = '';

  const on = async (host: LabHost, argv: readonly string[], input?: string) =>
    outputOf(`${host.name}: ${argv.join(' ')}`, await host.run(argv, { input }));
  const generate = async (...words: string[]) => outputOf('generate', await operator.run('generate', ...words));
  const holds = async (host: LabHost) => host.isOn() && (await on(host, ['ip', '-4', 'addr'])).includes(` ${address}/`);
  const state = async (host: LabHost) =>
    (await on(host, ['journalctl', '-b', '-u', 'keepalived', '-o', 'cat']))
      .match(/(?<=Entering )\w+(?= STATE)/g)
      ?.at(-1);
  const awaitBackup = (host: LabHost) =>
    until(`${host.name} to stand by`, async () => (await state(host)) === 'BACKUP');

  /** Waits until only this host has the address, and a client gets through it to the broker. */
  async function awaitServing(host: LabHost): Promise<void> {
    const other = host === first ? second : first;
    await until(`only ${host.name} to have ${address}`, async () => (await holds(host)) && !(await holds(other)));
    const { username, password } = lab();
    await until(`AMQP through ${address}`, async () => {
      await (await connect({ hostname: address, port: 5673, username, password }, { timeout: 2000 })).close();
      return true;
    });
  }

  beforeAll(async () => {
    [first, second] = lastHosts(lab());
    address = first.address.replace(/\d+$/, '100');
    operator = new Operator(lab(), { hosts: [second] });
    await first.killBroker();
    await publish(lab(), await balancerPackages(lab().suite));
    const haproxy = await generate('haproxy', '--port', 'amqp=5673');
    const setUp = async (host: LabHost, peer: LabHost) => {
      const install = ['apt-get', 'install', '--yes', '--no-install-recommends', 'haproxy', 'keepalived'];
      await on(host, ['env', 'DEBIAN_FRONTEND=noninteractive', ...install]);
      const addresses = ['--address', `${address}/24`, '--local', host.address, '--peer', peer.address];
      const keepalived = await generate('keepalived', ...addresses, '--interface', 'eth0');
      await on(host, ['tee', '/etc/keepalived/keepalived.conf'], keepalived);
      await on(host, ['tee', '/etc/haproxy/haproxy.cfg'], haproxy);
      await on(host, ['systemctl', 'restart', 'haproxy']);
    };
    await Promise.all([setUp(first, second), setUp(second, first)]);
  });
  afterAll(() => operator?.leave());

  test('keepalived accepts the file, and the machine that starts first serves', async () => {
    expect(await first.run(['keepalived', '--config-test'])).toMatchObject({ code: 0, stderr: '' });
    await on(first, ['systemctl', 'start', 'keepalived']);
    await awaitServing(first);
    await on(second, ['systemctl', 'start', 'keepalived']);
    await awaitBackup(second);
    expect([await holds(first), await holds(second)]).toEqual([true, false]);
  });

  test('the address leaves a machine whose HAProxy stops, and does not return with it', async () => {
    for (const [from, to] of [
      [first, second],
      [second, first],
    ] as const) {
      await on(from, ['systemctl', 'stop', 'haproxy']);
      await awaitServing(to);
      await on(from, ['systemctl', 'start', 'haproxy']);
      await awaitBackup(from);
      expect([await holds(from), await holds(to)]).toEqual([false, true]);
    }
  });

  test('the address leaves a machine that loses power', async () => {
    await first.powerOff();
    await awaitServing(second);
    expect(await state(second)).toBe('MASTER');
  });
});
