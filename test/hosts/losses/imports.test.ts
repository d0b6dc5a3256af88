import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { Broker } from '../move-vhost/broker.ts';
import { Operator } from '../operator.ts';

withOwnLab({ suite: '4.2', hosts: 1, prefix: 'da' }, 'imports', (lab) => {
  const host = () => lab().hosts[0] as LabHost;
  beforeAll(async () => {
    const enabled = await host().run(['rabbitmq-plugins', 'enable', 'rabbitmq_shovel', 'rabbitmq_federation']);
    expect(enabled.code, enabled.stderr).toBe(0);
  });

  async function open(name: string) {
    const [live, copy] = [name, `${name}-copy`].map((vhost) => new Broker('lab', lab(), host(), vhost)) as [
      Broker,
      Broker,
    ];
    const operator = new Operator(lab(), { hosts: [host()] });
    onTestFinished(async () => {
      operator.leave();
      await Promise.all([live.remove(), copy.remove()]);
    });
    await Promise.all([live.create(), copy.create()]);
    const file = join(operator.home, 'file');
    const type = async (line: string, code = 0) => {
      const ran = await operator.run(...line.replace('FILE', file).split(' '));
      expect(ran.code, `${line}\n${ran.stdout}${ran.stderr}`).toBe(code);
      return ran.stdout + ran.stderr;
    };
    return { live, copy, file, type };
  }

  const ferry = (from: string, to: string) => ({
    'src-uri': from,
    'src-queue': 'out',
    'dest-uri': to,
    'dest-queue': 'in',
  });

  test('a copy takes no messages of the original, and the original accepts its own export', async () => {
    const { live, copy, type } = await open('links');
    await live.fill('out', 0);
    const own = `amqp://links:secret@${host().name}/links`;
    await live.ask('PUT', 'parameters/shovel/V/ferry', { value: ferry(own, own) });
    await live.ask('PUT', 'parameters/federation-upstream/V/far', { value: { uri: 'amqp://ann:HUSH@localhost:1' } });
    expect(await type('export_definitions - --transform obfuscate_usernames')).not.toMatch(/HUSH|ann|secret/);
    await type('export_definitions FILE');
    await type('import_definitions FILE');
    await live.ask('DELETE', 'parameters/shovel/V/ferry');
    await type('import_definitions FILE -p links --verify');
    await type('export_definitions FILE -p links');
    expect(await type('import_definitions FILE -p links-copy --yes', 69)).toMatch(/^(?=.*"ferry")(?=.*"far")/s);
    expect(await copy.ask('GET', 'queues/V')).toEqual([]);
    await type('import_definitions FILE -p links-copy --omit-links --verify');
    expect(await copy.ask('GET', 'parameters/shovel/V')).toEqual([]);
  });

  test('a restore keeps or omits an upstream', async () => {
    const { live, type } = await open('saved');
    await live.fill('out', 0);
    await live.ask('PUT', 'parameters/federation-upstream/V/far', { value: { uri: 'amqp://localhost:1' } });
    await type('backup FILE');
    for (const path of ['parameters/federation-upstream/V/far', 'queues/V/out']) await live.ask('DELETE', path);
    expect(await type('restore FILE --definitions --yes', 69)).toContain('--omit-links');
    await type('restore FILE --definitions --yes --omit-links');
    expect([await live.numbers('out'), await live.ask('GET', 'parameters/federation-upstream/V')]).toEqual([[], []]);
    await type('restore FILE --definitions --yes --allow-message-loss');
    expect(await live.ask('GET', 'parameters/federation-upstream/V')).toHaveLength(1);
  });

  test('a new shovel does not send a backlog into nothing', async () => {
    const { live, file, type } = await open('backlog');
    await live.fill('out', 50);
    const { 'dest-queue': _, ...ends } = ferry('amqp:///backlog', 'amqp:///backlog');
    const value = { ...ends, 'dest-exchange': 'amq.direct', 'dest-exchange-key': 'unbound' };
    writeFileSync(file, JSON.stringify({ parameters: [{ component: 'shovel', name: 'ferry', value }] }));
    expect(await type('import_definitions FILE -p backlog', 69)).toContain('50 messages');
    expect(await live.numbers('out')).toHaveLength(50);
  });

  test('a void header binding stops the import of a copy, which would not route by it', async () => {
    const { live, copy, file, type } = await open('void');
    await live.fill('out', 0);
    await live.use((channel) => channel.bindQueue('out', 'amq.headers', '', { region: null }));
    expect(await type('export_definitions FILE -p void')).toContain('AMQP void');
    expect(readFileSync(file, 'utf8')).toContain('"region":"undefined"');
    await type('import_definitions FILE');
    await type('import_definitions FILE -p void-copy', 69);
    await type('import_definitions FILE -p void-copy --allow-message-loss');
    for (const broker of [live, copy])
      await broker.use((channel) =>
        channel.publish('amq.headers', '', Buffer.from('1'), { headers: { region: 'eu' } }),
      );
    expect([(await live.take('out')).length, (await copy.take('out')).length]).toEqual([1, 0]);
  });
});
