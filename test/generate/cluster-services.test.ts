import { expect, test } from 'vitest';
import { CheckFailed, DataError } from '../../src/errors.ts';
import { clusterServices, type Service } from '../../src/generate/cluster-services.ts';
import { clusterOf, listenersOf, three } from './clusters.ts';

const shown = (services: readonly Service[]) =>
  services.map(({ name, port, servers }) =>
    [name, port, ...servers.map(({ address, port: own, assumed }) => `${address}:${own}${assumed ? '?' : ''}`)].join(
      ' ',
    ),
  );
const servicesOf = async (...given: Parameters<typeof clusterOf>) =>
  shown((await clusterServices(clusterOf(...given))).services);
const at = (node: string, protocol: string, port: number, ip_address = '0.0.0.0') => ({
  node,
  protocol,
  port,
  ip_address,
});

test('lists every protocol with its nodes, without the inter-node ports', async () => {
  const found = await servicesOf(three.flatMap(listenersOf));
  expect(found).toHaveLength(13);
  expect(found[0]).toBe('amqp 5672 mq1:5672 mq2:5672 mq3:5672');
  expect(found.join()).not.toContain('25672');
});

test('assumes that a down node uses the same ports as the others', async () => {
  const cluster = clusterOf([at(three[0], 'amqp', 5673), at(three[2], 'amqp', 5673)]);
  const { services } = await clusterServices(cluster);
  expect(shown(services)).toEqual(['amqp 5673 mq1:5673 mq2:5673? mq3:5673']);
});

test('omits a down node if the other nodes use different ports, or if one shares its machine', async () => {
  const leftOutOf = async (...given: Parameters<typeof clusterOf>) => {
    const { services } = await clusterServices(clusterOf(...given));
    return [shown(services), services[0]?.leftOut];
  };
  expect(await leftOutOf([at(three[0], 'amqp', 5672), at(three[2], 'amqp', 5674)])).toEqual([
    ['amqp 5672 mq1:5672 mq3:5674'],
    [three[1]],
  ]);
  expect(await leftOutOf([at('a@box', 'amqp', 5672)], { members: ['a@box', 'b@box'] })).toEqual([
    ['amqp 5672 box:5672'],
    ['b@box'],
  ]);
});

test('omits a running node from a protocol that it does not serve', async () => {
  expect(
    await servicesOf([at(three[0], 'amqp', 5672), at(three[1], 'amqp', 5672), at(three[1], 'mqtt', 1883)]),
  ).toEqual(['amqp 5672 mq1:5672 mq2:5672 mq3:5672?', 'mqtt 1883 mq2:1883 mq3:1883?']);
});

test('uses the configured or the bound address of a node, never loopback or a Unix socket', async () => {
  const hosts = { [three[0]]: '10.0.0.1', [three[1]]: '[fe80::2]', [three[2]]: '127.0.0.1' };
  const listeners = [
    at(three[0], 'amqp', 5672),
    at(three[1], 'amqp', 5672),
    at(three[2], 'amqp', 5672, '192.168.7.3'),
    at(three[2], 'http', 15_672, '127.0.0.1'),
    at(three[0], 'http', 15_672, '::1'),
    at(three[0], 'amqp', 0, '/run/amqp.sock'),
  ];
  expect(await servicesOf(listeners, { hosts })).toEqual(['amqp 5672 10.0.0.1:5672 fe80::2:5672 192.168.7.3:5672']);
});

test('does not use the address of a balancer for a node', async () => {
  const hosts = Object.fromEntries(three.map((name) => [name, 'balancer']));
  expect(await servicesOf([at(three[0], 'amqp', 5672)], { hosts })).toEqual(['amqp 5672 mq1:5672 mq2:5672? mq3:5672?']);
});

test('keeps separate ports for nodes on one machine, and makes a second port a separate service', async () => {
  const local = ['a@box', 'b@box'];
  const listeners = [
    at('a@box', 'amqp', 5672),
    at('b@box', 'amqp', 5673),
    at('a@box', 'amqp', 6672),
    at('a@box', 'amqp', 6672, '::'),
  ];
  expect(await servicesOf(listeners, { members: local })).toEqual([
    'amqp 5672 box:5672 box:5673',
    'amqp-2 6672 box:6672',
  ]);
});

test.each<readonly [string, object]>([
  ['10.0.0.1;}', { ip_address: '10.0.0.1;}' }],
  ['10.0.0.1\\n', { ip_address: '10.0.0.1\n    server evil 6.6.6.6:1' }],
  ['7', { ip_address: 7 }],
  ['5672\\n', { port: '5672\n' }],
  ['70000', { port: 70_000 }],
  ['1.5', { port: 1.5 }],
])('refuses a value that could end a line of the file, and names its node: %s', async (shownAs, odd) => {
  const listener = { ...at(three[1], 'amqp', 5672), ...odd };
  const error = await servicesOf([at(three[0], 'amqp', 5672), listener]).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(DataError);
  expect(error).toMatchObject({ node: three[1], message: expect.stringContaining(shownAs) });
});

test('refuses an unsafe host in a node name', async () => {
  const members = ['rabbit@mq1;}'];
  const cluster = clusterOf([at('rabbit@mq1;}', 'amqp', 5672)], { members, hosts: { 'rabbit@mq1;}': '127.0.0.1' } });
  await expect(clusterServices(cluster)).rejects.toThrow(DataError);
});

test('names the required tag if the user may not see listeners', async () => {
  await expect(clusterServices(clusterOf([]))).rejects.toThrow(CheckFailed);
});
