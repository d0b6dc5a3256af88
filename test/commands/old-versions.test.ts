import { expect, it } from 'vitest';
import { ApiRefused } from '../../src/api/errors.ts';
import addVhost from '../../src/commands/add_vhost.ts';
import clearUserLimits from '../../src/commands/clear_user_limits.ts';
import decode from '../../src/commands/decode.ts';
import deleteQueue from '../../src/commands/delete_queue.ts';
import encode from '../../src/commands/encode.ts';
import importDefinitions from '../../src/commands/import_definitions.ts';
import listQueues from '../../src/commands/list_queues.ts';
import listUserLimits from '../../src/commands/list_user_limits.ts';
import listVhosts from '../../src/commands/list_vhosts.ts';
import restartFederationLink from '../../src/commands/restart_federation_link.ts';
import restartShovel from '../../src/commands/restart_shovel.ts';
import setUserLimits from '../../src/commands/set_user_limits.ts';
import { NotOverHttp, UsageError } from '../../src/errors.ts';
import { administrator, type Given, instanceOf, rowsOf, runCommand } from './fakes.ts';

const rabbitmq = '3.8.9';
/** The answer to a write to an unknown route. */
const notAllowed = new ApiRefused('HTTP 405', { status: 405, answer: {} });
const limits = { text: '{"max-channels":1}', parse: () => ({ 'max-channels': 1 }) };
const vhost = { ...administrator, 'GET vhosts': [{ name: 'v', default_queue_type: 'quorum' }] };
const queues = { 'GET queues/%2F': [{ name: 'q', type: 'classic', node: 'rabbit@mq1', consumer_capacity: 0 }] };

it.each([
  ['add_vhost', addVhost, { args: { vhost: 'v' }, flags: { 'default-queue-type': 'quorum' } }],
  ['import_definitions', importDefinitions, { args: {}, flags: { format: 'json', 'skip-if-unchanged': true } }],
])('%s: refuses a newer option with its name and version, and changes nothing', async (_, command, given: Given) => {
  const { error, seen } = await runCommand(command, { ...given, rabbitmq });
  expect(error).toBeInstanceOf(UsageError);
  expect(error?.message).toMatch(/^RabbitMQ 3\.8\.9 has no --/);
  expect(seen).toEqual([]);
});

it.each([
  ['set_user_limits', setUserLimits, { username: 'alice', definition: limits }],
  ['clear_user_limits', clearUserLimits, { username: 'alice', 'limit_type|all': 'all' }],
  ['list_user_limits', listUserLimits, {}],
])('%s: reports that the version lacks the feature', async (_, command, args) => {
  const answers = { 'GET users/alice': { name: 'alice' }, 'PUT user-limits/alice/max-channels': notAllowed };
  const flags = { user: 'alice', global: false };
  const { error } = await runCommand(command, { args, flags, answers, rabbitmq });
  expect(error?.message).toBe('RabbitMQ 3.8.9 does not support user limits');
  expect(error).toBeInstanceOf(UsageError);
});

it.each([
  ['restart_shovel', restartShovel, { name: 's' }, 'GET shovels', 'DELETE shovels/vhost/%2F/s/restart'],
  [
    'restart_federation_link',
    restartFederationLink,
    { link_id: 's' },
    'GET federation-links',
    'DELETE federation-links/vhost/%2F/s/rabbit@mq1/restart',
  ],
])('%s: restarts with the node tool if HTTP cannot', async (_, command, args, list, restart) => {
  const one = { name: 's', id: 's', vhost: '/', node: 'rabbit@mq1' };
  const { error } = await runCommand(command, { args, answers: { [list]: [one], [restart]: notAllowed }, rabbitmq });
  expect(error).toBeInstanceOf(NotOverHttp);
});

it.each([
  ['list_vhosts', listVhosts, ['name', 'default_queue_type'], vhost],
  ['list_queues', listQueues, ['name', 'leader'], queues],
  ['list_queues', listQueues, ['name', 'online'], queues],
  ['list_queues', listQueues, ['name', 'consumer_capacity'], queues],
])('%s: refuses a newer column on older versions, and lists it on newer ones', async (_, command, columns, answers) => {
  const { error } = await runCommand(command, { args: { columns }, answers, rabbitmq });
  expect(error?.message).toBe(`Info key(s) ${columns[1]} are not supported`);
  const { result } = await runCommand(command, { args: { columns }, answers, rabbitmq: '3.10.8' });
  expect(rowsOf(result)).toHaveLength(1);
});

it('delete_queue: uses the wording of the version', async () => {
  const answers = { 'GET queues/%2F/q': { type: 'classic', messages_ready: 1 }, 'DELETE queues/%2F/q': undefined };
  const { result } = await runCommand(deleteQueue, { args: { queue_name: 'q' }, answers, rabbitmq });
  expect(result).toEqual({ kind: 'value', value: 'Queue was successfully deleted with 1 messages' });
});

it.each([
  ['3.8.9', 'Encrypting value ...', 'Decrypting value ...'],
  ['3.10.8', 'Encrypting value ...', 'Decrypting value...'],
  [
    '4.0.5',
    'Encrypting value to be used in advanced.config...',
    'Decrypting an advanced.config (Erlang term) value...',
  ],
])('encode, decode: the banner of %s', async (version, encrypting, decrypting) => {
  const context = { flags: {}, version: async () => ({ rabbitmq: version, erlang: '25.0' }) } as never;
  expect(await instanceOf(encode, context).banner?.()).toBe(encrypting);
  expect(await instanceOf(decode, context).banner?.()).toBe(decrypting);
});

it('decode: asks no node, even for its banner, if all options are given', async () => {
  const flags = { cipher: 'aes_128_cbc', hash: 'sha256', iterations: 1 };
  const version = async () => Promise.reject(new Error('nobody may be asked'));
  expect(await instanceOf(decode, { flags, version }).banner?.()).toContain('advanced.config');
});
