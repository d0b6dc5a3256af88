import { expect, test, vi } from 'vitest';
import { planAbort } from '../../../src/operations/move-vhost/abort.ts';
import { fakeApi } from '../../commands/fakes.ts';

const record = {
  ...{ run: 'r', vhost: 'shop', from: 'blue', to: 'green', members: ['rabbit@blue'], peers: ['rabbit@green'] },
  ...{ closed: { since: 0 }, counted: [{ name: 'orders', messages: 5 }], hook: 'begun' },
};
vi.mock('../../../src/operations/move-vhost/both-sides.ts', () => ({
  openSource: async (engine: object) => ({
    engine,
    record,
    version: '3.13.7',
    api: fakeApi({ 'GET feature-flags': [] }),
  }),
}));
vi.mock('../../../src/runs/reach/majority-side.ts', () => ({ followMajority: async () => {} }));
vi.mock('../../../src/runs/engine/wait-until.ts', () => ({
  withTimeLimit: (_: never, __: never, work: unknown) => work,
}));

/** Green is open, has no record of the run, and has the queue with these messages. */
function abort(messages: number, overrides: readonly string[] = []) {
  const api = fakeApi({
    'GET nodes': [{ name: 'rabbit@green' }],
    'GET vhosts/shop': { name: 'shop' },
    'GET vhost-limits': [],
    'GET queues/shop': [{ name: 'orders', type: 'classic', state: 'running', messages }],
  });
  const engine = { plan: { options: { overrides } }, commands: () => ({ resume: 'resume' }) };
  return planAbort(engine as never, async () => ({ api }) as never);
}

test('a target with the moved messages has finished the move, whatever is allowed', async () => {
  await expect(abort(5, ['unreached-node'])).rejects.toThrow('the two records disagree');
});

test('a target with empty queues may have been rebuilt, and the operator decides', async () => {
  await expect(abort(0)).rejects.toMatchObject({ accept: { override: 'unreached-node' } });
  await expect(abort(0, ['unreached-node'])).resolves.toHaveProperty('go');
});
