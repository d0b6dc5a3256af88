import { readFile, writeFile } from 'node:fs/promises';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { Interrupted, Unavailable } from '../../src/errors.ts';
import type { Host, SshSettings } from '../../src/ssh/host.ts';
import { OpenSshHost } from '../../src/ssh/openssh.ts';
import { resolveHost } from '../../src/ssh/ssh-config.ts';
import { describeUnless } from '../helpers/skipping.ts';
import { eventually, me, noSshd, processesWith, Scratch, type Sshd } from './sshd.ts';

describeUnless(noSshd, 'the system’s ssh over jump hosts', () => {
  let scratch: Scratch;
  let target: Sshd;
  let bastion: Sshd;
  const hosts: Host[] = [];
  beforeAll(async () => {
    scratch = await Scratch.create();
    process.env.TMPDIR = scratch.directory; // where the control sockets go
    target = await scratch.start('target');
    bastion = await scratch.start('bastion');
    const known = await Promise.all(
      ['target', 'bastion'].map((name) => readFile(scratch.path(`${name}.known`), 'utf8')),
    );
    await writeFile(scratch.path('both'), known.join(''));
  });
  afterEach(() => Promise.all(hosts.splice(0).map((host) => host.close())));
  afterAll(async () => {
    delete process.env.TMPDIR;
    await scratch?.remove();
  });

  /**
   * Writes an ssh config with the hosts `target`, which gets these extra lines, and `bastion`, whose host keys are in
   * the file `known`.
   */
  async function config(known: string, ...lines: string[]): Promise<string> {
    return scratch.config('config', [
      ...['Host target', 'HostName 127.0.0.1', `Port ${target.port}`, ...lines],
      ...['Host bastion', 'HostName 127.0.0.1', `Port ${bastion.port}`],
      ...['Host *', `User ${me}`, `UserKnownHostsFile ${scratch.path(known)}`],
    ]);
  }

  async function bySsh(settings: SshSettings): Promise<Host> {
    const host = new OpenSshHost(settings.host, settings, await resolveHost(settings));
    hosts.push(host);
    return host;
  }

  async function hello(settings: SshSettings): Promise<string> {
    return (await (await bySsh(settings)).run(['echo', 'hello'])).stdout;
  }

  describe('of ~/.ssh/config', () => {
    it('accepts their new keys where that is allowed', async () => {
      const settings = { host: 'target', configFile: await config('new', 'ProxyJump bastion') };
      await expect(hello(settings)).rejects.toThrow(Unavailable);
      expect(await hello({ ...settings, acceptNewHostKeys: true })).toBe('hello\n');
      expect((await readFile(scratch.path('new'), 'utf8')).trim().split('\n')).toHaveLength(2);
    });

    it('verifies them and logs in with the files from rabbitctl’s settings', async () => {
      const identity = [scratch.keygen('ours')];
      await writeFile(`${bastion.directory}/authorized_keys`, await scratch.publicKey('ours'));
      const configFile = await config('unused', 'ProxyJump bastion');
      expect(await hello({ host: 'target', configFile, identity, knownHosts: [scratch.path('both')] })).toBe('hello\n');
      await writeFile(`${bastion.directory}/authorized_keys`, await scratch.publicKey('id'));
    });

    it('bypasses them if our settings say so', async () => {
      const configFile = await config('both', 'ProxyJump bastion');
      bastion.log = '';
      expect(await hello({ host: 'target', configFile, jump: 'none' })).toBe('hello\n');
      // The end of an earlier connection may still be logged.
      expect(bastion.log).not.toContain('Accepted publickey');
    });

    it('connects directly to a jump host that is set for every host', async () => {
      const configFile = await config('both', 'Host *', 'ProxyJump bastion');
      expect(await hello({ host: 'bastion', configFile })).toBe('hello\n');
      target.log = '';
      expect(await hello({ host: 'target', configFile })).toBe('hello\n');
      expect(target.log).toContain('Accepted publickey');
    });
  });

  it('keeps the connection open at Ctrl-C to end the remote command', async () => {
    const configFile = await config('both', 'ProxyJump bastion');
    const jumps = () => processesWith('-W [127.0.0.1]').filter((line) => line.includes(configFile));
    await expect.poll(jumps).toEqual([]); // those of earlier tests
    const host = await bySsh({ host: 'target', configFile });
    const abort = new AbortController();
    const running = host.run(['sleep', '4718.1'], { signal: abort.signal });
    // The local ssh has the same words among its arguments.
    await expect.poll(() => processesWith('sleep 4718.1').join('\n')).toMatch(/^ *\d+ sleep /m);
    // No new login is possible, so the command must be ended over the existing connection.
    await writeFile(`${bastion.directory}/authorized_keys`, '');
    // Ctrl-C reaches every process in the terminal's foreground.
    const inForeground = jumps();
    expect(inForeground).not.toEqual([]);
    for (const line of inForeground) process.kill(Number.parseInt(line, 10), 'SIGINT');
    abort.abort();
    await expect(running).rejects.toThrow(Interrupted);
    expect(await eventually(() => processesWith('sleep 4718.1').length === 0)).toBe(true);
    await writeFile(`${bastion.directory}/authorized_keys`, await scratch.publicKey('id'));
  });
});
