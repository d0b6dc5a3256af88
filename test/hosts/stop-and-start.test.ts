import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { expectDone, runAndAct } from '../upgrade-hosts/run-with-fault.ts';
import { UpgradeOperator } from '../upgrade-hosts/upgrade-operator.ts';
import { asAdministrator } from './as-administrator.ts';
import { ensureCluster, runningMembers, toolSays } from './states.ts';

/** A refusal changes nothing, and a killed stop or start resumes. */
withLab('trixie', 'a whole cluster is stopped and started', (lab) => {
  let [one, two] = [] as unknown as [LabHost, LabHost];
  let operator: UpgradeOperator;

  beforeAll(async () => {
    const [first, second] = lab().hosts;
    if (!first || !second) throw new Error('two hosts are needed');
    [one, two] = [first, second];
    await ensureCluster(one, two);
    operator = new UpgradeOperator(lab());
    const ask = asAdministrator(lab(), one);
    await ask('PUT', 'queues/%2F/outlives', { durable: true, arguments: { 'x-queue-type': 'quorum' } });
    const message = { routing_key: 'outlives', payload: 'x', payload_encoding: 'string', properties: {} };
    await ask('POST', 'exchanges/%2F/amq.default/publish', message);
  });
  afterAll(async () => {
    operator?.leave();
    await Promise.all(lab().hosts.map((host) => host.reset()));
  });

  const command = (...argv: readonly string[]) => operator.run('-n', one.node, ...argv);
  const serviceOf = async (host: LabHost) =>
    (await host.run(['systemctl', 'is-active', 'rabbitmq-server'])).stdout.trim();
  const services = () => Promise.all([one, two].map(serviceOf));
  const killedIn = (state: string, ...argv: readonly string[]) =>
    runAndAct(operator, ['-n', one.node, ...argv, '--yes'], { event: 'state', state }, async (child) =>
      child.kill('SIGKILL'),
    );

  test('stop-cluster changes nothing if a machine is unreachable', async () => {
    await two.stopSsh();
    try {
      const { code, events } = await command('stop-cluster', '--yes');
      expect({ code, last: events.at(-1) }).toMatchObject({ code: 69, last: { outcome: 'blocked' } });
      const blockers = events.filter((event) => event.event === 'verdict' && event.level === 'blocker');
      expect(blockers).toMatchObject([{ check: 'reach', node: two.node }]);
      expect(await services()).toEqual(['active', 'active']);
      expect(await toolSays(one, 'list_global_parameters', '--quiet')).not.toContain('rabbitctl_');
    } finally {
      await two.startSsh();
    }
  });

  test('stop-cluster resumes after a kill, and records the stop order on the machines', async () => {
    await killedIn('prove-down', 'stop-cluster');
    expectDone(await command('stop-cluster', 'resume'));
    expect(await services()).toEqual(['inactive', 'inactive']);
    const { stdout } = await two.run(['cat', '/var/lib/rabbitmq/rabbitctl-stop.json']);
    expect(JSON.parse(stdout)).toMatchObject({ done: true, order: expect.arrayContaining([one.node, two.node]) });
    const again = await command('stop-cluster', '--yes');
    expect({ code: again.code, last: again.events.at(-1) }).toMatchObject({
      code: 0,
      last: { outcome: 'nothing-to-do' },
    });
  });

  test('start-cluster resumes after a kill, starts in reverse order and loses nothing', async () => {
    const { stdout } = await one.run(['cat', '/var/lib/rabbitmq/rabbitctl-stop.json']);
    const { order } = JSON.parse(stdout) as { readonly order: readonly string[] };
    const killed = await killedIn('start', 'start-cluster');
    expect(killed.events.find(({ event }) => event === 'started')).toMatchObject({ nodes: order.toReversed() });
    expectDone(await command('start-cluster', 'resume'));
    for (const host of [one, two]) expect(await runningMembers(host)).toEqual([one.node, two.node]);
    expect(
      await asAdministrator(lab(), one)('POST', 'queues/%2F/outlives/get', {
        ...{ count: 1, ackmode: 'ack_requeue_false', encoding: 'auto' },
      }),
    ).toMatchObject([{ payload: 'x' }]);
    expect((await one.run(['test', '-e', '/var/lib/rabbitmq/rabbitctl-stop.json'])).code).toBe(1);
    expect(await toolSays(one, 'list_global_parameters', '--quiet')).not.toContain('rabbitctl_');
    const again = await command('start-cluster', '--yes');
    expect({ code: again.code, last: again.events.at(-1) }).toMatchObject({
      code: 0,
      last: { outcome: 'nothing-to-do' },
    });
  });
});
