// The store of AMQP 1.0 sole connections is a Raft group that RabbitMQ's own checks and repairs omit.

import { expect, onTestFinished, test } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { newestSuite } from '../../lab/repacked.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { expectDone } from '../../upgrade-hosts/run-with-fault.ts';
import { UpgradeOperator } from '../../upgrade-hosts/upgrade-operator.ts';
import { toolSays } from '../states.ts';

const replica = '{rabbit_sole_conn_ra, node()}';

async function startStore(lab: Lab, skip: (reason: string) => never) {
  const hosts = lab.hosts as [LabHost, LabHost];
  if (/non_existing/.test(await toolSays(hosts[0], 'eval', 'code:which(rabbit_sole_conn).')))
    skip('this release has no sole connections');
  await lab.formCluster();
  await toolSays(hosts[0], 'eval', '[{_, ok}, {_, ok}] = rabbit_sole_conn:start().');
  const operator = new UpgradeOperator(lab);
  onTestFinished(() => operator.leave());
  return { hosts, operator, run: (...words: string[]) => operator.run('-n', hosts[0].node, ...words) };
}

async function expectAloneAndWorking(host: LabHost): Promise<void> {
  const members = await toolSays(host, 'eval', `element(2, ra:members({local, ${replica}})).`);
  expect(members.match(/rabbit@\w+/g)).toEqual([host.node]);
  const claim = 'rabbit_sole_conn:acquire(close_existing, <<"/">>, <<"shop">>, <<"ops">>, self()).';
  expect(await toolSays(host, 'eval', claim)).toMatch(/^ok$/m);
}

withOwnLab({ suite: newestSuite, hosts: 2, prefix: 'solegone' }, 'the store of sole connections', (lab) => {
  test('is watched by health, and works on the survivor of a lost majority', async ({ skip }) => {
    const { hosts, run } = await startStore(lab(), skip);
    const [survivor, lost] = hosts;
    await toolSays(lost, 'eval', `ra:stop_server(coordination, ${replica}).`);
    expect((await run('health')).stdout).toContain('sees no majority of the Raft group rabbit_sole_conn_ra');

    await lost.powerOff();
    const consent = ['--allow-lost-majority', '--allow-unreached-node', '--yes'];
    expectDone(await run('repair-node', survivor.node, '--gone', lost.node, ...consent));
    await expectAloneAndWorking(survivor);
    expect((await run('health')).stdout).not.toContain('Raft group');
  });
});

withOwnLab({ suite: newestSuite, hosts: 2, prefix: 'soleleft' }, 'the store of sole connections', (lab) => {
  test('works on the last node after remove-node', async ({ skip }) => {
    const { hosts, operator, run } = await startStore(lab(), skip);
    const [staying, leaving] = hosts;
    await operator.awaitUnblocked('-n', staying.node, 'remove-node', 'plan', leaving.node);
    expectDone(await run('remove-node', leaving.node, '--yes'));
    await expectAloneAndWorking(staying);
  });
});
