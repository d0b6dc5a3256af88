import { expect, test } from 'vitest';
import { type ManagementApi, path } from '../../../src/api/management-api.ts';
import { missingConsumers } from '../../../src/checks/applications/usage-changes.ts';
import { federation } from '../../../src/checks/preflight/federation.ts';
import type { Baseline } from '../../../src/checks/survey/baseline.ts';
import { listConsumers } from '../../../src/checks/survey/exposed-consumers.ts';
import type { Node } from '../../../src/cluster/cluster.ts';
import { Unavailable } from '../../../src/errors.ts';
import { compareBaseline } from '../../../src/runs/steps/verify.ts';
import { specs } from '../../operations/specs.ts';
import { type Answers, api, verdictLines } from './surveys.ts';

const linkOn = (node: string, downstream = ':shop:events') => `/\0federation: events -> rabbit@${node}${downstream}`;

const upstream = (name: string, mode?: string) => ({
  vhost: 'shop',
  component: 'federation-upstream',
  name,
  value: { uri: 'amqp://link:s3cret@west', 'resource-cleanup-mode': mode },
});
const policy = (definition: object, applyTo = 'exchanges') => [
  { vhost: 'shop', name: 'federate', 'apply-to': applyTo, definition },
];
const nodes = (isRunning = true) => [
  { name: 'rabbit@mq1', running: isRunning },
  { name: 'rabbit@mq2', running: true },
];
const federated: Answers = {
  whoami: { name: 'ops', tags: ['administrator'] },
  policies: policy({ 'federation-upstream-set': 'all' }),
  exchanges: [{ vhost: 'shop', name: 'events', policy: 'federate' }],
  parameters: [upstream('west')],
  nodes: nodes(),
  'global-parameters/cluster_name': { value: 'prod' },
  overview: { cluster_name: 'rabbit@mq1', exchange_types: [{ name: 'x-federation-upstream' }] },
};

/** Checks the stop of rabbit@mq1, which gives the answers `own`. */
async function stop(changes: Answers = {}, own: Answers = {}) {
  const apiWith = (answers: Answers): ManagementApi => {
    const usual = api({ ...answers, whole: answers.overview }, '4.2.5');
    const request: ManagementApi['request'] = (method, asked) =>
      usual.request(method, asked === 'overview' ? path`whole` : asked);
    return { ...usual, request };
  };
  const node = { api: apiWith({ ...federated, ...changes, ...own }) } as Node;
  return verdictLines(await federation(apiWith({ ...federated, ...changes }), [{ name: 'rabbit@mq1', node }]));
}

