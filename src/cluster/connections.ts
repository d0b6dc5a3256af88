import type { ApiSettings } from '../api/api-settings.js';
import type { ManagementApi } from '../api/management-api.js';
import type { NodeSettings, NodeSshSettings } from '../config/node-settings.js';
import type { Passwords } from '../config/passwords.js';
import type { ProcessContext } from '../config/surroundings.js';
import type { Tokens } from '../config/tokens.js';
import type { Host } from '../ssh/host.js';
import type { SshSettings } from '../ssh/ssh-settings.js';
import { lazyApi } from './lazy-api.js';
import { lazyHost } from './lazy-host.js';

// Both clients load on first use, so an HTTP command never loads SSH and vice versa.

/** A node's machine: this one, one over SSH, or a container in either. Connects on first use. */
export function createNodeHost(settings: NodeSettings, options: ProcessContext): Host {
  const { host, exec } = settings.ssh;
  return lazyHost(hostName(settings.ssh), options.signal, async () => {
    if (options.openHost) return options.openHost(settings);
    const machine =
      host.value === undefined
        ? (await import('../ssh/local.js')).localHost(options.debug)
        : (await import('../ssh/ssh-host.js')).openHost(sshSettings(host.value, settings.ssh, options));
    if (exec.value === undefined) return machine;
    return (await import('../ssh/prefixed-host.js')).prefixedHost(machine, exec.value, options.debug);
  });
}

/** Credentials shared by all nodes of an invocation. */
export interface SharedCredentials {
  readonly passwords: Passwords;
  readonly tokens: Tokens;
}

/** Returns a factory for APIs with one node's login, at any address. `timeout` limits each request, in seconds. */
export function createApiFactory(
  { api }: NodeSettings,
  host: Host,
  options: ProcessContext,
  { timeout, passwords, tokens }: SharedCredentials & { readonly timeout: number | undefined },
): (url: string) => ManagementApi {
  const { value: source, origin } = api.token;
  return (url) =>
    lazyApi(url, options.signal, async () => {
      const open = options.openApi ?? (await import('../api/client.js')).openApi;
      return open({
        url,
        username: api.username.value,
        password: () => passwords.fetch(api.password, api.username.value),
        credentialsGiven: api.credentialsGiven,
        ...(source && { token: (refused?: string) => tokens.fetch({ value: source, origin }, refused) }),
        ...omitUndefined({
          ca: api.ca.value,
          cert: api.cert.value,
          key: api.key.value,
          serverName: api.serverName.value,
        }),
        ...omitUndefined({ tlsMinVersion: api.tlsMinVersion.value, proxy: api.proxy.value }),
        // Use the broker's loopback, so its management port need not be exposed.
        ...(api.tunnel.value && { connect: (_: string, port: number) => host.connect('localhost', port) }),
        ...omitUndefined({ deadline: timeoutInMs(timeout), debug: options.debug }),
      } satisfies ApiSettings);
    });
}

function sshSettings(host: string, ssh: NodeSshSettings, { askSecret, debug, warn }: ProcessContext): SshSettings {
  return {
    host,
    acceptNewHostKeys: ssh.acceptNewHostKeys.value,
    ...omitUndefined({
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

function hostName({ host, user, port, exec }: NodeSshSettings): string {
  const machine =
    host.value === undefined
      ? 'this machine'
      : `${user.value ? `${user.value}@` : ''}${host.value}${port.value ? `:${port.value}` : ''}`;
  return exec.value === undefined ? machine : `${exec.value.join(' ')} on ${machine}`;
}

/** Converts a timeout from seconds; 0 means no limit. */
export const timeoutInMs = (seconds: number | undefined): number | undefined => (seconds ? seconds * 1000 : undefined);

type WithoutUndefined<T> = { [K in keyof T]?: Exclude<T[K], undefined> };

/** Drops undefined fields: optional settings must be either set or absent. */
function omitUndefined<T extends object>(fields: T): WithoutUndefined<T> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as WithoutUndefined<T>;
}
