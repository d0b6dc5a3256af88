import type { ApiSettings } from '../api/api-settings.ts';
import type { ManagementApi, Method, Path, RequestOptions } from '../api/management-api.ts';
import type { NodeSettings, NodeSshSettings } from '../config/node-settings.ts';
import type { Passwords, Tokens } from '../config/secrets.ts';
import type { ProcessContext } from '../config/settings.ts';
import { ConfigError, Interrupted } from '../errors.ts';
import { containerOf } from '../machines/containers/engines.ts';
import { containerText } from '../ssh/container.ts';
import type { Host, SshSettings } from '../ssh/host.ts';
import { isWindows } from '../system/platform.ts';
import { noteContainer } from '../text/advice.ts';
import { tellingForbiddenFromMissing } from './forbidden-or-missing.ts';
import { aroundRequests } from './retry.ts';

// Both clients load on first use, so an HTTP command never loads SSH and vice versa.

/** A node's machine: this one, one over SSH, or a container in either. Connects on first use. */
export function createNodeHost(settings: NodeSettings, options: ProcessContext): Host {
  const { host, exec, exactOutput } = settings.ssh;
  const needsExactOutput = exactOutput.value === true;
  // After Ctrl-C, one more command must reach the machine, to end the program in the container.
  const unchecked = lazyHost(machineName(settings.ssh), undefined, async () => {
    if (options.openHost) return options.openHost(settings);
    if (host.value === undefined) {
      const { localHost, localWindowsBroker } = await import('../ssh/local.ts');
      return isWindows && exec.value === undefined ? localWindowsBroker() : localHost(options.debug);
    }
    return (await import('../ssh/ssh-host.ts')).openHost(sshSettings(host.value, settings.ssh, options));
  });
  const unsignalled: Host = {
    ...unchecked,
    async run(argv, limits) {
      await options.beforeProgram?.(settings);
      return unchecked.run(argv, limits);
    },
  };
  const machine = lazyHost(unsignalled.name, options.signal, async () => unsignalled);
  const prefix = exec.value;
  const container = prefix && containerOf(prefix, machine);
  const { portForward } = settings.api;
  if (portForward && !container?.engine.forwardsPorts) {
    throw new ConfigError(`port_forward (${portForward.origin}) needs an exec prefix with kubectl or oc`, {
      hint: 'Add one, or remove port_forward: ssh = { exec = ["kubectl", "-n", "NAMESPACE", "exec", "-i", "{short_host}", "--"] }',
    });
  }
  if (settings.name.value !== undefined) noteContainer(settings.name.value, container);
  if (prefix === undefined) return { ...machine, needsExactOutput };
  const name = container ? containerText(container) : prefix.join(' ');
  const isEvident = container !== undefined && host.value === undefined;
  const inside = lazyHost(isEvident ? name : `${name} on ${machine.name}`, options.signal, async () =>
    options.openHost
      ? machine
      : (await import('../machines/containers/prefixed-host.ts')).prefixedHost(unsignalled, prefix, options.debug),
  );
  const ports =
    portForward &&
    container &&
    lazyResource(
      `the port-forward to ${name}`,
      async () => new (await import('../machines/containers/port-forward.ts')).PodPorts(container),
    );
  return {
    ...inside,
    needsExactOutput,
    container,
    ...(ports && { connect: async (_: string, port: number) => (await ports.get()).connect(port) }),
    async close() {
      await ports?.close();
      await inside.close();
      await machine.close();
    },
  };
}

/** Credentials shared by all nodes of an invocation. */
export interface SharedCredentials {
  readonly passwords: Passwords;
  readonly tokens: Tokens;
}

type ApiAccess = SharedCredentials & { readonly timeout: number | undefined };

/** Returns a factory for APIs with one node's login, at any address. `timeout` limits each request, in seconds. */
export function createApiFactory(
  settings: NodeSettings,
  host: Host,
  options: ProcessContext,
  access: ApiAccess,
): (url: string) => ManagementApi {
  return (url) =>
    lazyApi(url, options.signal, async () => {
      const open = options.openApi ?? (await import('../api/client.ts')).openApi;
      const login = await apiSettingsOf(settings, host, options, access);
      const api = tellingForbiddenFromMissing(open({ ...login, url }), login.token ? undefined : login.username);
      const { beforeRequest } = options;
      return beforeRequest ? aroundRequests(api, (_method, send) => beforeRequest(url).then(() => send())) : api;
    });
}

