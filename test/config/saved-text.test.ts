import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { cacheDirectory } from '../../src/config/private-file.ts';
import { json, serve } from '../api/servers.ts';
import { broker } from '../cli/broker.ts';
import { run, World } from '../cli/world.ts';
import { savedForms, utf16 } from '../helpers/saved-text.ts';

const folder = mkdtempSync(join(tmpdir(), 'rabbitctl-saved-'));
afterAll(() => rmSync(folder, { recursive: true }));

function saved(name: string, content: Buffer | string): string {
  writeFileSync(join(folder, name), content, { mode: 0o600 });
  return join(folder, name);
}

const withConfig = (content: Buffer | string) => ['--config', saved('c.toml', content)];

/** Runs a command with the secret from one source, and returns the logins that the server saw. stdin stays open. */
async function logIn(kind: 'password' | 'token', from: string, secret: Buffer) {
  const sent = new Set<string | undefined>();
  const { port } = await serve((request, response) => {
    sent.add(request.headers.authorization);
    json(response, []);
  });
  const file = saved('secret', secret);
  const value = JSON.stringify({ file, command: ['cat', file], env: 'SECRET' }[from]);
  const user = kind === 'password' ? 'username = "ops"' : '';
  const options = from === 'stdin' ? ['--username', 'ops', '--password-stdin'] : [];
  const config = `[defaults.api]\nurl = "http://127.0.0.1:${port}"\n${user}\n${value ? `${kind}_${from} = ${value}` : ''}`;
  const world = new World({ open: true, env: { SECRET: secret.toString() } });
  world.stdin.write(secret);
  return { ...(await world.run([...withConfig(config), ...options, '--api-only', 'list_users'])), sent: [...sent] };
}

const basic = (password: string) => `Basic ${Buffer.from(`ops:${password}`).toString('base64')}`;

describe('a secret', () => {
  it.each(savedForms)('in %s gives the same login from every source', async (form, save) => {
    // A variable cannot hold the zero bytes of UTF-16.
    const sources = ['file', 'command', ...(form.startsWith('UTF-8') ? ['env'] : [])];
    for (const from of [...sources, 'stdin'])
      expect(
        await logIn('password', from, save(from === 'env' ? ' s3crät \n' : ' s3crät \nnote\n')),
        from,
      ).toMatchObject({
        code: 0,
        sent: [basic(' s3crät ')],
      });
    for (const from of sources)
      expect(await logIn('token', from, save('t0ken\n')), from).toMatchObject({ code: 0, sent: ['Bearer t0ken'] });
  });

  it.each([
    ['file', `the password file ${folder}/secret`],
    ['command', 'the output of the password command cat'],
    ['env', 'the environment variable SECRET'],
    ['stdin', 'stdin'],
  ])('in a code page is neither sent nor shown: %s', async (from, name) => {
    const ran = await logIn('password', from, Buffer.from('s3crät!\n', 'latin1'));
    expect(ran).toMatchObject({ code: 78, sent: [], stderr: expect.stringContaining(`${name} is not valid UTF-8`) });
    expect(ran.stderr).not.toContain('s3cr');
  });

  it.each(['file', 'command', 'stdin'])('may be short: %s', async (from) => {
    expect((await logIn('password', from, Buffer.from('x\n'))).sent).toEqual([basic('x')]);
  });

  it.each([
    ['a\nb', 'a\nb'],
    ['\na\r\nb\r\n', '\na\r\nb'],
    ['a\n\n', 'a\n'],
  ])('in a variable loses only its final line end: %j', async (variable, password) => {
    expect((await logIn('password', 'env', Buffer.from(variable))).sent).toEqual([basic(password)]);
  });

  it('for a new user follows the password on stdin', async () => {
    const { url, seen } = await broker({ 'PUT users/ann': 201 });
    const world = new World({ open: true });
    world.stdin.end(utf16('mine\r\nänns\r\n'));
    await world.run(['--url', url, '--api-only', '--username', 'ops', '--password-stdin', 'add_user', 'ann']);
    expect(seen.find(({ method }) => method === 'PUT')?.body).toMatchObject({ password: 'änns' });
  });
});

