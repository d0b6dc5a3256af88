import { createHash, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import { packagesOf, presentPackages } from '../../lab/packages.ts';
import { publish } from '../../lab/repository.ts';

/** Forms the cluster from its boot definitions, and offers it the packages of each hop. */
export async function buildCluster(lab: Lab): Promise<void> {
  const script = readFileSync(new URL('configure.sh', import.meta.url), 'utf8');
  const onAll = (argv: (name: string) => readonly string[], input?: string) =>
    Promise.all(
      lab.hosts.map(async (host) => expect(await host.run(argv(host.name), { input })).toMatchObject({ code: 0 })),
    );
  await onAll(() => ['tee', '/etc/rabbitmq/definitions.json'], JSON.stringify(definitions(lab.password)));
  await onAll((name) => ['bash', '-ec', script, 'configure', name, lab.prefix]);
  await onAll(() => ['systemctl', 'start', 'rabbitmq-server']);
  const sets = await Promise.all([presentPackages('3.13'), packagesOf('3.13', '4.2'), packagesOf('trixie', 'forky')]);
  await publish(lab, [...new Set(sets.flat())]);
}

function definitions(password: string) {
  const salt = randomBytes(4);
  const hash = Buffer.concat([salt, createHash('sha256').update(salt).update(password).digest()]).toString('base64');
  const user = (name: string, tags: readonly string[]) => ({
    name,
    tags,
    password_hash: hash,
    hashing_algorithm: 'rabbit_password_hashing_sha256',
  });
  const durable = (name: string, args = {}) => ({
    vhost: 'shop',
    name,
    durable: true,
    auto_delete: false,
    arguments: args,
  });
  const policy = (vhost: string, more = {}) => ({
    vhost,
    name: 'ha',
    pattern: '^(?!amq\\.).*',
    'apply-to': 'queues',
    priority: 0,
    definition: { 'ha-mode': 'all', 'ha-sync-mode': 'automatic', ...more },
  });
  const vhosts = ['/', 'shop', 'tasks', 'iot'];
  return {
    users: [user('ops', ['administrator']), user('app', [])],
    vhosts: vhosts.map((name) => ({ name })),
    permissions: vhosts.flatMap((vhost) =>
      ['ops', 'app'].map((user) => ({ user, vhost, configure: '.*', write: '.*', read: '.*' })),
    ),
    policies: [policy('shop', { 'max-length': 100_000 }), policy('tasks'), policy('iot')],
    exchanges: [{ ...durable('dlx'), type: 'fanout', internal: false }],
    queues: [
      durable('orders', { 'x-dead-letter-exchange': 'dlx', 'x-message-ttl': 86_400_000 }),
      durable('orders.retry', {
        'x-dead-letter-exchange': '',
        'x-dead-letter-routing-key': 'orders',
        'x-message-ttl': 10_000,
      }),
      durable('orders.dead'),
      durable('invoices', { 'x-queue-mode': 'lazy' }),
    ],
    bindings: [
      {
        vhost: 'shop',
        source: 'dlx',
        destination: 'orders.dead',
        destination_type: 'queue',
        routing_key: '',
        arguments: {},
      },
    ],
  };
}
