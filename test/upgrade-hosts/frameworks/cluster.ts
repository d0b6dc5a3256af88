import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { typeLine } from '../../hosts/typed-lines.ts';
import type { Lab } from '../../lab/lab.ts';
import { packagesOf, presentPackages } from '../../lab/packages.ts';
import { publish } from '../../lab/repository.ts';
import type { Applications } from './applications.ts';

const advancedConfig = `[{rabbit, [{consumer_timeout, undefined}, {queue_master_locator, <<"min-masters">>},
  {mirroring_sync_batch_size, 1024}, {cluster_partition_handling, pause_minority}]}].`;

/** Forms the company's cluster, and offers it the packages of each hop. */
export async function buildCluster(lab: Lab, { address, balancerFile }: Applications): Promise<void> {
  const configure = ['sh', '-ec', 'cat >/etc/rabbitmq/advanced.config; systemctl restart rabbitmq-server'];
  await Promise.all(
    lab.hosts.map(async (host) => {
      expect(await host.run(configure, { input: advancedConfig })).toMatchObject({ code: 0 });
      await host.awaitBroker();
    }),
  );
  await lab.formCluster();
  await addCompany(lab, address);
  await typeLine(lab, `rabbitctl -q generate haproxy --protocols amqp --bind-address ${address} >${balancerFile}`);
  const sets = await Promise.all([presentPackages('3.13'), packagesOf('3.13', '4.2'), packagesOf('trixie', 'forky')]);
  await publish(lab, [...new Set(sets.flat())]);
}

export const enableLinkPlugins = `plugins enable --all-nodes ${['shovel', 'federation'].map((name) => `rabbitmq_${name} rabbitmq_${name}_management`).join(' ')}`;

/** Declares the company's upstream, which reaches the balancer at `address`, and its shovel. */
export const declareLinks = (address: string): readonly string[] => [
  `set_parameter -p audit federation-upstream track '{"uri":"amqp://link:link@${address}:5672/track"}'`,
  `set_parameter -p mail shovel outbox '{"src-uri":"amqp://link:link@/mail","src-queue":"outbox","dest-uri":"amqp://link:link@/audit","dest-queue":"archive"}'`,
];

/** The company has limits, a federated exchange and a shovel. */
export async function addCompany(lab: Lab, address: string): Promise<void> {
  const type = (line: string) => typeLine(lab, `rabbitctl -q ${line}`);
  await type(enableLinkPlugins);
  await addVhosts(lab, ['depot', 'mail', 'shop', 'track', 'audit']);
  const mail = `{"ha-mode":"all","ha-sync-mode":"automatic","queue-mode":"lazy","max-length":5000,"overflow":"reject-publish"}`;
  for (const line of [
    `set_policy -p mail --apply-to queues --priority 5 mail '^mail$' '${mail}'`,
    `set_operator_policy -p track --apply-to queues cap '.*' '{"max-length":100000,"message-ttl":86400000}'`,
    `set_topic_permissions -p track track events '^gps\\.' '^gps\\.'`,
    `set_user_limits track '{"max-connections":4,"max-channels":20}'`,
    `set_vhost_limits -p track '{"max-queues":6,"max-connections":50}'`,
    'add_user link link',
    ...['mail', 'track', 'audit'].map((vhost) => `set_permissions -p ${vhost} link '.*' '.*' '.*'`),
    `set_policy -p audit --apply-to exchanges federate '^events$' '{"federation-upstream-set":"all"}'`,
    ...declareLinks(address),
  ])
    await type(line);
}

/** Each virtual host mirrors its queues, and has a user of its name. NServiceBus needs a tag to read its queues over HTTP. */
export async function addVhosts(lab: Lab, names: readonly string[]): Promise<void> {
  const definition = { 'ha-mode': 'exactly', 'ha-params': 2, 'ha-sync-mode': 'automatic' };
  const definitions = {
    vhosts: names.map((name) => ({ name })),
    users: names.map((name) => ({ name, password: name, tags: name === 'nservicebus' ? ['policymaker'] : [] })),
    permissions: names.flatMap((vhost) =>
      [vhost, lab.username].map((user) => ({ user, vhost, configure: '.*', write: '.*', read: '.*' })),
    ),
    policies: names.map((vhost) => ({
      vhost,
      name: 'ha',
      pattern: '^(?!amq\\.).*',
      'apply-to': 'queues',
      priority: 0,
      definition,
    })),
  };
  await importDefinitions(lab, definitions);
}

/** The fourth company mirrors everything, dead-letters by a policy, and gives each application narrow permissions. */
export async function addFourthCompany(lab: Lab): Promise<void> {
  const vhosts = ['store', 'billing', 'mesh'];
  const ha = { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' };
  const grant = (user: string, vhost: string, configure: string, write = configure, read = write) => ({
    user,
    vhost,
    configure,
    write,
    read,
  });
  const permissions = [
    grant('deploy', 'store', '.*'),
    grant('rascal', 'store', '^orders'),
    grant('magento', 'store', '^(magento$|async\\.|inventory\\.)'),
    grant('broadway', 'store', '^$', '^$', '^(analytics|unrouted|alerts)$'),
    grant('cap', 'billing', '^cap\\.'),
    grant('machinery', 'billing', '^(machinery|delay\\.)'),
    grant('moleculer', 'mesh', '^MOL\\.', '^(MOL\\.|amq\\.default$)'),
  ];
  const inStore = (name: string, target: string, pattern: string, definition: object) => ({
    vhost: 'store',
    name,
    'apply-to': target,
    pattern,
    priority: 10,
    definition,
  });
  await importDefinitions(lab, {
    vhosts: vhosts.map((name) => ({ name })),
    users: permissions.map(({ user }) => ({ name: user, password: user, tags: [] })),
    permissions: [...permissions, ...vhosts.map((vhost) => grant(lab.username, vhost, '.*'))],
    policies: [
      ...vhosts.map((vhost) => ({
        vhost,
        name: 'ha-all',
        'apply-to': 'all',
        pattern: '.*',
        priority: 0,
        definition: ha,
      })),
      inStore('dead-letters', 'queues', '^(orders|async|inventory)\\.', { ...ha, 'dead-letter-exchange': 'dlx' }),
      inStore('alternate', 'exchanges', '^(orders|magento)$', { 'alternate-exchange': 'unrouted' }),
    ],
  });
}

async function importDefinitions(lab: Lab, definitions: object): Promise<void> {
  const file = join(lab.directory, 'definitions.json');
  writeFileSync(file, JSON.stringify(definitions));
  await typeLine(lab, `rabbitctl -q import_definitions ${file}`);
}
