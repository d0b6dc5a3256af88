import { describe, expect, it } from 'vitest';
import { ApiRefused } from '../../src/api/errors.ts';
import type { CommandClass } from '../../src/cli/declaration/command.ts';
import addMember from '../../src/commands/add_member.ts';
import cancelSyncQueue from '../../src/commands/cancel_sync_queue.ts';
import deleteMember from '../../src/commands/delete_member.ts';
import grow from '../../src/commands/grow.ts';
import quorumStatus from '../../src/commands/quorum_status.ts';
import rebalance from '../../src/commands/rebalance.ts';
import shrink from '../../src/commands/shrink.ts';
import streamStatus from '../../src/commands/stream_status.ts';
import syncQueue from '../../src/commands/sync_queue.ts';
import { DataError, NotOverHttp, UsageError } from '../../src/errors.ts';
import { requests, rowsOf, runCommand } from './fakes.ts';

const adding = 'POST queues/quorum/%2F/q/replicas/add';
const nodes = {
  'GET nodes': ['mq1', 'mq2', 'mq3'].map((host) => ({ name: `rabbit@${host}`, running: host !== 'mq3' })),
};
const args = { queue: 'q', node: 'rabbit@mq2' };
const refusal = (status: number, reason: string) => new ApiRefused(reason, { status, answer: {} });

describe('add_member', () => {
  it('names the membership only when it was given', async () => {
    const answers = { ...nodes, [adding]: undefined };
    const plain = await runCommand(addMember, { args, answers });
    const voter = await runCommand(addMember, { args, flags: { membership: 'voter' }, answers });
    expect(plain.seen.at(-1)?.body).toEqual({ node: 'rabbit@mq2' });
    expect(voter.seen.at(-1)?.body).toEqual({ node: 'rabbit@mq2', membership: 'voter' });
  });

  it('refuses a node that is stopped or not a member, and a membership before 4.0', async () => {
    for (const node of ['rabbit@other', 'rabbit@mq3']) {
      const { error } = await runCommand(addMember, { args: { ...args, node }, answers: nodes });
      expect(error).toBeInstanceOf(UsageError);
    }
    const early = await runCommand(addMember, { args, flags: { membership: 'voter' }, rabbitmq: '3.12.1' });
    expect(early.error).toBeInstanceOf(UsageError);
  });

  it('asks the node tool where the configuration forbids the request', async () => {
    const { error } = await runCommand(addMember, { args, answers: { ...nodes, [adding]: refusal(405, 'no') } });
    expect(error).toBeInstanceOf(NotOverHttp);
  });

  it.each([
    ['4.0.5', 65],
    ['3.13.7', 65],
  ])('uses the exit code of %s for a missing queue', async (rabbitmq, exitCode) => {
    const answers = { ...nodes, [adding]: refusal(503, 'not_found') };
    expect((await runCommand(addMember, { args, rabbitmq, answers })).error).toMatchObject({ exitCode });
  });
});

describe('delete_member', () => {
  it('sends the node in the body', async () => {
    const answers = { 'DELETE queues/quorum/%2F/q/replicas/delete': undefined };
    expect((await runCommand(deleteMember, { args, answers })).seen.at(-1)?.body).toEqual({ node: 'rabbit@mq2' });
  });

  it('succeeds if the node is not a member of the cluster', async () => {
    const answers = { 'DELETE queues/quorum/%2F/q/replicas/delete': new DataError('Node is not a cluster member') };
    expect((await runCommand(deleteMember, { args, answers })).error).toBeUndefined();
  });

  it('asks the node tool on versions without the request', async () => {
    const { error, seen } = await runCommand(deleteMember, { args, rabbitmq: '3.10.8' });
    expect(error).toBeInstanceOf(NotOverHttp);
    expect(requests(seen)).toEqual([]);
  });
});

