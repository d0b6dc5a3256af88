import { jumpHostOf } from './jump-settings.js';
import { quoteWords } from './quote.js';
import { type ResolvedHost, sshArguments } from './ssh-config.js';
import type { SshSettings } from './ssh-settings.js';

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
    ...(settings.identity ?? []).flatMap((path) => ['-i', path]),
    ...(settings.knownHosts === undefined
      ? []
      : ['-o', `UserKnownHostsFile=${settings.knownHosts.map((path) => `"${path}"`).join(' ')}`]),
    ...(await proxyOptions(settings, host, signal, hops)),
    '-o',
    `BatchMode=${settings.askSecret ? 'no' : 'yes'}`,
    '-o',
    `StrictHostKeyChecking=${host.acceptNew ? 'accept-new' : 'yes'}`,
    '-o',
    `ConnectTimeout=${Math.ceil(host.connectDeadline / 1000)}`,
    '-o',
    `ServerAliveInterval=${Math.ceil(host.aliveInterval / 1000)}`,
    ...nonInteractiveOptions(host).flatMap((option) => ['-o', option]),
  ];
}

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
