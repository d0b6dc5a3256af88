import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { connect } from 'amqplib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { killShardedDeclaration, killShardedDeletion } from './kills.ts';
import { Operator } from './operator.ts';
import { pluginBench, publishKey, takeAll } from './plugin-bench.ts';
import { ensureCluster } from './states.ts';

const [declare, remove] = ['declare-sharded-queue', 'delete-sharded-queue'];
const keys = Array.from({ length: 30 }, (_, index) => `key-${index}`).toSorted();

for (const suite of runsTier('all') ? ['bullseye', 'bookworm', 'trixie', 'forky'] : ['trixie'])
  withLab(suite, 'sharded queues', (lab) => {
    beforeAll(async () => {
      const [first, second] = lab().hosts;
      if (runsTier('all') && first && second) await ensureCluster(first, second);
    });
    const bench = pluginBench(lab, () => ['rabbitmq_consistent_hash_exchange'], ['split']);
    let operator: Operator;
    let beforeAnswer: ((request: string) => unknown) | undefined;

    // rabbitctl knows only this address. A test can act after a request took effect and before rabbitctl learns of it.
    const proxy = createServer(async (incoming, outgoing) => {
      const { method, url: path, headers } = incoming;
      const body = await buffer(incoming);
      request({ host: bench.host.address, port: 15672, method, path, headers, agent: false }, async (answer) => {
        const content = await buffer(answer);
        await beforeAnswer?.(`${method} ${path} ${body}`);
        outgoing.writeHead(answer.statusCode ?? 502, answer.headers).end(content);
      }).end(body);
    });
    const newOperator = () =>
      new Operator(`default = "lab"
[clusters.lab]
nodes = ["${bench.host.node}"]
api = { url = "http://127.0.0.1:${(proxy.address() as AddressInfo).port}", username = "${lab().username}", password_file = "${lab().passwordFile}" }`);
    beforeAll(async () => {
      await once(proxy.listen(0, '127.0.0.1'), 'listening');
      operator = newOperator();
    });
    afterAll(() => {
      operator.leave();
      proxy.close();
    });

    const argv = (line: string) => [...line.split(' '), '-p', 'split', '--api-only'];
    const run = async (line: string, expected = 0, by = operator) => {
      const { code, stdout, stderr } = await by.run(...argv(line));
      expect(code, `${line}\n${stdout}${stderr}`).toBe(expected);
      return stdout + stderr;
    };
    const killAt = async (pattern: RegExp, line: string) => {
      const child = operator.start(...argv(line));
      beforeAnswer = (seen) => pattern.test(seen) && child.kill('SIGKILL');
      const [[, signal], ...output] = await Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)]);
      beforeAnswer = undefined;
      expect(signal, `${pattern}\n${output}`).toBe('SIGKILL');
    };
    const list = async (kind: string, name: string) =>
      ((await bench.ask('GET', `${kind}/split`)) as Record<string, string>[]).filter((item) =>
        (item.name ?? item.source)?.startsWith(name),
      );
    const counts = (name: string) =>
      Promise.all(['exchanges', 'queues', 'bindings'].map(async (kind) => (await list(kind, name)).length));
    const fill = async (name: string) => {
      for (const key of keys) expect(await publishKey(bench, `split/${name}`, key)).toBe(true);
    };
    const drain = async (name: string) =>
      Promise.all((await list('queues', name)).map((shard) => takeAll(bench, `split/${shard.name}`)));
    const expectSpread = async (name: string) => {
      const nodes = async () => new Set((await list('queues', name)).map(({ node }) => node));
      // On 3.x, HTTP may list a new queue without its node.
      await expect.poll(nodes, { timeout: 60_000 }).toEqual(new Set(bench.members.map(({ node }) => node)));
    };

    test('divides messages, lists them as one queue, and deletes them only on request', async () => {
      await run(`${declare} orders --shards 3 --queue-type classic --yes`);
      await expectSpread('orders');
      await fill('orders');
      expect(await run('list_queues -s --group-shards')).toBe('orders\t30\n');
      expect(await run('list_queues -s')).toMatch(/^(orders\.shard-\d\t[1-9]\d*\n){3}$/);
      expect(await run(`${remove} orders --yes`, 69)).toContain('--allow-message-loss');
      expect(await counts('orders')).toEqual([1, 3, 3]);
      await run(`${remove} orders --yes --allow-message-loss`);
      expect(await counts('orders')).toEqual([0, 0, 0]);
    });

    describe.runIf(runsTier('all'))('faults', () => {
      test('both runs are killed in every state and resumed', async () => {
        await killShardedDeclaration({ run, killAt, counts });
        await expectSpread('killed');
        await killShardedDeletion({ run, killAt, counts });
      });

      test('an aborted declaration deletes unused parts and keeps bound ones', async () => {
        const line = `${declare} half --shards 2 --queue-type classic --yes`;
        await killAt(/^PUT \/api\/exchanges/, line);
        await run(`${declare} abort --yes`, 76);
        expect(await counts('half')).toEqual([0, 0, 0]);
        await killAt(/^POST \/api\/bindings/, line);
        await fill('half');
        await run(`${declare} abort --yes`, 76);
        await run(line);
        expect(await counts('half')).toEqual([1, 2, 2]);
        expect((await drain('half')).flat().toSorted()).toEqual(keys);
      });

      test('another operator aborts a deletion, and every key keeps its shard', async ({ onTestFinished }) => {
        const line = `${declare} back --shards 3 --queue-type classic --arguments {"x-max-length":99} --yes`;
        await run(line);
        await fill('back');
        const before = await drain('back');
        await killAt(/^DELETE \/api\/queues/, `${remove} back --yes`);
        const other = newOperator();
        onTestFinished(() => other.leave());
        await run(`${remove} abort --take-over --yes`, 76, other);
        await run(`${line} --detailed-exit-codes`, 2);
        await fill('back');
        expect(await drain('back')).toEqual(before);
      });

      test.each(['classic', 'quorum'])('a last-moment message in a %s shard survives', async (type) => {
        await run(`${declare} ${type} --shards 2 --queue-type ${type} --yes`);
        beforeAnswer = (seen) =>
          /^DELETE \/api\/queues.*shard-1/.test(seen) && publishKey(bench, 'split/amq.default', `${type}.shard-2`);
        await run(`${remove} ${type} --yes`, 75);
        beforeAnswer = undefined;
        expect(await drain(type)).toEqual([[`${type}.shard-2`]]);
        await run(`${remove} resume`);
        expect(await counts(type)).toEqual([0, 0, 0]);
      });

      test('a deletion waits for unacknowledged messages', async ({ onTestFinished }) => {
        await run(`${declare} busy --shards 1 --queue-type classic --yes`);
        const { username, password } = lab();
        const connection = await connect({ hostname: bench.host.address, username, password, vhost: 'split' });
        onTestFinished(() => connection.close());
        const channel = await connection.createChannel();
        await channel.consume('busy.shard-1', () => {});
        await fill('busy');
        await until(
          'the consumer in the statistics',
          async () => Number((await list('queues', 'busy'))[0]?.consumers) === 1,
        );
        expect(await run('list_consumers -s queue_name --group-shards')).toBe('busy\n');
        expect(await run(`${remove} busy --yes --state-timeout await-empty-shards=1`, 75)).toContain(
          'holds 30 messages',
        );
        channel.ackAll();
        await run(`${remove} resume --state-timeout await-empty-shards=60`);
        expect(await counts('busy')).toEqual([0, 0, 0]);
      });

      test('asks first, grows, and refuses conflicts', async () => {
        const line = `${declare} run grown --queue-type classic --hash-header customer --shards`;
        await run(`${line} 2`, 64);
        expect(JSON.parse(await run(`${line.replace('run', 'plan')} 2 -o json`)).sharded.shards).toHaveLength(2);
        expect(await counts('grown')).toEqual([0, 0, 0]);
        await run(`${line} 2 --yes`);
        expect(await run(`${line} 3 --yes`)).toContain('some keys move');
        expect(await run(`${line} 2 --yes`, 69)).toContain('cannot be reduced');
        await run(`${line} 4 --yes --if-not-exists`);
        await run(`${line} 4 --yes --queue-type quorum`, 69);
        expect(await run('list_bindings -s destination_name --group-shards --filter destination_name~grown')).toBe(
          'grown\n',
        );
        await bench.ask('POST', 'bindings/split/e/amq.topic/e/grown', { routing_key: 'k' });
        const advice = /rabbitctl (.*delete_binding.*)/.exec(await run(`${remove} grown --yes`, 69))?.[1];
        expect(await counts('grown')).toEqual([1, 3, 3]);
        await run(String(advice));
        await run(`${remove} grown --yes`);
        await run(`${remove} grown --yes`, 69);
        await run(`${remove} grown --yes --if-exists`);
      });
    });
  });
