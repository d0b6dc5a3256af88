import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Interrupted } from '../../src/errors.ts';
import type { Host, SshSettings } from '../../src/ssh/host.ts';
import { openHost } from '../../src/ssh/ssh-host.ts';
import type { Lab } from '../lab/lab.ts';
import { until } from '../lab/until.ts';
import { awkwardArguments } from '../ssh/awkward.ts';
import { lastHosts } from './two-hosts.ts';

const keyTypes: Readonly<Record<string, readonly string[]>> = {
  'an Ed25519 key': ['-t', 'ed25519'],
  'an ECDSA key': ['-t', 'ecdsa', '-b', '384'],
  'an RSA key': ['-t', 'rsa', '-b', '3072'],
  'an RSA key in PEM': ['-t', 'rsa', '-b', '3072', '-m', 'PEM'],
};

/** Tests the sshd of a Debian release. The releases' OpenSSH versions differ in algorithms, processes and limits. */
export function describeSshd(lab: () => Lab): void {
  describe('sshd', () => {
    let directory: string;
    let host: Host;
    const opened: Host[] = [];

    beforeAll(() => {
      directory = mkdtempSync(join(tmpdir(), 'rabbitctl-sshd-'));
      host = open();
    });
    afterAll(async () => {
      await Promise.all(opened.map((one) => one.close()));
      await authorize('');
      rmSync(directory, { recursive: true });
    });

    function open(settings: Partial<SshSettings> = {}): Host {
      const [{ address }] = lastHosts(lab());
      const one = openHost({ host: address, user: 'ops', configFile: lab().sshConfigFile, ...settings });
      opened.push(one);
      return one;
    }

    /** Restores the original authorized_keys of ops, and appends `line`. */
    async function authorize(line: string): Promise<void> {
      const [one] = lastHosts(lab());
      const keys = '/home/ops/.ssh/authorized_keys';
      const script = `test -e ${keys}.before || cp -a ${keys} ${keys}.before; cp -a ${keys}.before ${keys}; cat >>${keys}`;
      const { code, stderr } = await one.run(['sh', '-c', script], { input: line });
      expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    }

    /** Generates a key pair, and returns the path of the private key. */
    function keygen(name: string, words: readonly string[]): string {
      const file = join(directory, name);
      execFileSync('ssh-keygen', ['-q', '-N', '', '-C', name, ...words, '-f', file]);
      return file;
    }

    test.each(Object.entries(keyTypes))('logs in with %s', async (name, words) => {
      const file = keygen(name.replaceAll(' ', '-'), words);
      await authorize(readFileSync(`${file}.pub`, 'utf8'));
      const { stdout } = await open({ identity: [file] }).run(['id', '-un']);
      expect(stdout).toBe('ops\n');
    });

    test('logs in with a certificate through the system’s ssh', async () => {
      const [authority, file] = [keygen('authority', []), keygen('certified', [])];
      const sign = ['-q', '-s', authority, '-I', 'ops', '-n', 'ops', '-V', '+1h', `${file}.pub`];
      execFileSync('ssh-keygen', sign);
      await authorize(`cert-authority ${readFileSync(`${authority}.pub`, 'utf8')}`);
      const lines: string[] = [];
      const one = open({ identity: [file], debug: (line) => lines.push(line) });
      const { stdout, stderr, code } = await one.run(['sh', '-c', 'cat; echo err >&2; exit 7'], { input: 'in' });
      expect({ stdout, stderr, code }, lines.join('\n')).toEqual({ stdout: 'in', stderr: 'err\n', code: 7 });
      expect(lines.join('\n')).toContain("using the system's ssh");
      expect((await one.run(['printf', '%s\\0', ...awkwardArguments])).stdout).toBe(
        awkwardArguments.map((word) => `${word}\0`).join(''),
      );
    });

    test('separates stdout, stderr and exit code, and accepts large input', async () => {
      const output = await host.run(['sh', '-c', 'wc -c; echo err >&2; exit 7'], { input: Buffer.alloc(5_000_000) });
      expect(output).toMatchObject({ stdout: '5000000\n', stderr: 'err\n', code: 7 });
      expect(await host.run(['sh', '-c', 'kill -KILL $$'])).toMatchObject({ code: 137 });
    });

    test('passes arguments unchanged', async () => {
      const { stdout } = await host.run(['printf', '%s\\0', ...awkwardArguments]);
      expect(stdout.split('\0').slice(0, -1)).toEqual(awkwardArguments);
    });

    test('runs more concurrent commands than sshd allows sessions', async () => {
      const many = Array.from({ length: 25 }, (_, index) => host.run(['sh', '-c', `sleep 0.2; echo ${index}`]));
      const outputs = (await Promise.all(many)).map(({ stdout }) => Number(stdout));
      expect(outputs).toEqual(Array.from({ length: 25 }, (_, index) => index));
    });

    test('kills an aborted command and its children', async () => {
      const there = async () => (await host.run(['pgrep', '-fc', '^sleep 4719'])).stdout.trim();
      const abort = new AbortController();
      const running = host.run(['sh', '-c', 'sleep 4719.1 & sleep 4719.2'], { signal: abort.signal });
      running.catch(() => {});
      await until('both to run', async () => (await there()) === '2');
      abort.abort();
      await expect(running).rejects.toThrow(Interrupted);
      await until('both to end', async () => (await there()) === '0');
    });

    test('allocates a terminal', async () => {
      let seen = '';
      const onOutput = (_stream: string, chunk: Uint8Array) => {
        seen += Buffer.from(chunk).toString();
      };
      await host.run(['sh', '-c', 'stty size; test -t 0 && test -t 1 && echo both'], { terminal: true, onOutput });
      expect(seen.replaceAll('\r', '')).toBe('24 80\nboth\n');
    });

    test('works as a tunnel and as a jump host', async () => {
      const [, other] = lastHosts(lab());
      const tunnel = await host.connect('127.0.0.1', 15672);
      tunnel.write('GET / HTTP/1.0\r\n\r\n');
      expect(await text(tunnel)).toMatch(/^HTTP\/1\.[01] /);
      const [{ address }] = lastHosts(lab());
      const behind = open({ host: other.address, jump: `ops@${address}` });
      expect((await behind.run(['hostname'])).stdout).toBe(`${other.name}\n`);
    });
  });
}
