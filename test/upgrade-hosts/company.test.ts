// A cluster as companies run it: TLS only, no guest, load_definitions, pause_minority, a moved data directory and held
// packages, with Celery, pika and MQTT. The operator types what the plan prints.
//
// Each test is a stage. To continue after a failure, start the lab yourself (npm run lab -- up 3.13 3 --prefix bo --tls),
// and choose the remaining stages with -t.
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { typeAdvice, typeLine } from '../hosts/typed-lines.ts';
import { installMissing, labUnavailable } from '../lab/debian-packages.ts';
import { findLab, type Lab, upLab } from '../lab/lab.ts';
import { forkyVersion } from '../lab/packages.ts';
import { repackUnavailable } from '../lab/repacked.ts';
import { reportToStderr as report } from '../lab/report.ts';
import { until } from '../lab/until.ts';
import { besideHarmlessClients } from '../traffic/flow-clients.ts';
import { Applications } from './company/applications.ts';
import { buildCluster } from './company/cluster.ts';
import { gapLimit, migrationGapLimit } from './traffic-through.ts';

const newest = await forkyVersion();
/** orders.retry dead-letters a message each second, and stage 6 counts those that RabbitMQ drops. */
const risk = '--allow-dead-letter-loss';
const way = `--to ${newest} --via auto --migrate-queues --khepri ${risk}`;
const busyQueues = ['orders', 'orders.retry', 'payments', 'audit', 'celery'];
const lacking = labUnavailable() ?? repackUnavailable('3.13');
const title = `a company goes from 3.13.7 to 4.3${lacking ? `: skipped, this machine ${lacking}` : ''}`;

