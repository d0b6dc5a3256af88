import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { tools } from '../../src/cli/process/program.ts';
import { installLinks } from '../../src/commands/install-links.ts';
import { toolScript } from '../../src/machines/broker/tool-script.ts';
import { builtTool } from './built-tool.ts';
import { ended, runTool, start } from './run-tool.ts';

let tool = '';
beforeAll(async () => {
  tool = await builtTool();
});

const folder = () => mkdtempSync(join(tmpdir(), 'rabbitctl-links-'));
const links = (...argv: readonly string[]) => runTool(tool, ['install-links', ...argv]);

describe('install-links', () => {
  it('creates six links idempotently and removes them', async () => {
    const place = folder();
    expect(await links(place)).toMatchObject({ code: 0, stderr: '' });
    expect(await links(place)).toMatchObject({ code: 0, stderr: '' });
    expect(readdirSync(place).toSorted()).toEqual([...tools].toSorted());
    expect(readlinkSync(join(place, 'rabbitmqctl'))).toBe(tool);
    writeFileSync(join(place, 'other'), '');
    expect(await links('--remove', place)).toMatchObject({ code: 0, stderr: '' });
    expect(readdirSync(place)).toEqual(['other']);
  });

  it('creates nothing if a foreign file is in the way, unless --force is given', async () => {
    const place = folder();
    writeFileSync(join(place, 'rabbitmq-queues'), 'the real one');
    symlinkSync('/usr/sbin/rabbitmqctl', join(place, 'rabbitmqctl'));
    const refused = await links(place);
    expect(refused).toMatchObject({ code: 65, stdout: '' });
    expect(refused.stderr).toContain(`${place}/rabbitmqctl, ${place}/rabbitmq-queues already exist`);
    expect(readdirSync(place)).toHaveLength(2);
    const removed = await links('--remove', place);
    expect(removed).toMatchObject({ code: 0 });
    expect(removed.stderr).toContain(`${place}/rabbitmqctl was kept`);
    expect(await links('--force', place)).toMatchObject({ code: 0 });
    expect(lstatSync(join(place, 'rabbitmq-queues')).isSymbolicLink()).toBe(true);
  });

  it('recognises the links of a moved rabbitctl or of another Node installation', async () => {
    const place = folder();
    const [queues = '', plugins = '', streams = ''] = ['queues', 'plugins', 'streams'].map((name) =>
      join(place, `rabbitmq-${name}`),
    );
    const earlier = join(folder(), 'clone/bin/run.js');
    mkdirSync(dirname(earlier), { recursive: true });
    writeFileSync(earlier, '');
    writeFileSync(join(dirname(earlier), '../package.json'), '{"name":"rabbitctl"}');
    symlinkSync(earlier, queues);
    symlinkSync('/gone/rabbitctl-linux-x64', plugins);
    symlinkSync('../gone/rabbitmq-script-wrapper', streams);
    expect(await links('--remove', place)).toMatchObject({
      code: 0,
      stdout: `removed ${queues}\nremoved ${plugins}\n`,
      stderr: `${streams} was kept: it is not a known rabbitctl link\n`,
    });
    expect(await links('--remove', place)).toMatchObject({
      code: 0,
      stdout: `nothing removed: ${place} has no rabbitctl links\n`,
    });
    rmSync(streams);
    symlinkSync('/gone/rabbitctl/bin/run.js', queues);
    expect(await links(place)).toMatchObject({ code: 0, stderr: '' });
    expect(readlinkSync(queues)).toBe(tool);
  });

  it('treats a link as foreign if its target is missing under another name, unreadable, or a bin/run.js', async () => {
    const [place, other] = [folder(), folder()];
    // A link loop: the target is unreadable, as in a folder without permission.
    symlinkSync('rabbitctl', join(other, 'rabbitctl'));
    mkdirSync(join(other, 'rabbitctl-like/bin'), { recursive: true });
    writeFileSync(join(other, 'rabbitctl-like/package.json'), '{"name":"like-rabbitctl"}');
    writeFileSync(join(other, 'rabbitctl-like/bin/run.js'), '');
    const targets = {
      rabbitmqctl: '/gone/exe1',
      'rabbitmq-plugins': '/gone/other/bin/run.js',
      'rabbitmq-queues': join(other, 'rabbitctl'),
      'rabbitmq-streams': join(other, 'rabbitctl-like/bin/run.js'),
    };
    for (const [name, target] of Object.entries(targets)) symlinkSync(target, join(place, name));
    expect(await links('--remove', place)).toMatchObject({
      code: 0,
      stdout: `nothing removed: ${place} has no rabbitctl links\n`,
    });
    const refused = await links(place);
    expect(refused).toMatchObject({ code: 65, stderr: expect.stringContaining('--force replaces files and links') });
    for (const name of Object.keys(targets)) expect(refused.stderr).toContain(join(place, name));
    expect(Object.keys(targets).map((name) => readlinkSync(join(place, name)))).toEqual(Object.values(targets));
    expect(await links('--force', place)).toMatchObject({ code: 0 });
    expect(readlinkSync(join(place, 'rabbitmqctl'))).toBe(tool);
  });

  it('never replaces or creates a folder', async () => {
    const place = folder();
    mkdirSync(join(place, 'rabbitmqctl'));
    expect(await links('--force', place)).toMatchObject({
      code: 65,
      stderr: expect.stringContaining('A directory is never'),
    });
    expect(await links(join(place, 'none'))).toMatchObject({
      code: 65,
      stderr: expect.stringContaining('no such directory'),
    });
  });
});

