import { expect, it } from 'vitest';
import { planStreamMoves } from '../../../src/runs/steps/stream-leaders.ts';

const stream = (leader: string, online = ['a', 'b', 'c']) => ({
  type: 'stream',
  leader,
  members: ['a', 'b', 'c'],
  online,
});

it('spreads the leaders over the other nodes', () => {
  const streams = [...'bbaaaa'].map((leader) => stream(leader));
  expect(planStreamMoves(streams, 'a').map(({ to }) => to)).toEqual(['c', 'c', 'b', 'c']);
});

it('chooses only running replicas', () => {
  expect(planStreamMoves([stream('a', ['a']), stream('a', ['a', 'c'])], 'a')).toMatchObject([{ to: 'c' }]);
});
