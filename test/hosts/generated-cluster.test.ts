import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { LabHost } from '../lab/lab-host.js';
import { withLab } from '../lab/with-lab.js';
import { Operator } from './operator.js';
import { outputOf } from './states.js';

const queue = (name: string, type: string) => ({
  name,
  vhost: 'shop',
  durable: true,
  auto_delete: false,
  arguments: { 'x-queue-type': type },
});
const definitions = {
  vhosts: [{ name: 'shop' }],
  queues: [queue('audit', 'stream'), queue('orders', 'quorum')],
  bindings: [
    {
      vhost: 'shop',
      source: 'amq.topic',
      destination: 'orders',
      destination_type: 'queue',
      routing_key: '#',
      arguments: {},
    },
  ],
};

// Each host takes the role of one container: it gets the mounted files, and runs the command and the health check.
withLab('trixie', 'the cluster of generate compose', (lab) => {
  const entrypoint = '/usr/local/bin/docker-entrypoint.sh';
  let operator: Operator;
  const path = (file: string) => join(operator.home, 'project', file);
  const read = (file: string) => readFileSync(path(file), 'utf8');
  const serviceOf = ({ name }: LabHost) => parse(read('compose.yaml')).services[name];
  const onAll = (work: (host: LabHost) => Promise<unknown>) => Promise.all(lab().hosts.map(work));
  const start = async (host: LabHost) => outputOf('the command', await host.run(serviceOf(host).command));
  const get = async ({ address }: LabHost, resource: string) => {
    const authorization = `Basic ${btoa(`admin:${read('password').trim()}`)}`;
    const headers = { authorization, connection: 'close' };
    return (await fetch(`http://${address}:15672/api/${resource}`, { headers })).json();
  };

  beforeAll(async () => {
    const { hosts, prefix, version } = lab();
    operator = new Operator(lab(), { hosts });
    const file = join(operator.home, 'definitions.json');
    writeFileSync(file, JSON.stringify(definitions));
    const options = ['--name', prefix, '--nodes', `${hosts.length}`, '--version', version.replace(/[-+].*/, '')];
    outputOf('generate', await operator.run('generate', 'compose', path('.'), ...options, '--definitions', file));
    await onAll(async (host) => {
      const install = async (target: string, mode: string, input: string) =>
        outputOf(target, await host.run(['sh', '-ec', 'cat > "$1"; chmod "$2" "$1"', 'sh', target, mode], { input }));
      await host.killBroker();
      await host.run([
        'find',
        '/var/lib/rabbitmq/mnesia',
        '/var/lib/rabbitmq/.erlang.cookie',
        '!',
        '-name',
        'mnesia',
        '-delete',
      ]);
      await install(entrypoint, '755', '#!/bin/sh\nsystemctl reset-failed\nexec systemctl start "$1"\n');
      for (const volume of serviceOf(host).volumes) {
        const [source, target] = volume.split(':');
        if (source.startsWith('./')) await install(target, '644', read(source));
      }
    });
    await onAll(start);
  });
  afterAll(async () => {
    operator?.leave();
    await onAll((host) => host.killBroker());
    await onAll((host) =>
      host.run(['rm', '-f', entrypoint, '/etc/rabbitmq/definitions.json', '/etc/rabbitmq/erlang.cookie']),
    );
    await lab().reset();
  });

  test('blank nodes that start together form one cluster, with replicas on all of them', async () => {
    const nodes = lab().hosts.map(({ node }) => node);
    const members = expect.arrayContaining(nodes);
    for (const host of lab().hosts) {
      const answer = (resource: string) => expect.poll(() => get(host, resource), { timeout: 120_000, interval: 1000 });
      await answer('nodes?sort=name').toMatchObject(nodes.map((name) => ({ name, running: true })));
      await answer('queues?sort=name').toMatchObject([
        { name: 'audit', members },
        { name: 'orders', members },
      ]);
      await answer('exchanges/shop/amq.topic/bindings/source').toMatchObject([{ destination: 'orders' }]);
      await answer('users').toMatchObject([{ name: 'admin' }]);
      const [, tool, ...words] = serviceOf(host).healthcheck.test;
      expect(await host.tool(tool, words)).toMatchObject({ code: 0 });
    }
  });

  test('recovers after all nodes are killed, and health --every reports each state', async ({ onTestFinished }) => {
    const first = lab().host(`${lab().prefix}1`);
    const login = ['--username', 'admin', '--password-file', path('password'), '--api-only'];
    const checks = ['--skip', 'disk,deprecated-features', '-p', 'shop', '--queues', 'orders'];
    const monitor = operator.start(...login, 'health', '--every', '3s', ...checks);
    onTestFinished(() => void monitor.kill());
    let printed = '';
    for (const stream of [monitor.stdout, monitor.stderr]) stream.on('data', (chunk) => (printed += chunk));
    const sees = async (text: string) => {
      printed = '';
      await expect.poll(() => printed, { timeout: 240_000, interval: 500 }).toContain(text);
    };
    await sees(' ok ');
    await first.killBroker();
    await sees(`running ${first.node}: is down`);
    await onAll((host) => host.killBroker());
    await sees('critical  reach');
    await onAll(start);
    await sees(' ok ');
    monitor.kill('SIGINT');
    expect(await once(monitor, 'exit')).toEqual([130, null]);
  });
});
