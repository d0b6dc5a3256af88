import { execFile } from 'node:child_process';
import { access, readFile } from 'node:fs/promises';
import type { Duplex } from 'node:stream';
import { promisify } from 'node:util';
import { requireWebAssemblyMemory } from '../system/local-failure.ts';
import { isWindows, programFile } from '../system/platform.ts';
import { decodeAsciiFormat } from '../text/text-lines.ts';
import { listAgentKeys } from './agent-keys.ts';
import { loginAborted, NoCommonAlgorithm, OneTryTooMany } from './connect-failures.ts';
import type { ExecOptions, Host, Output, SshSettings } from './host.ts';
import { hostKeyCheck } from './host-key.ts';
import { type KeyFile, readKeyFiles } from './identities.ts';
import { CommandLimits, untilAborted } from './limits.ts';
import { commandName } from './redact.ts';
import { jumpHostOf } from './route.ts';
import { inLoginSlot } from './semaphore.ts';
import { hasOpenMaster } from './shared-master.ts';
import { type ResolvedHost, resolveHost } from './ssh-config.ts';
import { noSystemSsh } from './windows.ts';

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

  async run(argv: readonly string[], options: ExecOptions = {}): Promise<Output> {
    const { signal, deadline, ...rest } = options;
    using limits = new CommandLimits(options, `${commandName(argv)} on ${this.name}`);
    // One deadline from the call on, whichever client is used.
    const limited = signal === undefined && deadline === undefined ? rest : { ...rest, signal: limits.signal };
    return await this.#withClient((host) => host.run(argv, limited), limits);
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
    requireWebAssemblyMemory();
    const [{ RemoteHost }, { connectHost }] = await Promise.all([import('./remote-host.ts'), import('./jump.ts')]);
    const logIn = (lifetime: AbortSignal) => connectHost(this.#settings, resolved, lifetime);
    const aborted = () => loginAborted(resolved);
    const open = (lifetime: AbortSignal) => inLoginSlot(lifetime, aborted, () => logIn(lifetime));
    return new RemoteHost(this.name, open, this.#debug, this.#settings.warn);
  }

  async #openSsh(reason: string): Promise<Host> {
    if (isWindows) throw noSystemSsh(this.name, reason);
    this.#debug(`${this.name}: using the system's ssh: ${reason}`);
    const { OpenSshHost } = await import('./openssh.ts');
    return new OpenSshHost(this.name, this.#settings, await this.#resolve());
  }

  async #hasOpenSsh(): Promise<boolean> {
    return !isWindows && (await this.#resolve()).options.size > 0;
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
  // After a second factor, it is a script's only way in.
  if (!isWindows && host.options.size > 0 && (await hasOpenMaster(settings, signal)))
    return 'a ControlMaster connection is open';
  const reason = await (isWindows
    ? needsOpenSshOnWindows(host, settings, signal)
    : needsOpenSsh(host, settings.debug, signal));
  if (reason !== undefined) return reason;
  const jump = await jumpHostOf(settings, host, signal, hops);
  return jump && routeNeedsOpenSsh(jump.settings, jump.host, signal, hops + 1);
}

/**
 * Returns why this host needs the system's ssh. ssh2 does not support certificates, security keys, smart cards, PKCS#8,
 * Kerberos, revocation lists or other host key sources. Returns undefined if ssh2 suffices or there is no ssh binary.
 * Throws ConfigError for unreadable known_hosts. `signal` aborts the agent request.
 */
export async function needsOpenSsh(
  host: ResolvedHost,
  debug: (line: string) => void = () => {},
  signal?: AbortSignal,
): Promise<string | undefined> {
  if (host.options.size === 0) return undefined; // no ssh binary
  const option = (name: string) => host.options.get(name)?.[0] ?? 'none';
  if (host.certificateFiles.length > 0) return 'CertificateFile is set';
  if (option('pkcs11provider') !== 'none') return 'PKCS11Provider is set';
  const setting = settingForOpenSsh(host);
  if (setting !== undefined) return setting;
  if (option('gssapiauthentication') === 'yes' && (await hasKerberosTicket())) return 'there is a Kerberos ticket';
  return (await findUnsupportedKey(host, debug, signal)) ?? (await findAuthority(host));
}

/** Like `needsOpenSsh`, but an unsupported key only gets a warning, because another key may log in. */
export async function needsOpenSshOnWindows(
  host: ResolvedHost,
  { debug = () => {}, warn }: Pick<SshSettings, 'debug' | 'warn'>,
  signal?: AbortSignal,
): Promise<string | undefined> {
  const reason = settingForOpenSsh(host) ?? (await findAuthority(host));
  const login = reason === undefined ? await needsOpenSsh(host, debug, signal) : undefined;
  if (login !== undefined)
    warn?.(
      `${host.alias}: ${login}, but rabbitctl cannot use that login method on Windows. It tries to log in with ordinary SSH keys instead`,
    );
  return reason;
}

/** The settings for the route and the host's key that ssh2 cannot follow. */
function settingForOpenSsh({ options }: ResolvedHost): string | undefined {
  const option = (name: string) => options.get(name)?.[0] ?? 'none';
  if (option('revokedhostkeys') !== 'none') return 'RevokedHostKeys is set'; // uses OpenSSH's KRL format
  if (option('knownhostscommand') !== 'none') return 'KnownHostsCommand is set';
  if (['true', 'yes'].includes(option('verifyhostkeydns'))) return 'VerifyHostKeyDNS is set';
  return option('proxyusefdpass') === 'yes' ? 'ProxyUseFdpass is set' : undefined;
}

const findAuthority = async (host: ResolvedHost): Promise<string | undefined> =>
  (await hostKeyCheck(host, () => {})).trustsAuthority ? 'known_hosts has a @cert-authority for it' : undefined;

async function findUnsupportedKey(
  host: ResolvedHost,
  debug: (line: string) => void,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  const files = await readKeyFiles(host.identityFiles, () => {});
  for (const { path, blob, content } of files) {
    if (await exists(`${path}-cert.pub`)) return `there is a certificate for ${path}`;
    const publicLine = await readFile(`${path}.pub`).then(decodeAsciiFormat, () => content);
    const type =
      describeUnsupportedType(publicLine.split(' ')[0] ?? '') ??
      describeUnsupportedType(blob?.toString('latin1', 4, 60) ?? '');
    if (type) return `${path} is ${type}`;
  }
  const keysInAgent = await listAgentKeys(host.identityAgent, {
    connectDeadline: host.connectDeadline,
    skip: (name, reason) => debug(`${host.alias}: ${name}: ${reason}`),
    ...(signal && { signal }),
  });
  const usable = host.identitiesOnly
    ? keysInAgent.filter((key) => files.some((file) => file.blob?.equals(key.blob)))
    : keysInAgent;
  const type = usable.map((key) => describeUnsupportedType(key.type)).find((found) => found !== undefined);
  if (type) return `the agent holds ${type}`;
  const pkcs8File = files.find((file) => isPkcs8(file) && !keysInAgent.some((key) => file.blob?.equals(key.blob)));
  return pkcs8File && `${pkcs8File.path} is in PKCS#8 format`;
}

/** A private key as openssl writes it: ssh2 has no reader for it. */
function isPkcs8({ content }: KeyFile): boolean {
  return /^-----BEGIN (ENCRYPTED )?PRIVATE KEY-----/m.test(content);
}

function describeUnsupportedType(type: string): string | undefined {
  if (/^[\w-]+-cert-v0\d@openssh\.com/.test(type)) return 'a certificate';
  return /^sk-(ssh|ecdsa)-/.test(type) ? 'a security key' : undefined;
}

/** Uses klist, which checks every cache type (KCM:, API:, KEYRING:) and ignores expired tickets. */
async function hasKerberosTicket(): Promise<boolean> {
  const failure = await promisify(execFile)(programFile('klist'), ['-s'], { timeout: 2000 }).then(
    () => undefined,
    (error: { code?: unknown }) => error,
  );
  if (failure === undefined) return true;
  return typeof failure.code === 'number' ? false : hasTicketCache();
}

/** Used without klist: looks for a ticket cache at KRB5CCNAME or the default path. */
async function hasTicketCache(): Promise<boolean> {
  const name = process.env.KRB5CCNAME || `FILE:/tmp/krb5cc_${process.getuid?.() ?? 0}`;
  return name.startsWith('FILE:') || name.startsWith('/') ? exists(name.replace(/^FILE:/, '')) : true;
}

function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}
