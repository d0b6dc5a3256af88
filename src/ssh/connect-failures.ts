import { CliError, ConfigError, type ErrorFacts, Interrupted, NotPermitted, Unavailable } from '../errors.ts';
import { localFailure } from '../system/local-failure.ts';
import { commandHere } from '../text/advice.ts';
import type { ResolvedHost } from './ssh-config.ts';

/** The server and ssh2 share no algorithm. The system's ssh supports more and may succeed. */
export class NoCommonAlgorithm extends Unavailable {}

/**
 * The server's limit of attempts was reached, counting an extra request: after a signature, ssh2 does not report the
 * remaining methods, so login.ts asks for them. The system's ssh needs no such request and may succeed.
 */
export class OneTryTooMany extends NotPermitted {
  constructor(host: ResolvedHost, cause: Error) {
    super(...tooManyKeys(host, cause));
  }
}

/** Whether sshd ended the login because of MaxAuthTries. */
export function isTooManyTries(error: Error): boolean {
  return /too many auth/i.test(error.message);
}

/** Nothing answers at the address, not even with a refusal. */
export class SilentMachine extends Unavailable {
  override readonly name = 'Unavailable';
}

/** Turns a connection error of Node or ssh2 into a user-facing error. Only its message is shown. */
export function explainConnectError(error: unknown, host: ResolvedHost): CliError {
  if (error instanceof CliError) return error; // already explained
  const local = localFailure(error);
  if (local !== undefined) return local;
  const { code, message, level } = error as { code?: unknown; message: string; level?: string };
  const address = `${host.hostname}:${host.port}`;
  const fail = (text: string, hint: string, Kind = Unavailable) =>
    new Kind(`${host.alias}: ${text}`, { hint, cause: error });
  switch (code) {
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return fail(
        `cannot resolve "${host.hostname}"`,
        'Check the name, or set the address with --ssh or HostName in ~/.ssh/config.',
        SilentMachine,
      );
    case 'ECONNREFUSED':
      return fail(
        `${address} refuses connections`,
        'Check that sshd is listening on this port (--ssh HOST:PORT, or Port in ~/.ssh/config).',
      );
    case 'EHOSTUNREACH':
    case 'ENETUNREACH':
      return fail(
        `no route to ${address}`,
        'Is the VPN up? Does it need a jump host (ssh.jump, or ProxyJump in ~/.ssh/config)?',
        SilentMachine,
      );
    case 'ETIMEDOUT':
      return connectTimedOut(host);
    case 'ECONNRESET':
    case 'EPIPE':
      return closedEarly(host, error);
  }
  if (level === 'client-timeout') return fail(`${address} stopped answering`, 'The connection was lost during login.');
  if (/Connection lost before handshake/.test(message)) return closedEarly(host, error);
  if (/identification string|greeting lines|header|Protocol version/i.test(message)) {
    return fail(`the service at ${address} is not an SSH server`, 'Check the port (--ssh HOST:PORT).');
  }
  if (/no matching .*(algorithm|format|MAC|cipher|compression|host key)/i.test(message)) {
    return new NoCommonAlgorithm(`${host.alias}: no common algorithm with ${address}: ${message}`, {
      hint: "The system's ssh may support one; see the host's sshd_config (KexAlgorithms, Ciphers, HostKeyAlgorithms).",
      cause: error,
    });
  }
  if (typeof code === 'number') {
    return isTooManyTries(error as Error)
      ? new NotPermitted(...tooManyKeys(host, error as Error))
      : fail(`${address} closed the connection: ${message}`, 'See the sshd log on the host for details.');
  }
  return fail(`no SSH connection to ${address}: ${message}`, `Try: ${commandHere(['ssh', '-v', host.alias])}`);
}

/** Error for no response within the connect deadline. */
export function connectTimedOut(host: ResolvedHost, isConnected = false): CliError {
  return new (isConnected ? Unavailable : SilentMachine)(
    `${host.alias}: ${host.hostname}:${host.port} did not answer within ${host.connectDeadline / 1000} seconds`,
    {
      hint: 'Check that the machine is up and no firewall blocks SSH. A jump host may be needed (ssh.jump, ProxyJump).',
    },
  );
}

/** Error for a Host that was closed during the login. */
export function loginAborted(host: ResolvedHost): CliError {
  return new Interrupted(`the login to ${host.alias} was aborted`);
}

/** Error for a server that accepted the connection but closed it before the login finished. */
export function closedEarly(host: ResolvedHost, cause?: unknown): CliError {
  return new Unavailable(
    `${host.alias}: ${host.hostname}:${host.port} closed the connection before the login completed`,
    {
      hint: 'sshd may be overloaded (MaxStartups), still starting, or blocking your address (PerSourcePenalties, fail2ban, hosts.deny).',
      cause,
    },
  );
}

