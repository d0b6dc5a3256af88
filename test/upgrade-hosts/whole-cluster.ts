import { expect } from 'vitest';
import { asAdministrator } from '../hosts/as-administrator.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';

/**
 * Expects every node to report all nodes as running, not drained and without alarms, and expects no package hold or
 * lock. Asks over HTTP, because each node tool costs a second of CPU time. It polls, because the statistics are up to
 * five seconds old.
 */
export async function expectWhole(lab: Lab): Promise<void> {
  const { hosts } = lab;
  const whole = hosts.map(({ node }) => ({ ...inService, name: node }));
  const columns = Object.keys({ name: '', ...inService }).join();
  const seen = hosts.map(async (host) => {
    await until(`${host.name} to report every node in service`, async () => {
      const nodes = (await asAdministrator(lab, host)('GET', `nodes?columns=${columns}`)) as readonly {
        readonly name: string;
      }[];
      const reported = nodes.map((node) => ({ ...defaults, ...node }));
      expect(reported.toSorted((one, other) => one.name.localeCompare(other.name))).toEqual(whole);
      return true;
    });
    expect((await host.run(['apt-mark', 'showhold'])).stdout).toBe('');
  });
  await Promise.all([...seen, expectNoLock(lab)]);
}

/** 3.x may omit being_drained. No 3.x node is drained when tests call `expectWhole`. */
const defaults = { being_drained: false };
const inService = { running: true, being_drained: false, mem_alarm: false, disk_free_alarm: false };

async function expectNoLock(lab: Lab): Promise<void> {
  for (const host of lab.hosts.slice(0, 1))
    expect(JSON.stringify(await asAdministrator(lab, host)('GET', 'global-parameters'))).not.toMatch(
      /rabbitctl_(?!given_up)/,
    );
}

/** Expects the node to be running and not drained, and to pass a confirmed message through a new quorum queue. */
export async function expectServing(lab: Lab, host: LabHost): Promise<void> {
  const ask = asAdministrator(lab, host);
  expect(await ask('GET', `nodes/${host.node}?columns=running,being_drained`)).toEqual({
    ...{ running: true, being_drained: false },
  });
  const queue = `queues/%2F/serving.${host.name}`;
  await ask('PUT', queue, { durable: true, arguments: { 'x-queue-type': 'quorum' } });
  const message = { routing_key: `serving.${host.name}`, payload: 'x', payload_encoding: 'string', properties: {} };
  expect(await ask('POST', 'exchanges/%2F/amq.default/publish', message)).toEqual({ routed: true });
  const got = await ask('POST', `${queue}/get`, {
    count: 1,
    ackmode: 'ack_requeue_false',
    encoding: 'auto',
  });
  expect(got).toMatchObject([{ payload: 'x' }]);
  await ask('DELETE', queue);
}

/** Cleans up after a failed test: starts and revives all nodes, and removes the lock. Does not restore packages. */
export async function makeWhole({ hosts }: Lab): Promise<void> {
  await Promise.all(hosts.map((host) => host.startSsh()));
  for (const host of hosts) {
    if ((await host.run(['systemctl', 'is-active', 'rabbitmq-server'])).code === 0) continue;
    await host.run(['sh', '-c', 'systemctl unmask --runtime rabbitmq-server; dpkg --configure --pending']);
    await host.run(['systemctl', 'start', '--no-block', 'rabbitmq-server']);
  }
  const locks = hosts
    .slice(0, 1)
    .flatMap((host) => ['rabbitctl_lock', 'rabbitctl_plan'].map((name) => host.ctl('clear_global_parameter', name)));
  const inService = hosts.flatMap((host) => [
    host.tool('rabbitmq-upgrade', ['revive']),
    host.ctl('set_disk_free_limit', usualLimit),
  ]);
  await Promise.all([...locks, ...inService]);
}

/** RabbitMQ's default free disk space limit. */
export const usualLimit = '50MB';
