import type { Duplex } from 'node:stream';
import { loginAborted, NoCommonAlgorithm, OneTryTooMany } from './connect-failures.js';
import type { Host, Output, RunOptions } from './host.js';
import { jumpHostOf } from './jump-settings.js';
import { CommandLimits } from './limits.js';
import { inLoginSlot } from './login-slots.js';
import { needsOpenSsh } from './needs-openssh.js';
import { untilAborted } from './patience.js';
import { commandName } from './redact.js';
import { type ResolvedHost, resolveHost } from './ssh-config.js';
import type { SshSettings } from './ssh-settings.js';

/** A machine over SSH. Nothing is read, loaded or connected before its first use. */
export function openHost(settings: SshSettings): Host {
  return new SshHost(settings);
}

class SshHost implements Host {
  readonly name: string;
  readonly #settings: SshSettings;
  #resolved: Promise<ResolvedHost> | undefined;
  #host: Promise<Host> | undefined;
  /** Aborted by `close`: cancels the choice of SSH client and its queries. */
  readonly #lifetime = new AbortController();

  constructor(settings: SshSettings) {
    this.#settings = settings;
    const { user, host, port } = settings;
    this.name = `${user === undefined ? '' : `${user}@`}${host}${port === undefined ? '' : `:${port}`}`;
  }

  async run(argv: readonly string[], options: RunOptions = {}): Promise<Output> {
    const { signal, deadline, ...rest } = options;
    const limits = new CommandLimits(options, `${commandName(argv)} on ${this.name}`);
    // One deadline from the call on, whichever client is used.
    const limited = signal === undefined && deadline === undefined ? rest : { ...rest, signal: limits.signal };
    try {
      return await this.#withClient((host) => host.run(argv, limited), limits);
    } finally {
      limits.dispose();
    }
  }

  async connect(host: string, port: number): Promise<Duplex> {
    return this.#withClient((client) => client.connect(host, port), new CommandLimits({}, this.name));
  }

  async close(): Promise<void> {
    this.#lifetime.abort();
    const choosing = this.#host;
    this.#host = undefined;
    const host = await choosing?.catch(() => undefined);
    await host?.close();
  }

  async #withClient<T>(work: (host: Host) => Promise<T>, limits: CommandLimits): Promise<T> {
    const host = this.#client();
    try {
      return await work(await limits.race(host));
    } catch (error) {
      // ssh2 supports fewer algorithms than the system's ssh and uses more login attempts. No command was sent, so a
      // retry is safe.
      const canFallBack = error instanceof NoCommonAlgorithm || error instanceof OneTryTooMany;
      if (!canFallBack || !(await this.#hasOpenSsh())) throw error;
      if (this.#host === host) this.#host = this.#openSsh(error.message);
      return work(await limits.race(this.#client()));
    }
  }

  #client(): Promise<Host> {
    if (this.#host) return this.#host;
    const choosing = this.#choose();
    this.#host = choosing;
    choosing.catch(() => {
      if (this.#host === choosing) this.#host = undefined;
    });
    return choosing;
  }

  async #choose(): Promise<Host> {
    const { signal } = this.#lifetime;
    const resolved = await this.#resolve();
    const checking = routeNeedsOpenSsh(this.#settings, resolved, signal);
    const reason = await untilAborted(checking, signal, () => loginAborted(resolved));
    if (reason !== undefined) return this.#openSsh(reason);
    const [{ RemoteHost }, { connectHost }] = await Promise.all([import('./remote-host.js'), import('./jump.js')]);
    const logIn = (lifetime: AbortSignal) => connectHost(this.#settings, resolved, lifetime);
    const aborted = () => loginAborted(resolved);
    const open = (lifetime: AbortSignal) => inLoginSlot(lifetime, aborted, () => logIn(lifetime));
    return new RemoteHost(this.name, open, this.#debug, this.#settings.warn);
  }

  async #openSsh(reason: string): Promise<Host> {
    this.#debug(`${this.name}: using the system's ssh: ${reason}`);
    const { OpenSshHost } = await import('./openssh.js');
    return new OpenSshHost(this.name, this.#settings, await this.#resolve());
  }

  async #hasOpenSsh(): Promise<boolean> {
    return (await this.#resolve()).options.size > 0;
  }

  #resolve(): Promise<ResolvedHost> {
    if (this.#resolved) return this.#resolved;
    const resolving = resolveHost(this.#settings, this.#lifetime.signal);
    this.#resolved = resolving;
    resolving.catch(() => {
      if (this.#resolved === resolving) this.#resolved = undefined;
    });
    return resolving;
  }

  readonly #debug = (line: string): void => this.#settings.debug?.(line);
}

/** If any jump host needs the system's ssh, the whole route does. */
async function routeNeedsOpenSsh(
  settings: SshSettings,
  host: ResolvedHost,
  signal: AbortSignal,
  hops = 0,
): Promise<string | undefined> {
  const reason = await needsOpenSsh(host, settings.debug, signal);
  if (reason !== undefined) return reason;
  const jump = await jumpHostOf(settings, host, signal, hops);
  return jump && routeNeedsOpenSsh(jump.settings, jump.host, signal, hops + 1);
}
