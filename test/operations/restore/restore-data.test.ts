import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import { restoreProgressText } from '../../../src/operations/restore/offline.ts';
import { transferReporter } from '../../../src/operations/restore/offline-steps.ts';
import { newMemberVerdicts } from '../../../src/operations/restore/offline-survey.ts';
import { Journal, unfinishedRun } from '../../../src/runs/records/journal.ts';
import type { Plan } from '../../../src/runs/records/plan.ts';
import { specs } from '../specs.ts';

it('reports which nodes are restored, and that none may be started', () => {
  const text = restoreProgressText(
    new Map([
      ['rabbit@mq1', 'done'],
      ['rabbit@mq2', 'half-way'],
      ['rabbit@mq3', 'to-do'],
    ]),
  );
  expect(text).toBe(
    'Restored: rabbit@mq1.\nPossibly restored: rabbit@mq2.\nNot restored yet: rabbit@mq3.\nDo not start any node. Repeat the command to continue.',
  );
});

it('reports members that are missing from the backup', () => {
  expect(newMemberVerdicts(['a', 'b', 'b'], [{ name: 'a' }]).map(toStored)).toMatchObject([
    { message: expect.stringContaining('missing from the backup: b.') },
  ]);
  expect(newMemberVerdicts(['a'], [{ name: 'a' }])).toEqual([]);
});

it.each([
  [['data'], undefined],
  [['definitions'], 'one'],
] as const)('whether a killed restore of %j can be resumed: %s', (restores, expected) => {
  const state = mkdtempSync(join(tmpdir(), 'rabbitctl-killed-'));
  try {
    const plan = { cluster: 'lab', members: ['a'], nodes: [], options: { kind: 'restore', overrides: [], restores } };
    new Journal(state, 'one', plan as unknown as Plan).close();
    expect(unfinishedRun(state, specs.restore, { cluster: 'lab', members: ['a'] })?.run).toBe(expected);
  } finally {
    rmSync(state, { recursive: true, force: true });
  }
});

it.each([
  ['lines', false, ['a: sent 1 of 2 MB\n']],
  ['lines', true, []],
  ['live', true, ['a: sent 1 of 2 MB\n']],
] as const)('shows a transfer by --progress: %s, brief %s', (renderer, isBrief, wanted) => {
  const printed: string[] = [];
  transferReporter(
    { renderer, look: { isBrief } as never, print: (text) => printed.push(text) },
    'a',
  )('sent 1 of 2 MB');
  expect(printed).toEqual(wanted);
});
