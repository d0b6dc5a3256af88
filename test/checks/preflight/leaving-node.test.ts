import { expect, test } from 'vitest';
import { leavingNodeChecks } from '../../../src/checks/preflight/leaving-node.ts';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import type { LeavingNode } from '../../../src/checks/survey/joining-and-leaving.ts';
import type { QueueCopies } from '../../../src/checks/survey/queue-copies.ts';
import type { Survey } from '../../../src/checks/survey/survey.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import { Unavailable } from '../../../src/errors.ts';
import { restart } from './surveys.ts';

const mq4 = 'rabbit@mq4';
const copies = (name: string, type: string, members: readonly string[], online = members): QueueCopies => ({
  ...{ name, vhost: '/', type, messages: 7 },
  members: members.map((host) => `rabbit@${host}`),
  online: online.map((host) => `rabbit@${host}`),
});
const leaver = (more: Partial<LeavingNode> = {}): LeavingNode => ({
  ...{ member: { name: mq4 } as Member, listed: true, runs: true, problem: undefined, ownApplication: true },
  probe: { service: 'active', instance: 'i', startedAt: 1, processes: 1, registered: true },
  copies: [],
  ...more,
});
const survey = (conf = '') =>
  ({ members: [{ name: 'rabbit@mq1', files: { 'rabbitmq.conf': conf } }] }) as unknown as Survey;

const check = async (name: string, leavingNode: LeavingNode, conf?: string) =>
  (await leavingNodeChecks(leavingNode)[name]?.(survey(conf), restart()))?.map(toStored) ?? [];

test('an empty node may leave', async () => {
  for (const name of Object.keys(leavingNodeChecks(leaver())).filter(
    (one) => !['consumers', 'backlog', 'dead-letters'].includes(one),
  )) {
    expect(
      (await check(name, leaver())).map(({ level }) => level),
      name,
    ).toEqual(['ok']);
  }
});

test('names the queues that exist only on the node, with message counts', async () => {
  const all = [
    copies('plain', 'classic', ['mq4']),
    copies('mirrored', 'classic', ['mq4', 'mq1']),
    copies('lonely', 'quorum', ['mq4']),
    copies('events', 'stream', ['mq4', 'mq1', 'mq2']),
  ];
  const [found, ...more] = await check('only-copy', leaver({ copies: all }));
  expect(more).toEqual([]);
  expect(found).toMatchObject({ level: 'blocker', override: 'queue-loss', lasting: 'structural' });
  expect(found?.message).toContain('plain (classic, 7 messages), lonely (quorum, 7 messages)');
  expect(found?.message).not.toMatch(/mirrored|events/);
});

test.each([
  ['all are up', ['mq4', 'mq1', 'mq2'], ['mq4', 'mq1', 'mq2'], 'ok'],
  ['the rest would be one of two', ['mq4', 'mq1', 'mq2'], ['mq4', 'mq1'], 'blocker'],
  ['a dead one gives up its replica', ['mq4', 'mq1', 'mq2'], ['mq1', 'mq2'], 'ok'],
  ['a dead one of two cannot', ['mq4', 'mq1'], ['mq1'], 'blocker'],
  ['the rest is one of one', ['mq4', 'mq1'], ['mq4', 'mq1'], 'ok'],
  ['it is the only one', ['mq4'], ['mq4'], 'ok'],
])('majorities: %s', async (_, members, online, level) => {
  const [found] = await check('majority', leaver({ copies: [copies('q', 'quorum', members, online)] }));
  expect(found?.level).toBe(level);
});

test('suggests commands to add a replica or to replace a classic queue', async () => {
  const all = [
    copies('plain', 'classic', ['mq4']),
    copies('lonely', 'quorum', ['mq4']),
    copies('log', 'stream', ['mq4']),
  ];
  const [found] = await check('only-copy', leaver({ copies: all }));
  expect(found?.message.split('\n').filter((line) => line.startsWith('  '))).toEqual([
    '  rabbitctl add_member lonely rabbit@mq1',
    '  rabbitctl add_replica log rabbit@mq1',
    '  rabbitctl delete_queue plain',
    '  rabbitctl -n rabbit@mq1 declare_queue --queue-type classic plain',
  ]);
});

const problem = new Unavailable('mq4 is not reached');
test.each([
  ['down, and its machine says so', { runs: false, ownApplication: false }, 'ok', undefined],
  ['down, and its machine is not reached', { runs: false, problem }, 'blocker', 'unreached-node'],
  ['it runs, and its machine is not reached', { problem }, 'blocker', undefined],
  ['it runs apart', { runs: false }, 'blocker', undefined],
])('%s', async (_, more, level, override) => {
  const [found] = await check('leaver', leaver(more));
  expect([found?.level, found?.override]).toEqual([level, override]);
});

test('reports only the peer discovery settings that name the node', async () => {
  const node = 'cluster_formation.classic_config.nodes.4 = rabbit@mq4';
  expect(await check('discovery', leaver(), node)).toMatchObject([{ level: 'warning' }]);
  expect(await check('discovery', leaver(), '# mq4 is gone\nlog.file = mq4.log')).toMatchObject([{ level: 'ok' }]);
});

test('shows the total and the largest of many queues, and keeps all for JSON', async () => {
  const all = Array.from({ length: 2000 }, (_, messages) => ({
    ...copies(`q${messages}`, 'classic', ['mq4']),
    messages,
  }));
  const [found] = await check('only-copy', leaver({ copies: all }));
  expect(found?.message).toMatch(/lost: q1999 .* and 1995 more\. In all: 2000 queues, 1999000 messages/);
  expect(found?.message.length).toBeLessThan(1000);
  expect(found?.queues).toHaveLength(2000);
});
