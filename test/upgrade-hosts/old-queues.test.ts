// rabbitmq_4.0.0 ruins a quorum queue that has kept the machine version of 3.13.
import { expect, test } from 'vitest';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { Operator } from '../hosts/operator.ts';
import { outputOf } from '../hosts/states.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { packagesOf, presentPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { countMessages, publishAll } from '../traffic/messages-kept.ts';

const shrunk = Array.from({ length: 20 }, (_, index) => `shrunk-${index}`);
const watched = ['shrunk-0', 'dead', 'dead-then-shrunk'];

withOwnLab({ suite: '3.13', hosts: 3, prefix: 'flag' }, 'quorum queues that 3.13 has left behind', (lab) => {
  test('keep the flags off until a printed remedy or a run mends them', async ({ onTestFinished }) => {
    const { hosts, username, password } = lab();
    const [first, second, last] = hosts as [LabHost, LabHost, LabHost];
    const broker = { address: first.address, username, password };
    const operator = new Operator(lab(), { hosts });
    onTestFinished(() => operator.leave());
    const type = async (line: string, expectedCode?: number) => {
      const { code, stdout, stderr } = await operator.shell(line.replace(/^rabbitctl/, '"$@"'), 900);
      if (expectedCode !== undefined) expect(code, `${line}\n${stdout}${stderr}`).toBe(expectedCode);
      return stdout + stderr;
    };
    const onQueues = async (host: LabHost, prefix: string, call: string) => {
      const queues = `Q <- rabbit_amqqueue:list(), {_, _, _, <<"${prefix}", _/binary>>} <- [amqqueue:get_name(Q)]`;
      outputOf(call, await host.ctl('eval', `[ok = ${call} || ${queues}, {Group, _} <- [amqqueue:get_pid(Q)]].`));
    };
    const replicas = (verb: string) => `ra:${verb}_server(quorum_queues, {Group, node()})`;
    // A queue refuses a change of its members during an election.
    const dropLast = (prefix: string) =>
      until('the replicas to go', () =>
        onQueues(first, prefix, `rabbit_quorum_queue:delete_member(Q, '${last.node}')`).then(() => true),
      );

    await lab().formCluster();
    await publish(lab(), [...(await presentPackages('3.13')), ...(await packagesOf('3.13', '4.2'))]);
    const ask = asAdministrator(lab(), first);
    for (const name of new Set([...shrunk, ...watched]))
      await ask('PUT', `queues/%2F/${name}`, { durable: true, arguments: { 'x-queue-type': 'quorum' } });
    const upgrade = 'rabbitctl rolling-upgrade --to 4.2.5 --skip-trial';
    await until('the plan to pass', () => type(`${upgrade} plan`, 0), { seconds: 120, every: 3000 });
    await type(`${upgrade} --nodes ${first.node},${second.node} --yes`, 0);

    // No leader may hear from the last node after its upgrade: its replicas are removed, or do not run.
    await type(`rabbitctl -n ${last.node} drain`, 0);
    await dropLast('shrunk');
    for (const host of [first, second]) await onQueues(host, 'dead', replicas('stop'));
    await last.stopBroker();
    const install = 'apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y rabbitmq-server=4.2.5-1';
    outputOf(install, await last.run(['sh', '-ec', install]));
    await last.startBroker();
    await onQueues(last, 'dead', replicas('stop'));
    for (const host of [first, second]) await onQueues(host, 'dead', replicas('restart'));

    const ruin = 'rabbitmq_4.0.0 would ruin these quorum queues';
    for (const report of ['health', 'rolling-restart plan']) {
      const text = await type(`rabbitctl ${report}`);
      expect(text.replace(/\s+/g, ' ')).toContain(ruin);
      expect(text).not.toContain('enable_feature_flag rabbitmq_4');
    }
    for (const report of ['health --api-only', 'check-upgrade --to 4.3'])
      expect(await type(`rabbitctl ${report}`)).toContain('Not checked whether a quorum queue');
    expect(await type('rabbitctl enable_feature_flag rabbitmq_4.2.0', 69)).toContain(ruin);
    const refusal = await type('rabbitctl enable_feature_flag all', 69);
    expect(refusal).toContain('and 17 more');
    const [mend = '', repair = ''] = refusal.match(/rabbitctl .*(eval|repair-node) .*/g) ?? [];

    await type(mend, 0);
    expect(await type('rabbitctl enable_feature_flag all', 69)).not.toContain('shrunk-');
    await dropLast('dead-then-shrunk');
    await type(`${repair} --yes`, 0);
    expect(await type('rabbitctl enable_feature_flag all', 69)).toMatch(/3\.13: dead-then-shrunk$/m);

    // Simulates a package that was installed without a restart, so that the run has a turn.
    await last.run(['touch', '/var/lib/dpkg/info/rabbitmq-server.list']);
    expect(await type(`${upgrade} --feature-flags enable --allow-flags-off --yes`, 0)).toMatch(
      /ready for rabbitmq_4\.0\.0:\s+dead-then/,
    );
    expect(await type('rabbitctl list_feature_flags name state', 0)).toContain('rabbitmq_4.0.0\tenabled');
    for (const name of watched) {
      await publishAll(broker, name, 20);
      expect(await countMessages(broker, name, { expected: 20, isStream: false }), name).toBe(20);
    }
  });
});
