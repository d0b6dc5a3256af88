import { describe, expect, it } from 'vitest';
import { ApiUnavailable } from '../../src/api/errors.ts';
import enableFeatureFlag from '../../src/commands/enable_feature_flag.ts';
import listDeprecatedFeatures from '../../src/commands/list_deprecated_features.ts';
import listFeatureFlags from '../../src/commands/list_feature_flags.ts';
import { DataError } from '../../src/errors.ts';
import { requests, rowsOf, runCommand } from './fakes.ts';

const nodes = { 'GET nodes': [{ name: 'rabbit@mq1', running: true }] };
const known = {
  ...nodes,
  'GET feature-flags': [
    { name: 'done', state: 'enabled', stability: 'stable' },
    { name: 'one', state: 'disabled', stability: 'stable' },
    { name: 'bold', state: 'disabled', stability: 'experimental' },
    { name: 'old', state: 'disabled' },
  ],
  'PUT feature-flags/one/enable': undefined,
  'PUT feature-flags/old/enable': undefined,
  'PUT feature-flags/bold/enable': undefined,
};
const enable = (feature_flag: string, flags = {}, answers: Readonly<Record<string, unknown>> = known) =>
  runCommand(enableFeatureFlag, { args: { feature_flag }, flags, answers });
const puts = (seen: Parameters<typeof requests>[0]) => requests(seen).filter((request) => request.startsWith('PUT'));

describe('feature flags over HTTP have no opt-in guard and no "all"', () => {
  it('enables an experimental flag only with --opt-in', async () => {
    const { seen, error } = await enable('bold');
    expect(error).toMatchObject({ exitCode: 64, message: expect.stringContaining('opt-in') });
    expect(puts(seen)).toEqual([]);
    for (const flags of [{ 'opt-in': true }, { experimental: true }]) {
      const done = await enable('bold', flags);
      expect(done.error).toBeUndefined();
      expect(puts(done.seen)).toEqual(['PUT feature-flags/bold/enable']);
    }
  });

  it('all: enables every disabled stable flag in turn', async () => {
    const { seen, error } = await enable('all');
    expect(error).toBeUndefined();
    expect(puts(seen)).toEqual(['PUT feature-flags/one/enable', 'PUT feature-flags/old/enable']);
  });

  it('all with --opt-in is refused, and nothing is enabled', async () => {
    const { seen, error } = await enable('all', { 'opt-in': true });
    expect(error).toMatchObject({ exitCode: 64 });
    expect(seen).toEqual([]);
  });

  it('all: a failure lists the flags that were already enabled', async () => {
    const answers = { ...known, 'PUT feature-flags/old/enable': new DataError('missing_clustered_nodes') };
    const { error } = await enable('all', {}, answers);
    expect(error?.message).toContain('old could not be enabled: missing_clustered_nodes');
    expect(error?.hint).toContain('Enabled so far: one.');
  });
});

it('enable_feature_flag: exits with 64 for an unknown flag, or a flag that a node does not support', async () => {
  expect((await enable('nope')).error).toMatchObject({ exitCode: 64 });
  const answers = { ...known, 'PUT feature-flags/one/enable': new DataError('unsupported') };
  expect((await enable('one', {}, answers)).error).toMatchObject({ exitCode: 64 });
});

it('enable_feature_flag all: has the same exit codes as a single flag', async () => {
  const enabling = (reason: string) =>
    enable('all', {}, { ...known, 'PUT feature-flags/one/enable': new DataError(reason) });
  expect((await enabling('unsupported')).error?.exitCode).toBe(64);
  expect((await enabling('missing_clustered_nodes')).error?.exitCode).toBe(69);
});

describe('enable_feature_flag: the server cuts a request after a minute, and continues enabling', () => {
  const cut = new ApiUnavailable('cut', 'closed the connection', { reached: true });
  const states = (...list: string[]) => {
    const all = [...list];
    const flags = () => [{ name: 'one', state: all.length > 1 ? all.shift() : all[0] }];
    return enable('one', {}, { ...nodes, 'GET feature-flags': flags, 'PUT feature-flags/one/enable': cut });
  };

  it('waits until the flag is enabled', async () => {
    expect((await states('disabled', 'state_changing', 'enabled')).error).toBeUndefined();
  });

  it('fails if the flag does not become enabled', async () => {
    expect((await states('disabled', 'disabled')).error).toBe(cut);
  });
});

it('list_feature_flags: prints the requested columns; a field that a version lacks is empty', async () => {
  const { result } = await runCommand(listFeatureFlags, { args: { columns: ['stability', 'name'] }, answers: known });
  expect(rowsOf(result)).toEqual([
    ['stable', 'done'],
    ['stable', 'one'],
    ['experimental', 'bold'],
    ['', 'old'],
  ]);
});

describe('list_deprecated_features', () => {
  const run = (features: unknown, columns: readonly string[] = [], used = false, rabbitmq = '4.0.5') =>
    runCommand(listDeprecatedFeatures, {
      rabbitmq,
      args: { columns },
      flags: { used },
      answers: { [used ? 'GET deprecated-features/used' : 'GET deprecated-features']: features },
    });

  it('prints the state and a frame if the version has them', async () => {
    const old = { name: 'a', deprecation_phase: 'removed' };
    expect(rowsOf((await run([old])).result)).toEqual([['a', 'removed']]);
    const { result } = await run([{ ...old, state: 'denied' }], [], false, '4.3.6');
    expect(rowsOf(result)).toEqual([['a', 'removed', 'denied']]);
    expect(result).toMatchObject({ defaultFormatter: 'pretty_table' });
    expect((await run([old], ['state'])).error).toMatchObject({ exitCode: 64 });
  });

  it('requests the features in use, and sends no request before 3.13', async () => {
    expect(rowsOf((await run([{ name: 'a', deprecation_phase: 'x' }], ['name'], true)).result)).toEqual([['a']]);
    expect((await runCommand(listDeprecatedFeatures, { args: { columns: [] }, flags: {} })).error?.exitCode).toBe(64);
  });
});
