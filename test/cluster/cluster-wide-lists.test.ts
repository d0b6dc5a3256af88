import { expect, it } from 'vitest';
import { AccessRefused } from '../../src/api/errors.ts';
import { listQueues, listTotals } from '../../src/api/queues.ts';
import { withClusterWideLists } from '../../src/cluster/cluster-wide-lists.ts';
import { TimedOut } from '../../src/errors.ts';
import { fakeApi, requests, type Seen } from '../commands/fakes.ts';

const [inA, inB] = ['a', 'b'].map((vhost) => ({ vhost, name: 'q' }));

function open(answers: Readonly<Record<string, unknown>>, hidden?: readonly string[]) {
  const seen: Seen[] = [];
  return { seen, api: withClusterWideLists(fakeApi(answers, seen), hidden) };
}

it('shares one list, and reads it anew for a virtual host that asks again', async () => {
  const { api, seen } = open({ 'GET queues': [inA, inB] });
  const lists = await Promise.all(['a', 'b', 'c'].map((vhost) => listQueues(api, vhost)));
  expect([lists, seen.length]).toEqual([[[inA], [inB], []], 1]);
  await Promise.all(['a', 'b'].map((vhost) => listQueues(api, vhost)));
  expect(seen).toHaveLength(2);
});

it('takes no hidden virtual host for empty, and asks only one', async () => {
  const refusal = new AccessRefused('no', { username: 'ci' });
  const { api, seen } = open({ 'GET queues': [inA], 'GET queues/b': refusal }, ['b', 'c']);
  for (const vhost of ['b', 'c']) await expect(listQueues(api, vhost)).rejects.toBe(refusal);
  expect(requests(seen)).toEqual(['GET queues/b']);
});

it.each([
  ['a queue hangs', new TimedOut('late')],
  ['the items name no virtual host', [{ name: 'q' }]],
])('asks each virtual host if %s', async (_, whole) => {
  const { api } = open({ 'GET queues': whole, 'GET queues/a': [inA] });
  expect(await listTotals(api, 'a', [], 5000)).toEqual([inA]);
});
