import { connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hasFeature } from '../../src/versions/capabilities.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { Operator } from './operator.ts';
import { ensureAlone, outputOf, toolSays } from './states.ts';

const conf = '/etc/rabbitmq/rabbitmq.conf';
const vhost = 'upgrade-checks';

withLab('trixie', 'upgrade checks', (lab) => {
  let host: LabHost;
  let operator: Operator;
  const shell = async (script: string, ...words: string[]) =>
    outputOf(script, await host.run(['sh', '-ec', script, 'sh', ...words]));
  const configure = (...lines: string[]) => shell(`{ cat ${conf}.saved; printf '%s\\n' "$@"; } >${conf}`, ...lines);

  beforeAll(async () => {
    host = lab().hosts[0] as LabHost;
    await ensureAlone(...lab().hosts);
    operator = new Operator(lab(), { hosts: [host] });
    await shell(`cp -p ${conf} ${conf}.saved`);
  });
  afterAll(async () => {
    operator.leave();
    await shell(`mv ${conf}.saved ${conf}; rm -f /etc/rabbitmq/checked*`);
    await host.startBroker();
  });

  test('a plan without packages finds settings, files, features and clients', async ({ onTestFinished, skip }) => {
    skip(hasFeature(lab().version, 'khepri_only'), 'this is about the upgrade to 4.3');
    const { username, password } = lab();
    await toolSays(host, 'add_vhost', vhost);
    onTestFinished(async () => void (await toolSays(host, 'delete_vhost', vhost)));
    await toolSays(host, 'set_permissions', '-p', vhost, username, '.*', '.*', '.*');
    const connection = await connect({ hostname: host.address, username, password, vhost, frameMax: 4096 });
    onTestFinished(() => connection.close());
    const channel = await connection.createChannel();
    await channel.assertQueue('located', { arguments: { 'x-queue-master-locator': 'min-masters' } });
    await channel.assertQueue('old', { arguments: { 'x-queue-version': 1 } });
    await channel.prefetch(5, true);
    await toolSays(host, 'set_policy', '-p', vhost, 'place', '^x', '{"queue-master-locator":"random"}');
    await shell(
      `cd /etc/rabbitmq; umask 022; echo hunter2 >'checked ca.der'; printf 'Bag\\n-----BEGIN CERTIFICATE-----\\n' >checked.pem`,
    );
    await configure(
      'cluster_formation.node_type = ram',
      'ssl_options.cacertfile = /etc/rabbitmq/checked ca.der',
      'ssl_options.certfile = /etc/rabbitmq/checked.pem',
      'ssl_options.keyfile = /etc/rabbitmq/checked.missing',
      'management.ssl.keyfile = $(KEY)',
    );
    let plan = '';
    const takePlan = async () => {
      plan = (await operator.run('rolling-upgrade', 'plan', '--to', '4.3.6')).stdout.replaceAll(/\s+/g, ' ');
      return plan;
    };
    // Statistics and the log file lag behind.
    await expect
      .poll(takePlan, { timeout: 90_000 })
      .toMatch(/global_qos (is in use|was logged).*Keep it.*Connected now: \S+ from \S+ \(amqplib/);
    for (const text of [
      'cluster_formation.node_type is ram',
      'checked ca.der, which is not a PEM file',
      'checked.missing, which the user rabbitmq cannot read',
      'management.ssl.keyfile uses a variable',
      `Used by policy place in ${vhost}`,
      `Used by queue located in ${vhost}`,
      `refuses to declare queue old in ${vhost}`,
      'the broker cannot tell whether clients use',
    ])
      expect(plan).toContain(text);
    expect(plan).not.toMatch(/hunter2|checked\.pem/);

    const overHttp = await operator.run('--api-only', 'check-upgrade', '--to', '4.3');
    expect(overHttp).toMatchObject({ code: 69, stderr: '' });
    for (const object of ['policy place', 'queue located', 'queue old'])
      expect(overHttp.stdout).toContain(`- ${object} in ${vhost}`);
    expect(overHttp.stdout).toMatch(/- client \S+ from \S+ \(amqplib.*Not checked.*global_qos/s);

    const health = JSON.parse((await operator.run('health', '--json')).stdout);
    expect(health.findings).toContainEqual(expect.objectContaining({ names: ['queue_master_locator'] }));
    expect(health.undetectable_features).toContain('global_qos');
  });

  test.runIf(runsTier('all'))('start-node and doctor name the reason of the latest failed boot', async () => {
    const doctor = async () => (await operator.run('doctor', '--json', host.node)).stdout;
    for (const [line, reason] of [
      ['federation.shutdown.timeout = 5000', 'does not know the setting federation.shutdown.timeout'],
      ['default_pass = abc:hunter2', 'a password with a colon'],
    ] as const) {
      await host.stopBroker();
      await configure(line);
      const { stderr } = await operator.run('start-node', host.node);
      expect(stderr).toContain(reason);
      expect(stderr).not.toContain('hunter2');
      expect(await doctor()).toContain(reason);
    }
    await host.stopBroker();
    await configure();
    await host.startBroker();
    expect(await doctor()).not.toContain('bad_config_entry_decoder');
  });
});
