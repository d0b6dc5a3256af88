import { expect } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { outputOf, toolSays } from './states.ts';

const certificate = '/var/lib/rabbitmq/short.pem';
const privateKey = '/var/lib/rabbitmq/short.key';

/** Writes the certificate of `listenWithCertificate`. `validity` holds options of openssl: `['-days', '4']`. */
export async function writeCertificate(host: LabHost, validity: readonly string[]): Promise<void> {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-keyout', privateKey];
  const argv = ['openssl', 'req', '-x509', ...key, ...validity, '-subj', '/CN=short', '-out', certificate];
  outputOf('openssl', await host.run(argv));
  await host.run(['chown', 'rabbitmq', privateKey]);
}

/** Starts an extra TLS listener with a new certificate. Without `hasCa`, HTTP cannot check it up to 4.0.5. */
export async function listenWithCertificate(host: LabHost, validity: readonly string[], hasCa = true): Promise<void> {
  await writeCertificate(host, validity);
  const files = `{certfile,"${certificate}"},{keyfile,"${privateKey}"}${hasCa ? `,{cacertfile,"${certificate}"}` : ''}`;
  await toolSays(host, 'eval', `rabbit_networking:start_ssl_listener(5671, [${files}], 1).`);
}

/** Kills the supervisor of a virtual host until it is absent five times in a row. */
export async function stopVhost(host: LabHost, vhost: string): Promise<void> {
  await toolSays(host, 'add_vhost', vhost);
  const kill = `F = fun F(_, 5) -> gone; F(0, _) -> no; F(N, G) -> Is = rabbit_vhost_sup_sup:get_vhost_sup(<<"${vhost}">>), case Is of {ok, S} -> exit(S, kill); _ -> no end, timer:sleep(50), F(N - 1, case Is of {ok, _} -> 0; _ -> G + 1 end) end, F(50, 0).`;
  expect((await toolSays(host, 'eval', kill)).trim()).toBe('gone');
}

/** Adds the stable feature flag late_flag, which is off. */
export async function addLateFlag(hosts: readonly LabHost[]): Promise<void> {
  const flags = '#{late_flag => #{stability => stable, provided_by => rabbit}}';
  for (const host of hosts) await toolSays(host, 'eval', `rabbit_feature_flags:inject_test_feature_flags(${flags}).`);
}

/** Makes the node report another version until it restarts. */
export async function reportVersion(host: LabHost, version: string): Promise<void> {
  // Element 6 of the `#appl{}` record is its vsn. Only the application controller may write to the table.
  const insert = `[{Key, App}] = ets:lookup(ac_tab, {loaded, rabbit}), ets:insert(ac_tab, {Key, setelement(6, App, "${version}")})`;
  await toolSays(host, 'eval', `sys:replace_state(application_controller, fun(State) -> ${insert}, State end), ok.`);
}

export async function signalBroker(host: LabHost, signal: 'STOP' | 'CONT'): Promise<void> {
  outputOf(signal, await host.run(['pkill', `-${signal}`, '-x', '-u', 'rabbitmq', 'beam.smp']));
}