const remedies = async (changes: Answers) => (await stop(changes)).join().match(/(?<=^ {2})[^[\n]*[^[\s]/gm) ?? [];
const keep = (name: string) => `rabbitctl declare_upstream -p shop --resource-cleanup-mode never ${name}`;
const unnamed = { 'global-parameters/cluster_name': undefined };
const setName = 'rabbitctl set_cluster_name rabbit@mq1';

test('one blocker has the name and then the mode, says when to set them, and shows no password', async () => {
  const found = await stop(unnamed);
  expect(found).toEqual([expect.stringMatching(/^blocker: .*events.*Pause the publishers.*\[federation-loss\]$/s)]);
  expect(found.join()).not.toContain('s3cret');
  expect(await remedies(unnamed)).toEqual([setName, keep('west')]);
});

test('a link that keeps its queue needs a cluster name only if it can move', async () => {
  const parameters = [upstream('west', 'never')];
  expect(await stop({ parameters })).toEqual([]);
  expect(await stop({ parameters, ...unnamed, nodes: nodes().slice(0, 1) })).toEqual([]);
  expect(await remedies({ parameters, ...unnamed })).toEqual([setName]);
  expect((await stop({ parameters, ...unnamed })).join()).toContain('Then delete the queues with an old name');
});

test.each([
  [{ 'federation-upstream': 'east' }, [keep('east')]],
  [{ 'federation-upstream': 'absent' }, []],
  [{ 'federation-upstream-pattern': '^w' }, [keep('west')]],
  [{ 'federation-upstream-set': 'all' }, [keep('west'), keep('east')]],
  [{ 'federation-upstream-set': 'some' }, [keep('east'), expect.stringMatching(/^In the upstream set .*some/)]],
])('finds the upstreams of %j', async (definition, expected) => {
  const value = [
    { upstream: 'west', 'resource-cleanup-mode': 'never' },
    { upstream: 'east' },
    { upstream: 'north', 'resource-cleanup-mode': 'default' },
  ];
  const set = { vhost: 'shop', component: 'federation-upstream-set', name: 'some', value };
  const elsewhere = { ...upstream('west2'), vhost: 'other' };
  const parameters = [upstream('west'), upstream('east'), upstream('north', 'never'), elsewhere, set];
  expect(await remedies({ policies: policy(definition), parameters })).toEqual(expected);
});

test('federated queues, and policies without an exchange, lose nothing', async () => {
  expect(await stop({ policies: policy({ 'federation-upstream': 'west' }, 'queues') })).toEqual([]);
  const exchanges = [{ name: '' }, { name: 'inner', internal: true }, { name: 'plain', policy: 'other' }];
  expect(await stop({ exchanges: exchanges.map((one) => ({ vhost: 'shop', policy: 'federate', ...one })) })).toEqual(
    [],
  );
});

test('passes a node only if it is known to run no link', async () => {
  const on = (node: string) => ({
    'federation-links': [{ node, vhost: 'shop', exchange: 'events', upstream: 'west' }],
  });
  const silent = { overview: new Unavailable('no answer') };
  expect(await stop(on('rabbit@mq2'))).toEqual([]);
  expect(await stop({}, { overview: { exchange_types: [{ name: 'direct' }] } })).toEqual([]);
  expect(await stop({ nodes: nodes(false) }, silent)).toEqual([]);
  expect(await stop(on('rabbit@mq1'))).toHaveLength(1);
  expect(await stop({}, silent)).toHaveLength(1);
  expect(await stop({ nodes: nodes(false) }, on('rabbit@mq1'))).toHaveLength(1);
});

test('what cannot be read is unknown', async () => {
  const error = new Unavailable('no answer');
  expect(await stop({ policies: error })).toEqual(['warning: not checked: no answer']);
  expect(await stop({ parameters: error })).toEqual(['blocker: could not be checked: no answer [federation-loss]']);
});

test('every operation that drains or stops a serving node has the check', () => {
  const stopping = Object.values(specs).filter(({ states }) => states.some((one) => /^(drain|stop)/.test(one)));
  const unchecked = stopping.filter(({ overrides }) => overrides['federation-loss'] === undefined);
  // These stop only a broker that is new or unused.
  expect(unchecked.map(({ kind }) => kind)).toEqual(['add-node', 'create-cluster', 'restore']);
});

test('the queue of a link is never missing, but its end is reported', () => {
  const withQueues = (...queues: string[]): Baseline => ({
    queues,
    leaderless: [],
    messages: 0,
    leaders: {},
    connections: 0,
    members: [],
    versions: {},
  });
  const before = withQueues(linkOn('mq1'), '/\0federation: own');
  for (const after of [withQueues(linkOn('mq2')), withQueues()])
    expect(verdictLines(compareBaseline(before, after)).slice(0, -1)).toEqual([
      'blocker: queues that existed before are missing: federation: own',
      expect.stringMatching(/^warning: federation links have given up .*rabbit@mq1:shop:events$/),
    ]);
});

test('a link has come back if it consumes under another cluster name, but not if another link does', () => {
  const usage = (...queues: string[]) => ({
    consumers: Object.fromEntries(queues.map((queue) => [queue, 1])),
    connections: 0,
    defaultQueueTypes: {},
  });
  expect(missingConsumers(usage(linkOn('mq1'), linkOn('mq1', '')), usage(linkOn('mq2'), linkOn('mq2', '')))).toEqual(
    [],
  );
  expect(missingConsumers(usage(linkOn('mq1'), linkOn('east')), usage(linkOn('east')))).toHaveLength(1);
  expect(missingConsumers(usage(linkOn('mq1')), usage(linkOn('mq2', ':other:events')))).toHaveLength(1);
});

test('a link is no client that a run must name or reconnect', async () => {
  const consumers = ['federation: events -> prod', 'orders'].map((name) => ({ queue: { vhost: '/', name } }));
  expect(
    await listConsumers({
      api: api({ consumers }, '4.2.5'),
      answering: () => Promise.reject(new Unavailable('no SSH')),
    }),
  ).toMatchObject([{ queue: 'orders' }]);
});

test('finds no link in a hidden virtual host, and says so', async () => {
  const hidden = {
    whoami: { name: 'eye', tags: ['monitoring'] },
    vhosts: [{ name: 'shop' }],
    policies: [],
    exchanges: [],
  };
  expect(await stop(hidden)).toEqual([expect.stringMatching(/^warning: not checked: .* virtual host "shop"/)]);
});
