import { type CliError, NotPermitted, Unavailable, WrongHostKey } from '../errors.ts';
import { commandHere } from '../text/advice.ts';
import { quoteWords } from '../text/quote.ts';
import { specifyKeyHint } from './connect-failures.ts';
import type { SshSettings } from './host.ts';
import { jumpHostOf } from './route.ts';
import { mayHaveRunHint } from './session.ts';
import { type ResolvedHost, sshArguments } from './ssh-config.ts';

/**
 * Translates a host's settings into `ssh` arguments. `signal` aborts the resolution of jump hosts.
 * @throws ConfigError and Interrupted, like `jumpHostOf`
 */
export async function sshOptions(
  settings: SshSettings,
  host: ResolvedHost,
  signal: AbortSignal,
  hops = 0,
): Promise<string[]> {
  return [
    ...sshArguments(settings),
    ...loginOptions(settings, host),
    ...(await proxyOptions(settings, host, signal, hops)),
    '-o',
    `BatchMode=${settings.askSecret ? 'no' : 'yes'}`,
    '-o',
    `StrictHostKeyChecking=${host.acceptNew ? 'accept-new' : 'yes'}`,
    '-o',
    `ServerAliveInterval=${Math.ceil(host.aliveInterval / 1000)}`,
    ...nonInteractiveOptions(host).flatMap((option) => ['-o', option]),
  ];
}

const loginOptions = (settings: SshSettings, host: ResolvedHost): string[] => [
  ...(settings.identity ?? []).flatMap((path) => ['-i', path]),
  ...(settings.knownHosts === undefined
    ? []
    : ['-o', `UserKnownHostsFile=${settings.knownHosts.map((path) => `"${path}"`).join(' ')}`]),
  '-o',
  `ConnectTimeout=${Math.ceil(host.connectDeadline / 1000)}`,
];

/**
 * The `ssh` arguments for the user's own master. They leave the route alone, because it is part of the socket's name
 * (%C). If the master ends, ssh connects by itself, and must neither ask nor accept an unknown key.
 */
export const sharedMasterOptions = (settings: SshSettings, host: ResolvedHost): string[] => [
  ...sshArguments(settings),
  ...loginOptions(settings, host),
  ...['ControlMaster=no', 'BatchMode=yes', 'StrictHostKeyChecking=yes', ...nonInteractiveOptions(host)].flatMap(
    (option) => ['-o', option],
  ),
];

/**
 * Uses a ProxyCommand, because a ProxyJump would not inherit rabbitctl's settings. `ProxyCommand=none` also disables
 * ProxyJump.
 */
async function proxyOptions(
  settings: SshSettings,
  host: ResolvedHost,
  signal: AbortSignal,
  hops: number,
): Promise<string[]> {
  const jump = await jumpHostOf(settings, host, signal, hops);
  if (jump === undefined) return host.proxyCommand === undefined ? ['-o', 'ProxyCommand=none'] : [];
  const options = await sshOptions(jump.settings, jump.host, signal, hops + 1);
  // Escape %, which ssh expands in a ProxyCommand.
  const literal = ['ssh', ...options].map((word) => word.replaceAll('%', '%%'));
  return ['-o', `ProxyCommand=${quoteWords([...literal, '-W', '[%h]:%p', '--', jump.settings.host])}`];
}

/**
 * Disables ssh_config options meant for interactive sessions. An older ssh exits on unknown options, so `ssh -G`
 * decides which to pass.
 */
function nonInteractiveOptions({ options }: ResolvedHost): string[] {
  return [
    'ClearAllForwardings=yes',
    'PermitLocalCommand=no',
    ...(options.has('remotecommand') || options.has('stdinnull') ? ['RemoteCommand=none'] : []), // 7.6, shown only when set
    ...(options.has('stdinnull') ? ['StdinNull=no'] : []), // 8.7
  ];
}

/** Exit code of the system's ssh when ssh itself fails, not the command. */
export const sshFailureCode = 255;

/** Turns the stderr of a failed ssh login into an error. `canPrompt` is true if ssh could prompt for a passphrase. */
export function explainOpenSsh(host: string, stderr: string, canPrompt: boolean): CliError {
  const message = stderr.trim();
  const facts = { hint: `${message}\nTry: ${commandHere(['ssh', '-v', host])}` };
  if (/IDENTIFICATION HAS CHANGED|Host key for .* has changed/i.test(message))
    return new WrongHostKey(`THE HOST KEY OF ${host} HAS CHANGED: nothing was sent`, facts);
  if (/REVOKED|revoked by file/.test(message))
    return new WrongHostKey(`the host key of ${host} is revoked: nothing was sent`, facts);
  if (/Host key verification failed|host key is known for/i.test(message)) {
    return new NotPermitted(`the host key of ${host} is not known`, {
      hint: `${message}\nAccept it with --accept-new-host-keys, or once with: ${commandHere(['ssh', host])}`,
    });
  }
  const refused = /Permission denied(?: \(([^)]*)\))?/.exec(message);
  if (refused)
    return new NotPermitted(`${host} refused the login`, {
      hint: `${message}\nThe server accepts: ${refused[1] ?? '(not reported)'}${canPrompt ? '' : noTerminalHint}`,
    });
  if (/Too many authentication failures/i.test(message))
    return new NotPermitted(`${host}: too many keys were tried`, { hint: `${message}\n${specifyKeyHint}` });
  if (/Could not resolve hostname/i.test(message)) return new Unavailable(`cannot resolve ${host}`, facts);
  if (/Connection refused/i.test(message)) return new Unavailable(`${host} refuses connections`, facts);
  if (/timed out/i.test(message)) return new Unavailable(`${host} does not answer`, facts);
  return new Unavailable(`no SSH connection to ${host}`, facts);
}

/** Returns the error for a connection lost during a command. */
export function connectionLost(host: string, stderr: string): Unavailable {
  return new Unavailable(`the connection to ${host} was lost`, {
    reached: true,
    hint: `${stderr.trim()}\n${mayHaveRunHint}`.trim(),
  });
}

const noTerminalHint = '\nThere is no terminal to ask for a passphrase: add encrypted keys to the agent (ssh-add).';
