import { execFileSync } from 'node:child_process';
import { appendFile, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Interrupted } from '../../src/errors.ts';
import { prefixedHost } from '../../src/machines/containers/prefixed-host.ts';
import type { Host } from '../../src/ssh/host.ts';
import { localHost } from '../../src/ssh/local.ts';
import { OpenSshHost } from '../../src/ssh/openssh.ts';
import { resolveHost } from '../../src/ssh/ssh-config.ts';
import { openHost } from '../../src/ssh/ssh-host.ts';
import { describeUnless } from '../helpers/skipping.ts';
import { eventually, me, noSshd, processesWith, Scratch } from './sshd.ts';

/** Runs its arguments and prints text before and after, like a wrapper around `docker exec`. */
const talkative = [
  'sh',
  '-c',
  'echo Entering; echo Entering >&2; "$@"; code=$?; echo Left; echo Left >&2; exit $code',
  'x',
];
/** The same wrapper as sshd's ForceCommand, which wraps every command of a login. */
const forced = `ForceCommand echo Welcome; echo Welcome >&2; (eval "$SSH_ORIGINAL_COMMAND"); code=$?; echo Bye; echo Bye >&2; exit $code`;

describeUnless(noSshd, 'only the command’s own output', () => {
  let scratch: Scratch;
  const debug: string[] = [];
  const hosts = new Map<string, Host>();
  const routes = ['ssh2', 'the system’s ssh', 'a jump host', 'a forced command', 'a prefix here', 'a prefix over ssh'];

  beforeAll(async () => {
    scratch = await Scratch.create();
    await writeFile(scratch.path('notice'), 'Authorised use only\n');
    const notice = `Banner ${scratch.path('notice')}`;
    const [plain, guarded] = [await scratch.start('plain', [notice]), await scratch.start('guarded', [notice, forced])];
    const banner = `echo Last login: Monday\necho warning >&2\ntrap 'echo Goodbye; echo Goodbye >&2' EXIT\n`;
    for (const { directory } of [plain, guarded]) await writeFile(`${directory}/.bashrc`, banner);
    const known = [scratch.path('plain.known'), scratch.path('guarded.known')];
    const configFile = await scratch.config('config', [`Host *`, `User ${me}`]);
    const settings = {
      host: '127.0.0.1',
      configFile,
      knownHosts: known,
      debug: (line: string) => void debug.push(line),
    };
    const toPlain = { ...settings, port: plain.port };
    hosts.set('ssh2', openHost(toPlain));
    hosts.set('the system’s ssh', new OpenSshHost('plain', toPlain, await resolveHost(toPlain)));
    hosts.set('a jump host', openHost({ ...toPlain, jump: `${me}@127.0.0.1:${guarded.port}` }));
    hosts.set('a forced command', openHost({ ...settings, port: guarded.port }));
    hosts.set('a prefix here', prefixedHost(localHost(), talkative));
    hosts.set('a prefix over ssh', prefixedHost(openHost(toPlain), talkative));
  });
  afterAll(async () => {
    await Promise.all([...hosts.values()].map((host) => host.close()));
    await scratch?.remove();
  });
  const hostOf = (route: string) => hosts.get(route) as Host;

  describe.each(routes)('by %s', (route) => {
    it('is collected with the exit code, with or without a deadline', async () => {
      const argv = ['sh', '-c', 'cat; printf own; printf complaint >&2; exit 7'];
      const expected = { stdout: 'in own', stderr: 'complaint', code: 7 };
      expect(await hostOf(route).run(argv, { input: 'in ' })).toMatchObject(expected);
      expect(await hostOf(route).run(argv, { input: 'in ', deadline: 20_000 })).toMatchObject(expected);
      expect(await hostOf(route).run(['true'])).toMatchObject({ stdout: '', stderr: '', code: 0 });
      expect(await hostOf(route).run(['sh', '-c', 'printf half; kill -KILL $$'])).toMatchObject({
        ...{ stdout: 'half', stderr: '', code: 137 },
      });
    });

    it('is streamed byte for byte', async () => {
      const chunks: Uint8Array[] = [];
      const onOutput = (stream: string, chunk: Uint8Array) => void (stream === 'stdout' && chunks.push(chunk));
      await hostOf(route).run(['tar', 'czf', '-', '-C', '/usr/share', 'perl5'], { onOutput });
      execFileSync('tar', ['tzf', '-'], { input: Buffer.concat(chunks) });
    });

    it('comes as soon as it is printed, and ends with the command', async () => {
      const abort = new AbortController();
      let seen = '';
      const running = hostOf(route).run(['sh', '-c', 'echo first; sleep 4720.1 & sleep 4720.1'], {
        signal: abort.signal,
        onOutput: (_stream, chunk) => {
          seen += Buffer.from(chunk).toString();
        },
      });
      running.catch(() => {});
      expect(await eventually(() => seen !== '' && processesWith('sleep 4720.1').length > 1)).toBe(true);
      expect(seen).toBe('first\n');
      abort.abort();
      await expect(running).rejects.toThrow(Interrupted);
    });
  });

  it('--debug shows the dropped output', () => {
    expect(debug.join('\n')).toContain('discarded stdout from before the command started: "Last login: Monday\\n"');
    expect(debug.join('\n')).toContain('discarded stderr from after the command ended: "Bye\\n');
  });

  it('a login that runs no command is an error, whatever its exit code', async () => {
    const closed = await scratch.start('closed', ['ForceCommand echo "This account is not available."; exit 0']);
    const knownHosts = [scratch.path('closed.known')];
    const settings = { host: '127.0.0.1', port: closed.port, configFile: scratch.path('config'), knownHosts };
    for (const host of [openHost(settings), new OpenSshHost('closed', settings, await resolveHost(settings))]) {
      await expect(host.run(['true'])).rejects.toMatchObject({
        ...{ name: 'Unavailable', reached: false, message: expect.stringContaining('the command was not started on') },
        hint: expect.stringMatching(/^This account is not available\.\nTry: ssh /),
      });
      await host.close();
    }
  });

  it('works with a login shell that echoes its commands', async () => {
    await appendFile(scratch.path('plain/.bashrc'), 'set -xv\n');
    expect(await hostOf('ssh2').run(['echo', 'own'])).toMatchObject({ stdout: 'own\n', stderr: '' });
  });
});
