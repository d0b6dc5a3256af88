import { createHash } from 'node:crypto';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { run, tryRun } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import { hostPlaces } from '../lab/places.ts';
import { withLab } from '../lab/with-lab.ts';
import { buildReleases, committedSources, type Releases } from './built-releases.ts';
import { testInContainer } from './in-container.ts';

// The release files, built as docs/install.md describes, must work without this tree and be reproducible.

const client = /^\d+\.\d+\.\d+\ncommit: [0-9a-f]{40}\nbuild: /;

withLab('trixie', 'releases', (lab: () => Lab) => {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-releases-'));
  let repository: string;
  let built: Releases;
  const outside = () => ({ PATH: process.env.PATH, HOME: place, RABBITCTL_CONFIG: lab().configFile });
  const runAs = (program: string, ...argv: string[]) => tryRun([program, ...argv], { env: outside(), deadline: 60 });
  const node = () => lab().hosts[0]?.node ?? '';

  beforeAll(async () => {
    repository = await committedSources(place);
    built = await buildReleases(repository, join(place, 'one'), '022');
  });
  afterAll(() => rmSync(place, { recursive: true, force: true }));

  test('sha256sum verifies every release file', async () => {
    const checked = await run(['env', '-C', dirname(built.npm), 'LC_ALL=C', 'sha256sum', '--check', 'SHA256SUMS']);
    for (const file of [...Object.values(built), 'bom.cdx.json', 'licences.txt'])
      expect(checked).toContain(`${basename(file)}: OK`);
  });

  // This builds everything a second time, so only `npm run test:standalone` runs it.
  const buildsTwice = process.env.RABBITCTL_BIN !== undefined;
  test.runIf(buildsTwice)('two clones of one commit with different umasks build the same bytes', async () => {
    const again = await buildReleases(repository, join(place, 'other-directory'), '077');
    for (const what of ['npm', 'standalone', 'debian'] as const)
      expect([what, sum(again[what])]).toEqual([what, sum(built[what])]);
  });

  test('standalone: works over HTTP, through a tunnel and over SSH', async () => {
    const listed = await runAs(built.standalone, 'list_users', '--formatter', 'json');
    expect(listed).toMatchObject({ stderr: '', code: 0 });
    expect(JSON.parse(listed.stdout)).toContainEqual({ user: 'guest', tags: ['administrator'] });
    const tunnelled = await runAs(built.standalone, '--tunnel', 'list_users');
    expect(tunnelled).toMatchObject({
      stderr: '',
      code: 0,
      stdout: expect.stringContaining('guest\t[administrator]\n'),
    });
    const { stdout, code } = await runAs(built.standalone, '-n', node(), 'on-node', '--', 'rabbitmqctl', 'version');
    expect({ stdout, code }).toEqual({ stdout: `${lab().version}\n`, code: 0 });
  });

  test('standalone: prints its version, suggests commands, and ignores .env and bunfig.toml', async () => {
    expect((await runAs(built.standalone, 'version', '--client')).stdout).toMatch(client);
    const unknown = await runAs(built.standalone, 'list_qeues');
    expect(unknown).toMatchObject({ code: 64, stderr: expect.stringContaining("Did you mean 'list_queues'?") });
    const line =
      'cd "$1" && echo RABBITCTL_FORMATTER=json > .env && echo "preload = [\\"./gone.js\\"]" > bunfig.toml && exec "$2" --version';
    const ran = await tryRun(['sh', '-c', line, 'sh', place, built.standalone], { env: outside() });
    expect(ran).toMatchObject({ code: 0, stderr: '', stdout: expect.stringMatching(/^\d/) });
  });

  test('the npm package installs and works over HTTP and SSH', async () => {
    const prefix = join(place, 'global');
    const install = ['npm', 'install', '--global', '--prefix', prefix, '--no-audit', '--no-fund', '--prefer-offline'];
    await run([...install, built.npm], { deadline: 240 });
    const program = join(prefix, 'bin', 'rabbitctl');
    expect(await runAs(program, 'list_users')).toMatchObject({ code: 0, stdout: expect.stringContaining('guest') });
    const onNode = await runAs(program, 'on-node', '-n', node(), '--', 'rabbitmqctl', 'version');
    expect(onNode).toMatchObject({ code: 0, stdout: `${lab().version}\n` });
    expect((await runAs(program, 'version', '--client')).stdout).toMatch(client);
  });

  testInContainer(lab, () => built);

  test('the Debian package installs on a host, and a purge removes it', async () => {
    const [host] = lab().hosts;
    if (host === undefined) throw new Error('no host');
    const name = basename(built.debian);
    const file = join(hostPlaces(lab().prefix, host.name).root, 'root', name);
    copyFileSync(built.debian, file);
    try {
      expect(await host.run(['dpkg', '-i', `/root/${name}`])).toMatchObject({ code: 0 });
      expect((await host.run(['rabbitctl', 'version', '--client'])).stdout).toMatch(client);
      const files = (await host.run(['dpkg', '-L', 'rabbitctl'])).stdout.split('\n');
      const expected = ['man/man1/rabbitctl.1.gz', 'man/man1/rabbitctl-list_queues.1.gz', 'doc/rabbitctl/copyright'];
      const completions = ['bash-completion/completions/rabbitctl', 'zsh/vendor-completions/_rabbitctl'];
      expect(files).toEqual(expect.arrayContaining([...expected, ...completions].map((path) => `/usr/share/${path}`)));
      expect(await host.run(['dpkg', '--verify', 'rabbitctl'])).toMatchObject({ code: 0, stdout: '' });
      expect(await host.run(['dpkg', '--purge', 'rabbitctl'])).toMatchObject({ code: 0 });
      expect((await host.run(['test', '-e', '/usr/bin/rabbitctl'])).code).toBe(1);
      expect((await host.run(['dpkg', '-s', 'rabbitctl'])).code).toBe(1);
    } finally {
      rmSync(file, { force: true });
    }
  });
});

const sum = (file: string): string => createHash('sha256').update(readFileSync(file)).digest('hex');