/** The address, login, TLS settings and tunnel of a node's API. */
export async function apiSettingsOf(
  { api }: NodeSettings,
  host: Host,
  options: ProcessContext,
  { timeout, passwords, tokens }: ApiAccess,
): Promise<ApiSettings> {
  const { value: source, origin } = api.token;
  const username = await passwords.username(api.username);
  return {
    url: api.url.value,
    username,
    password: () => passwords.fetch(api.password, username),
    credentialsGiven: api.credentialsGiven,
    ...(source && { token: (refused?: string) => tokens.fetch({ value: source, origin }, refused) }),
    ...omitUndefined({
      ca: api.ca.value,
      cert: api.cert.value,
      key: api.key.value,
      serverName: api.serverName.value,
    }),
    ...omitUndefined({ tlsMinVersion: api.tlsMinVersion.value, proxy: api.proxy.value }),
    ...(api.proxy.value !== undefined && { proxyOrigin: api.proxy.origin }),
    // Use the broker's loopback, so its management port need not be exposed.
    ...(api.tunnel.value && { connect: (_: string, port: number) => host.connect('localhost', port) }),
    ...omitUndefined({
      deadline: timeoutInMs(timeout),
      connectDeadline: options.connectDeadline,
      debug: options.debug,
    }),
  };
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

function machineName({ host, user, port }: NodeSshSettings): string {
  if (host.value === undefined) return 'this machine';
  return `${user.value ? `${user.value}@` : ''}${host.value}${port.value ? `:${port.value}` : ''}`;
}

/** Converts a timeout from seconds; 0 means no limit. */
export const timeoutInMs = (seconds: number | undefined): number | undefined => (seconds ? seconds * 1000 : undefined);

type WithoutUndefined<T> = { [K in keyof T]?: Exclude<T[K], undefined> };

/** Drops undefined fields: optional settings must be either set or absent. */
function omitUndefined<T extends object>(fields: T): WithoutUndefined<T> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as WithoutUndefined<T>;
}

/** Returns an API that loads and creates its client on the first request. `signal` aborts all requests. */
export function lazyApi(
  url: string,
  signal: AbortSignal | undefined,
  open: () => Promise<ManagementApi>,
): ManagementApi {
  const limits = signal === undefined ? {} : { signal };
  const api = lazyResource(url, open);
  return {
    url,
    request: async (method, path, options) => (await api.get()).request(method, path, { ...limits, ...options }),
    async *stream(method: Method, path: Path, options?: RequestOptions) {
      yield* (await api.get()).stream(method, path, { ...limits, ...options });
    },
    async *items(path: Path, options?: RequestOptions) {
      yield* (await api.get()).items(path, { ...limits, ...options });
    },
    close: () => api.close(),
  };
}

/**
 * Returns a Host that loads and creates its implementation (SSH, local, container) on first use. `signal` aborts its
 * programs.
 */
export function lazyHost(name: string, signal: AbortSignal | undefined, open: () => Promise<Host>): Host {
  const limits = signal === undefined ? {} : { signal };
  const host = lazyResource(`the connection to ${name}`, open);
  return {
    name,
    run: async (argv, options) => (await host.get()).run(argv, { ...limits, ...options }),
    connect: async (address, port) => (await host.get()).connect(address, port),
    close: () => host.close(),
  };
}

/** A resource that is opened once, on first use. */
interface LazyResource<T> {
  /** Throws Interrupted after `close`, and propagates errors from opening. */
  get(): Promise<T>;
  close(): Promise<void>;
}

/**
 * Opens a resource lazily, but never after `close`. A task still running after a failure could otherwise open it too
 * late to be closed, and the process would never exit.
 */
function lazyResource<T extends { close(): Promise<void> }>(name: string, open: () => Promise<T>): LazyResource<T> {
  let opening: Promise<T> | undefined;
  let closed = false;
  return {
    async get() {
      if (closed) throw new Interrupted(`${name} was closed`);
      opening ??= open();
      return opening;
    },
    async close() {
      closed = true;
      // A failed open leaves nothing to close, and its caller has reported the error.
      await opening?.then(
        (opened) => opened.close(),
        () => undefined,
      );
    },
  };
}
