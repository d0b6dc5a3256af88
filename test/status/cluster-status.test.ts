import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { Cluster, Node } from '../../src/cluster/cluster.ts';
import { Unavailable } from '../../src/errors.ts';
import { gatherClusterStatus } from '../../src/status/cluster-status.ts';
import { fakeApi } from '../commands/fakes.ts';

const listener = (node: string) => ({ node, protocol: 'amqp', ip_address: '::', port: 5672 });
const runs = (name: string) => ({ name, type: 'disc', running: true, processors: 2 });
const down = (name: string) => ({ name, type: 'disc', running: false });

/**
 * Returns mq1's status of a cluster with three configured nodes. Also reports which nodes were asked for their
 * overview, before or after the node list.
 */
async function gather(given: {
  readonly nodes: readonly object[];
  readonly listeners?: readonly object[];
  readonly versions?: object;
}) {
  const asked: string[] = [];
  const node = (name: string, listeners?: readonly object[]): Node => {
    const api = fakeApi({
      'GET overview': () => {
        asked.push(name);
        return { node: `rabbit@${name}`, erlang_version: '27.2', listeners, ...given.versions };
      },
      'GET nodes': async () => {
        await sleep(20);
        asked.push('the list of nodes has come');
        return given.nodes;
      },
      'GET feature-flags': [],
      'GET health/checks/alarms': { status: 'ok' },
    });
    return { name: `rabbit@${name}`, api, address: api } as unknown as Node;
  };
  const first = node('mq1', given.listeners);
  const nodes = [first, node('mq2'), node('mq3')];
  const named = async ([name]: readonly string[]) => nodes.filter((candidate) => candidate.name === name);
  return { status: await gatherClusterStatus(first, { nodes, named } as unknown as Cluster), asked };
}

const nodes = [runs('rabbit@mq1'), runs('rabbit@mq2'), down('rabbit@mq3')];
const both = ['rabbit@mq1', 'rabbit@mq2'];

it('asks the configured nodes that run, without waiting for the node list', async () => {
  const { status, asked } = await gather({ nodes, listeners: both.map(listener) });
  expect(asked).toEqual(['mq1', 'mq2', 'the list of nodes has come']);
  expect(status.runningNodes).toEqual(both);
  expect(status.discNodes).toEqual([...both, 'rabbit@mq3']);
  expect(status.gaps).toEqual([]);
});

it.each([
  ['reports no listeners', undefined],
  ['does not name one of them', [listener('rabbit@mq1')]],
])('waits for the node list if the overview %s', async (_what, listeners) => {
  const { status, asked } = await gather({ nodes, ...(listeners && { listeners }) });
  expect(asked).toEqual(['mq1', 'the list of nodes has come', 'mq2']);
  expect(status.nodes.map(({ erlangRelease }) => erlangRelease)).toEqual(['27.2', '27.2']);
  expect(status.gaps).toEqual([]);
});

const versions = { rabbitmq_version: '4.3.6', product_name: 'RabbitMQ', product_version: '4.3.6' };
const withVersions = { ...runs('rabbit@mq2'), rabbitmq_version: '4.3.5', erlang_version: '29.1' };

it('asks only the first node from 4.3 on', async () => {
  const { status, asked } = await gather({
    nodes: [runs('rabbit@mq1'), withVersions],
    listeners: both.map(listener),
    versions,
  });
  expect(asked).toEqual(['mq1', 'the list of nodes has come']);
  const lines = status.nodes.map((node) => [node.productName, node.rabbitmqVersion, node.erlangRelease]);
  expect(lines).toEqual([
    ['RabbitMQ', '4.3.6', '27.2'],
    ['RabbitMQ', '4.3.5', '29.1'],
  ]);
  expect(status.gaps).toEqual([]);
});

it.each([
  ['an older node whose version the list omits', { nodes, versions }],
  ['a product with numbers of its own', { nodes: [withVersions], versions: { ...versions, product_version: '10.2' } }],
])('still asks other nodes for %s', async (_what, given) => {
  expect((await gather({ ...given, listeners: both.map(listener) })).asked).toContain('mq2');
});

it('does not list a node that stopped meanwhile as running', async () => {
  const gone = [runs('rabbit@mq1'), down('rabbit@mq2'), down('rabbit@mq3')];
  const { status } = await gather({ nodes: gone, listeners: both.map(listener) });
  expect(status.runningNodes).toEqual(['rabbit@mq1']);
  expect(status.gaps).toEqual([]);
});

it('reports a gap if a running node does not answer', async () => {
  const silent = new Unavailable('nothing listens', { reached: false });
  const api = fakeApi({ 'GET overview': silent });
  const first = fakeApi({
    'GET overview': { node: 'rabbit@mq1', listeners: both.map(listener) },
    'GET nodes': nodes,
    'GET feature-flags': [],
    'GET health/checks/alarms': { status: 'ok' },
  });
  const target = { name: 'rabbit@mq1', api: first, address: first } as unknown as Node;
  const cluster = { nodes: [target, { name: 'rabbit@mq2', api, address: api }], named: async () => [] };
  const { gaps } = await gatherClusterStatus(target, cluster as unknown as Cluster);
  expect(gaps).toEqual([
    'rabbit@mq2 does not answer over HTTP (nothing listens)',
    'the maintenance status of rabbit@mq2 was not checked',
  ]);
});
