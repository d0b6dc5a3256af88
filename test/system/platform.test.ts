import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest';
import { withQuotingHint } from '../../src/cli/printing/failure.ts';
import { batchLink } from '../../src/cli/process/batch-link.ts';
import { invokedTool, typedWords } from '../../src/cli/process/program.ts';
import type { RunOptions } from '../../src/cluster/stored-runs/run-options.ts';
import { defaultConfigFile } from '../../src/config/config-file.ts';
import { cacheDirectory } from '../../src/config/private-file.ts';
import { parseToml } from '../../src/config/toml.ts';
import { DataError } from '../../src/errors.ts';
import { defaultOptions } from '../../src/run-options/shared.ts';
import { notEmptyHint, readManifest } from '../../src/runs/backup-files/backup-directory.ts';
import type { Plan } from '../../src/runs/records/plan.ts';
import { folderVerdicts, programVerdicts, withLocalPaths } from '../../src/runs/runner/this-system.ts';
import { CommandOutputFilter } from '../../src/ssh/command-output.ts';
import { hostOfOptions, parseOptions } from '../../src/ssh/ssh-config.ts';
import { needsOpenSshOnWindows } from '../../src/ssh/ssh-host.ts';
import { windowsPath } from '../../src/ssh/windows.ts';
import { isOutsideProfile, isWindows, programFile, skipCurrentDirectory } from '../../src/system/platform.ts';
import { canStartOnWindows, windowsCommand } from '../../src/system/windows-program.ts';
import { commandLine, optionToAdd } from '../../src/text/advice.ts';

const place = mkdtempSync(join(tmpdir(), 'rabbitctl-platform-'));
afterAll(() => rmSync(place, { recursive: true }));
afterEach(() => void vi.unstubAllEnvs());

/** Creates an empty program, and returns its path. */
function install(path: string): string {
  const file = join(place, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, '', { mode: 0o755 });
  return file;
}

const profile = 'C:\\Users\\ops user';

