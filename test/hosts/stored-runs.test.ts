import { readdirSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { expect, test } from 'vitest';
import { stateDirectory } from '../../src/runs/records/journal.ts';
import { accountName } from '../../src/system/account.ts';
import { withLab } from '../lab/with-lab.ts';
import { restoreRun, storedPath } from '../operations/stored-run.ts';
import { moveScene, range, vhost } from './move-scene.ts';

const death = { queue: 'orders', reason: 'rejected', count: 1, exchange: '', 'routing-keys': ['k'] };

withLab('trixie', 'runs that 0.2.0 paused', (lab) => {
  const scene = moveScene(lab);
  const { bench } = scene;
  const restoreAsOwn = (name: string) =>
    restoreRun(name, stateDirectory({ HOME: bench.operator.home }), (text) =>
      text
        .replaceAll('rabbit@mq1', bench.host.node)
        .replace('"host": "bastion"', `"host": "${hostname()}"`)
        .replace('"user": "ops"', `"user": "${accountName()}"`),
    );

  test.for(['move-to', 'move-to-origin'])('ends %s with its open batch', async (name, { onTestFinished }) => {
    const { definitions, messages } = restoreAsOwn(name);
    onTestFinished(async () => {
      for (const queue of ['dead', 'orders']) await bench.ask('DELETE', `queues/${vhost}/${queue}`);
    });
    await bench.ask('POST', 'definitions', { queues: definitions.queues });
    await scene.fill('orders', range(messages.orders));
    await scene.fill('dead', range(messages.dead, messages.orders), { headers: { 'x-death': [death] } });
    // The shovel comes last, because it needs its exchange.
    await bench.ask('POST', 'definitions', { ...definitions, parameters: [] });
    await bench.ask('POST', 'definitions', { parameters: definitions.parameters });

    expect(await scene.run('resume --state-timeout move=60')).toContain('2400 messages moved');
    expect([await scene.ids('orders'), await scene.ids('dead')]).toEqual([range(2400), range(100, 2400)]);
    // The messages that moved before the pause name this exchange.
    expect(await scene.leftovers()).toEqual([expect.stringMatching(/^rabbitctl-move\./)]);
  });

  test('ends a restart by the record on the machine, and repeats none of its work', async ({ onTestFinished }) => {
    const shell = async (line: string, input = '') => {
      const { code, stdout, stderr } = await bench.host.run(['sh', '-ec', line], { input });
      expect(code, stderr).toBe(0);
      return stdout;
    };
    const record = `/var/lib/rabbitctl/restarts/${bench.host.node}/${readdirSync(storedPath('restart/runs'))[0]}`;
    onTestFinished(async () => void (await shell(`rm -rf ${record} /run/ready; apt-mark unhold rabbitmq-server`)));
    for (const file of readdirSync(storedPath('restart/record')))
      await shell(
        `mkdir -p ${record}; cat > ${record}/${file}`,
        readFileSync(storedPath(`restart/record/${file}`), 'utf8'),
      );
    // The run paused because its last hook did not find this file.
    await shell('touch /run/ready; apt-mark hold rabbitmq-server');
    await bench.ask('POST', 'definitions', restoreAsOwn('restart').definitions);

    const { code, stderr } = await bench.operator.run('rolling-restart', 'resume');
    expect(code, stderr).toBe(0);
    expect(await shell(`test ! -e /run/patched; test -e ${record}/kept; apt-mark showhold`)).toBe('');
    expect(await scene.leftovers()).toEqual([]);
  });
});
