import { expect, it } from 'vitest';
import { type ManagementApi, path } from '../../../src/api/management-api.ts';
import { FailoverApi } from '../../../src/cluster/failover-api.ts';
import { throughGate } from '../../../src/cluster/write-gate.ts';
import { Locked, Unavailable } from '../../../src/errors.ts';
import type { Engine } from '../../../src/runs/engine/engine.ts';
import { asLockHolder } from '../../../src/runs/runner/guard-writes.ts';

/** A run on two nodes. `onSend` and `onCheck` stand for what happens while a request is under way. */
function scene() {
  const state = { now: 0, isOurs: true, checks: 0, sent: [] as string[], onSend: () => {}, onCheck: () => {} };
  const writeGate = {};
  const request = async (method: string, place: string) => {
    state.onSend();
    state.sent.push(`${method} ${place}`);
  };
  const candidates = ['mq1', 'mq2'].map((name) => ({
    ...{ name, api: throughGate(writeGate, { request } as unknown as ManagementApi) },
  }));
  const api = new FailoverApi({ name: 'prod', candidates, discover: async () => [], warn: () => {} });
  const check = async () => {
    state.checks++;
    if (!state.isOurs) throw new Locked('taken over');
    state.onCheck();
  };
  const engine = { cluster: { writeGate }, lock: { check }, clock: { now: () => state.now } } as unknown as Engine;
  const write = () => api.request('PUT', path`vhost-limits`);
  return { state, api, write, hold: (steps: () => Promise<unknown>) => asLockHolder(engine, steps) };
}

it('checks the lock once in five seconds, and not for reads, for the lock itself or after the run', async () => {
  const { state, api, write, hold } = scene();
  await hold(async () => {
    for (; state.now < 10_000; state.now += 100) await Promise.all([write(), write()]);
    state.isOurs = false;
    await api.request('GET', path`queues`);
    await api.request('DELETE', path`global-parameters/rabbitctl_plan`);
  });
  await write();
  expect([state.checks, state.sent.length]).toEqual([2, 203]);
});

it('does not repeat a write on the next node once the lock is lost', async () => {
  const { state, write, hold } = scene();
  state.onSend = () => {
    Object.assign(state, { isOurs: false, onSend: () => {} });
    throw new Unavailable('no connection', { reached: false });
  };
  await expect(hold(write)).rejects.toThrow('taken over');
  expect(state.sent).toEqual([]);
});

it('does not trust a check from before this machine slept', async () => {
  const { state, write, hold } = scene();
  state.onCheck = () => Object.assign(state, { isOurs: false, now: 60_000 });
  await expect(hold(write)).rejects.toThrow('taken over');
  expect(state.sent).toEqual([]);
});
