import { describe, expect, it } from 'vitest';
import {
  movesBetween,
  predictMoves,
  type QueueWithLeader,
} from '../../../src/operations/rebalance-leaders/leader-moves.ts';
import { outcomeText, previewText } from '../../../src/operations/rebalance-leaders/output.ts';
import { assertBalanced } from '../../../src/operations/rebalance-leaders/procedure.ts';

const nodes = ['a', 'b', 'c'];
const queue = (name: string, leader: string | undefined, replicas = nodes, messages = 0): QueueWithLeader => ({
  ...{ vhost: '/', name, type: 'quorum', leader, replicas, messages },
});
const moveLines = (queues: readonly QueueWithLeader[], running = nodes) =>
  predictMoves(queues, running).moves.map(({ queue: { name }, from, to }) => `${name} ${from}→${to}`);

describe('predicted moves', () => {
  it('the shortest queues move first, to the node with the fewest leaders', () => {
    const queues = [queue('long', 'a', nodes, 9), queue('q1', 'a'), queue('q2', 'a'), queue('q3', 'a', nodes, 1)];
    expect(predictMoves(queues, nodes).most).toBe(2);
    expect(moveLines(queues)).toEqual(['q1 a→b', 'q2 a→c']);
  });

  it('nothing moves if no node leads more than its share', () => {
    expect(moveLines([queue('q1', 'a'), queue('q2', 'b'), queue('q3', 'c'), queue('q4', 'c')])).toEqual([]);
    expect(moveLines([])).toEqual([]);
  });

  it('down or drained nodes get no leaders, and a queue without another replica cannot move', () => {
    const queues = [queue('only', 'a', ['a']), queue('q1', 'a'), queue('q2', 'a')];
    expect(moveLines(queues, ['a', 'b'])).toEqual(['q1 a→b']);
    expect(predictMoves(queues, ['a', 'b']).stuck.map(({ name }) => name)).toEqual(['only']);
  });
});

describe('the result', () => {
  const before = [queue('q1', 'a'), queue('q2', 'a'), queue('q3', 'a')];
  const outcome = (after: readonly QueueWithLeader[]) => ({ before, after, nodes, moved: movesBetween(before, after) });
  const preview = { cluster: 'lab', queues: before, nodes, ...predictMoves(before, nodes) };

  it('reports the actual moves, not the predicted ones', () => {
    const after = [queue('q1', 'c'), queue('q2', 'a'), queue('q3', 'b')];
    const text = outcomeText(outcome(after));
    expect(text).toContain('2 leaders moved:');
    expect(text).toContain('quorum queue q3 in /: a → b');
    assertBalanced(outcome(after), preview);
    expect(previewText(preview)).toContain('The server chooses');
  });

  it('a queue without a leader, and leaders that the server did not move, are failures', () => {
    expect(() =>
      assertBalanced(outcome([queue('q1', undefined), queue('q2', 'b'), queue('q3', 'a')]), preview),
    ).toThrow('these queues now have no leader: quorum queue q1 in /');
    expect(() => assertBalanced(outcome(before), preview)).toThrow('the server did not move 2 leaders');
  });
});
