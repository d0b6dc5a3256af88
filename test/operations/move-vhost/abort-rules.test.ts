import { expect, test, vi } from 'vitest';
import { reopeningText } from '../../../src/operations/move-vhost/abort.ts';
import { describeReturn } from '../../../src/operations/move-vhost/arrival.ts';
import { leftoverVerdicts } from '../../../src/operations/move-vhost/move-checks.ts';
import type { MoveRecord } from '../../../src/operations/move-vhost/record.ts';
import type { Side } from '../../../src/operations/move-vhost/side.ts';
import { mayHaveFinished, newcomersOf } from '../../../src/operations/move-vhost/standing.ts';
import type { QueueFacts } from '../../../src/queues/rules/queue-facts.ts';
import { fakeApi } from '../../commands/fakes.ts';

vi.mock('../../../src/operations/move-vhost/transfer.ts', () => ({
  countQueues: async () => [{ queue: { name: 'orders', type: 'classic' }, ready: 40 }],
}));

const names = { vhost: 'shop', from: 'blue', to: 'green' };
const side = (record: object, more: object = {}) => ({ user: 'ops', record: { ...names, ...record }, ...more }) as Side;

test('the permissions that a rehearsal has copied do not count as those of the target', () => {
  const rows = (...users: string[]) => users.map((user) => ({ user }));
  const [ours, theirs] = [rows('ops', 'shop', 'both', 'new'), rows('shop', 'both', 'billing')];
  expect(newcomersOf(side({}), ours, theirs)).toEqual(['new']);
  expect(newcomersOf(side({ rehearsed: ['shop'] }), ours, theirs)).toEqual(['shop', 'new']);
});

test.each([
  ['enabled', false],
  ['disabled', true],
])('with khepri_db %s, a source may have forgotten the end of a move: %s', async (state, mayHave) => {
  const api = fakeApi({ 'GET feature-flags': [{ name: 'khepri_db', state }] });
  const source = side({ members: ['rabbit@blue'], hook: 'begun' }, { api, version: '4.1.3' });
  expect(await mayHaveFinished(source)).toBe(mayHave);
});

test('the messages that an abort has left are not offered for a purge', () => {
  const advice = (record: object) =>
    leftoverVerdicts(names, [{ name: 'orders', type: 'classic' } as QueueFacts], record as MoveRecord)[0]?.advice;
  expect(advice({ ended: true })).toContain('purge_queue');
  expect(advice({ ended: true, hasRest: true })).toContain('they are production messages');
});

test.each([
  [[{ name: 'orders', messages: 25 }], true],
  [[{ name: 'invoices', messages: 25 }], false],
])('if the target keeps %j, the missing orders may be there: %s', async (kept, mayBeThere) => {
  const source = side({ counted: [{ name: 'orders', messages: 50 }] }, { engine: { clock: { now: () => 0 } } });
  const save = vi.fn();
  const words = await describeReturn(source, side({ kept }, { name: 'green', save }));
  expect(words?.includes('Do not purge these queues on green: orders (up to 10)')).toBe(mayBeThere);
  expect(save.mock.calls).toEqual(mayBeThere ? [[{ hasRest: true }]] : []);
});

test('the advice to open a lost target revokes permissions first', () => {
  expect(reopeningText(names)).toMatch(/-C green clear_permissions.*-C green set_vhost_limits.*"max-connections":-1/s);
});
