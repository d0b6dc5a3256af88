import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

const { cacheDirectory } = createRequire(import.meta.url)('../../bin/compile-cache.js');

let home = '';
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'rabbitctl-home-'));
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(home, { recursive: true });
});

it('creates a private directory in the cache of the user', () => {
  expect(cacheDirectory({ HOME: home })).toBe(`${home}/.cache/rabbitctl/compiled`);
  expect(cacheDirectory({ HOME: '/nonexistent', XDG_CACHE_HOME: home })).toBe(`${home}/rabbitctl/compiled`);
  expect(statSync(`${home}/rabbitctl/compiled`).mode & 0o777).toBe(0o700);
});

it.each(['.', '.cache', '.cache/rabbitctl', '.cache/rabbitctl/compiled'])(
  'refuses %s if the group can write',
  (name) => {
    mkdirSync(`${home}/.cache/rabbitctl/compiled`, { recursive: true, mode: 0o700 });
    chmodSync(join(home, name), 0o770);
    expect(cacheDirectory({ HOME: home })).toBeUndefined();
  },
);

it('creates nothing in the home of another user', () => {
  vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(statSync(home).uid + 1);
  expect(cacheDirectory({ HOME: home })).toBeUndefined();
  expect(readdirSync(home)).toEqual([]);
});

it.each([undefined, '', 'relative', '/nonexistent/home'])('has no cache when HOME is %s', (HOME) => {
  expect(cacheDirectory({ HOME })).toBeUndefined();
});
