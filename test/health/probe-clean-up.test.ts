import { expect, it } from 'vitest';
import { newProbeId } from '../../src/cluster/probe-names.ts';
import { Unavailable } from '../../src/errors.ts';
import { clearKilledProbes } from '../../src/health/probe/clean-up.ts';
import { type Answers, fakeApi, requests, type Seen } from '../commands/fakes.ts';

const [own, late, early] = [newProbeId(Date.now()), newProbeId(Date.now() - 5000), newProbeId(Date.now() + 600_000)];

async function clear(vhost: string, queues: readonly object[], more: Answers = {}) {
  const seen: Seen[] = [];
  const answers = {
    'GET vhosts': [{ name: vhost }, { name: own }, { name: 'rabbitctl-probe-of-ours' }],
    [`GET queues/${vhost}`]: queues,
    [`DELETE queues/${vhost}/${early}.1.quorum`]: undefined,
    [`DELETE vhosts/${vhost}`]: undefined,
    ...more,
  };
  const stop = new AbortController();
  const clearing = clearKilledProbes(fakeApi(answers, seen), own, stop.signal);
  if (vhost === early && queues.length === 0) setImmediate(() => stop.abort());
  return { found: await clearing, deleted: requests(seen).filter((line) => line.startsWith('DELETE')) };
}

const quorum = { name: `${early}.1.quorum`, exclusive: null };

it('deletes the virtual host of a probe whose connections have ended', async () => {
  const deleted = [`DELETE queues/${early}/${quorum.name}`, `DELETE vhosts/${early}`];
  expect(await clear(early, [quorum])).toEqual({ found: [], deleted });
});

it('spares a probe that has a connection, even after its deadline', async () => {
  expect(await clear(late, [{ name: `${late}.1.running`, exclusive: true }])).toEqual({ found: [], deleted: [] });
});

it('spares an empty virtual host only until its deadline', async () => {
  expect(await clear(early, [])).toEqual({ found: [], deleted: [] });
  expect(await clear(late, [])).toEqual({ found: [], deleted: [`DELETE vhosts/${late}`] });
});

it('keeps the prepared virtual host, and the queues there that belong to no killed probe', async () => {
  const others = [{ name: 'stream' }, { name: `${late}.1.running`, exclusive: true }, { name: `${late}.1.stream` }];
  const deleted = [`DELETE queues/rabbitctl-probe/${quorum.name}`];
  expect(await clear('rabbitctl-probe', [quorum, ...others])).toEqual({ found: [], deleted });
});

it('warns of what it cannot delete', async () => {
  const { found } = await clear(late, [], { [`DELETE vhosts/${late}`]: new Unavailable('HTTP 500') });
  expect(found).toMatchObject([{ level: 'warning', problem: expect.stringContaining(`${late} could not be deleted`) }]);
});
