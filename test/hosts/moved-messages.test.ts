import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { installMissing } from '../lab/debian-packages.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { moveScene, range, vhost } from './move-scene.ts';
import { peerOf } from './states.ts';

const tasks = fileURLToPath(new URL('celery-tasks.py', import.meta.url));
const deadLettersTo = (queue: string) => ({ 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': queue });
const failedIn = (queue: string) => ({ headers: { 'NServiceBus.FailedQ': queue } });

for (const suite of ['3.13', 'trixie', 'forky'])
  withLab(suite, 'moved messages and their applications', (lab) => {
    const scene = moveScene(lab);
    const { bench, declare, fill, run, awaitCount, ids } = scene;
    const own = '^team\\.';
    beforeAll(async () => {
      await installMissing(['python3-celery'], () => {});
      await bench.ask('PUT', 'users/team', { password: 'team-secret', tags: 'policymaker' });
      await bench.ask('PUT', `permissions/${vhost}/team`, {
        configure: own,
        write: `${own}|^amq\\.default$`,
        read: own,
      });
    });
    afterAll(() => bench.ask('DELETE', 'users/team'));

    const typed = async (line: string) => {
      const { code, stdout, stderr } = await bench.operator.shell(`"$@" ${line}`);
      expect(code, `${line}\n${stdout}${stderr}`).toBe(0);
      return stdout + stderr;
    };
    const asTeam = async (line: string) => {
      const file = join(bench.operator.home, 'password');
      await bench.operator.shell(`umask 077; echo team-secret > ${file}`);
      return typed(`${line} -p ${vhost} --api-only --username team --password-file ${file}`);
    };
    const celery = (queue: string, ...words: string[]) => {
      const env = { QUEUE: queue, BROKER: `amqp://team:team-secret@${bench.host.address}/${vhost}`, C_FORCE_ROOT: '1' };
      const child = spawn('/usr/bin/python3', [tasks, ...words], { env });
      const seen = { child, output: '', ended: once(child, 'close') };
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (seen.output += text));
      return seen;
    };

    test.for(['to', 'origin', 'load', 'migration'])(
      'Celery retries its tasks after: %s',
      async (way, { onTestFinished }) => {
        const [queue, dead, file] = [`team.${way}`, `team.${way}.dlq`, join(bench.operator.home, way)];
        await Promise.all([declare(queue, 'classic', deadLettersTo(dead)), declare(dead, 'classic')]);
        const sender = celery(queue, 'send', '3');
        expect((await sender.ended)[0], sender.output).toBe(0);
        if (way === 'migration') {
          await scene.disconnect();
          await typed(`migrate-queues run -p ${vhost} --pattern '^${queue}$' --api-only --yes`).finally(
            scene.reconnect,
          );
        } else {
          await bench.ask('POST', `queues/${vhost}/${queue}/get`, {
            count: 8,
            ackmode: 'reject_requeue_false',
            encoding: 'auto',
          });
          await awaitCount(dead, 8);
          if (way === 'load') {
            await asTeam(`dump-messages ${dead} --remove --file ${file} --yes`);
            await asTeam(`load-messages ${file} --to ${queue}`);
          } else await asTeam(`move-messages ${dead} ${way === 'to' ? `--to ${queue}` : '--to-origin'} --yes`);
        }

        const worker = celery(queue, 'work');
        onTestFinished(() => void worker.child.kill('SIGKILL'));
        await expect.poll(() => worker.output, { timeout: 30_000 }).toMatch(/(completed \d.*){3}/s);
        expect(worker.output.match(/(?<=completed )\d/g)?.toSorted()).toEqual(['0', '1', '2']);
      },
    );

    test('the plan names a user who could not retry, and its advice helps', async ({ onTestFinished }) => {
      await Promise.all([declare('exact', 'classic'), declare('exact-dead', 'classic')]);
      await fill('exact-dead', [0]);
      await bench.ask('PUT', 'users/exact', { password: 'exact-secret', tags: '' });
      onTestFinished(async () => void (await bench.ask('DELETE', 'users/exact')));
      await bench.ask('PUT', `permissions/${vhost}/exact`, {
        configure: '',
        write: '^amq\\.default$',
        read: '^exact$',
      });
      await typed(String(/Grant it: rabbitctl (.*)/.exec(await run('plan exact-dead --to exact'))?.[1]));
      expect(await run('plan exact-dead --to exact')).not.toContain('Grant it');
    });

    test('a paused move keeps out only moves from its own queue', async () => {
      for (const name of ['one', 'two', 'three', 'sink']) await declare(name, 'classic');
      const channel = await scene.newChannel();
      await channel.prefetch(1);
      for (const name of ['one', 'two']) {
        await fill(name, range(3));
        await channel.consume(name, () => {}, { exclusive: true });
        await run(`${name} --to sink --yes --state-timeout move=2`, 75);
      }
      await fill('three', [7]);
      await run('three --to sink --yes');
      expect(await run('status')).toMatch(/moved from two.*Also, move \S+ from queue one/s);
      const advice = /To continue it: rabbitctl (.*)/.exec(await run('one --to sink --yes', 75))?.[1];
      await channel.close();
      expect(await typed(`${advice} --state-timeout move=30`)).toContain('2 messages moved from one');
      await run('abort --yes', 76);
      expect([await ids('sink'), await scene.count('two'), await scene.leftovers()]).toEqual([[7, 0, 1], 3, []]);
    });

    test('a parked message passes its wait queue again, and later ones follow', async () => {
      await Promise.all([
        declare('work', 'classic'),
        declare('parked', 'classic'),
        declare('wait', 'classic', deadLettersTo('work')),
      ]);
      await fill('wait', [0], { expiration: 200 });
      await awaitCount('work', 1);
      await fill('parked', [0], (await scene.take('work'))[0]?.properties);
      expect(await run('parked --to-origin --yes')).toContain('wait for their original expiration');
      await fill('wait', range(5, 1), { expiration: 200 });
      await awaitCount('work', 6);
      expect(await ids('work')).toEqual(range(6));
    });

    test('error queues of frameworks, and the advice for what stays', async () => {
      await Promise.all([declare('error', 'classic'), declare('billing', 'classic')]);
      await bench.ask('POST', `bindings/${vhost}/e/amq.topic/q/billing`, { routing_key: 'bill.*' });
      await fill('error', [3]);
      await fill('error', [0], {
        headers: { 'x-original-exchange': 'amq.topic', 'x-original-routingKey': 'bill.due' },
      });
      await fill('error', [1], { headers: { 'MT-Fault-InputAddress': `rabbitmq://mq/${vhost}/billing` } });
      await fill('error', [2], failedIn('billing'));
      expect(await run('error --to-origin --yes')).toMatch(/3 messages moved.*1 message stayed in error/s);
      const advice = /to one queue: rabbitctl (.*)/.exec(await run('error --to-origin --yes'))?.[1];
      await typed(`${advice?.replace('QUEUE', 'billing')} --yes`);
      expect(await ids('billing')).toEqual(range(4));
    });

    test.each(suite === 'forky' ? [-1, 20] : [-1])(
      'a quorum queue with the delivery limit %i keeps its order',
      async (limit) => {
        const [source, target] = [`ordered${limit}`, `home${limit}`];
        await declare(source, 'quorum', suite === '3.13' ? {} : { 'x-delivery-limit': limit });
        await declare(target, 'classic');
        for (const part of range(3)) {
          await fill(source, range(1500, part * 1500), failedIn(target));
          await fill(source, [part]);
        }
        await run(`plan ${source} --to-origin --limit 100`);
        for (const more of [' --limit 10', ' --limit 2500', '']) await run(`${source} --to-origin --yes${more}`);
        const arrived = await ids(target);
        expect([arrived.length, arrived.filter((id, at) => id !== (arrived[at - 1] ?? -1) + 1)]).toEqual([4500, []]);
        expect(await ids(source)).toEqual(range(3));
      },
    );

    test.each(['classic', 'quorum'])('a nearly empty %s queue with a byte limit takes a load', async (type) => {
      const queue = `team.bytes-${type}`;
      await declare(queue, type, { 'x-max-length-bytes': 1e9 });
      await fill(queue, [0]);
      await asTeam(`load-messages --to ${queue} --routing-key ${queue} ${await fileWithOneLine()}`);
      expect((await scene.take(queue)).map(({ fields }) => fields.exchange)).toEqual(['', '']);
    });

    const fileWithOneLine = async () => {
      const file = join(bench.operator.home, 'line');
      await bench.operator.shell(`echo '{"version":1,"payload":"abc"}' > ${file}`);
      return file;
    };

    test.runIf(suite !== '3.13')('a converted AMQP 1.0 message returns only if its loss is allowed', async () => {
      await Promise.all([declare('converted', 'classic'), declare('modern', 'classic')]);
      await fill('converted', [0], { ...failedIn('modern'), type: 'amqp-1.0' });
      expect(await run('converted --to-origin --yes', 69)).toContain('1 message came over AMQP 1.0');
      await run('converted --to-origin --yes --allow-message-loss');
      expect(await ids('modern')).toEqual([0]);
    });

    test('a plan that could raise the memory alarm reads nothing, and advises a part', async ({ onTestFinished }) => {
      await Promise.all([declare('heavy', 'classic'), declare('light', 'classic')]);
      const channel = await scene.newChannel();
      for (const _ of range(12_000)) channel.sendToQueue('heavy', Buffer.alloc(11_000), failedIn('light'));
      await awaitCount('heavy', 12_000);
      const home = await peerOf(lab(), bench.host);
      const node = async () =>
        (await bench.ask('GET', `nodes/${home.node}?memory=true`)) as {
          mem_limit: number;
          memory: { total: { rss: number } };
        };
      const before = await node();
      const setLimit = (bytes: number) => home.ctl('set_vm_memory_high_watermark', 'absolute', String(bytes));
      onTestFinished(async () => void (await setLimit(before.mem_limit)));
      // The advice allows for 40% less headroom, which must exceed what the node's memory varies by itself.
      await setLimit(before.memory.total.rss + 200e6);
      await until('the new limit', async () => (await node()).mem_limit !== before.mem_limit);
      const advice = /in parts: rabbitctl (.*)/.exec(await run('plan heavy --to-origin', 69))?.[1];
      expect(await channel.get('heavy', { noAck: true })).toMatchObject({ fields: { redelivered: false } });
      expect(await typed(`${advice} --yes`)).toContain('messages moved');
    });
  });
