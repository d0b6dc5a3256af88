import { expect, test } from 'vitest';
import { path } from '../../../src/api/management-api.ts';
import type { Cluster } from '../../../src/cluster/cluster.ts';
import { lockParameter } from '../../../src/cluster/stored-runs/lock-record.ts';
import { changeQueueSpec } from '../../../src/operations/change-queue/spec.ts';
import { reachThroughAnyMember } from '../../../src/runs/reach/reach-cluster.ts';
import { reachForAction } from '../../../src/runs/runner/dispatch.ts';
import { deadPort } from '../../cluster/fake-broker.ts';
import { open, startBroker, three } from '../../cluster/opened.ts';

const members = ['a@lap', 'b@lap', 'c@lap'];
const answering = async ({ api }: Cluster) => ((await api.request('GET', path`whoami`)) as { from: string }).from;
const listening = (port: number) => ({
  'rabbitmq-diagnostics': { listeners: [{ node: 'b@lap', protocol: 'http', port }] },
});
const locked = (run: string) => ({
  [`/api/global-parameters/${lockParameter}`]: {
    value: { run, kind: 'restart', members, owner: { user: 'me', host: 'lap', pid: 1 } },
  },
});

test.each(['before', 'after'])('another member answers if the node of -n stops %s the command starts', async (when) => {
  const [a, b] = [await startBroker({ name: 'a@lap', members }), await startBroker({ name: 'b@lap', members })];
  const { cluster } = await open({ node: 'a@lap' }, three([a.port, b.port, await deadPort()]));
  if (when === 'before') await a.close();
  await reachThroughAnyMember(cluster, () => []);
  await a.close();
  expect([await answering(cluster), (await cluster.answering()).name]).toEqual(['b@lap', 'b@lap']);
  expect((await cluster.target()).name).toBe('a@lap');
});

test.each([{}, { node: 'a@lap' }])('a configured node outside the cluster is skipped: %j', async (flags) => {
  const two = ['a@lap', 'c@lap'];
  const brokers = await Promise.all(
    members.map((name) => startBroker({ name, members: two.includes(name) ? two : [name] })),
  );
  const { cluster } = await open({ cluster: 'prod', ...flags }, three(brokers.map(({ port }) => port)));
  await reachThroughAnyMember(cluster, () => []);
  await brokers[0]?.close();
  expect(await answering(cluster)).toBe('c@lap');
});

test('a cluster that does not list the stopped node does not answer for it', async () => {
  const b = await startBroker({ name: 'b@lap' });
  const { cluster } = await open({ node: 'a@lap' }, three([await deadPort(), b.port, await deadPort()]));
  await reachThroughAnyMember(cluster, () => [{ run: 'old', members }]);
  await expect(answering(cluster)).rejects.toThrow('nothing listens');
});

test.each([
  ['ours', 'b@lap'],
  ['another', 'no node'],
])('behind a silent URL, with a lock of the run "%s", %s answers on its own port', async (run, expected) => {
  const b = await startBroker({ name: 'b@lap', members, answers: locked(run) });
  const { cluster } = await open({ url: `http://127.0.0.1:${await deadPort()}` }, '', listening(b.port));
  await reachThroughAnyMember(cluster, () => [{ run: 'ours', members }]);
  expect(await answering(cluster).catch(() => 'no node')).toBe(expected);
});

test('without a journal or a config file, the tool of a drained node names the members', async () => {
  const b = await startBroker({ name: 'b@lap', members });
  const tools = { ...listening(b.port), rabbitmqctl: { disk_nodes: members } };
  const { cluster } = await open({ node: 'a@lap', url: `http://127.0.0.1:${await deadPort()}` }, '', tools);
  await reachThroughAnyMember(cluster, () => []);
  expect(await answering(cluster)).toBe('b@lap');
});

const seeing = (name: string, rowOf: (member: string) => object) =>
  startBroker({ name, answers: { '/api/nodes': members.map((one) => ({ name: one, running: true, ...rowOf(one) })) } });
const split = (name: string) => ({ partitions: name === 'a@lap' ? [] : ['a@lap'] });

test.each([
  ['is cut off', (name: string) => ({ running: name === 'a@lap' }), (name: string) => ({ running: name !== 'a@lap' })],
  ['is split off', split, split],
])('a run over HTTP resumes with the majority if the node of -n %s', async (_, own, others) => {
  const brokers = await Promise.all(members.map((name) => seeing(name, name === 'a@lap' ? own : others)));
  const { cluster } = await open({ node: 'a@lap' }, three(brokers.map(({ port }) => port)));
  await reachForAction(changeQueueSpec, 'resume', { cluster, env: {} });
  expect(await answering(cluster)).toBe('b@lap');
});