describe('a config file', () => {
  const settings = (content: Buffer | string) => run([...withConfig(content), 'settings']);
  const imported = (content: Buffer | string) => run(['settings', '--import', saved('admin.conf', content)]);

  it.each(savedForms)('in %s is read, also that of rabbitmqadmin', async (_, save) => {
    expect((await settings(save('[defaults.api]\n\nusername = "jörg"\n'))).stdout).toMatch(/\tjörg\t.*c\.toml:3\n/);
    for (const text of ['[a]\nusername = jörg\nssl = True\n', '[a]\nusername = "jörg"\ntls = true\n'])
      expect((await imported(save(text))).stdout).toMatch(/url = "https:.*username = "jörg"/);
  });

  it('in a code page is refused', async () => {
    expect(await settings(Buffer.from('# für Köln\n', 'latin1'))).toMatchObject({
      code: 78,
      stderr: expect.stringContaining('c.toml is not valid UTF-8: it may be in a code page'),
    });
  });

  it.each([
    ['username = “ops”', 'typographic quotes'],
    ['username\u00a0= "ops"', 'no-break'],
    ['username = "CORP\\ops"', 'single quotes'],
    ['tunnel = True', 'lower case'],
  ])('with %s shows the place and the fix', async (line, fix) => {
    const { stderr } = await settings(`[defaults.api]\n${line}\n`);
    expect(stderr).toMatch(/c\.toml:2:\d+: .*\n.*\n.*\^\n/);
    expect(stderr).toContain(`2 | ${line}`);
    expect(stderr).toContain(fix);
  });

  it.each([
    'password = "hunter',
    'pasword = hunter',
    'password hunter',
    'api = { username = ops, password = "a\\q", hunter = 1" }',
    'url = https://ops:hunter@mq1',
    'token_command = [\n  "echo" "hunter"]',
    'hunter==',
  ])('with %j shows no secret', async (text) => {
    const { code, stderr } = await run([...withConfig(text), 'settings', '--debug']);
    expect(code).toBe(78);
    expect(stderr).not.toContain('hunter');
  });

  it('is the origin of ssh config_file, with its line', async () => {
    const { stdout } = await settings('[defaults.ssh]\nuser = "u"\nconfig_file = "/ssh"\n');
    expect(stdout).toMatch(/ssh config_file\t\/ssh\t.*c\.toml:3\n/);
  });
});

describe('variables', () => {
  const values = {
    ...{
      CONFIG: saved('env.toml', '[clusters.a]'),
      CLUSTER: 'a',
      NODE: 'rabbit@mq1',
      URL: 'https://mq1',
      USERNAME: 'ops',
    },
    ...{ PASSWORD_FILE: '/pw', CA: '/ca', SSH: 'ops@mq1', TIMEOUT: '5', API_ONLY: 'true', TLS_MIN_VERSION: 'TLSv1.3' },
  };
  const settings = (change: (value: string) => string) =>
    run(['settings'], {
      env: Object.fromEntries(Object.entries(values).map(([name, value]) => [`RABBITCTL_${name}`, change(value)])),
    });

  it.each(['\n', '\r', '\r\n'])('may have a byte order mark and end in %j', async (end) => {
    expect(await settings((value) => `\ufeff${value}${end}`)).toEqual({ ...(await settings(String)), code: 0 });
  });

  it.each(['', '\r'])('count as not set if they are %j', async (empty) => {
    expect(await settings(() => empty)).toEqual(await run(['settings']));
  });

  it('that are empty do not put tokens into the working directory', () => {
    expect(cacheDirectory({ HOME: '', XDG_CACHE_HOME: '' })).toMatch(/^\//);
  });
});
