import type { ApiSettings } from '../api/api-settings.js';
import type { ManagementApi } from '../api/management-api.js';
import type { NodeSettings, SshChoice } from '../config/node-settings.js';
import type { Passwords } from '../config/passwords.js';
import type { Surroundings } from '../config/surroundings.js';
import type { Tokens } from '../config/tokens.js';
import type { Host } from '../ssh/host.js';
import type { SshSettings } from '../ssh/ssh-settings.js';
import { lazyApi } from './lazy-api.js';
import { lazyHost } from './lazy-host.js';

// Both clients load on first use, so an HTTP command never loads SSH and vice versa.

/** A node's machine: this one, one over SSH, or a container in either. Connects on first use. */
export function hostOfNode(settings: NodeSettings, surroundings: Surroundings): Host {
  const { host, exec } = settings.ssh;
  return lazyHost(hostName(settings.ssh), surroundings.signal, async () => {
    if (surroundings.openHost) return surroundings.openHost(settings);
    const machine =
      host.value === undefined
        ? (await import('../ssh/local.js')).localHost(surroundings.debug)
        : (await import('../ssh/ssh-host.js')).openHost(sshSettings(host.value, settings.ssh, surroundings));
    if (exec.value === undefined) return machine;
    return (await import('../ssh/prefixed-host.js')).prefixedHost(machine, exec.value, surroundings.debug);
  });
}

/** Credentials shared by all nodes of an invocation. */
export interface Logins {
  readonly passwords: Passwords;
  readonly tokens: Tokens;
}

/** Returns a factory for APIs with one node's login, at any address. `timeout` limits each request, in seconds. */
export function apiOpener(
  { api }: NodeSettings,
  host: Host,
  surroundings: Surroundings,
  { timeout, passwords, tokens }: Logins & { readonly timeout: number | undefined },
): (url: string) => ManagementApi {
  const { value: source, origin } = api.token;
  return (url) =>
    lazyApi(url, surroundings.signal, async () => {
      const open = surroundings.openApi ?? (await import('../api/client.js')).openApi;
      return open({
        url,
        username: api.username.value,
        password: () => passwords.fetch(api.password, api.username.value),
        credentialsGiven: api.credentialsGiven,
        ...(source && { token: (refused?: string) => tokens.fetch({ value: source, origin }, refused) }),
        ...present({ ca: api.ca.value, cert: api.cert.value, key: api.key.value, serverName: api.serverName.value }),
        ...present({ tlsMinVersion: api.tlsMinVersion.value, proxy: api.proxy.value }),
        // Use the broker's loopback, so its management port need not be exposed.
        ...(api.tunnel.value && { connect: (_: string, port: number) => host.connect('localhost', port) }),
        ...present({ deadline: milliseconds(timeout), debug: surroundings.debug }),
      } satisfies ApiSettings);
    });
}

function sshSettings(host: string, ssh: SshChoice, { askSecret, debug, warn }: Surroundings): SshSettings {
  return {
    host,
    acceptNewHostKeys: ssh.acceptNewHostKeys.value,
    ...present({
      port: ssh.port.value,
      user: ssh.user.value,
      jump: ssh.jump.value,
      identity: ssh.identity.value,
      knownHosts: ssh.knownHosts.value,
      configFile: ssh.configFile.value,
      askSecret,
      debug,
      warn,
    }),
  };
}

function hostName({ host, user, port, exec }: SshChoice): string {
  const place =
    host.value === undefined
      ? 'this machine'
      : `${user.value ? `${user.value}@` : ''}${host.value}${port.value ? `:${port.value}` : ''}`;
  return exec.value === undefined ? place : `${exec.value.join(' ')} on ${place}`;
}

/** Converts a timeout from seconds; 0 means no limit. */
export const milliseconds = (seconds: number | undefined): number | undefined => (seconds ? seconds * 1000 : undefined);

type Present<T> = { [K in keyof T]?: Exclude<T[K], undefined> };

/** Drops undefined fields: optional settings must be either set or absent. */
function present<T extends object>(fields: T): Present<T> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as Present<T>;
}
