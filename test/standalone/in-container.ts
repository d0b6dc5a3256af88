import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { utf16 } from '../helpers/saved-text.ts';
import { run } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import type { Releases } from './built-releases.ts';
import { Container } from './container.ts';

const variables =
  'HOME USER LOGNAME SHELL PATH TERM TMPDIR XDG_CONFIG_HOME XDG_CACHE_HOME XDG_STATE_HOME RABBITCTL_CONFIG RABBITCTL_TOKEN http_proxy';
const emptyVariables = Object.fromEntries(variables.split(' ').map((name) => [name, '']));

/** Tests of releases.test.ts, which builds the package and the executable only once. */
export function testInContainer(lab: () => Lab, built: () => Releases): void {
  describe.each(['package', 'executable'])('the %s in an empty read-only container', (kind) => {
    const program = kind === 'package' ? ['/bin/node', '/package/bin/run.js'] : ['/bin/rabbitctl'];
    let place: string;
    let container: Container;

    beforeAll(async () => {
      place = mkdtempSync(join(tmpdir(), 'rabbitctl-container-'));
      container = await Container.create(join(place, 'root'));
      if (kind === 'package') {
        await container.install(process.execPath, 'node');
        await run(['tar', '-xzf', built().npm, '-C', container.root]);
      } else await container.install(built().standalone, 'rabbitctl');
    });
    afterAll(() => rmSync(place, { recursive: true, force: true }));

    function rabbitctl(argv: readonly string[], env: NodeJS.ProcessEnv = {}) {
      const { hosts, username, password } = lab();
      const login = { RABBITCTL_USERNAME: `${username}\n`, RABBITCTL_PASSWORD: `${password}\n` };
      return container.run([...program, ...argv], {
        env: { RABBITCTL_URL: `http://${hosts[0]?.address}:15672`, ...login, ...env },
      });
    }

    test.each([
      ['no variables', {}],
      ['empty variables', emptyVariables],
    ])('lists users with %s', async (_, env) => {
      expect(await rabbitctl(['list_users'], env)).toMatchObject({
        code: 0,
        stderr: '',
        stdout: expect.stringContaining('guest'),
      });
    });

    test('lists users with the HOME of another user', async () => {
      mkdirSync(join(container.root, 'root'), { mode: 0o700 });
      expect(await rabbitctl(['list_users'], { HOME: '/root' })).toMatchObject({
        code: 0,
        stderr: expect.stringContaining('is ignored'),
      });
    });

    test('keeps names intact with LANG=C', async ({ onTestFinished }) => {
      const env = { LANG: 'C', LC_ALL: 'C' };
      onTestFinished(async () => expect((await rabbitctl(['delete_user', 'Jörg🐇'])).code).toBe(0));
      await rabbitctl(['add_user', 'Jörg🐇', 'secret'], env);
      expect((await rabbitctl(['list_users'], env)).stdout).toContain('Jörg🐇\t');
    });

    test('names the file that it cannot write', async () => {
      expect(await rabbitctl(['export_definitions', '/x.json'])).toMatchObject({
        code: 65,
        stderr: expect.stringContaining('/x.json cannot be written: the file system is read-only'),
      });
    });

    test('refuses to start a run if it cannot write the journal', async () => {
      expect(await rabbitctl(['rolling-restart'], emptyVariables)).toMatchObject({
        code: 73,
        stderr: expect.stringMatching(/\/nonexistent\/\.local\/state.*Set XDG_STATE_HOME/s),
      });
    });

    test('logs in over SSH with files that PowerShell saved, with and without an ssh that refuses to start', async () => {
      const save = (file: string, text: string) => container.write(file, utf16(text.replaceAll('\n', '\r\n')));
      save('/key-54321', readFileSync(lab().keyFile, 'utf8'));
      save('/known-54321', readFileSync(lab().knownHostsFile, 'utf8'));
      const config = `[defaults.ssh]\nhost = "${lab().hosts[0]?.address}"\nuser = "ops"\nidentity = "key-%u"\nknown_hosts = "known-%i"\n`;
      save('/c.toml', config);
      const throughTunnel = () => rabbitctl(['--config', '/c.toml', '--tunnel', 'list_users'], { PATH: '/bin' });
      expect(await throughTunnel()).toMatchObject({ code: 0, stderr: '' });
      await container.install('/usr/bin/ssh', 'ssh');
      expect(await throughTunnel()).toMatchObject({ code: 0, stderr: '' });
      save('/c.toml', `${config}config_file = "ssh_config"\n`);
      expect((await throughTunnel()).stderr).toContain('user ID 54321 has no entry in /etc/passwd');
    });
  });
}
