import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { overrides } from '../../../src/cluster/stored-runs/run-options.ts';
import {
  backupStates,
  clusterStates,
  defaultTimeouts,
  membershipStates,
  nodeStates,
  restartStates,
  restoreStates,
} from '../../../src/cluster/stored-runs/state-name.ts';
import { exitCodeOf, type RunEvent } from '../../../src/runs/records/event.ts';
import { root } from '../../surface/source-imports.ts';

const doc = ['runs.md', 'checks-and-states.md', 'script-reference.md']
  .map((file) => readFileSync(join(root, 'docs', file), 'utf8'))
  .join('\n');

/** The cells of each row of its tables. */
const rows = doc
  .split('\n')
  .filter((line) => line.startsWith('| '))
  .map((line) => line.split(/(?<!\\)\|/).map((cell) => cell.trim()));

const row = (name: string) => rows.find((cells) => cells[1] === name) ?? [];

it.each([...nodeStates, ...restartStates, ...membershipStates, ...backupStates, ...restoreStates, ...clusterStates])(
  'state %s is described, with its limit',
  (state) => {
    const limit = defaultTimeouts[state] === 0 ? '–' : `${defaultTimeouts[state]} s`;
    expect(rows.filter((cells) => cells[1] === `\`${state}\``).flat()).toContain(limit);
  },
);

const checks = join(root, 'src/checks/preflight');

it('every check is described', () => {
  const texts = readdirSync(checks).map((file) => readFileSync(join(checks, file), 'utf8'));
  const names = texts.flatMap((text) =>
    [...text.matchAll(/\btoVerdicts\(\s*'([a-z-]+)'/g)].map(([, name]) => name ?? ''),
  );
  expect(names.length).toBeGreaterThan(15);
  for (const name of names) expect(row(`\`${name}\``)[2], name).toBeTruthy();
});

it('every override is listed with the checks', () => {
  const options = rows.flatMap((cells) =>
    [...(cells[3] ?? '').matchAll(/`--allow-([a-z-]+)`(?=$| or )/g)].map(([, name]) => name),
  );
  expect([...new Set(options)].toSorted()).toEqual(Object.keys(overrides).toSorted());
});

it('outcomes have the documented exit codes', () => {
  const code = (name: string) => row(name)[2];
  expect(code('done')).toBe(String(exitCodeOf({ outcome: 'done' }, false)));
  expect(code('nothing to do')).toMatch(
    new RegExp(
      `^${exitCodeOf({ outcome: 'nothing-to-do' }, false)}; ${exitCodeOf({ outcome: 'nothing-to-do' }, true)} with`,
    ),
  );
  expect(code('blocked')).toBe(String(exitCodeOf({ outcome: 'blocked' }, false)));
  expect(code('paused (reason)')).toBe(String(exitCodeOf({ outcome: 'paused' }, false)));
  expect(code('aborted')).toBe(String(exitCodeOf({ outcome: 'aborted' }, false)));
  expect(code('interrupted')).toBe(String(exitCodeOf({ outcome: 'paused', reason: 'interrupted' }, false)));
});

/** The type forces this to list every event. */
const events: Readonly<Record<RunEvent['event'], true>> = {
  ...{ started: true, verdict: true, state: true, 'state-done': true, waiting: true, warning: true, note: true },
  ...{ packages: true, 'node-done': true, override: true, ended: true },
};

it('every event is described, with a valid example', () => {
  const examples = [...doc.matchAll(/^\{"version":1,.*\}$/gm)].map(([line]) => JSON.parse(line) as RunEvent);
  const shown = new Set(examples.map(({ event }) => event));
  for (const name of Object.keys(events)) expect(doc).toMatch(new RegExp(`^\\|.*\`${name}\`.* \\|`, 'm'));
  expect([...shown, 'note'].toSorted()).toEqual(expect.arrayContaining(Object.keys(events).toSorted()));
  for (const { version, time, run } of examples)
    expect([version, typeof time, typeof run]).toEqual([1, 'string', 'string']);
});
