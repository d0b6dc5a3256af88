import { expect, it } from 'vitest';
import { endedText, type RunEndedEvent } from '../../../src/runs/progress/event-text.ts';
import type { Plan } from '../../../src/runs/records/plan.ts';
import { rollingTexts } from '../../../src/runs/rolling/texts.ts';
import { commands } from './look.ts';

type EndedFields = Pick<RunEndedEvent, 'outcome'> & { readonly [Key in 'reason' | 'node' | 'message']?: string };

function text(ending: EndedFields, nodes: RunEndedEvent['nodes'] = {}): string {
  const stamp = { version: 1, time: '2026-11-25T12:00:00.000Z', run: 'r', event: 'ended' } as const;
  const ended = { ...stamp, message: 'because', nodes, seconds: 0, waited: 0, ...ending };
  return endedText(ended, { commands, states: new Map() });
}

it.each([
  [{ outcome: 'done' }, 'Done: because'],
  [{ outcome: 'nothing-to-do' }, 'Nothing to do: because'],
  [{ outcome: 'blocked' }, 'Blocked, and nothing was changed: because'],
  [{ outcome: 'aborted' }, 'Aborted: because'],
  [
    { outcome: 'paused', reason: 'drain', node: 'rabbit@b' },
    'Paused in drain of rabbit@b, while putting the node into maintenance mode: because',
  ],
  [{ outcome: 'paused', reason: 'stage' }, 'Paused in stage: because'],
  [{ outcome: 'paused', reason: 'canary', message: 'stopped after 1 node' }, 'Paused: stopped after 1 node'],
  [{ outcome: 'paused', reason: 'lock' }, 'Paused because the lock was lost: because'],
  [
    { outcome: 'paused', reason: 'interrupted', node: 'rabbit@b', message: 'interrupted in drain of rabbit@b' },
    'Interrupted in drain of rabbit@b',
  ],
] as const)('%o', (ending, headline) => {
  expect(text(ending).split('\n')[0]).toBe(headline);
});

it('shows commands only for a resumable run', () => {
  for (const outcome of ['done', 'nothing-to-do', 'blocked', 'aborted'] as const)
    expect(text({ outcome })).not.toContain('rabbitctl');
  expect(text({ outcome: 'paused' })).toContain(`To resume:   ${commands.resume}\n`);
});

it('calls no node done if there was nothing to do', () => {
  expect(text({ outcome: 'nothing-to-do' }, { 'rabbit@typo': 'done' })).toBe('Nothing to do: because');
});

it('wraps a long list of nodes', () => {
  const names = Array.from({ length: 50 }, (_, at) => `rabbit@mq${at + 1}`);
  const lines = text({ outcome: 'done' }, Object.fromEntries(names.map((name) => [name, 'done']))).split('\n');
  expect(lines[1]).toMatch(/^ {2}done {7}rabbit@mq1, rabbit@mq2,/);
  expect(lines[2]).toMatch(/^ {13}rabbit@mq\d+,/);
  expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(105);
});

it('a restart ends with the number of nodes that it restarted', () => {
  const plan = { nodes: [{}, {}, {}], alreadyDone: 1 } as unknown as Plan;
  expect(text({ outcome: 'done', ...rollingTexts.done(plan) })).toContain(
    'Done: the run restarted 2 nodes, and all replicas have caught up',
  );
});
