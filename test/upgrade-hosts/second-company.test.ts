// OpenStack, NestJS, AMQP 1.0, a stream, STOMP, priorities and a consistent-hash exchange, behind HAProxy. The operator
// types only what rabbitctl prints, and restarts no application.
//
// To keep the transcript and the ledger, start the lab yourself: npm run lab -- up 3.13 3 --prefix co
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { typeLine } from '../hosts/typed-lines.ts';
import { installMissing, installWithoutStarting, labUnavailable } from '../lab/debian-packages.ts';
import { findLab, type Lab, upLab } from '../lab/lab.ts';
import { forkyVersion, packagesOf, presentPackages } from '../lab/packages.ts';
import { repackUnavailable } from '../lab/repacked.ts';
import { reportToStderr as report } from '../lab/report.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { besideHarmlessClients } from '../traffic/flow-clients.ts';
import { Applications } from './second-company/applications.ts';

const newest = await forkyVersion();
const lacking = labUnavailable() ?? repackUnavailable('3.13');
const title = `a second company goes from 3.13.7 to 4.3${lacking ? `: skipped, this machine ${lacking}` : ''}`;

/** Their queues are not durable, or their library takes a failed publish for a sent one. The plan warns of both. */
const mayLose = /^(nest-pricing\.event|stomp\.topic|oslo-\w+\.(fanout|notify)|oslo-neutron\.backlog)$/;

test.skipIf(lacking)(title, { timeout: 7_200_000 }, async () => {
  await installMissing(['python3-oslo.messaging'], report);
  await installWithoutStarting(['haproxy'], 'haproxy', report);
  const found = findLab('co');
  const lab = found ?? (await upLab({ suite: '3.13', hosts: 3, prefix: 'co', report }));
  const applications = new Applications(lab);
  onTestFinished(async () => {
    await applications.stop();
    if (found === undefined) await lab.down();
  });
  const type = (line: string, code = 0) => typeLine(lab, `rabbitctl ${line}`, code);
  const expectWorking = async () => {
    const since = Date.now() / 1000;
    const idle = () => applications.flows().filter(({ name, last }) => !name.endsWith('.backlog') && last < since);
    await expect.poll(idle, { timeout: 120_000, interval: 2000 }).toEqual([]);
  };

  await buildCluster(lab, applications);
  applications.start();
  await until('all programs to work', () => applications.flows().length === 20, { seconds: 180, every: 2000 });
  await applications.run('seed');
  await expectWorking();

  expect(await type('check-upgrade --to 4.3', 69)).toMatch(/old AMQP 1.0 addresses.*no priorities/s);
  const planning = `rolling-upgrade plan --to ${newest} --via auto --migrate-queues --khepri`;
  // Neutron's queues are not durable, and 4.x has no mirrors that could keep its backlog.
  expect(await type(planning, 69)).toMatch(/2 blockers:.*✗ backlog.*billing\.info in neutron \(50 messages/s);
  const plan = await type(`${planning} --allow-message-loss`, 69);
  expect(plan).toMatch(/cancels the consumers.*user shop/);
  const commands = plan.slice(plan.indexOf('1 blocker:')).match(/(?<=^ +)(rabbitctl|echo) .*/gm) ?? [];
  expect(commands, plan).toEqual([
    expect.stringContaining('amqp_address_v1'),
    expect.stringMatching(/^rabbitctl rolling-upgrade .*--put/),
  ]);
  await besideHarmlessClients(lab, async () => {
    for (const line of commands) await typeLine(lab, line.startsWith('echo') ? line : `${line} --yes`);
  });
  await expectWorking();
  await until('a restart to pass its checks', () => type('rolling-restart plan'), { seconds: 90, every: 3000 });
  await type('rolling-restart --yes');
  const end = Date.now() / 1000;
  await expectWorking();

  await applications.run('drain');
  const flows = applications.flows(end);
  for (const { name, confirmed, missing, longestGap } of flows)
    report(`  ${name}: ${confirmed} confirmed, ${missing} missing, longest gap ${longestGap} s`);
  expect(await type('version')).toContain(newest);
  expect(flows.filter(({ name, missing }) => missing > 0 && !mayLose.test(name))).toEqual([]);
  // These gaps are between deliveries, so they include the time in which a program is started again.
  expect(flows.filter(({ name, longestGap }) => longestGap > 180 && !mayLose.test(name))).toEqual([]);
  const routes = applications.entries().filter(({ flow, event }) => flow === 'jobs.hash' && event === 'got');
  expect(new Set(routes.map(({ key, queue }) => `${key} ${queue}`)).size, 'each key keeps its queue').toBe(12);
});

async function buildCluster(lab: Lab, applications: Applications): Promise<void> {
  const type = (line: string) => typeLine(lab, `rabbitctl ${line}`);
  await Promise.all([lab.formCluster(), applications.install()]);
  const plugins = ['amqp1_0', 'stomp', 'stream', 'consistent_hash_exchange', 'shovel', 'shovel_management'];
  await type(`-q plugins enable --all-nodes ${plugins.map((name) => `rabbitmq_${name}`).join(' ')}`);
  for (const vhost of ['nova', 'neutron', 'shop', 'plant', 'jobs']) {
    await type(`-q add_vhost ${vhost}`);
    await type(`-q add_user ${vhost} ${vhost}`);
    for (const user of [vhost, lab.username]) await type(`-q set_permissions -p ${vhost} ${user} '.*' '.*' '.*'`);
    const policy = /^n/.test(vhost)
      ? `ha-all '^(?!(amq\\.)|(.*_fanout_)|(reply_)).*' '{"ha-mode":"all","ha-promote-on-shutdown":"always"}'`
      : `ha '^(?!amq\\.).*' '{"ha-mode":"all","ha-sync-mode":"automatic"}'`;
    await type(`-q set_policy -p ${vhost} ${policy}`);
  }
  const file = join(applications.directory, 'haproxy.cfg');
  await type(`generate haproxy --protocols amqp,stomp,stream --bind-address ${applications.address} >${file}`);
  applications.supervise(['haproxy', '-db', '-f', file]);
  await until('the balancer to answer', () => applications.run('declare').then(() => true), { seconds: 60 });
  const shovel = {
    ...{ 'src-uri': 'amqp://jobs:jobs@/jobs', 'src-queue': 'outbox' },
    ...{ 'dest-uri': 'amqp://shop:shop@/shop', 'dest-queue': 'inbox' },
  };
  await type(`-q set_parameter -p jobs shovel outbox '${JSON.stringify(shovel)}'`);
  const sets = await Promise.all([presentPackages('3.13'), packagesOf('3.13', '4.2'), packagesOf('trixie', 'forky')]);
  await publish(lab, [...new Set(sets.flat())]);
}
