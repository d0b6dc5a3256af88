import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'amqplib';
import { hasFeature } from '../../../src/versions/capabilities.ts';
import type { Finished } from '../../lab/child-process.ts';
import type { Lab } from '../../lab/lab.ts';
import { until } from '../../lab/until.ts';
import { blankFirstHost } from '../../parity/fixtures.ts';
import { canRunHere, runOurs, runOursHere } from '../../parity/ours.ts';
import { changePlugins } from '../../parity/plugins-of-host.ts';
import { asAdministrator } from '../as-administrator.ts';
import { Operator } from '../operator.ts';
import { type Tag, TaggedUsers } from '../tagged-users.ts';

/** A node with the virtual host `sealed`, which has an object of each kind and is closed to the user of each tag. */
export interface ClosedVhost {
  /** Runs a line over HTTP alone, as an administrator who has permissions everywhere. */
  asOwner(line: readonly string[]): Promise<Finished>;
  as(tag: Tag, line: readonly string[]): Promise<Finished>;
  leave(): Promise<void>;
}

export async function prepareClosedVhost(lab: Lab): Promise<ClosedVhost> {
  const [host] = lab.hosts;
  if (host === undefined) throw new Error('a lab has a host');
  await blankFirstHost(lab);
  const plugins = ['management', 'shovel_management', 'federation_management', 'stream_management', 'prometheus'];
  await changePlugins(
    lab,
    'set',
    plugins.map((name) => `rabbitmq_${name}`),
  );
  const http = asAdministrator(lab, host);
  for (const [path, body] of objects(lab)) await http('PUT', path, body);
  await http('POST', 'bindings/sealed/e/sealed-exchange/q/sealed-queue', { routing_key: 'sealed-key' });
  const users = await TaggedUsers.create(lab, host, http);
  const { username, password } = lab;
  const connection = await connect({ hostname: host.address, username, password, vhost: 'sealed' });
  const channel = await connection.createChannel();
  await channel.prefetch(1);
  for (const text of ['sealed-held', 'sealed-message']) channel.sendToQueue('sealed-queue', Buffer.from(text));
  await channel.consume('sealed-queue', () => {});
  for (const list of ['consumers', 'connections', 'channels', 'shovels', 'federation-links'])
    await until(`${list} to be listed`, async () => JSON.stringify(await http('GET', list)).includes('sealed'));
  await until('the node to report its plugins', async () =>
    JSON.stringify(await http('GET', 'nodes?columns=enabled_plugins')).includes('rabbitmq_prometheus'),
  );
  const owner = new Operator(lab, { hosts: [host] });
  const definitions = join(owner.home, 'definitions.json');
  writeFileSync(definitions, '{"queues": []}');
  const named = (line: readonly string[]) => line.map((word) => (word === 'DEFINITIONS' ? definitions : word));
  const run = canRunHere ? runOursHere : runOurs;
  return {
    asOwner: (line) => run({ ...lab, configFile: owner.configFile }, host.node, ['--api-only', ...named(line)]),
    as: (tag, line) => users.run(tag, ...named(line)),
    async leave() {
      await connection.close();
      users.leave();
      owner.leave();
      await blankFirstHost(lab);
      await changePlugins(lab, 'set', ['rabbitmq_management']);
    },
  };
}

function objects({ version }: Lab): readonly (readonly [path: string, body: unknown])[] {
  const queue = (type: string) => ({ durable: true, arguments: { 'x-queue-type': type } });
  const policy = (pattern: string, definition: object) => ({ pattern, definition, 'apply-to': 'all' });
  const mirrors = hasFeature(version, 'mirrored_queues') ? { 'ha-mode': 'all' } : {};
  const uri = 'amqp:///sealed';
  const all = { configure: '.*', write: '.*', read: '.*' };
  return [
    ['vhosts/sealed', {}],
    ['users/sealed-owner', { password: 'sealed-password', tags: '' }],
    ['permissions/sealed/sealed-owner', all],
    ['vhost-limits/sealed/max-queues', { value: 70 }],
    ['queues/sealed/sealed-queue', queue('classic')],
    ['queues/sealed/sealed-raft', queue('quorum')],
    ['queues/sealed/sealed-stream', queue('stream')],
    ['exchanges/sealed/sealed-exchange', { type: 'topic', durable: true }],
    ['topic-permissions/sealed/sealed-owner', { exchange: 'sealed-exchange', write: '.*', read: '.*' }],
    ['exchanges/sealed/sealed-federated', { type: 'topic', durable: true }],
    ['policies/sealed/sealed-policy', policy('^sealed-queue$', { 'max-length': 7, ...mirrors })],
    ['policies/sealed/sealed-federation', policy('^sealed-federated$', { 'federation-upstream-set': 'all' })],
    ['operator-policies/sealed/sealed-cap', { ...policy('^sealed-queue$', { 'max-length': 9 }), 'apply-to': 'queues' }],
    ['parameters/federation-upstream/sealed/sealed-upstream', { value: { uri, exchange: 'sealed-exchange' } }],
    [
      'parameters/shovel/sealed/sealed-shovel',
      { value: { 'src-uri': uri, 'src-queue': 'sealed-raft', 'dest-uri': uri, 'dest-exchange': 'sealed-exchange' } },
    ],
  ];
}
