import type { LabHost } from '../lab/lab-host.ts';
import { outputOf, toolSays } from './states.ts';

/** Binds the management API to the node's loopback address, as if behind a firewall. The broker keeps running. */
export async function closeToOutside(host: LabHost): Promise<void> {
  await listen(host, '[{port, 15672}, {ip, "127.0.0.1"}]');
}

/** Restores the lab's default listener of the management API. */
export async function openToAll(host: LabHost): Promise<void> {
  await listen(host, '[{port, 15672}]');
  await host.awaitBroker();
}

/**
 * Adds a TLS listener on 15671 to the management API. `certificate` and `key` are paths on the host. `more` holds
 * further listener settings, named as under management.ssl.* in rabbitmq.conf: `{verify, verify_peer}`.
 */
export async function speakTls(
  host: LabHost,
  certificate: string,
  key: string,
  more: readonly string[] = [],
): Promise<void> {
  const files = ['{port, 15671}', `{certfile, "${certificate}"}`, `{keyfile, "${key}"}`];
  await listen(host, '[{port, 15672}]', `[${[...files, ...more].join(', ')}]`);
  await host.awaitBroker();
}

/** Sets or removes the path prefix of the management API. The broker keeps running. */
export async function answerBelow(host: LabHost, prefix: string | undefined): Promise<void> {
  const unset = 'application:unset_env(rabbitmq_management, path_prefix)';
  await restarted(host, prefix === undefined ? unset : set('path_prefix', `"${prefix}"`));
}

async function listen(host: LabHost, plain: string, tls?: string): Promise<void> {
  const unset = 'application:unset_env(rabbitmq_management, ssl_config)';
  await restarted(host, set('tcp_config', plain), tls === undefined ? unset : set('ssl_config', tls));
}

const set = (key: string, value: string): string => `application:set_env(rabbitmq_management, ${key}, ${value})`;

async function restarted(host: LabHost, ...changes: readonly string[]): Promise<void> {
  const expressions = [
    'application:stop(rabbitmq_management)',
    ...changes,
    '{ok, _} = application:ensure_all_started(rabbitmq_management)',
  ];
  await toolSays(host, 'eval', `${expressions.join(', ')}.`);
}

/** Enables or disables the management plugin, and waits for the change to take effect. */
export async function managementPlugin(host: LabHost, state: 'enable' | 'disable'): Promise<void> {
  // Runs Debian's wrapper as root, because since 4.0 the tool does not find its plugins without it.
  outputOf(
    `${host.name}: rabbitmq-plugins ${state}`,
    await host.run(['rabbitmq-plugins', state, 'rabbitmq_management']),
  );
  if (state === 'enable') await host.awaitBroker();
}
