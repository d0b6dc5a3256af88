import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { broker } from '../cli/broker.ts';
import { builtTool } from '../cli/built-tool.ts';
import { recordedRun } from '../surface/recorded-run.ts';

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

describe.skipIf(process.env.RABBITCTL_BIN)('a command', () => {
  const directory = () => join(home, '.cache/rabbitctl/compiled');
  const entries = () => readdirSync(directory()).map((name) => join(directory(), name));

  /** Resolves to a function that runs list_users, expects its usual output, and resolves to the cached chunks. */
  async function listUsers(tool?: string) {
    const { url } = await broker({ 'GET users': [{ name: 'ann', tags: [] }] });
    return async (env = {}, title = 'Listing users') => {
      const run = await recordedRun(tool ?? (await builtTool()), ['--url', url, 'list_users'], '', {
        HOME: home,
        ...env,
      });
      expect(run).toMatchObject({ code: 0, stdout: `${title} ...\nuser\ttags\nann\t[]\n`, stderr: '' });
      return run.cached;
    };
  }

  it('uses what several first runs have saved at once, and writes nothing more', async () => {
    const run = await listUsers();
    await Promise.all([run(), run(), run()]);
    const inodes = entries().map((file) => statSync(file).ino);
    expect(await run()).toEqual(expect.arrayContaining(['main.cjs', 'undici.cjs']));
    expect(entries().map((file) => statSync(file).ino)).toEqual(inodes);
    expect(await run({ NODE_DISABLE_COMPILE_CACHE: '1' })).toEqual([]);
    expect(await run({ NODE_OPTIONS: '--max-old-space-size=500' })).toEqual([]);
    chmodSync(directory(), 0o777);
    expect(await run()).toEqual([]);
  });

  it('replaces damaged entries, and removes old ones', async () => {
    const run = await listUsers();
    await run();
    const first = readFileSync(entries()[0] ?? '');
    const damages = [
      (bytes: Buffer) => bytes.map((byte, at) => (at === bytes.length - 20 ? ~byte : byte)),
      (bytes: Buffer) => bytes.subarray(0, -1),
      (bytes: Buffer) => bytes.subarray(0, 3),
      () => Buffer.alloc(0),
      () => first,
    ];
    for (const [index, file] of entries().entries())
      writeFileSync(file, damages[index % damages.length]?.(readFileSync(file)) ?? '');
    const [old, recent] = [join(directory(), 'old'), join(directory(), 'recent')];
    for (const path of [old, recent]) mkdirSync(path);
    utimesSync(old, 0, 0);
    expect(await run()).toEqual([]);
    expect([old, recent].filter((path) => entries().includes(path))).toEqual([recent]);
    expect(await run()).toContain('undici.cjs');
  });

  it('works if no entry can be read or written', async () => {
    const run = await listUsers();
    await run();
    for (const file of entries()) {
      rmSync(file);
      mkdirSync(file);
    }
    expect(await run()).toEqual([]);
  });

  it('does not run the old code after an update that keeps the length', async () => {
    for (const path of ['bin', 'dist/rabbitctl.chunks'])
      cpSync(join(await builtTool(), '../..', path), join(home, path), { recursive: true });
    const run = await listUsers(join(home, 'bin/run.js'));
    await run();
    const chunks = join(home, 'dist/rabbitctl.chunks');
    writeFileSync(chunks, readFileSync(chunks, 'utf8').replaceAll('Listing users', 'Showing users'));
    expect(await run({}, 'Showing users')).toContain('undici.cjs');
  });
});
