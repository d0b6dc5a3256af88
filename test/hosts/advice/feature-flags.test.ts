import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { presentPackages } from '../../lab/packages.ts';
import { publish } from '../../lab/repository.ts';
import { withLab } from '../../lab/with-lab.ts';
import { reportVersion } from '../health-faults.ts';
import { outputOf } from '../states.ts';
import { adviceFollower } from './follow.ts';

withLab('bookworm', 'the advice about feature flags that are off', (lab) => {
  const host = (index: number) => lab().hosts[index] as LabHost;
  const onAll = async (line: string) => {
    for (const one of lab().hosts) outputOf(line, await one.run(['sh', '-ec', line]));
  };
  const file = '/etc/rabbitmq/advanced.config';
  // The follower's hook resets the nodes between these two, and they boot without any flag.
  beforeAll(() => onAll(`echo '[{rabbit, [{forced_feature_flags_on_init, []}]}].' > ${file}; chmod 644 ${file}`));
  const { run, follow, expectGone } = adviceFollower(lab, { members: 2 });
  beforeAll(() => onAll(`rm ${file}`));
  const flags = () => run('list_feature_flags', 'name', 'state');

  test('maintenance mode', async () => {
    const report = ['drain-node', 'plan', host(1).node];
    await follow('enable_feature_flag maintenance_mode_status', report);
    await expectGone('draining needs it', report);
  });

  test('quorum queues', async () => {
    await run('declare_queue', 'orders');
    const report = ['migrate-queues', 'plan'];
    await follow('enable_feature_flag virtual_host_metadata', report);
    await follow('enable_feature_flag quorum_queue', report);
    await expectGone('quorum_queue is disabled', report);
    await run('delete_queue', 'orders');
  });

  test('a queue type in definitions', async ({ onTestFinished }) => {
    const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-advice-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const stream = { vhost: '/', name: 'events', durable: true, auto_delete: false };
    const queues = [{ ...stream, arguments: { 'x-queue-type': 'stream' } }];
    writeFileSync(join(directory, 'definitions.json'), JSON.stringify({ queues }));
    const report = ['import_definitions', '--dry-run', join(directory, 'definitions.json')];
    await follow('enable_feature_flag FLAG', report, { fill: { FLAG: 'stream_queue' } });
    await expectGone('stream_queue is disabled', report);
  });

  test('flags that an upgrade left disabled', async () => {
    await publish(lab(), await presentPackages(lab().suite));
    // Simulates a package that was installed without a restart.
    await reportVersion(host(1), '3.10.7');
    await host(1).run(['touch', '/var/lib/dpkg/info/rabbitmq-server.list']);
    const upgrade = ['rolling-upgrade', '--to', lab().version, '--skip-trial', '--feature-flags', 'leave', '--yes'];
    const before = async () => expect(await flags()).toContain('user_limits\tdisabled');
    await follow('enable_feature_flag user_limits', upgrade, { after: 'done', before });
    expect(await flags()).toContain('user_limits\tenabled');
  });
});

withLab('trixie', 'the advice about an experimental feature flag', (lab) => {
  const { follow, expectGone } = adviceFollower(lab, { members: 1 });

  test('Khepri, which the target version requires', async () => {
    const commands = ['install', 'stop', 'start'].flatMap((name) => [`--${name}-command`, 'true']);
    const upgrade = ['rolling-upgrade', 'plan', '--to', '4.3.6', '--packages', 'command', ...commands];
    const report = [...upgrade, '--version-command', 'echo 4.3.6'];
    await follow('enable_feature_flag --experimental khepri_db', report);
    await expectGone('khepri_db is off', report);
  });
});
