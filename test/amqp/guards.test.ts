import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { findAmqp10Use, isFromAmqp10 } from '../../src/amqp/amqp10.ts';
import { LowMemory, MemoryGuard } from '../../src/amqp/memory-guard.ts';
import { isSameCluster } from '../../src/amqp/same-cluster.ts';
import { ApiRefused } from '../../src/api/errors.ts';
import { systemClock } from '../../src/async/clock.ts';
import { NotPermitted } from '../../src/errors.ts';
import { type Answers, fakeApi, type Seen } from '../commands/fakes.ts';

const mebibyte = 2 ** 20;

describe('the memory guard', () => {
  async function guarded(more: Answers = {}, type = 'classic') {
    const total = { rss: 250 * mebibyte, erlang: 0 };
    const seen: Seen[] = [];
    const answers = {
      'GET queues/%2F/q': { node: 'a', messages: 10, message_bytes: 30_000 },
      'GET nodes': ['a', 'unrelated'].map((name) => ({ name, running: true, mem_limit: 500 * mebibyte })),
      'GET nodes/a': { memory: { strategy: 'rss', total } },
      ...more,
    };
    return { guard: await MemoryGuard.open(fakeApi(answers, seen), '/', { name: 'q', type }), total, seen };
  }

  it('names the need and the headroom, and a count that fits', async () => {
    const { guard } = await guarded();
    const risk = await guard.risk(50_000);
    expect(risk?.text).toMatch(/about 525 MiB.* a is 250 MiB below/);
    expect(await guard.risk(Number(risk?.fitting))).toBeUndefined();
    expect(await (await guarded({}, 'quorum')).guard.risk(50_000)).toBeUndefined();
  });

  it.each([0.5, 1, 4])('stops below the watermark if the broker needs %d times the estimate', async (factor) => {
    const { guard, total } = await guarded();
    const reading = async () => {
      for (let held = 0; total.rss < 500 * mebibyte; held += 8 * mebibyte) {
        await guard.admit(held, 8 * mebibyte);
        total.rss += factor * 8 * mebibyte;
      }
    };
    await expect(reading()).rejects.toThrow(LowMemory);
  });

  it('asks nothing for a few messages, or for a reader that holds none', async () => {
    const { guard, seen } = await guarded();
    await Promise.all([guard.risk(100), guard.admit(mebibyte, mebibyte), guard.admit(0, 50 * mebibyte)]);
    expect(seen).toHaveLength(1);
  });

  it('says that the memory is unknown, and stops at the alarm', async () => {
    const answer = { status: 'failed', alarms: [{ node: 'a', resource: 'memory' }] };
    const { guard } = await guarded({
      'GET nodes': new NotPermitted('needs the tag monitoring'),
      'GET health/checks/alarms': Object.assign(Object.create(ApiRefused.prototype), { answer }),
    });
    expect(await guard.risk(50_000)).toEqual({ text: expect.stringContaining('unknown'), fitting: undefined });
    await expect(guard.admit(20 * mebibyte, 1)).rejects.toThrow('a has reached its memory alarm');
  });
});

it.each([
  ['rabbit@mq1', 'rabbit@mq2', 'other', true],
  ['rabbit@mq1.prod', 'rabbit@mq2.prod', 'other', true],
  ['rabbit@mq1.prod', 'rabbit@mq2.staging', 'other', false],
  ['prod', 'rabbit@mq2', 'other', false],
  ['rabbit@mq1', 'rabbit@mq9', 'other', false],
  ['rabbit@machine1', 'rabbit@machine2', 'own', true],
])('HTTP reports %s, AMQP %s, and the API lists the %s connection', async (overHttp, clusterName, listed, isSame) => {
  const sleep = vi.spyOn(systemClock, 'sleep').mockResolvedValue();
  onTestFinished(() => sleep.mockRestore());
  const api = fakeApi({
    'GET nodes': [{ name: 'rabbit@mq1' }, { name: 'rabbit@mq2' }],
    'GET connections': [{ client_properties: { rabbitctl_id: listed } }],
  });
  expect(await isSameCluster(api, { node: 'rabbit@mq1', cluster_name: overHttp }, { clusterName, id: 'own' })).toBe(
    isSame,
  );
});

describe('AMQP 1.0', () => {
  it('is recognised by the traces of the conversion', () => {
    expect([
      isFromAmqp10({ properties: { type: 'amqp-1.0' } }),
      isFromAmqp10({ properties: {}, headerTypes: { 'x-correlation-id': 'bytes' } }),
      isFromAmqp10({ properties: { headers: { 'x-correlation-id': 'text' } } }),
      isFromAmqp10({ properties: { type: 'amqp-1.0', headers: { 'x-amqp-1.0-properties': 'AFNz' } } }),
    ]).toEqual([true, true, false, false]);
  });

  it.each([
    ['4.0.5', 'monitoring', { vhost: '/', protocol: 'AMQP 1-0' }, true],
    ['4.0.5', 'monitoring', { vhost: 'other', protocol: 'AMQP 1-0' }, undefined],
    ['4.0.5', 'monitoring', { vhost: '/' }, false],
    ['4.0.5', 'management', { vhost: '/', protocol: 'AMQP 0-9-1' }, false],
    ['3.13.7', 'monitoring', { vhost: '/', protocol: 'AMQP 1-0' }, undefined],
  ])('clients on %s, with the tag %s and %j', async (rabbitmq, tag, connection, isKnown) => {
    const api = fakeApi({ 'GET connections': [connection], 'GET whoami': { name: 'ops', tags: [tag] } });
    const use = await findAmqp10Use({ api, version: async () => ({ rabbitmq, erlang: '27' }) }, ['/']);
    expect(use?.isKnown).toBe(isKnown);
  });
});
