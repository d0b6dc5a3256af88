import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Args, Flags, Parser } from '@oclif/core';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { loadConfig } from '../../src/cli/oclif-config.ts';
import { programArgv } from '../helpers/program.ts';
import { titled } from '../helpers/skipping.ts';
import { sourceConfig } from '../helpers/sources.ts';
import { broker } from './broker.ts';
import { builtTool } from './built-tool.ts';
import { ended, runTool, start } from './run-tool.ts';

const config = await sourceConfig();
const place = mkdtempSync(join(tmpdir(), 'rabbitctl-oclif-'));
afterAll(() => rmSync(place, { recursive: true }));
afterEach(() => vi.unstubAllEnvs());

function writeJson(name: string, value: object): void {
  mkdirSync(dirname(join(place, name)), { recursive: true });
  writeFileSync(join(place, name), JSON.stringify(value));
}

describe('the Config', () => {
  const loadEmpty = () =>
    loadConfig({ pjson: config.pjson, manifest: { version: '0', commands: {} }, importCommand: vi.fn() });

  it('describes a command without the global flags, and loads its class', async () => {
    const command = config.findCommand('plugins:list', { must: true });
    expect(command).toMatchObject({ tool: 'rabbitmq-plugins', section: expect.any(String) });
    expect(command.flags.enabled).toEqual({ name: 'enabled', type: 'boolean', char: 'E' });
    expect(command.flags).not.toHaveProperty('node');
    expect((await command.load()).id).toBe('plugins:list');
  });

  it.each(['--count 1', 'a', 'a b --count 1', 'a --count x', 'a --other'])('gives `%s` exit code 64', async (line) => {
    const args = { name: Args.string({ required: true, ignoreStdin: true }) };
    const parsed = Parser.parse(line.split(' '), { args, flags: { count: Flags.integer({ required: true }) } });
    await expect(parsed).rejects.toMatchObject({ oclif: { exit: 64 } });
  });

  it('loads no user plugin and no theme', async () => {
    const plugins = [{ name: 'extra', type: 'link', root: join(place, 'extra') }];
    writeJson('extra/package.json', { name: 'extra', version: '1.0.0', oclif: {} });
    writeJson('rabbitctl/package.json', { oclif: { schema: 1, plugins } });
    writeJson('rabbitctl/theme.json', { bin: 'red' });
    vi.stubEnv('XDG_DATA_HOME', place).stubEnv('XDG_CONFIG_HOME', place);
    const loaded = await loadEmpty();
    expect([...loaded.plugins.keys()]).toEqual(['rabbitctl']);
    expect(loaded.theme).toBeUndefined();
  });

  it('leaves the environment unchanged', async () => {
    vi.stubEnv('SHELL', undefined);
    const before = Object.keys(process.env);
    await loadEmpty();
    expect(Object.keys(process.env)).toEqual(before);
  });
});

describe('the built program', () => {
  let tool = '';
  beforeAll(async () => {
    tool = await builtTool();
  });

  it('logs no command line, whatever debug variables are set', async () => {
    const { url } = await broker({ 'PUT users/ann': 201 });
    const env = { DEBUG: '*', RABBITCTL_DEBUG: '1', CLI_FLAGS_DEBUG: '1', NODE_ENV: 'development' };
    const ran = await runTool(tool, ['--url', url, '--api-only', 'add_user', 'ann', 's3cret'], env);
    expect(ran.code).toBe(0);
    expect(ran.stdout + ran.stderr).not.toMatch(/s3cret|oclif|typescript/i);
  });

  const asUnknownUser = ['--user', '--map-user=54321', '--map-group=54321'];
  const canUnshare = spawnSync('unshare', [...asUnknownUser, 'true']).status === 0;

  it.runIf(canUnshare)(
    titled('runs without HOME, SHELL and an entry in /etc/passwd', canUnshare ? undefined : 'has no user namespaces'),
    async () => {
      const { url } = await broker({ 'GET users': [{ name: 'ann', tags: [] }] });
      const program = programArgv(['--url', url, '--api-only', 'list_users'], tool);
      const ran = await ended(start('unshare', [...asUnknownUser, 'env', '-i', ...program]));
      expect(ran).toMatchObject({ code: 0, stderr: '', stdout: expect.stringContaining('ann') });
    },
  );

  it('ignores the package.json files around it', async () => {
    const foreign = { name: 'other', version: '9.9.9', engines: { node: '<1' }, oclif: { bin: 'other' } };
    for (const directory of ['project', 'project/work']) writeJson(`${directory}/package.json`, foreign);
    const program = programArgv(['--version'], tool.endsWith('.js') ? copyInto(join(place, 'project')) : tool);
    const ran = await ended(start('sh', ['-c', 'cd "$0" && exec "$@"', join(place, 'project/work'), ...program]));
    expect(ran).toMatchObject({ code: 0, stderr: '', stdout: `${config.version}\n` });
  });

  function copyInto(directory: string): string {
    const filter = (path: string) => !/rabbitctl-linux-|\.deb$/.test(path);
    for (const name of ['bin', 'dist'])
      cpSync(join(tool, '../..', name), join(directory, name), { recursive: true, filter });
    return join(directory, 'bin/run.js');
  }
});
