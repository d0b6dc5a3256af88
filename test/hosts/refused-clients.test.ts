import { expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { consuming, startApplication } from '../traffic/application.ts';
import { lineWithWords } from './advice/advised-line.ts';
import { asAdministrator } from './as-administrator.ts';
import { Operator } from './operator.ts';

withLab('trixie', 'a restart after which clients are refused', (lab) => {
  test('pauses, names the client, and ends once the advice is typed', async () => {
    await lab().reset();
    const { username, password, hosts } = lab();
    const host = hosts[0] as LabHost;
    const operator = new Operator(lab(), { hosts: [host] });
    const ask = asAdministrator(lab(), host);
    await ask('PUT', 'vhosts/shop', { default_queue_type: 'quorum' });
    onTestFinished(async () => {
      operator.leave();
      await ask('DELETE', 'vhosts/shop');
      // `doctor` would report these refusals in the next file.
      await host.run(['truncate', '-s', '0', `/var/log/rabbitmq/${host.node}.log`]);
    });
    const worker = startApplication({ hostname: host.address, username, password, vhost: 'shop' }, consuming('orders'));
    await until('the consumer to be listed', async () => ((await ask('GET', 'consumers')) as unknown[]).length === 1);

    // As definitions that are loaded at boot do. The worker notices only when it reconnects.
    const hook = 'sudo rabbitmqctl update_vhost_metadata shop --default-queue-type classic';
    const options = ['--hook-on', 'node', '--hook-before', hook, '--yes'];
    const paused = await operator.run('rolling-restart', ...options);
    expect(paused.code, paused.stdout + paused.stderr).toBe(75);
    const lastLines = paused.stderr.slice(paused.stderr.indexOf('Paused in watch-clients'));
    const refusal = `user ${username} gets error 406: inequivalent arg 'x-queue-type' for queue 'orders' in vhost 'shop'`;
    expect(lastLines).toContain(refusal);
    expect(lastLines).toContain('Warning: consumers have not come back to orders in shop (0 of 1)');
    expect(lastLines).toContain('Warning: the default queue type has changed in shop (from quorum to classic)');
    const doctorFails = async () => {
      const { code, stdout } = await operator.run('doctor');
      return code === 69 && stdout.includes(refusal);
    };
    await until('doctor to report the refusal', doctorFails, { seconds: 20 });

    const type = (line = '') => operator.shell(line.replace('rabbitctl', '"$@"'));
    expect(await type(lineWithWords(lastLines, 'update_vhost_metadata --default-queue-type'))).toMatchObject({
      code: 0,
    });
    await worker.awaitWorking();
    const resumed = await type(/To resume: +(.*)/.exec(lastLines)?.[1]);
    expect(resumed.code, resumed.stdout + resumed.stderr).toBe(0);
    expect(resumed.stderr).not.toContain('Warning:');
  });
});
