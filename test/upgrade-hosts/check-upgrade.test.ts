import { connect } from 'amqplib';
import { expect, test } from 'vitest';
import { quoteWords } from '../../src/text/quote.ts';
import { programArgv } from '../helpers/program.ts';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { closedPort, startBalancer } from '../hosts/balancer.ts';
import { localEnvironment, Operator } from '../hosts/operator.ts';
import { outputOf, toolSays } from '../hosts/states.ts';
import { tryRun } from '../lab/child-process.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { parseValid } from '../output/schemas.ts';

withOwnLab({ suite: '3.13', hosts: 3, prefix: 'hoc' }, 'check-upgrade behind HAProxy, without SSH', (lab) => {
  test('blocks, and passes after its advice was followed', { timeout: 1_200_000 }, async ({ onTestFinished }) => {
    const { hosts, username, password } = lab();
    const [first, second, third] = hosts as [LabHost, LabHost, LabHost];
    await lab().formCluster();
    await Promise.all(
      hosts.map(async (host) => {
        outputOf('enable', await host.run(['rabbitmq-plugins', 'enable', 'rabbitmq_shovel']));
        await host.stopSsh();
      }),
    );
    const operator = new Operator('');
    onTestFinished(() => operator.leave());
    const url = `http://127.0.0.1:${await closedPort()}`;
    await startBalancer(url, 'http', hosts, operator.home);
    const login = { RABBITCTL_URL: url, RABBITCTL_USERNAME: username, RABBITCTL_PASSWORD: password };
    const type = async (line: string, expectedCode?: number) => {
      const script = `rabbitctl() { ${quoteWords(programArgv([]))} "$@"; }\n${line}`;
      const env = { ...localEnvironment(operator.home), ...login, RABBITCTL_API_ONLY: `${!line.startsWith(check)}` };
      const { code, stdout, stderr } = await tryRun(['sh', '-c', script], { env, deadline: 300 });
      if (expectedCode !== undefined) expect.soft(code, `${line}\n${stdout}${stderr}`).toBe(expectedCode);
      return stdout;
    };
    const check = 'rabbitctl check-upgrade --to 4.3';
    // rolling-upgrade needs SSH.
    const advised = (report: string) => report.match(/(?<=^ +)rabbitctl (?!rolling-upgrade).*/gm) ?? [];
    const patiently = { timeout: 60_000, interval: 2000 };

    const ask = asAdministrator(lab(), first);
    // Without SSH, only the statistics name the plugins, and they lag.
    await expect
      .poll(() => ask('GET', 'nodes'), patiently)
      .toMatchObject(hosts.map(() => ({ enabled_plugins: expect.arrayContaining(['rabbitmq_shovel']) })));
    await ask('PUT', 'vhosts/shop');
    await ask('PUT', 'users/app', { password, tags: '' });
    await ask('PUT', 'permissions/shop/app', { configure: '.*', write: '.*', read: '.*' });
    await ask('PUT', 'policies/shop/ha', { pattern: '^orders', definition: { 'ha-mode': 'all' } });
    const application = { hostname: second.address, username: 'app', password, vhost: 'shop' };
    const old = await connect({ ...application, frameMax: 4096 });
    const channel = await old.createConfirmChannel();
    await channel.assertQueue('orders');
    await channel.assertQueue('replies', { durable: false });
    await channel.prefetch(5, true);
    await channel.consume('replies', () => {});
    channel.sendToQueue('orders', Buffer.from('kept'), { persistent: true });
    await channel.waitForConfirms();

    await expect
      .poll(() => type(check), patiently)
      .toMatch(/queue replies in shop\s+- client app from \d.*✗ clients.*queue orders in shop.*! global_qos/s);
    const blocked = await type(check, 69);
    expect(parseValid(await type(`${check} -o json`, 69), 'check-upgrade')).toMatchObject({
      blocked: true,
      hops: [{ from: '3.13.7' }, { to: '4.3.9' }],
    });
    for (const options of ['', '--via auto'])
      expect
        .soft(await type(`rabbitctl rolling-upgrade plan --to 4.3.6 ${options} 2>&1`, 69))
        .toContain('check-upgrade --to 4.3.6');

    await old.close();
    await expect.poll(() => type(check), patiently).not.toContain('client app');
    expect(advised(blocked)).toHaveLength(2);
    for (const line of advised(blocked)) await type(line, 0);
    await type('rabbitctl migrate-queues run -p shop --yes', 0);
    for (const line of advised(await type(check, 69))) await type(line, 0);
    const changed = await connect(application);
    const again = await changed.createChannel();
    await again.assertQueue('replies', { durable: false, exclusive: true });
    expect(await again.assertQueue('orders')).toMatchObject({ messageCount: 1 });
    expect
      .soft(await type(check, 0))
      .toMatch(/Not checked.*global_qos.*Passed: [^\n]*nodes.*Nothing known stands in the way/s);

    // As at a provider: a read-only operator policy, and no statistics.
    await ask('PUT', 'operator-policies/shop/provider', {
      pattern: '.*',
      'apply-to': 'queues',
      definition: { 'ha-mode': 'all' },
    });
    const settings =
      '[{restrictions, [{operator_policy_changes, [{disabled, true}]}]}, {disable_management_stats, true}]';
    await toolSays(third, 'eval', `rpc:multicall(application, set_env, [[{rabbitmq_management, ${settings}}]]).`);
    const hosted = await type(check, 0);
    expect(hosted).toMatch(/! mirroring.*the provider of the cluster.*\? clients: the management statistics are off/s);
    expect(advised(hosted)).toEqual([]);
    await changed.close();
  });
});
