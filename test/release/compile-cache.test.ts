import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { broker } from '../cli/broker.ts';
import { builtTool } from '../cli/built-tool.ts';
import { runTool } from '../cli/run-tool.ts';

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

it.skipIf(process.env.RABBITCTL_BIN)('a command fills only a private cache, and then writes nothing more', async () => {
  const { url } = await broker({ 'GET users': [{ name: 'ann', tags: [] }] });
  const tool = await builtTool();
  /** Resolves to the inodes of the files in the home. */
  const listUsers = async (env = {}) => {
    const run = await runTool(tool, ['--url', url, 'list_users', '--silent'], { HOME: home, TMPDIR: home, ...env });
    expect(run).toMatchObject({ code: 0, stdout: 'ann\t[]\n', stderr: '' });
    const files = readdirSync(home, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    return files.map(({ parentPath, name }) => statSync(join(parentPath, name)).ino);
  };
  expect(await listUsers({ NODE_DISABLE_COMPILE_CACHE: '1' })).toEqual([]);
  chmodSync(home, 0o777);
  expect(await listUsers()).toEqual([]);
  chmodSync(home, 0o700);
  const entries = await listUsers();
  expect(entries.length).toBeGreaterThan(10);
  expect(await listUsers()).toEqual(entries);
});