/** Error for a connection closed after the key exchange, so the server is not refusing all clients. */
export function closedAtLogin(host: ResolvedHost): CliError {
  return new Unavailable(
    `${host.alias}: ${host.hostname}:${host.port} closed the connection before the login completed`,
    {
      hint: 'See the sshd log on the host. sshd disconnects after LoginGraceTime (usually two minutes): was a prompt or approval left unanswered?',
    },
  );
}

/** Error for a server that neither accepted nor refused the login within `time` ms after the key exchange. */
export function loginTimedOut(host: ResolvedHost, time: number): CliError {
  return new Unavailable(
    `${host.alias}: ${host.hostname}:${host.port} answers, but did not finish the login within ${time / 1000} seconds`,
    {
      hint: 'sshd may be waiting for a directory service, DNS or a disk, or the login may still need approval.',
    },
  );
}

/** The attempts of a login. */
export interface LoginAttempts {
  /** `publickey key@host from the agent (SHA256:…)` */
  readonly tried: readonly string[];
  /** Whether ssh_config lets keys be tried at all. */
  readonly usesKeys: boolean;
  /** Methods that the server still accepts. */
  readonly accepted: readonly string[];
  /** Encrypted key files whose passphrase could not be prompted for. */
  readonly locked: readonly string[];
  /** Skipped key files, with the reason. */
  readonly skipped: readonly string[];
}

/** All keys were refused, or there was none. */
export function loginRefused(
  host: ResolvedHost,
  { tried, usesKeys, accepted, locked, skipped }: LoginAttempts,
): CliError {
  if (locked.length > 0) {
    return new ConfigError(
      `${host.alias}: the key ${locked.join(', ')} is encrypted, and there is no terminal to ask for its passphrase`,
      {
        hint: `Add it to the agent first: ${commandHere(['ssh-add', ...locked.slice(0, 1)])}`,
      },
    );
  }
  const hint = [
    tried.length > 0
      ? `Tried: ${tried.join('; ')}`
      : usesKeys
        ? 'No key was found in the agent (SSH_AUTH_SOCK) or in a key file.'
        : 'No key was tried: ~/.ssh/config disables key authentication (PubkeyAuthentication, PreferredAuthentications).',
    ...(skipped.length > 0 ? [`Skipped: ${skipped.join('; ')}`] : []),
    ...(accepted.length > 0 ? [`The server accepts: ${accepted.join(', ')}`] : []),
    `Specify a key (ssh.identity, or IdentityFile in ~/.ssh/config) or another user (ssh.user). Try: ${commandHere(['ssh', host.alias])}`,
  ];
  return new NotPermitted(`${host.alias}: ${host.hostname} refused the login as ${host.user}`, {
    hint: hint.join('\n'),
  });
}

function tooManyKeys({ alias }: ResolvedHost, cause: Error): [string, ErrorFacts] {
  return [`${alias}: too many keys were tried (${cause.message})`, { hint: specifyKeyHint, cause }];
}

/** Hint for a server that was offered too many keys. */
export const specifyKeyHint =
  'Specify which key to use: ssh.identity, or IdentityFile with IdentitiesOnly yes in ~/.ssh/config.';

/** The server refused to open a channel. */
export class ChannelRefused extends Error {
  /** RFC 4254: 1 forbidden, 2 connect failed, 3 unknown type, 4 no resources. */
  readonly reason: number;

  constructor(message: string, reason: number) {
    super(message);
    this.reason = reason;
  }
}

/** The error for a host that opens no session at all. */
export function sessionRefused(name: string, cause: ChannelRefused): NotPermitted {
  return new NotPermitted(`${name} accepts the login but refuses to run commands: ${cause.message}`, {
    hint: 'Check MaxSessions and ForceCommand in sshd_config on the host, and the key options in authorized_keys.',
    cause,
  });
}

/** Returns the error for a tunnel that the host did not open. */
export function tunnelRefused(name: string, target: string, cause: ChannelRefused): NotPermitted | Unavailable {
  if (cause.reason === 1) {
    return new NotPermitted(`${name} does not allow tunnels: ${cause.message}`, {
      hint: 'Check AllowTcpForwarding and PermitOpen in sshd_config on the host.',
      cause,
    });
  }
  return new Unavailable(`${name} cannot reach ${target}: ${cause.message}`, {
    hint: 'Check that the service is running and listening on that address.',
    cause,
  });
}
