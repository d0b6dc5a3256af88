import { rmSync, writeFileSync } from 'node:fs';
import type { Channel } from 'amqplib';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { relaxedCheckSetting } from '../../../src/queues/quorum/redeclaration.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';
import { consuming, startApplication } from '../../traffic/application.ts';
import { asAdministrator } from '../as-administrator.ts';
import { adviceFollower } from './follow.ts';

withLab('trixie', 'the advice about applications', (lab) => {
  const { run, addVhost, follow } = adviceFollower(lab, { members: 1 });
  const host = () => lab().hosts[0] as LabHost;
  const migrate = (vhost: string, ...options: string[]) => ['migrate-queues', 'run', '-p', vhost, ...options, '--yes'];
  const client = (vhost: string, setUp: (channel: Channel) => Promise<unknown>) =>
    startApplication({ hostname: host().address, username: 'app', password: lab().password, vhost }, setUp);

  /** A run counts the consumers in the statistics, which lag. */
  const awaitConsumers = (vhost: string, count: number) =>
    expect
      .poll(() => asAdministrator(lab(), host())('GET', `consumers/${vhost}`), { timeout: 60_000 })
      .toHaveLength(count);

  async function workerIn(vhost: string, setUp = consuming('orders')) {
    await addVhost(vhost);
    await run('set_permissions', '-p', vhost, 'app', '^orders', '.*', '.*');
    const worker = client(vhost, setUp);
    await awaitConsumers(vhost, 1);
    return worker;
  }

  async function lastWarnings(): Promise<readonly string[]> {
    const history = async (...id: string[]) => JSON.parse(await run('rolling-restart', 'history', ...id, '-o', 'json'));
    const { sittings } = await history((await history()).at(-1).run);
    return sittings.at(-1).ended.application_warnings.map(({ message }: { message: string }) => message);
  }

  beforeAll(async () => {
    await run('-n', host().node, 'plugins', 'enable', 'rabbitmq_shovel');
    await run('add_user', 'app', lab().password);
  });

  test('neither its own lock-out nor an old refusal pauses a migration', async () => {
    const worker = await workerIn('shop');
    const forbidden = client('shop', consuming('invoices'));
    expect(await follow('list_user_permissions', ['doctor'], { seconds: 20 })).toContain('^orders');
    await run(...migrate('shop'));
    expect(await lastWarnings()).toEqual([expect.stringMatching(/app gets error 403: .*'invoices'/)]);
    await worker.awaitWorking();
    await forbidden.stop();

    await run('update_vhost_metadata', 'shop', '--default-queue-type', 'classic');
    const another = client('shop', consuming('orders'));
    await follow('update_vhost_metadata --default-queue-type', ['doctor'], { seconds: 20 });
    await another.awaitWorking();
  });

  test('a migration that leaves a classic queue pauses, and its last lines still warn after the override', async () => {
    const worker = await workerIn('mixed');
    await asAdministrator(lab(), host())('PUT', 'queues/mixed/stays', { durable: true });
    await follow([], migrate('mixed', '--pattern', '^orders'), { after: 'paused' });
    await awaitConsumers('mixed', 0);
    await follow(
      ['list_queues --all-vhosts name consumers', 'migrate-queues resume --accept'],
      ['migrate-queues', 'resume', '--yes'],
      { after: 'paused' },
    );
    expect(await lastWarnings()).toEqual([
      expect.stringMatching(/^In mixed, .* without a type will get error 406/),
      expect.stringContaining('user app gets error 406'),
      expect.stringContaining('consumers have not come back to orders in mixed'),
    ]);

    const file = '90-relaxed_checks_on_redeclaration.conf';
    writeFileSync(file, `${relaxedCheckSetting} = true\n`);
    onTestFinished(() => rmSync(file));
    await follow('rolling-restart --put', ['doctor'], { confirm: true, seconds: 20 });
    await worker.awaitWorking();
  });
});
