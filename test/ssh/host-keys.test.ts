import { execFileSync } from 'node:child_process';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { NotPermitted } from '../../src/errors.ts';
import type { SshSettings } from '../../src/ssh/host.ts';
import { openHost } from '../../src/ssh/ssh-host.ts';
import { describeUnless } from '../helpers/skipping.ts';
import { sayHello } from './hello.ts';
import { me, noSshd, Scratch, type Sshd } from './sshd.ts';

describeUnless(noSshd, 'host keys of a real sshd', () => {
  let scratch: Scratch;
  let sshd: Sshd;

  beforeAll(async () => {
    scratch = await Scratch.create();
    sshd = await scratch.start('one');
    scratch.keygen('other');
  });
  afterAll(async () => {
    await scratch?.remove();
  });

  const hello = (lines: readonly string[], settings?: Partial<SshSettings>) => sayHello(scratch, sshd, lines, settings);

  const settings = (known: string, more: Partial<SshSettings> = {}) => ({
    knownHosts: [scratch.path(known)],
    ...more,
  });

  it('refuses an unknown key, and shows its fingerprint and how to accept it', async () => {
    const print = execFileSync('ssh-keygen', ['-lf', `${sshd.hostKey}.pub`], { encoding: 'utf8' }).split(' ')[1];
    const failure: unknown = await hello([], settings('none')).catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(NotPermitted);
    expect(failure).toMatchObject({
      message: expect.stringContaining(`ssh-ed25519 ${print}`),
      hint: expect.stringMatching(/--accept-new-host-keys.*ssh-keyscan/s),
    });
  });

  it('advises an ssh-keyscan line that accepts the key, whatever the name of the file', async () => {
    const where = settings("ann's known hosts");
    const { hint } = await hello([], where).catch((error) => error);
    execFileSync('sh', ['-c', hint.match(/ssh-keyscan .*/)[0]], { stdio: 'ignore' });
    expect(await hello([], where)).toBe('hello\n');
  });

  it('adds an unknown key if allowed, in a form that ssh reads', async () => {
    const where = settings('new/known', { acceptNewHostKeys: true });
    expect(await hello(['HashKnownHosts yes'], where)).toBe('hello\n');
    expect(await hello([], settings('new/known'))).toBe('hello\n');
    const text = await readFile(scratch.path('new/known'), 'utf8');
    expect(text).toMatch(/^\|1\|\S+\|\S+ ssh-ed25519 \S+\n$/);
    expect((await stat(scratch.path('new/known'))).mode & 0o777).toBe(0o600);
    expect((await stat(scratch.path('new'))).mode & 0o777).toBe(0o700);
    const found = execFileSync('ssh-keygen', ['-F', `[127.0.0.1]:${sshd.port}`, '-f', scratch.path('new/known')], {
      encoding: 'utf8',
    });
    expect(found).toContain('found: line 1');
  });

  it('refuses a changed key even if new keys are accepted or checking is off', async () => {
    const other = (await scratch.publicKey('other')).split(' ');
    await writeFile(scratch.path('changed'), `# comment\n[127.0.0.1]:${sshd.port} ${other[0]} ${other[1]}\n`);
    for (const lines of [[], ['StrictHostKeyChecking no'], ['StrictHostKeyChecking accept-new']]) {
      const failure = hello(lines, settings('changed', { acceptNewHostKeys: true }));
      await expect(failure).rejects.toMatchObject({
        name: 'NotPermitted',
        message: expect.stringContaining('HAS CHANGED'),
        hint: expect.stringContaining(`${scratch.path('changed')}:2`),
      });
    }
  });

  it('accepts a new key if checking is off', async () => {
    expect(await hello(['StrictHostKeyChecking no'], settings('unchecked'))).toBe('hello\n');
    expect(await readFile(scratch.path('unchecked'), 'utf8')).toContain('ssh-ed25519');
  });

  it('refuses a revoked key', async () => {
    const known = await readFile(scratch.path('one.known'), 'utf8');
    await writeFile(scratch.path('revoked'), `${known}@revoked * ${await scratch.publicKey('one/host')}\n`);
    await expect(hello([], settings('revoked'))).rejects.toThrow(/is revoked/);
  });

  it('asks for the key type that it knows', async () => {
    const rsa = scratch.keygen('rsa-host', '-t', 'rsa', '-b', '2048');
    const both = await scratch.start('both', [`HostKey ${rsa}`]);
    await writeFile(scratch.path('rsa.known'), `[127.0.0.1]:${both.port} ${await scratch.publicKey('rsa-host')}\n`);
    expect(await hello([], { port: both.port, ...settings('rsa.known') })).toBe('hello\n');
  });

  it('finds a host under its HostKeyAlias and under its name without the port', async () => {
    const key = await scratch.publicKey('one/host');
    await writeFile(scratch.path('alias'), `cluster-a ${key}\n`);
    expect(await hello(['HostKeyAlias cluster-a'], settings('alias'))).toBe('hello\n');
    await writeFile(scratch.path('plain'), `127.0.0.1 ${key}\n`);
    expect(await hello([], settings('plain'))).toBe('hello\n');
  });

  it('checks the address too with CheckHostIP', async () => {
    const [type, other] = (await scratch.publicKey('other')).split(' ');
    const lines = `[localhost]:${sshd.port} ${await scratch.publicKey('one/host')}\n[127.0.0.1]:${sshd.port} ${type} ${other}\n`;
    await writeFile(scratch.path('address'), lines);
    const config = await scratch.config('by-name', [
      'Host by-name',
      'HostName localhost',
      `Port ${sshd.port}`,
      `User ${me}`,
      'AddressFamily inet',
      'CheckHostIP yes',
      `UserKnownHostsFile ${scratch.path('address')}`,
    ]);
    const host = openHost({ host: 'by-name', configFile: config });
    await expect(host.run(['true'])).rejects.toThrow(/HAS CHANGED/);
  });
});
