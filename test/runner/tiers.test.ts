import { readdirSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { neededLabs } from '../lab/needed-labs.ts';
import { allSweeps, selectSweeps } from './sweep-files.ts';
import { currentTier, quickFiles, slowUnitFiles, sweepFiles, tierOf } from './tiers.ts';

afterEach(() => vi.unstubAllEnvs());

test('every entry of a tier names a file', () => {
  const files = readdirSync('test', { recursive: true, encoding: 'utf8' });
  expect(
    [...quickFiles, ...slowUnitFiles, ...sweepFiles].filter((start) => !files.some((file) => file.startsWith(start))),
  ).toEqual([]);
});

test('the sweeps have each listed file, and the files that do more in their tier', () => {
  expect(allSweeps()).toEqual(
    expect.arrayContaining([
      ...['test/upgrade-hosts/via.test.ts', 'test/hosts/advice/members.test.ts', 'test/hosts/migrate-queues.test.ts'],
      ...['test/parity/lists.test.ts', 'test/operations/simulation/every-step.test.ts'],
    ]),
  );
  expect(allSweeps()).not.toContain('test/hosts/tls.test.ts');
});

test('seven shares have each sweep once', () => {
  const files = allSweeps();
  expect([1, 2, 3, 4, 5, 6, 7].flatMap((number) => selectSweeps(files, [`${number}/7`])).toSorted()).toEqual(files);
});

test('parts of paths select sweeps in their order', () => {
  expect(selectSweeps(['a1', 'a2', 'b1', 'b2'], ['b', '1'])).toEqual(['b1', 'b2', 'a1']);
  expect(selectSweeps(['a1', 'a2', 'b1', 'b2'], ['b', '2/2'])).toEqual(['b2']);
});

test.each(['0/7', '8/7', '1/0', 'nothing', '--all'])('%s is refused, because it would run no sweep', (word) => {
  expect(() => selectSweeps(['a1'], [word])).toThrow(word);
});

test('a new host test file runs in CI', () => {
  expect(tierOf('test/hosts/new.test.ts')).toBe('ci');
});

test('an unknown tier is refused', () => {
  vi.stubEnv('RABBITCTL_TIER', 'full');
  expect(currentTier).toThrow('quick, ci, all');
});

test.each([
  ['quick', ['describeRows(', "withLab('trixie'"], 'trixie:3:t,trixie:3:tx'],
  ['ci', ['describeRows('], 'trixie:3:t,bookworm:3:b,bullseye:1:l,forky:1:f'],
  ['ci', ["withLab('trixie', packagesOf('forky'"], 'trixie:3:t'],
  ['ci', ["for (const suite of ['forky']) withLab(suite"], 'forky:1:f'],
  ['all', ["withOwnLab({ suite: 'trixie'"], ''],
])('%s: %j needs the labs "%s"', (tier, sources, labs) => {
  vi.stubEnv('RABBITCTL_TIER', tier);
  vi.stubEnv('RABBITCTL_SUITE', undefined);
  expect(neededLabs(sources)).toBe(labs);
});
