import { readdirSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { neededLabs } from './lab/needed-labs.js';
import { currentTier, quickFiles, slowUnitFiles, sweepFiles, tierOf } from './tiers.js';

afterEach(() => vi.unstubAllEnvs());

test('every entry of a tier names a file', () => {
  const files = readdirSync(import.meta.dirname, { recursive: true, encoding: 'utf8' });
  expect(
    [...quickFiles, ...slowUnitFiles, ...sweepFiles].filter((start) => !files.some((file) => file.startsWith(start))),
  ).toEqual([]);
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