describe('the sources', () => {
  const source = join(import.meta.dirname, '../../src');
  const filesWith = (pattern: RegExp) =>
    readdirSync(source, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts') && pattern.test(readFileSync(join(source, file), 'utf8')))
      .map((file) => file.replaceAll('\\', '/'));

  test('ask for the system in one place', () => {
    expect(filesWith(/'win32'/)).toEqual(['system/platform.ts']);
  });

  test("build no path of a node or of a stored file with this system's separator", () => {
    // A local path begins with a local directory, never with a literal. The notes of a run lie beside its directory.
    expect(filesWith(/(?<![.\w])(join|resolve|dirname)\((['`](?!\.\.')[^'`]*['`],|[^()]*, '\/'\))/)).toEqual([]);
    const local = filesWith(/import \{[^}]*\b(join|resolve|dirname|relative|normalize)\b[^}]*\} from 'node:path'/);
    const ofNodes = local.filter((file) =>
      /^(machines|checks|diagnosis|doctor|definitions|queues|status)\//.test(file),
    );
    expect(ofNodes).toEqual(['checks/preflight/capacity.ts']);
  });
});

describe('the folders of a user on Windows', () => {
  test('the config file is in %APPDATA%, unless the usual place has one', () => {
    const env = { HOME: place, APPDATA: 'C:\\Roaming' };
    expect(defaultConfigFile(env, true)).toBe('C:\\Roaming\\rabbitctl\\config.toml');
    const usual = defaultConfigFile(env, false);
    mkdirSync(join(usual, '..'), { recursive: true });
    writeFileSync(usual, '');
    expect(defaultConfigFile(env, true)).toBe(usual);
  });

  test('tokens stay in the profile, whatever the variables of Linux say', () => {
    const env = { USERPROFILE: profile, HOME: 'D:\\shared', XDG_CACHE_HOME: '/tmp' };
    expect(cacheDirectory(env, true)).toBe(`${profile}\\AppData\\Local\\rabbitctl`);
  });

  test.each([
    ['c:/users/OPS USER/backups', false],
    [`${profile}2\\backups`, true],
    [`${profile}\\..\\Public`, true],
  ])('%s is outside the profile: %s', (path, expected) => {
    expect(isOutsideProfile(path, { USERPROFILE: profile }, true)).toBe(expected);
    expect(isOutsideProfile(path, { USERPROFILE: profile }, false)).toBe(false);
  });

  test('a path in double quotes gets a hint', async () => {
    await expect(parseToml('ca = "C:\\Users\\ann\\ca.pem"', 'a.toml')).rejects.toMatchObject({
      hint: expect.stringContaining('single quotes'),
    });
  });
});

describe('a program on Windows', () => {
  const [first, second, batch] = [install('one/tool.exe'), install('two/tool.exe'), install('two/hook.cmd')];

  test('is the first file with its name on the PATH', () => {
    const env = { PATH: `"${dirname(first)}";${dirname(second)}` };
    expect(['tool', 'tool.exe', '.\\tool'].map((name) => programFile(name, undefined, env, true))).toEqual([
      first,
      first,
      '.\\tool',
    ]);
    expect(programFile('tool', undefined, env, false)).toBe('tool');
  });

  test('is never a bare name, nor a file that depends on the current directory', () => {
    const env = { PATH: `;.;${relative('.', dirname(first))}`.replace(/;[a-z]:.*/i, ''), SystemRoot: 'D:\\Win' };
    expect(programFile('tool', undefined, env, true)).toBe('D:\\Win\\System32\\tool');
  });

  test('may be a batch file if the user names it', () => {
    install('two/script.ps1');
    vi.stubEnv('PATH', dirname(batch));
    expect(['hook', 'hook.cmd', 'script.ps1', 'absent'].map(canStartOnWindows)).toEqual([true, true, false, false]);
    expect(windowsCommand('tool')).toEqual([second]);
    expect(windowsCommand('absent')[0]).toMatch(/\\System32\\absent$/);
    expect(windowsCommand(batch.slice(0, -'.cmd'.length))).toEqual([batch]);
  });

  test.each(['#!/usr/bin/env tool', '#! /bin/tool'])('may be a script that begins with %s', (line) => {
    const script = join(dirname(batch), 'script');
    writeFileSync(script, `${line}\r\n`, { mode: 0o755 });
    vi.stubEnv('PATH', dirname(batch));
    expect(windowsCommand(script)).toEqual([second, script]);
    expect(canStartOnWindows(script)).toBe(true);
    vi.stubEnv('PATH', '');
    expect(canStartOnWindows(script)).toBe(false);
  });

  test.each([true, false])('tells its children to skip the current directory: %s', (windows) => {
    const env = {};
    skipCurrentDirectory(env, windows);
    expect(env).toEqual(windows ? { NoDefaultCurrentDirectoryInExePath: '1' } : {});
  });
});

describe('SSH on Windows', () => {
  const hostOf = (...lines: readonly string[]) =>
    hostOfOptions(
      { host: 'mq1' },
      parseOptions(['user ops', ...lines, `controlpath ${profile}/`, ''].join('\r\n')),
      true,
    );

  test("reads the answer of Microsoft's ssh", () => {
    const host = hostOf(
      'identityfile ~\\.ssh\\key',
      `userknownhostsfile ${profile}/.ssh/known_hosts ${profile}/.ssh/known_hosts2`,
      'globalknownhostsfile __PROGRAMDATA__\\ssh/ssh_known_hosts __PROGRAMDATA__\\ssh/ssh_known_hosts2',
    );
    expect(host).toMatchObject({
      user: 'ops',
      identityFiles: [`${profile}\\.ssh\\key`],
      userKnownHosts: [`${profile}/.ssh/known_hosts`, `${profile}/.ssh/known_hosts2`],
      globalKnownHosts: ['C:\\ProgramData\\ssh/ssh_known_hosts', 'C:\\ProgramData\\ssh/ssh_known_hosts2'],
    });
  });

  test("reads the answer of Git's ssh", () => {
    const host = hostOf(
      'controlpath /c/Users/ops user/',
      'identityfile ~/.ssh/key',
      'userknownhostsfile /c/Users/ops user/.ssh/known_hosts /dev/null',
    );
    expect(host).toMatchObject({
      identityFiles: ['c:/Users/ops user/.ssh/key'],
      userKnownHosts: ['c:/Users/ops user/.ssh/known_hosts'],
    });
  });

  test.each([
    ['Git', 'usr/bin', 'msys-2.0.dll'],
    ['cygwin64', 'bin', 'cygwin1.dll'],
  ])('finds /etc of the ssh of %s, wherever it is installed', (root, bin, library) => {
    install(`${root}/${bin}/${library}`);
    const PATH = dirname(install(`${root}/${bin}/ssh.exe`));
    expect(windowsPath('/etc/ssh/ssh_known_hosts', { PATH })).toBe(`${join(place, root)}/etc/ssh/ssh_known_hosts`);
  });

  test.each(['a%OS%', 'a^b', 'a!b!'])('refuses the name %s only where it goes into a ProxyCommand', (name) => {
    const lines = [`hostname ${name}`, 'proxycommand relay %h'];
    expect(() => hostOf(...lines)).toThrow('not a valid name for a ProxyCommand');
    expect(hostOf(`hostname ${name}`, 'proxycommand relay %%h %p').hostname).toBe(name);
    expect(hostOfOptions({ host: 'mq1' }, parseOptions(['user ops', ...lines].join('\n')), false).hostname).toBe(name);
  });

  test('refuses known hosts that it cannot find', () => {
    vi.stubEnv('PATH', dirname(install('shims/bin/ssh.exe')));
    expect(() => hostOf('globalknownhostsfile /etc/ssh/ssh_known_hosts')).toThrow('not a path of Windows');
    expect(() => hostOf('userknownhostsfile /home/ops/.ssh/known_hosts')).toThrow('not a path of Windows');
  });

  test.each([
    ['/tmp/ssh-abc/agent.1', '\\\\.\\pipe\\openssh-ssh-agent'],
    ['//./pipe/pageant.ops', '\\\\.\\pipe\\pageant.ops'],
    ['none', undefined],
  ])('the agent %s is %s', (configured, pipe) => {
    expect(hostOf(`identityagent ${configured}`).identityAgent).toBe(pipe);
  });

  test('never skips a check of the host key, and only warns of a key that it cannot use', async () => {
    const warnings: string[] = [];
    const reasonFor = (...lines: readonly string[]) =>
      needsOpenSshOnWindows(hostOf('certificatefile C:/cert', ...lines), { warn: (line) => warnings.push(line) });
    expect(await reasonFor('revokedhostkeys C:/revoked')).toBe('RevokedHostKeys is set');
    expect(await reasonFor()).toBeUndefined();
    expect(warnings).toEqual([expect.stringContaining('CertificateFile is set')]);
  });

  test.each([
    "'exec' is not recognized as an internal or external command,",
    'Der Befehl "exec" ist entweder falsch geschrieben oder',
    "exec : The term 'exec' is not recognized as the name of a cmdlet",
  ])('a machine that answers %s gets the hint for a broker on Windows', async (answer) => {
    const filter = new CommandOutputFilter('mq1');
    await new Promise((resolve) => filter.stderr.resume().on('end', resolve).end(`${answer}\r\n`));
    expect(() => filter.assertStarted('mq1', 'Try: ssh')).toThrow(
      expect.objectContaining({ hint: expect.stringContaining('--api-only') }),
    );
  });
});

describe('the command line on Windows', () => {
  test('a command for a node stays quoted for sh', () => {
    expect(commandLine(['ls', 'a b'], 'on mq1: ', true)).toBe("on mq1: ls 'a b'");
    expect(commandLine(['ls', 'a b'], '', true)).toBe('ls "a b"');
  });

  test('an option to add has no character that a shell reads', () => {
    expect(optionToAdd('--keep-classic', '^(a|b)$', true)).toBe(
      String.raw`--escaped as its first option and --keep-classic "\x5e(a\x7cb)\x24"`,
    );
    expect(optionToAdd('--keep-classic', 'a b', true)).toBe('--keep-classic "a b"');
    expect(optionToAdd('--keep-classic', '^(a|b)$', false)).toBe("--keep-classic '^(a|b)$'");
  });

  test('no command deletes an unfinished backup', () => {
    expect(notEmptyHint('a&b', ['nodes'], true)).toContain('backup. Delete the directory, then');
    expect(notEmptyHint('a&b', ['nodes'], false)).toContain("backup. Run rm -r 'a&b', then");
  });

  test.each([true, false])('changed JSON gets a hint: %s', (windows) => {
    const { hint } = withQuotingHint(new DataError('not JSON'), ['{a:1}'], windows) as DataError;
    expect(hint !== undefined).toBe(windows);
  });

  test('a batch file or a copy of the executable acts as a node tool', () => {
    const batch = {
      argv: ['node', 'run.js', '--called-as=rabbitmqctl', 'status'],
      argv0: 'node',
      versions: process.versions,
    };
    expect([invokedTool(batch, true), typedWords(batch, true)]).toEqual(['rabbitmqctl', ['status']]);
    expect([invokedTool(batch, false), typedWords(batch, false).length]).toEqual([undefined, 2]);
    const copy = { argv: [], argv0: 'C:\\bin\\RabbitMQ-Plugins.EXE', versions: { ...process.versions, bun: '1' } };
    expect(invokedTool(copy, true)).toBe('rabbitmq-plugins');
  });

  test('a batch file holds only ASCII', () => {
    expect(batchLink(['C:\\100%\\node.exe', 'C:\\Users\\Jörg\\run.js'], 'rabbitmqctl', 'C:\\Users\\Jörg')).toContain(
      '@"C:\\100%%\\node.exe" "%USERPROFILE%\\run.js" --called-as=rabbitmqctl %*\r\n',
    );
    expect(() => batchLink(['D:\\Köln\\rabbitctl.exe'], 'rabbitmqctl', profile)).toThrow('not ASCII');
  });
});

describe('what another system has stored', () => {
  const options = (more: Partial<RunOptions>): RunOptions => ({ ...defaultOptions, kind: 'restart', ...more });

  test('a manifest with backslashes opens', async () => {
    const [configuration, data] = ['configuration', 'data'].map((name) => ({
      path: `nodes\\rabbit@a\\${name}.tar.gz`,
    }));
    const manifest = { format: 'rabbitctl-backup', version: 1, nodes: [{ configuration, data }] };
    writeFileSync(join(place, 'manifest.json'), JSON.stringify(manifest));
    expect((await readManifest(place)).nodes).toEqual([
      { configuration: { path: 'nodes/rabbit@a/configuration.tar.gz' }, data: { path: 'nodes/rabbit@a/data.tar.gz' } },
    ]);
  });

  test.each([
    ['C:\\backups\\monday\\', false],
    ['/backups/monday', true],
  ])('%s becomes a path in the working directory only on the other system', (backupDir, windows) => {
    const plan = { options: options({ backupDir }) } as Plan;
    const { plan: here, moved } = withLocalPaths({}, plan, windows);
    expect([here.options.backupDir, moved.length]).toEqual([resolve('monday'), 1]);
    expect(withLocalPaths({}, plan, !windows)).toEqual({ plan, moved: [] });
  });

  test.each([
    ['C:\\hooks\\check.cmd', false],
    ['/opt/hooks/check', true],
  ])('the local hook %s blocks on the other system', async (program, windows) => {
    const verdictsOn = (where: 'local' | 'node') =>
      programVerdicts({ options: options({ hookAfter: { argv: [program], where } }) }, windows);
    expect(await verdictsOn('local')).toMatchObject([{ level: 'blocker' }]);
    expect(await verdictsOn('node')).toEqual([]);
  });

  test.skipIf(isWindows).each([
    ['check.cmd', 1],
    ['.\\check.cmd', 1],
    ['powershell', 1],
    ['./absent', 1],
    ['pwsh', 0],
  ])(
    'on Linux, the local hook %s has %s blockers if the run began on Windows, and else none',
    async (program, count) => {
      install('linux/check.cmd');
      vi.stubEnv('PATH', dirname(install('linux/pwsh')));
      const plan = { options: options({ hookAfter: { argv: [program], where: 'local' } }) };
      expect(await programVerdicts({ ...plan, fromWindows: true }, false)).toHaveLength(count);
      expect(await programVerdicts(plan, false)).toEqual([]);
    },
  );

  test('a backup and journals outside the profile each get a warning on Windows', () => {
    vi.stubEnv('USERPROFILE', profile);
    const count = (folder: string, windows: boolean) =>
      folderVerdicts(options({ backupDir: folder }), folder, windows).length;
    expect([count('D:\\shared', true), count(`${profile}\\own`, true), count('D:\\shared', false)]).toEqual([2, 0, 0]);
  });
});