describe('quorum_status', () => {
  const leader = { 'Node Name': 'rabbit@mq1', 'Raft State': 'leader', 'Last Log Index': 3 };
  const away = { 'Node Name': 'rabbit@mq2', 'Raft State': 'noproc', 'LastLog Index': '' };
  const status = (members: readonly object[], apiOnly: boolean, formatter?: string) =>
    runCommand(quorumStatus, {
      args: { queue: 'q' },
      apiOnly,
      flags: formatter === undefined ? {} : { formatter },
      answers: { 'GET queues/quorum/%2F/q/status': members },
    });

  it('asks the node tool when a member has other keys, and as Erlang terms', async () => {
    expect((await status([leader, away], false)).error).toBeInstanceOf(NotOverHttp);
    expect((await status([leader], false, 'erlang')).error).toBeInstanceOf(NotOverHttp);
  });

  it('shows the available fields with --api-only', async () => {
    const { result } = await status([leader, away], true, 'csv');
    expect(rowsOf(result)).toEqual([
      ['rabbit@mq1', 'leader', 3, ''],
      ['rabbit@mq2', 'noproc', '', ''],
    ]);
  });
});

it('stream_status is always answered by the node tool', async () => {
  expect((await runCommand(streamStatus)).error).toBeInstanceOf(NotOverHttp);
});

describe.each<[string, CommandClass, Record<string, string>, object]>([
  [
    ...(['POST queues/quorum/replicas/on/rabbit%40mq2/grow', grow] as const),
    { node: 'rabbit@mq2', strategy: 'even' },
    { strategy: 'even', vhost_pattern: '.*', queue_pattern: '.*' },
  ],
  ['DELETE queues/quorum/replicas/on/rabbit%40mq2/shrink', shrink, { node: 'rabbit@mq2' }, {}],
  ['POST rebalance/queues', rebalance, { type: 'all' }, {}],
])('%s', (request, command, args, body) => {
  it('uses the node tool because HTTP reports no outcome', async () => {
    const { error, seen } = await runCommand(command, { args });
    expect(error).toBeInstanceOf(NotOverHttp);
    expect(seen).toEqual([]);
  });

  it('uses HTTP with --api-only and reports the missing details', async () => {
    const { seen, notes } = await runCommand(command, { args, apiOnly: true, answers: { [request]: undefined } });
    expect(seen).toEqual([{ request, ...(Object.keys(body).length > 0 && { body }) }]);
    expect(notes.join()).toMatch(/^The server has started the operation; HTTP does not report/);
  });
});

it('does not use HTTP to rebalance selected queues, or to move members on old versions', async () => {
  const some = { args: { type: 'all' }, flags: { 'queue-pattern': '^a' }, apiOnly: true };
  expect((await runCommand(rebalance, some)).error).toBeInstanceOf(NotOverHttp);
  const old = { args: { node: 'rabbit@mq2', strategy: 'all' }, apiOnly: true, rabbitmq: '3.10.8' };
  for (const command of [grow, shrink]) expect((await runCommand(command, old)).error).toBeInstanceOf(NotOverHttp);
});

it('reports a stopped node with --api-only', async () => {
  const given = { args: { node: 'rabbit@gone', strategy: 'all' }, apiOnly: true };
  for (const command of [grow, shrink]) {
    const { error } = await runCommand(command, given);
    expect(error).toMatchObject({ exitCode: 69, message: 'rabbit@gone is not a running member of the cluster' });
  }
});

describe('mirrors', () => {
  it.each([syncQueue, cancelSyncQueue])('do not exist since 4.0', async (each) => {
    expect((await runCommand(each, { args: { queue: 'q' } })).error).toBeInstanceOf(UsageError);
  });

  it('are looked up first, because HTTP reports success for any queue', async () => {
    const { error, seen } = await runCommand(syncQueue, {
      ...{ args: { queue: 'q' }, rabbitmq: '3.10.8' },
      answers: { 'GET queues/%2F/q': { type: 'classic' } },
    });
    expect(error).toMatchObject({ exitCode: 69 });
    expect(requests(seen)).toEqual(['GET queues/%2F/q']);
  });
});