describe.skipIf(lacking)(title, { timeout: 3_600_000 }, () => {
  let lab: Lab;
  let ownLab: Lab | undefined;
  let applications: Applications;
  let hasFailed = false;
  beforeAll(async () => {
    await installMissing(['python3-celery', 'python3-pika', 'python3-paho-mqtt'], report);
    const found = findLab('bo');
    lab = found ?? (await upLab({ suite: '3.13', hosts: 3, prefix: 'bo', tls: true, report }));
    ownLab = found ? undefined : lab;
    applications = new Applications(lab);
  });
  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed, 'an earlier stage failed');
    onTestFailed(() => {
      hasFailed = true;
    });
  });
  afterAll(async () => {
    await applications?.stop('traffic', 'worker');
    await ownLab?.down();
  });

  const type = (line: string, code = 0) => typeLine(lab, `rabbitctl ${line}`, code);
  const awaitUnblocked = (line: string) => until(`${line} to pass`, () => type(line), { seconds: 90, every: 3000 });
  const expectWorkingApplications = async () => {
    applications.start('traffic', 'worker');
    const names = [...busyQueues.map((queue) => `${queue}.sent`), 'orders.got', 'payments.got', 'celery.got'];
    const before = names.map((name) => applications.notes(name).length);
    const idle = () => names.filter((name, index) => applications.notes(name).length < (before[index] ?? 0) + 3);
    await expect.poll(idle, { timeout: 120_000, interval: 1000 }).toEqual([]);
  };

  /** Runs `work`, and expects the publisher of `payments` never to wait `limit` ms for a confirm. */
  const whileServing = async (limit: number, work: () => Promise<string>) => {
    let [confirmed, since, longestGap] = [0, Date.now(), 0];
    const watch = setInterval(() => {
      const now = applications.notes('payments.sent').length;
      if (now > confirmed) [confirmed, since] = [now, Date.now()];
      longestGap = Math.max(longestGap, Date.now() - since);
    }, 1000);
    const output = await work().finally(() => clearInterval(watch));
    report(`  payments: longest gap ${longestGap} ms`);
    expect(longestGap).toBeLessThan(limit);
    return output;
  };

  test('stage 1: the applications run on 3.13.7', async () => {
    await buildCluster(lab);
    await type('await_online_nodes 3 --timeout 300');
    // A queue that one node imports while the others boot may get no mirrors until its policy changes.
    for (const priority of [1, 0]) await type(`update_policy -p shop ha --priority ${priority} --yes`);
    await applications.run('seed');
    await expectWorkingApplications();
  });

  test('stage 2: the company changes Celery as the plan says, and then denies global prefetch', async () => {
    await expectWorkingApplications();
    const first = await type(`rolling-upgrade plan ${way}`, 69);
    expect(first).toMatch(/clients: in tasks, consumers use global prefetch.*--keep-classic.*prefetch_multiplier = 0/s);
    expect(first).not.toMatch(/global_qos = false|--allow-no-way-back/);
    await applications.dropPrefetch();
    await expectWorkingApplications();
    let plan = '';
    const planAgain = async () => (plan = await type(`rolling-upgrade plan ${way}`, 69));
    await expect.poll(planAgain, { timeout: 300_000 }).toContain('global_qos = false');
    expect(plan).toContain(`transient_nonexcl_queues is in use: Debian's package of ${newest} permits it`);
    // The commands of the other way write the same file.
    await typeAdvice(lab, plan.replace(/- Keep it\..*?- Deny it/s, ''), /90-.*\.conf/, risk);
  });

  test('stage 3: the plan corrects the boot file, and asks for consent to lose the retained message', async () => {
    await expectWorkingApplications();
    const plan = await type(`rolling-upgrade plan ${way}`, 69);
    expect(plan).toMatch(/definitions\.json, which would keep 4\.3\.\d+ from starting.*\n.*policy ha in shop/);
    expect(plan).toMatch(/rabbit@bo1 has 1 retained message\n.*\n +--allow-retained-loss/);
    expect(plan).toMatch(/! dead-letters: .*orders\.retry in shop/s);
    await typeAdvice(lab, plan, /corrected-/);
  });

  test('stage 4: one command reaches 4.3', async () => {
    await expectWorkingApplications();
    const upgrade = () => type(`rolling-upgrade ${way} --allow-retained-loss --skip-trial --yes`);
    const tls = { ca: readFileSync(lab.caFile ?? '') };
    const output = await besideHarmlessClients(lab, () => whileServing(migrationGapLimit, upgrade), tls);
    expect(output).toContain(`all steps are done, and the nodes run ${newest}`);
  });

  test('stage 5: the nodes restart once more', async () => {
    await expectWorkingApplications();
    await awaitUnblocked(`rolling-restart plan ${risk}`);
    expect(await type('rolling-restart plan', 69)).toMatch(
      /1 blocker:[^\n]*\n +✗ dead-letters: .*orders\.retry in shop/s,
    );
    await whileServing(gapLimit, () => type(`rolling-restart --yes ${risk}`));
  });

  test('stage 6: the applications run, and lack only what the plans announced', async () => {
    await expectWorkingApplications();
    await applications.stop('traffic');
    const queues = [...busyQueues, 'invoices'];
    const missing = async () => {
      await applications.run('drain');
      return queues
        .filter((queue) => queue !== 'orders.retry')
        .flatMap((queue) => applications.missing(queue).map((key) => `${queue} ${key}`));
    };
    await expect.poll(missing, { timeout: 120_000 }).toEqual([]);
    // One message expires each second, and an election takes less. The operator has accepted that RabbitMQ drops such a message.
    expect(await awaitUnblocked(`rolling-restart plan ${risk}`)).toMatch(/! dead-letters: .*orders\.retry in shop/);
    const dropped = () => applications.run('drain').then(() => applications.missing('orders.retry').length);
    await expect.poll(dropped, { timeout: 120_000 }).toBeLessThanOrEqual(3);
    report(`  dropped dead letters: ${applications.missing('orders.retry').length}`);
    for (const queue of queues) report(`  ${queue}: ${applications.notes(`${queue}.sent`).length} confirmed`);
    expect(JSON.parse(await applications.run('device'))).toHaveLength(50);
    const complaints = [...applications.notes('errors'), ...applications.notes('worker.log')];
    expect(complaints.filter((line) => /inequivalent arg|NOT_IMPLEMENTED/.test(line))).toEqual([]);

    await type('declare_queue -p shop orders.eu');
    await expect
      .poll(() => type('list_queues -p shop name type policy'), { timeout: 60_000, interval: 2000 })
      .toMatch(/^orders\.eu\s+classic\b/m);
  });
});
