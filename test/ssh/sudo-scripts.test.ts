import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { toolArgv } from '../../src/machines/broker/rabbitmqctl.ts';
import type { ExecOptions, Host } from '../../src/ssh/host.ts';
import { markedArgv } from '../../src/ssh/marks.ts';
import { filteringSudo, modulesCode, modulesPrefix, plainSudo } from '../../src/ssh/sudo/functions.ts';
import { runPastSudo } from '../../src/ssh/sudo/run-past-sudo.ts';
import { asRootArgv } from '../../src/ssh/sudo.ts';
import { commandLine } from '../../src/text/quote.ts';

it.each([
  ['silent modules', { sudo: 'session required pam_unix.so\n# session optional pam_echo.so' }, ''],
  ['pam_exec without stdout', { sudo: 'session optional pam_exec.so /bin/true' }, ''],
  ['a continued line', { sudo: 'session optional pam_exec.so \\\n  stdout /bin/date' }, 'pam_exec,'],
  ['modules for passwords', { sudo: 'auth required pam_duo.so\npassword requisite pam_passwdqc.so' }, ''],
  ['an included file', { sudo: '@include a', a: 'session substack b', b: '-session optional /x/corp.so' }, 'corp,'],
  ['no file for sudo', { other: 'session optional pam_echo.so' }, 'pam_echo,'],
  ['an included file that cannot be read', { sudo: 'session required pam_unix.so\n@include a' }, 'unknown,'],
  ['no file at all', {}, 'unknown,'],
  ['a circle of includes', { sudo: 'auth include a\nauth optional pam_echo.so', a: 'auth include sudo' }, 'pam_echo,'],
])('reports the PAM modules that may print: %s', (_, files, modules) => {
  expect(reportedModules(files)).toBe(modules);
});

const exact = 'exact=1';

it.each([
  ['the sudoers plugins', { 'sudo.conf': 'Plugin sudoers_io /lib/sudoers.so\n# Plugin a a.so' }, ''],
  ['another plugin', { 'sudo.conf': 'Plugin policy corp_sudoers.so' }, 'plugin,'],
  ['a wrapper', { wrapper: ':' }, 'wrapper,'],
  ['nothing, with exact_output', { exact }, 'none,'],
  ['a module for passwords, with exact_output', { exact, sudo: 'auth required pam_duo.so' }, 'none,pam_duo,'],
])('reports other parts of sudo that may print: %s', (_, files, modules) => {
  expect(reportedModules({ sudo: 'session required pam_unix.so', ...files })).toBe(modules);
});

/** `wrapper` is a script in place of sudo, and `exact` a line of the script. The other entries are files in /etc. */
function reportedModules({ wrapper, exact = '', ...files }: Record<string, string | undefined>): string {
  const directory = mkdtempSync(join(tmpdir(), 'pam-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), `${text}\n`);
  mkdirSync(join(directory, 'bin'));
  writeFileSync(join(directory, 'bin/sudo'), `#!/bin/sh\n${wrapper ?? ''}\n`);
  chmodSync(join(directory, 'bin/sudo'), wrapper === undefined ? 0o4755 : 0o755);
  const functions = plainSudo.replaceAll(/\/etc\/(pam\.d\/|(?=sudo\.conf))/g, `${directory}/`);
  const script = `PATH=${directory}/bin:$PATH${functions}${exact}\nsudo_prints; echo plain`;
  const { stdout, status } = spawnSync('sh', ['-c', script], { encoding: 'utf8', timeout: 30_000 });
  if (stdout === 'plain\n') return '';
  expect([stdout.startsWith(modulesPrefix), status]).toEqual([true, modulesCode]);
  return stdout.slice(modulesPrefix.length).replace('+python', '');
}

it.each([
  ['silent modules', plainSudo, 6700],
  ['Python', filteringSudo('pam_echo,+python'), 8200],
  ['Perl', filteringSudo('pam_echo,'), 8800],
])("the command line for a machine with %s leaves room in Dropbear's 9000 bytes", (_, functions, limit) => {
  for (const plain of [toolArgv('rabbitmqctl', ['status']), toolArgv('rabbitmq-plugins', ['set'])]) {
    const argv = plain.map((word, at) => (at === 2 ? `${functions}exact=1\n${word}` : word));
    expect.soft(commandLine(markedArgv(argv, 'm'.repeat(40))).length).toBeLessThan(limit);
  }
});

/** A host that gives these answers in turn, and records whether each script had the relay. */
function answering(...answers: (readonly [string, number])[]) {
  const hadRelay: boolean[] = [];
  const run = async (argv: readonly string[], { onOutput }: ExecOptions) => {
    const [stdout = '', code] = answers[hadRelay.length] ?? [];
    hadRelay.push(argv.join().includes('find_relay'));
    for (const letter of stdout) await onOutput?.('stdout', Buffer.from(letter));
    return { stdout: onOutput ? '' : stdout, stderr: '', code, seconds: 0 };
  };
  return { host: { run } as unknown as Host, hadRelay };
}

async function stdoutOf(host: Host, isStreamed: boolean): Promise<string> {
  const chunks: Uint8Array[] = [];
  const options: ExecOptions = isStreamed ? { onOutput: (_, chunk) => void chunks.push(chunk) } : {};
  const { stdout } = await runPastSudo(host, asRootArgv(['id']), options);
  return stdout + Buffer.concat(chunks).toString();
}

it.each([false, true])('repeats a script once for a host that reports modules (streamed: %s)', async (isStreamed) => {
  const { host, hadRelay } = answering([`${modulesPrefix}pam_echo,`, modulesCode], ['one', 0], ['two', 0]);
  expect([await stdoutOf(host, isStreamed), await stdoutOf(host, isStreamed)]).toEqual(['one', 'two']);
  expect(hadRelay).toEqual([false, true, true]);
});

it.each([false, true])('never repeats a command whose output resembles a report (streamed: %s)', async (isStreamed) => {
  for (const answer of [
    [`${modulesPrefix}a,`, 0],
    [`${modulesPrefix}a,\nmore`, modulesCode],
  ] as const) {
    const { host, hadRelay } = answering(answer);
    expect([await stdoutOf(host, isStreamed), hadRelay]).toEqual([answer[0], [false]]);
  }
});
