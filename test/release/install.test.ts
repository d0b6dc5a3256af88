import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { broker } from '../cli/broker.ts';
import { ended, start } from '../cli/run-tool.ts';
import { run } from '../lab/child-process.ts';
import { runsTier } from '../runner/tiers.ts';
import { cloneOf, committedSources, pack } from '../standalone/built-releases.ts';

// npm builds whenever it packs, so these tests work on a copy: other tests run the dist/ of this checkout meanwhile.

const deadline = 600;
const timeout = (deadline + 60) * 1000;

describe.skipIf(process.env.RABBITCTL_BIN)('the npm package', { timeout }, () => {
  let place = '';
  let repository = '';
  let fromTarball = '';

  beforeAll(async () => {
    place = mkdtempSync(join(tmpdir(), 'rabbitctl-install-'));
    repository = await committedSources(place);
    fromTarball = await install('tarball', await pack(await cloneOf(repository, place, '022'), place, '022'));
  }, timeout);
  afterAll(() => rmSync(place, { recursive: true, force: true }));

  it('works when installed from the tarball, and needs no other package', async () => {
    const home = await smokeTest(fromTarball);
    const cached = readdirSync(join(home, '.cache/rabbitctl/compiled'), { recursive: true, withFileTypes: true });
    // One entry for each chunk, not only for the files in bin/.
    expect(cached.filter((entry) => entry.isFile()).length).toBeGreaterThan(10);
    expect(readdirSync(fromTarball).filter((name) => !name.startsWith('.'))).toEqual(['rabbitctl']);
    const licences = readFileSync(join(fromTarball, 'rabbitctl/dist/licences.txt'), 'utf8');
    for (const name of ['@oclif/core', 'amqplib', 'ssh2', 'undici', 'yaml']) expect(licences).toContain(`\n${name} `);
  });

  it('lists its bundled libraries in CycloneDX, with the locked versions', () => {
    const read = (path: string) => JSON.parse(readFileSync(path, 'utf8'));
    const { bomFormat, components } = read(join(fromTarball, 'rabbitctl/dist/bom.cdx.json'));
    const { packages } = read(join(repository, 'package-lock.json'));
    const purls: readonly string[] = components.map(({ purl }: { purl: string }) => purl);
    expect(bomFormat).toBe('CycloneDX');
    for (const name of ['@oclif/core', 'amqplib', 'ssh2', 'undici', 'asn1'])
      expect(purls).toContain(`pkg:npm/${name.replace('@', '%40')}@${packages[`node_modules/${name}`].version}`);
    expect(purls.filter((purl) => /\/(vitest|rolldown|typescript|cpu-features)@/.test(purl))).toEqual([]);
  });

  it('works when installed from a git URL', async () => {
    await smokeTest(await install('git', `git+file://${repository}`));
  });

  it.runIf(runsTier('all'))('works when installed globally from a git URL, as docs/install.md says', async () => {
    const page = readFileSync(join(repository, 'docs/install.md'), 'utf8');
    const [line = 'false'] = /^npm install -g .*git\+URL.*/m.exec(page) ?? [];
    const prefix = mkdtempSync(join(place, 'global-'));
    const script = `cd "$0" && export npm_config_prefix="$0" && ${line.replace('git+URL', '"$1"')}`;
    await run(['sh', '-c', script, prefix, `git+file://${repository}`], { deadline });
    const version = await ended(start(join(prefix, 'bin/rabbitctl'), ['version', '--client']));
    expect(version).toMatchObject({ code: 0, stdout: expect.stringContaining('build: Node.js') });
  });

  it('refuses an older Node.js', async () => {
    const older = "Object.defineProperty(process.versions, 'node', { value: '24.16.0' }); require(process.argv[1])";
    const refused = await ended(start(process.execPath, ['-e', older, join(fromTarball, '.bin/rabbitctl'), 'help']));
    expect(refused).toMatchObject({ code: 78, stdout: '', stderr: expect.stringMatching(/Node\.js 26.*24\.16\.0/) });
  });

  /** Installs a package in an empty directory and resolves to its node_modules. */
  async function install(name: string, spec: string): Promise<string> {
    const directory = join(place, name);
    mkdirSync(directory);
    const line = 'cd "$0" && exec npm install --no-audit --no-fund --prefer-offline "$1"';
    // Without a package.json npm looks for a project in the parent directories.
    await run(['sh', '-c', `echo {} > "$0/package.json" && ${line}`, directory, spec], { deadline });
    return join(directory, 'node_modules');
  }

  /** Runs the installed program: help, a request, a table, an error, the version. Resolves to its home directory. */
  async function smokeTest(modules: string): Promise<string> {
    const home = mkdtempSync(join(place, 'home-'));
    const env = { HOME: home, PATH: `${dirname(process.execPath)}:${process.env.PATH}` };
    const rabbitctl = (...argv: string[]) => ended(start(join(modules, '.bin/rabbitctl'), argv, env));
    const prints = (text: string) => ({ code: 0, stderr: '', stdout: expect.stringContaining(text) });
    const { url } = await broker({ 'GET users': [{ name: 'ann', tags: ['monitoring'] }] });
    const listUsers = ['--url', url, '--api-only', 'list_users'];
    expect(await rabbitctl('plugins', 'list', '--help')).toMatchObject(prints('--enabled'));
    expect(await rabbitctl(...listUsers)).toMatchObject(prints('ann\t[monitoring]\n'));
    expect(await rabbitctl(...listUsers, '--formatter', 'pretty_table')).toMatchObject(prints('│ ann'));
    expect(await rabbitctl('add_vhost')).toMatchObject({ code: 64, stdout: '' });
    expect(await rabbitctl(...listUsers, '-o', 'yaml')).toMatchObject(prints(': ann\n'));
    const version = await rabbitctl('version', '--client');
    expect(version).toMatchObject(prints('build: Node.js'));
    return home;
  }
});
