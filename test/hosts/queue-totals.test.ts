import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import { bodies, numbers, Scene } from './migration/scene.ts';
import type { Operator } from './operator.ts';
import { outputOf, toolSays } from './states.ts';

const allQueues = ['alive', 'events', 'plain', 'voted'];
const queuesOf = (text: string) =>
  JSON.parse(text)
    .queues.map(({ name }: { name: string }) => name)
    .sort();

for (const suite of ['3.13', 'trixie'])
  withLab(suite, 'management.enable_queue_totals without statistics', (lab) => {
    let first: LabHost;
    let second: LabHost;
    let operator: Operator;
    let usual: Record<string, unknown[]>;
    const attempt = (line: string) => operator.run(...line.split(' '));
    const run = async (line: string) => outputOf(line, await attempt(line));

    clusterOfTwo(lab, (cluster) => {
      ({ first, second, operator } = cluster);
    });
    beforeAll(async () => {
      const declare = (host: LabHost, name: string, type: string, table: string) =>
        run(`-n ${host.node} declare_queue ${name} --queue-type ${type} --arguments ${table}`);
      await declare(first, 'plain', 'classic', '{}');
      await declare(first, 'voted', 'quorum', '{"x-quorum-initial-group-size":1}');
      await declare(second, 'events', 'stream', '{"x-initial-cluster-size":1}');
      await declare(second, 'alive', 'classic', '{"x-max-length-bytes":9007199254740993}');
      await run('declare_binding --source amq.direct --destination alive --routing-key größe');
      usual = JSON.parse(await run('export_definitions -'));
      const set = 'rpc:multicall(application, set_env, [rabbitmq_management, Key, true])';
      await toolSays(first, 'eval', `[${set} || Key <- [disable_management_stats, enable_queue_totals]].`);
    });

    test('exports the same queues and bindings as without the setting', async () => {
      const text = await run('export_definitions - --api-only');
      expect(queuesOf(text)).toEqual(allQueues);
      expect(text).toContain('9007199254740993');
      expect(JSON.parse(text)).toEqual({ ...usual, queues: expect.arrayContaining(usual.queues ?? []) });
    });

    test('a backup has all queues', async () => {
      const directory = mkdtempSync(join(tmpdir(), 'totals-'));
      onTestFinished(() => rmSync(directory, { recursive: true }));
      await run(`backup ${directory}`);
      const file = readdirSync(directory, { recursive: true }).find((name) => `${name}`.endsWith('definitions.json'));
      expect(queuesOf(readFileSync(join(directory, `${file}`), 'utf8'))).toEqual(allQueues);
    });

    test('a migration keeps messages and bindings', async () => {
      await run('add_vhost shop');
      onTestFinished(async () => void (await run('delete_vhost shop')));
      await run('set_permissions -p shop ops .* .* .*');
      await run('declare_queue orders -p shop --queue-type classic');
      await run('declare_binding -p shop --source amq.direct --destination orders --routing-key order');
      await run('publish_message -p shop --routing-key orders --payload kept');
      for (const { node } of [first, second])
        await run(`-n ${node} plugins enable rabbitmq_shovel rabbitmq_shovel_management`);
      await run('migrate-queues run -p shop --yes');
      expect(await toolSays(first, 'list_queues', '-p', 'shop', 'name', 'type', 'messages')).toContain(
        'orders\tquorum\t1',
      );
      expect(await toolSays(first, 'list_bindings', '-p', 'shop')).toMatch(/amq.direct.*orders/);
    });

    test('an abort lets clients in while a queue is down, and returns its messages later', async () => {
      const scene = await new Scene(Object.create(lab(), { hosts: { value: [second] } })).open();
      onTestFinished(() => scene.close());
      await scene.in('DELETE', 'policies/V/all');
      await scene.in('PUT', 'queues/V/far', { durable: true, node: first.node });
      for (const queue of ['far', 'near']) await scene.fill(queue, 5);
      const killed = await scene.migrate(['run', '-p', scene.vhost], {
        afterWrite: (write) => write.includes('"state":"replace"'),
      });
      expect(killed.code, killed.output).toBe(137);
      await first.stopBroker();
      const { output } = await scene.migrate(['abort', '--state-timeout', 'move-in=15']);
      await first.startBroker();
      expect(output).toMatch(/clients may use .* again/);
      expect(bodies(await scene.drain('near'))).toEqual(numbers(5));
      const ended = await scene.migrate(['abort']);
      expect(ended.code, ended.output).toBe(76);
      expect(bodies(await scene.drain('far'))).toEqual(numbers(5));
    });

    describe('with a dead node', () => {
      beforeAll(async () => {
        await first.killBroker();
        await first.powerOff();
        await until('the loss of the node', async () => (await toolSays(second, 'eval', 'nodes().')).trim() === '[]');
      });

      test('exports through the node tool, and never a part', async () => {
        expect(queuesOf(await run('export_definitions -'))).toEqual(allQueues);
        const refused = await attempt('export_definitions - --api-only');
        expect(refused).toMatchObject({
          code: 69,
          stdout: '',
          stderr: expect.stringContaining('cannot describe such a queue'),
        });
      });

      test('health names its queues', async () => {
        expect((await attempt('health')).stdout).toMatch(/leaders.*plain, voted/);
      });

      test('a count includes its queues', async () => {
        const { matches } = JSON.parse(await run('purge_queue --pattern ^plain --dry-run -o json'));
        expect(matches).toMatchObject([{ name: 'plain', messages: null }]);
      });

      test('the plans name the queues that will be lost', async () => {
        for (const line of [`remove-node plan ${first.node}`, `repair-node plan ${second.node} --gone ${first.node}`]) {
          const { stdout } = await attempt(line);
          for (const name of ['plain', 'voted']) expect(stdout).toMatch(new RegExp(`only-copy.*${name}`));
        }
      });

      test('a migration refuses to plan without them', async () => {
        expect((await attempt('migrate-queues plan')).stderr).toContain('cannot describe such a queue');
      });

      const removal = suite === '3.13' ? 'remove-node' : 'repair-node';
      test(`${removal} removes the node once the loss is accepted`, async () => {
        if (removal === 'remove-node')
          await run(`remove-node ${first.node} --allow-queue-loss --allow-unreached-node --yes`);
        else {
          const { code, stdout, stderr } = await attempt(
            `repair-node ${second.node} --gone ${first.node} --allow-queue-loss --allow-lost-majority --allow-unreached-node --allow-old-cookie --yes`,
          );
          expect(code, stdout + stderr).toBe(0);
          const [, saved = ''] = /definitions are saved in (\S+)/.exec(stdout + stderr) ?? [];
          expect(queuesOf(readFileSync(saved, 'utf8'))).toEqual(allQueues);
        }
        expect(queuesOf(await run('export_definitions - --api-only'))).toEqual(['alive', 'events']);
      });
    });
  });
