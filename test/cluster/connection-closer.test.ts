import { expect, it } from 'vitest';
import { ApiUnavailable } from '../../src/api/errors.ts';
import { systemClock } from '../../src/async/clock.ts';
import type { Node } from '../../src/cluster/cluster.ts';
import { connectionCloser } from '../../src/cluster/connection-closer.ts';
import closeAllUserConnections from '../../src/commands/close_all_user_connections.ts';
import { NotFound, NotOverHttp } from '../../src/errors.ts';
import { administrator, fakeApi, runCommand, type Seen } from '../commands/fakes.ts';

/** A cluster whose lookup crashes, with one connection that reaches the statistics after `listedAfter` ms. */
function cluster(rabbitmq: string, { listedAfter = 0, statistics = true } = {}) {
  const state = { now: 0, crashes: 0, closed: false };
  const api = fakeApi({
    'GET overview': { disable_stats: !statistics },
    'GET nodes': [],
    'GET connections': [{ name: 'client' }],
    'DELETE connections/client': ({ query }: Seen) => {
      if (query?.disable_stats || !statistics) {
        state.crashes++;
        throw new ApiUnavailable('server', 'HTTP 500', { reached: true });
      }
      if (state.now < listedAfter) throw new NotFound('Not Found');
      state.closed = true;
    },
  });
  const sleep = async (ms: number) => {
    state.now += ms;
  };
  const clock = { ...systemClock, now: () => state.now, sleep };
  return { state, close: connectionCloser({ api, named: async () => [] }, { rabbitmq, explanation: 'x', clock }) };
}

it.each(['3.11.0', '3.13.7', '4.0.3'])('closes a new connection on %s without a crash report', async (version) => {
  const { close, state } = cluster(version, { listedAfter: 5000 });
  expect([await close('client'), state]).toEqual([true, { now: 5000, crashes: 0, closed: true }]);
});

it('does not wait for a connection that is gone', async () => {
  const { close, state } = cluster('3.13.7');
  expect([await close('gone'), state.now]).toEqual([false, 0]);
});

it('fails if an open connection never reaches the statistics', async () => {
  await expect(cluster('3.13.7', { listedAfter: Infinity }).close('client')).rejects.toThrow('is still open');
});

it('uses the statistics after the first crash in a cluster of mixed versions', async () => {
  const { close, state } = cluster('4.2.5');
  expect([await close('client'), await close('client'), state.crashes]).toEqual([true, true, 1]);
});

/** 3.13 answers, and each node has a connection of its own name. `answer` is that of the other node's own API. */
function mixedCluster(otherVersion: string | undefined, answer: object) {
  const node = (name: string, version?: string) => ({
    name,
    running: true,
    applications: [{ name: 'rabbit', version }],
  });
  const api = fakeApi({
    'GET nodes': [node('old', '3.13.7'), node('new', otherVersion)],
    'GET connections': ['old', 'new'].map((name) => ({ name, node: name })),
    'DELETE connections/old': {},
  });
  const own = fakeApi({ 'DELETE connections/new': answer });
  const named = async (names: readonly string[]) => names.map((name) => ({ name, api: own }) as unknown as Node);
  return connectionCloser({ api, named }, { rabbitmq: '3.13.7', explanation: 'x' });
}

it.each(['4.2.5', undefined])('asks a node of version %s to close its own connection', async (version) => {
  const close = mixedCluster(version, {});
  expect([await close('old'), await close('new')]).toEqual([true, true]);
});

it('does not leave the connection of an unreachable node of 4.x to the node tool', async () => {
  const close = mixedCluster('4.2.5', new ApiUnavailable('timeout', 'no connection', { reached: false }));
  await expect(close('new')).rejects.toMatchObject({ name: 'CheckFailed', hint: expect.stringContaining('--url') });
});

it('explains the crash if statistics are disabled', async () => {
  await expect(cluster('3.13.7', { statistics: false }).close('client')).rejects.toThrow('they are disabled');
});

it('leaves the connections of a 3.13 cluster without statistics to the node tool', async () => {
  const answers = { ...administrator, 'GET overview': { disable_stats: true }, 'GET nodes': [{}, {}] };
  const given = { args: { username: 'ann', explanation: 'x' }, answers, rabbitmq: '3.13.7' };
  const { error } = await runCommand(closeAllUserConnections, given);
  expect([error, error?.message]).toEqual([expect.any(NotOverHttp), expect.stringContaining('statistics')]);
});
