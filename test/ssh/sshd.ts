import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { lacks } from '../helpers/programs.mjs';

const program = '/usr/sbin/sshd';

/** The reason to skip the tests that need a real sshd, if it is not installed. */
export const noSshd = existsSync(program) ? lacks('ssh-keygen', 'ps') : 'has no sshd';

export const me = userInfo().username;

/** A temporary directory with a login key and sshds that accept the key. `remove` deletes them all. */
export class Scratch {
  readonly #running: Sshd[] = [];

  readonly directory: string;

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async create(): Promise<Scratch> {
    const scratch = new Scratch(await mkdtemp(join(tmpdir(), 'rabbitctl-sshd-')));
    scratch.keygen('id');
    return scratch;
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  /** Creates a key pair and returns the path of the private key. */
  keygen(name: string, ...options: string[]): string {
    const type = options.includes('-t') ? [] : ['-t', 'ed25519'];
    const passphrase = options.includes('-N') ? [] : ['-N', ''];
    execFileSync('ssh-keygen', ['-q', ...type, ...passphrase, '-C', name, ...options, '-f', this.path(name)]);
    return this.path(name);
  }

  async publicKey(name: string): Promise<string> {
    return (await readFile(this.path(`${name}.pub`), 'utf8')).trim();
  }

  /** Starts an sshd on its own loopback port. `lines` precede the default lines of its configuration. */
  async start(name: string, lines: readonly string[] = []): Promise<Sshd> {
    const directory = this.path(name);
    await mkdir(directory);
    const key = existsSync(this.path(`${name}/host`)) ? this.path(`${name}/host`) : this.keygen(`${name}/host`);
    await writeFile(join(directory, 'authorized_keys'), await readFile(this.path('id.pub')));
    const port = await freePort();
    const settings = [
      ...lines,
      `HostKey ${key}`,
      'ListenAddress 127.0.0.1',
      `Port ${port}`,
      'PidFile none',
      `AuthorizedKeysFile ${directory}/authorized_keys`,
      'StrictModes no',
      'UsePAM no',
      'PasswordAuthentication no',
      'KbdInteractiveAuthentication no',
      'PermitRootLogin yes',
      'MaxStartups 100',
      ...withoutPenalties(),
      // Under sshd, Debian's bash reads the account's .bashrc, which may print text or block.
      `SetEnv HOME=${directory}`,
    ];
    await writeFile(join(directory, 'config'), `${settings.join('\n')}\n`);
    if (process.getuid?.() === 0) await mkdir('/run/sshd', { recursive: true });
    const child = spawn(program, ['-D', '-e', '-f', join(directory, 'config')], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const sshd = new Sshd(child, port, directory, key);
    this.#running.push(sshd);
    await sshd.listening();
    await writeFile(
      this.path(`${name}.known`),
      `[127.0.0.1]:${port} ${(await readFile(`${key}.pub`, 'utf8')).trim()}\n`,
    );
    return sshd;
  }

  /**
   * Writes an ssh config file and returns its path. Every host uses the login key and none of the account's own files.
   */
  async config(name: string, lines: readonly string[]): Promise<string> {
    const always = [
      'Host *',
      'IdentityAgent none',
      `IdentityFile ${this.path('id')}`,
      'GlobalKnownHostsFile none',
      `UserKnownHostsFile ${this.path('known')}`,
    ];
    await writeFile(this.path(name), `${[...lines, ...always].join('\n')}\n`);
    return this.path(name);
  }

  async remove(): Promise<void> {
    await Promise.all(this.#running.map((sshd) => sshd.stop()));
    await rm(this.directory, { recursive: true, force: true });
  }
}

/** Since 9.8, sshd blocks an address after a few failed logins. Earlier versions refuse the option. */
function withoutPenalties(): readonly string[] {
  const { stdout } = spawnSync(program, ['-G', '-f', '/dev/null'], { encoding: 'utf8' });
  return /^persourcepenalties /im.test(stdout) ? ['PerSourcePenalties no'] : [];
}

export class Sshd {
  log = '';
  readonly #gone: Promise<unknown>;

  readonly child: ChildProcess;
  readonly port: number;
  readonly directory: string;
  readonly hostKey: string;

  constructor(child: ChildProcess, port: number, directory: string, hostKey: string) {
    this.child = child;
    this.port = port;
    this.directory = directory;
    this.hostKey = hostKey;
    child.stderr?.on('data', (chunk) => {
      this.log += chunk;
    });
    this.#gone = new Promise((resolve) => child.once('exit', resolve));
  }

  async listening(): Promise<void> {
    while (this.child.exitCode === null && this.child.signalCode === null) {
      if (await accepts(this.port)) return;
      await new Promise((resolve) => setTimeout(resolve, 30));
    }
    throw new Error(`sshd does not start: ${this.log}`);
  }

  async stop(): Promise<void> {
    this.child.kill();
    await this.#gone;
  }
}

function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => resolve(true));
    socket.on('error', () => resolve(false));
    socket.on('connect', () => socket.destroy());
  });
}

export async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  if (address === null || typeof address === 'string') throw new Error('no port');
  return address.port;
}

/**
 * Finds the processes whose command line contains this word. Test files run concurrently, so each file passes a unique
 * duration to `sleep` and finds its processes by that number.
 */
export function processesWith(word: string): string[] {
  const all = execFileSync('ps', ['-eo', 'pid=,args='], { encoding: 'utf8' });
  return all.split('\n').filter((line) => line.includes(word));
}

/** Waits up to a minute for the condition. */
export async function eventually(condition: () => boolean): Promise<boolean> {
  for (let attempt = 0; attempt < 1200; attempt += 1) {
    if (condition()) return true;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  return condition();
}
