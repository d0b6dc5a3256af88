import { once } from 'node:events';
import { readFileSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'amqplib';
import { expect, test } from 'vitest';
import { checkNames } from '../../src/checks/finding.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { parseValid } from '../output/schemas.ts';
import { Operator } from './operator.ts';
import { outputOf } from './states.ts';

withLab('trixie', 'health --every', (lab) => {
  test('follows a named queue, alerts, and continues its recording after a kill', async ({ onTestFinished }) => {
    const operator = new Operator(lab(), { hosts: lab().hosts.slice(-1) });
    onTestFinished(() => operator.leave());
    const path = (name: string) => join(operator.home, name);
    const skip = checkNames.filter((check) => !['queues', 'consumers'].includes(check)).join();
    const health = ['health', '--skip', skip, '--every', '1s', '--record', path('history'), '--min-consumers', '1'];
    const monitor = operator.start(...health, '--queues', 'a\\,b', '--on-change', 'cat >> "$HOME/alerts"');
    onTestFinished(() => void monitor.kill());
    const alert = (text: string) => until(text, () => readFileSync(path('alerts'), 'utf8').includes(text));
    await alert('a,b does not exist');

    const uris = outputOf('client-uris', await operator.run('generate', 'client-uris', '--user', lab().username));
    const uri = uris.split('\n').find((line) => line.includes(`${lab().hosts.at(-1)?.address}:`)) ?? uris;
    const connection = await connect(Object.assign(new URL(uri), { password: lab().password }).href);
    onTestFinished(() => connection.close());
    const channel = await connection.createChannel();
    await channel.assertQueue('a,b', { exclusive: true });
    await channel.consume('a,b', () => {});
    await alert('ok: over after');

    monitor.kill('SIGKILL');
    await once(monitor, 'exit');
    truncateSync(path('history'), statSync(path('history')).size - 40);
    const again = await operator.run(...health, '--queues', 'absent', '--for', '1ms', '-o', 'json');
    expect(again).toMatchObject({ code: 2, stderr: '' });
    const replay = await operator.run(
      'watch',
      '--replay',
      path('history'),
      '--speed',
      '0',
      '--report',
      path('page'),
      '-o',
      'json',
    );
    expect(parseValid(replay.stdout, 'watch').at(-1)).toEqual(parseValid(again.stdout, 'health').at(-1));
    expect(readFileSync(path('page'), 'utf8')).toMatch(/Health: ok.*a,b does not exist.*absent does not exist/s);
  });
});