describe('a node that has the links instead of node tools', () => {
  /** HTTP is refused, so rabbitctl looks for the node tool on this machine. */
  const asked = (place: string, file: string, env = {}) =>
    ended(
      start(file, ['--url', 'http://127.0.0.1:9', '--ssh', 'none', 'list_queues'], {
        PATH: `${place}:${process.env.PATH}`,
        ...env,
      }),
    );

  it.skipIf(existsSync('/usr/lib/rabbitmq/bin'))('does not start itself recursively as the node tool', async () => {
    const place = folder();
    await links(place);
    for (const file of [join(place, 'rabbitmqctl'), tool]) {
      const { code, stdout, stderr } = await asked(place, file);
      expect({ code, stdout }).toEqual({ code: 69, stdout: '' });
      expect(stderr).toContain('127.0.0.1:9');
    }
  });

  it('refuses to run if rabbitctl itself started the link', async () => {
    const place = folder();
    await links(place);
    expect(await asked(place, join(place, 'rabbitmqctl'), { RABBITCTL_ASKS: '1' })).toEqual({
      code: 69,
      signal: null,
      stdout: '',
      stderr: 'rabbitctl-cannot: rabbitmq-missing\n',
    });
  });

  it('the script skips the links, finds the node tool and marks the process that it starts', async () => {
    const [place, real] = [folder(), folder()];
    await links(place);
    writeFileSync(join(real, 'rabbitmqctl'), '#!/bin/sh\necho "real $RABBITCTL_ASKS $*"\n', { mode: 0o755 });
    const script = toolScript.replaceAll('/usr/lib/rabbitmq/bin', join(place, 'none'));
    const found = (path: string, env = {}) =>
      ended(
        start('/bin/sh', ['-c', script, 'rabbitctl', 'plain', 'rabbitmqctl', 'a b'], {
          PATH: `${path}:${dirname(process.execPath)}:/usr/bin:/bin`,
          ...env,
        }),
      );
    const own = { RABBITCTL_PROGRAM: realpathSync(tool) };
    expect(await found(`${place}:${real}`, own)).toMatchObject({ code: 0, stdout: 'real 1 a b\n' });
    expect(await found(place, own)).toMatchObject({ code: 69, stderr: 'rabbitctl-cannot: rabbitmq-missing\n' });
    // On another machine the path of rabbitctl is unknown: the file name or the mark identifies it.
    expect(await found(place)).toMatchObject({ code: 69, stderr: 'rabbitctl-cannot: rabbitmq-missing\n' });
  });
});

it('names the link that cannot be created', async () => {
  const place = folder();
  // Unlike missing permissions, a target that is too long also stops root.
  await expect(installLinks(place, 'x'.repeat(5000), false)).rejects.toThrow(`${place}/rabbitmqctl cannot be changed`);
});
