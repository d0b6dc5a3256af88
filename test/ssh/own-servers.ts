import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ssh2 from 'ssh2';
import type { Host, SshSettings } from '../../src/ssh/host.ts';
import { openHost } from '../../src/ssh/ssh-host.ts';
import { begin } from './begin.ts';

/** The behaviour of a test server. By default it accepts a key and runs nothing. */
export interface Behaviour {
  readonly login?: (context: ssh2.AuthContext, connection: ssh2.Connection) => void;
  readonly exec?: (channel: ssh2.ServerChannel, connection: ssh2.Connection) => void;
  readonly session?: (accept: () => ssh2.Session, reject: () => void) => void;
}

/** In-process SSH servers and their hosts, for behaviour that a real sshd cannot produce on demand. */
export class OwnServers {
  readonly #servers: ssh2.Server[] = [];
  readonly #hosts: Host[] = [];

  readonly directory: string;
  readonly hostKey: string;

  private constructor(directory: string, hostKey: string) {
    this.directory = directory;
    this.hostKey = hostKey;
  }

  static async create(): Promise<OwnServers> {
    const directory = await mkdtemp(join(tmpdir(), 'rabbitctl-servers-'));
    const host = join(directory, 'host');
    execFileSync('ssh-keygen', ['-q', '-t', 'rsa', '-b', '2048', '-m', 'PEM', '-N', '', '-f', host]);
    const servers = new OwnServers(directory, await readFile(host, 'utf8'));
    servers.keygen('key');
    await servers.config('config');
    return servers;
  }

  /**
   * Writes an ssh config file and returns its path. Every host uses the key `key` and none of the account's own files.
   */
  async config(name: string, ...lines: string[]): Promise<string> {
    const path = join(this.directory, name);
    const always = ['IdentityAgent none', `IdentityFile ${this.directory}/key`, 'GlobalKnownHostsFile none'];
    await writeFile(path, `${['Host *', ...lines, ...always].join('\n')}\n`);
    return path;
  }

  /** Creates a key pair and returns the path of the private key. */
  keygen(name: string, passphrase = ''): string {
    const path = join(this.directory, name);
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', passphrase, '-C', name, '-f', path]);
    return path;
  }

  /** Starts a server with this behaviour and returns a host for it. */
  async start(behaviour: Behaviour, settings: Partial<SshSettings> = {}): Promise<Host> {
    const server = new ssh2.Server({ hostKeys: [this.hostKey] }, (connection) => {
      connection.on('error', () => {});
      connection.on('authentication', (context) => (behaviour.login ?? withKey)(context, connection));
      connection.on('session', (accept, reject) => {
        if (behaviour.session !== undefined) return behaviour.session(accept, reject);
        accept().on('exec', (acceptExec, _reject, { command }) =>
          behaviour.exec?.(begin(acceptExec(), command), connection),
        );
      });
    });
    this.#servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as { port: number };
    const host = openHost({
      host: '127.0.0.1',
      port,
      user: 'joe',
      configFile: join(this.directory, 'config'),
      knownHosts: [join(this.directory, `known-${port}`)],
      acceptNewHostKeys: true,
      ...settings,
    });
    this.#hosts.push(host);
    return host;
  }

  async remove(): Promise<void> {
    await Promise.all(this.#hosts.map((host) => host.close()));
    for (const server of this.#servers) server.close();
    await rm(this.directory, { recursive: true, force: true });
  }
}

/** A ProxyCommand that connects to the port and host in its arguments, and exits with the connection. */
export const relay = `${process.execPath} -e "const s=require('net').connect(process.argv[1],process.argv[2],()=>process.stdin.pipe(s).pipe(process.stdout)).on('end',()=>process.exit())"`;

/** Answers any command with the output `done` and exit code 0. */
export function done(channel: ssh2.ServerChannel): void {
  channel.exit(0);
  channel.end('done');
}

/** Closes the socket after pending writes, without an SSH disconnect message. */
export function cut(connection: ssh2.Connection): void {
  const { _sock } = connection as unknown as { readonly _sock: { end(): void } };
  _sock.end();
}

function withKey(context: ssh2.AuthContext): void {
  if (context.method === 'publickey') context.accept();
  else context.reject(['publickey']);
}
