import { connect } from 'amqplib';
import { compareVersions } from '../../src/versions/capabilities.ts';
import type { Lab } from '../lab/lab.ts';
import { until } from '../lab/until.ts';
import { hasStreams, startPluginClients } from '../parity/plugin-clients.ts';
import { changePlugins, onFirstHost } from '../parity/plugins-of-host.ts';
import { takeLease } from '../parity/sole-connection.ts';

/** Values that a careless conversion changes: text that looks like other types, and lists that look like text. */
export const queueArguments = {
  'x-queue-type': 'classic',
  'x-Text': 'é 🐇 "quoted"',
  'x-empty': '',
  'x-word': 'undefined',
  'x-digits': '12',
  'x-list': [104, 105],
  'x-table': { innerKey: true, none: {} },
};

/** Gives every list of the first host a row. Returns a function that closes the clients; a reset removes the rest. */
export async function fillBroker(lab: Lab): Promise<() => Promise<void>> {
  const has = (version: string) => compareVersions(lab.version, version) >= 0;
  const plugins = [
    ...['mqtt', 'web_mqtt', 'stomp', 'consistent_hash_exchange'],
    ...['shovel', 'shovel_management', 'federation', 'federation_management'],
    ...(has('4.0.0') ? [] : ['amqp1_0']),
    ...(hasStreams(lab.version) ? ['stream', 'stream_management'] : []),
    ...(has('4.3.6') ? ['sharding', 'trust_store'] : []),
  ].map((name) => `rabbitmq_${name}`);
  if (has('4.3.6')) await onFirstHost(lab, 'sh', '-ec', fillTrustStore);
  await changePlugins(lab, 'enable', plugins);
  const put = (path: string, body: object) => request(lab, 'PUT', path, body);
  await put('queues/%2F/orders', { durable: true, arguments: queueArguments });
  await put('queues/%2F/undefined', { durable: true });
  await put('queues/%2F/quorum', { durable: true, arguments: { 'x-queue-type': 'quorum' } });
  await put('exchanges/%2F/ring', { type: 'x-consistent-hash', durable: true });
  await put('exchanges/%2F/federated', { type: 'topic', durable: true });
  await request(lab, 'POST', 'bindings/%2F/e/ring/q/orders', { routing_key: '2', arguments: { aKey: 1 } });
  await put('policies/%2F/short', { pattern: '^orders', definition: { 'max-length': 100 } });
  await put('policies/%2F/federate', { pattern: '^federated', definition: { 'federation-upstream-set': 'all' } });
  await put('operator-policies/%2F/cap', { pattern: '^orders', 'apply-to': 'queues', definition: { expires: 9e6 } });
  await put('vhosts/upstream', { description: 'é', tags: 'a,b' });
  await put('parameters/federation-upstream/%2F/up', { value: { uri: 'amqp:///upstream' } });
  const shovel = { 'src-uri': 'amqp://', 'src-queue': 'from', 'dest-uri': 'amqp://', 'dest-queue': 'to' };
  await put('parameters/shovel/%2F/move', { value: shovel });
  await put('global-parameters/region', { value: { zoneName: 'é', ids: [104, 105] } });
  await put('vhost-limits/%2F/max-queues', { value: 500 });
  if (has('3.8.10')) await put('user-limits/guest/max-channels', { value: 50 });
  await put('topic-permissions/%2F/guest', { exchange: 'amq.topic', write: '', read: '.*' });
  if (has('4.4.0')) await lab.hosts[0]?.ctl('eval', takeLease);
  const { username, password } = lab;
  const connection = await connect({ hostname: lab.hosts[0]?.address ?? '', username, password });
  const channel = await connection.createConfirmChannel();
  channel.sendToQueue('quorum', Buffer.from('hello'), { headers: { traceId: 'a' }, contentType: 'text/plain' });
  await channel.waitForConfirms();
  await channel.consume('orders', () => {}, { consumerTag: 'reader', priority: 3 });
  const clients = await startPluginClients(lab);
  const reports = async (path: string, text: string) => (await request(lab, 'GET', path)).includes(text);
  await until('the consumer', () => reports('consumers', '"reader"'));
  await until('the message', () => reports('queues/%2F?columns=messages', '"messages":1'));
  await until('the plugins', () => reports('nodes?columns=enabled_plugins', 'rabbitmq_stomp'));
  await until('the connections', () => reports('connections', 'STOMP'));
  if (hasStreams(lab.version)) await until('the publisher', () => reports('stream/publishers', 'reference'));
  return async () => {
    clients.end();
    await connection.close();
  };
}

const fillTrustStore = `mkdir -p -m 755 /var/lib/rabbitmq/trust
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout /dev/null -subj /CN=trusted \
  -out /var/lib/rabbitmq/trust/0.pem
rabbitmqctl eval 'application:set_env(rabbitmq_trust_store, directory, "/var/lib/rabbitmq/trust").'`;

async function request(lab: Lab, method: string, path: string, body?: object): Promise<string> {
  const authorization = `Basic ${Buffer.from(`${lab.username}:${lab.password}`).toString('base64')}`;
  const response = await fetch(`http://${lab.hosts[0]?.address}:15672/api/${path}`, {
    method,
    headers: { authorization, 'content-type': 'application/json', connection: 'close' },
    ...(body && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
  return text;
}
