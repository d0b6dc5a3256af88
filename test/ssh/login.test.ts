import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { relative } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ConfigError, Unavailable } from '../../src/errors.ts';
import type { SshSettings } from '../../src/ssh/host.ts';
import { openHost } from '../../src/ssh/ssh-host.ts';
import { describeUnless } from '../helpers/skipping.ts';
import { sayHello } from './hello.ts';
import { eventually, freePort, me, noSshd, Scratch, type Sshd } from './sshd.ts';

describeUnless(noSshd, 'logging in to a real sshd', () => {
  let scratch: Scratch;
  let sshd: Sshd;
  let inner: Sshd;
  let agent: ChildProcess;
  let agentSocket: string;

  beforeAll(async () => {
    scratch = await Scratch.create();
    sshd = await scratch.start('one');
    inner = await scratch.start('two', ['LogLevel VERBOSE']);
    agentSocket = scratch.path('agent');
    agent = spawn('ssh-agent', ['-D', '-a', agentSocket], { stdio: 'ignore' });
    expect(await eventually(() => existsSync(agentSocket))).toBe(true);
  });
  afterAll(async () => {
    agent?.kill();
    await scratch?.remove();
  });

  const addKey = (path: string) =>
    execFileSync('ssh-add', ['-q', path], { env: { ...process.env, SSH_AUTH_SOCK: agentSocket } });

  const hello = (lines: readonly string[], settings?: Partial<SshSettings>, target = sshd) =>
    sayHello(scratch, target, lines, settings);

  async function allow(name: string): Promise<void> {
    const keys = [await scratch.publicKey('id'), await scratch.publicKey(name)];
    await writeFile(`${sshd.directory}/authorized_keys`, `${keys.join('\n')}\n`);
  }

  describe('keys', () => {
    it.each([
      ['ed25519', []],
      ['ecdsa', ['-t', 'ecdsa', '-b', '384']],
      ['rsa', ['-t', 'rsa', '-b', '2048']],
      ['rsa in PEM', ['-t', 'rsa', '-b', '2048', '-m', 'PEM']],
    ])('uses a key file: %s', async (name, options) => {
      const file = name.replaceAll(' ', '-');
      const path = scratch.keygen(file, ...options);
      await allow(file);
      expect(await hello([], { identity: [path] })).toBe('hello\n');
    });

    it('asks for the passphrase once the server accepts the key, and again if it is wrong', async () => {
      const path = scratch.keygen('secret', '-N', 'open sesame');
      await allow('secret');
      const prompts: string[] = [];
      const askSecret = async (prompt: string) => {
        prompts.push(prompt);
        return prompts.length < 2 ? 'wrong' : 'open sesame';
      };
      expect(await hello([], { identity: [path], askSecret })).toBe('hello\n');
      expect(prompts).toHaveLength(2);
      expect(await hello([], { identity: [path] })).toBe('hello\n'); // remembered for the other hosts of this run
    });

    it('does not ask for the passphrase of a key that the server does not know', async () => {
      const path = scratch.keygen('stranger', '-N', 'open sesame');
      const askSecret = () => Promise.reject(new Error('asked'));
      const failure = hello(['PasswordAuthentication no'], { identity: [path], askSecret });
      await expect(failure).rejects.toMatchObject({ name: 'NotPermitted', hint: expect.stringContaining('stranger') });
    });

    it('reports an encrypted key if it cannot prompt', async () => {
      const path = scratch.keygen('locked', '-N', 'open sesame');
      await allow('locked');
      await expect(hello([], { identity: [path] })).rejects.toThrow(ConfigError);
      await expect(hello([], { identity: [path] })).rejects.toMatchObject({
        hint: expect.stringContaining(`ssh-add ${path}`),
      });
    });

    it('names the refused keys and the methods that the server accepts', async () => {
      const path = scratch.keygen('refused');
      await expect(hello([], { identity: [path] })).rejects.toMatchObject({
        name: 'NotPermitted',
        message: expect.stringContaining(`refused the login as ${me}`),
        hint: expect.stringMatching(/refused \(SHA256:.*\n.*The server accepts: publickey/s),
      });
    });

    it('finds a key in the account’s home, as ssh does, even if $HOME differs', async () => {
      await allow('id');
      const before = process.env.HOME;
      process.env.HOME = scratch.directory;
      try {
        const path = `~/${relative(userInfo().homedir, scratch.path('id'))}`;
        expect(await hello([`IdentityFile ${path}`, 'IdentitiesOnly yes'], { identity: [path] })).toBe('hello\n');
      } finally {
        process.env.HOME = before;
      }
    });

    it('names a key file that is missing', async () => {
      await expect(hello([], { identity: ['/nowhere/key'] })).rejects.toMatchObject({
        hint: expect.stringContaining('/nowhere/key: no such file'),
      });
    });
  });

  describe('the agent', () => {
    it('is used for a key that is in no file', async () => {
      addKey(scratch.keygen('in-agent'));
      await allow('in-agent');
      expect(await hello([`IdentityAgent ${agentSocket}`, 'IdentityFile /nowhere'], {})).toBe('hello\n');
    });

    it('signs with RSA keys', async () => {
      addKey(scratch.keygen('rsa-in-agent', '-t', 'rsa', '-b', '2048'));
      await allow('rsa-in-agent');
      expect(await hello([`IdentityAgent ${agentSocket}`], { identity: ['/nowhere'] })).toBe('hello\n');
    });

    it('offers only the named key with IdentitiesOnly, even if only its public key is on disk', async () => {
      addKey(scratch.keygen('other'));
      const path = scratch.keygen('chosen');
      addKey(path);
      await allow('chosen');
      inner.log = '';
      await writeFile(`${inner.directory}/authorized_keys`, await scratch.publicKey('chosen'));
      const lines = [`IdentityAgent ${agentSocket}`, 'IdentitiesOnly yes'];
      expect(await hello(lines, { identity: [`${path}.pub`] }, inner)).toBe('hello\n');
      expect(inner.log).not.toMatch(/Failed publickey/);
    });

    it('is skipped when it does not answer', async () => {
      await allow('id');
      expect(await hello(['IdentityAgent /nowhere/agent'])).toBe('hello\n');
    });
  });

  describe('the route', () => {
    it('goes over two jump hosts, each verified', async () => {
      await writeFile(`${inner.directory}/authorized_keys`, await scratch.publicKey('id'));
      await allow('id');
      const third = await scratch.start('three');
      const known = await Promise.all(
        ['one', 'two', 'three'].map((name) => readFile(scratch.path(`${name}.known`), 'utf8')),
      );
      await writeFile(scratch.path('all.known'), known.join(''));
      const config = await scratch.config('jumps', [
        ...['Host target', 'HostName 127.0.0.1', `Port ${third.port}`, `ProxyJump ${me}@127.0.0.1:${sshd.port},second`],
        ...['Host second', 'HostName 127.0.0.1', `Port ${inner.port}`],
        ...['Host *', `User ${me}`],
        `UserKnownHostsFile ${scratch.path('all.known')}`,
      ]);
      const host = openHost({ host: 'target', configFile: config });
      const { stdout } = await host.run(['sh', '-c', 'echo "$SSH_CONNECTION"']);
      expect(stdout.trim().split(' ').at(-1)).toBe(String(third.port));
      await host.close();
      expect(sshd.log).toContain('Accepted publickey');
      expect(inner.log).toContain('Accepted publickey');

      await writeFile(scratch.path('all.known'), `${known[0]}${known[2]}`);
      const unsure = openHost({ host: 'target', configFile: config });
      await expect(unsure.run(['true'])).rejects.toThrow(`the host key of [127.0.0.1]:${inner.port} is not known`);
      await unsure.close();
    });

    it('reaches the jump host itself directly, although Host * names it', async () => {
      expect(await hello(['Host *', `ProxyJump one`, `Port ${sshd.port}`, 'HostName 127.0.0.1'])).toBe('hello\n');
    });

    it('says which jump host cannot get through', async () => {
      const port = await freePort();
      const failure = hello([`Port ${port}`], {
        port,
        jump: `${me}@127.0.0.1:${sshd.port}`,
        knownHosts: [scratch.path('one.known')],
      });
      await expect(failure).rejects.toThrow(/the jump host 127\.0\.0\.1 cannot reach it/);
    });

    it('uses a ProxyCommand as the connection', async () => {
      const relay = `${process.execPath} -e "const s=require('net').connect(process.argv[1],process.argv[2]);process.stdin.pipe(s).pipe(process.stdout)" %p %h`;
      expect(await hello([`ProxyCommand ${relay}`])).toBe('hello\n');
    });

    it('reports the stderr of a failing ProxyCommand', async () => {
      await expect(hello(['ProxyCommand echo session expired >&2; exit 3'])).rejects.toMatchObject({
        name: 'Unavailable',
        message: expect.stringContaining('session expired'),
      });
    });

    it('distinguishes refused, unknown and silent hosts', async () => {
      const port = await freePort();
      await expect(hello([], { port })).rejects.toThrow(/refuses connections/);
      const nowhere = openHost({ host: 'no-such-host.invalid', configFile: '/dev/null' });
      await expect(nowhere.run(['true'])).rejects.toThrow(/cannot resolve/);
      await expect(hello([], { port })).rejects.toThrow(Unavailable);
    });
  });
});
