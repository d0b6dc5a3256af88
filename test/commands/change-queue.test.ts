import { expect, it } from 'vitest';
import type { Queue } from '../../src/api/queues.ts';
import { refusalAdvice } from '../../src/checks/applications/refusal-advice.ts';
import { messageOf } from '../../src/checks/finding.ts';
import { settingFlags } from '../../src/cli/flags/settings.ts';
import type { Cluster } from '../../src/cluster/cluster.ts';
import { planChange } from '../../src/operations/change-queue/plan.ts';
import { changeQueueSpec } from '../../src/operations/change-queue/spec.ts';
import { changeQueueCommand, refusedArgument } from '../../src/queues/rules/arguments.ts';
import { parseMigration } from '../../src/runs/migration/plan/record.ts';
import { run } from '../cli/world.ts';

it.each([
  ['--set x-max-length=1', 'missing name of the queue'],
  ['orders', 'no change was given'],
  ['orders --pattern o --unset x-expires', 'cannot be used together'],
  ['orders --set max-length=1', 'Did you mean x-max-length?'],
  ['orders --set x-expires=1 --unset x-expires', 'given twice'],
  ['orders --set x-queue-type=quorum', '--queue-type'],
  ['orders --queue-type stream', 'one of classic, quorum'],
])('change-queue %s is refused before connecting', async (line, message) => {
  const ran = await run(['change-queue', ...line.split(' ')]);
  expect(ran).toMatchObject({ code: 64, stderr: expect.stringContaining(message) });
});

it.each([
  ['x-max-length=5', 5],
  ['x-message-ttl=5m', 300_000],
  ['x-single-active-consumer=true', true],
  ['x-dead-letter-routing-key=7', '7'],
  ['x-dead-letter-exchange=', ''],
])('--set %s has the type that the broker expects', async (word, value) => {
  const { parse } = settingFlags('argument', 'x-max-length', []).set as unknown as {
    parse: (...input: unknown[]) => unknown;
  };
  expect(await parse(word, {}, { name: 'set' })).toEqual([word.split('=')[0], value]);
});

it.each([
  ['x-max-length', "the value '9' of type 'signedint' but current is none", '--set x-max-length=9'],
  ['x-max-length', "'9' but current is '5'", '--set x-max-length=9'],
  ['x-message-ttl', "none but current is the value '60000' of type 'long'", '--unset x-message-ttl'],
  ['x-dead-letter-exchange', "the value '' of type 'longstr' but current is none", '--set x-dead-letter-exchange='],
  ['x-queue-type', "'quorum' but current is 'classic'", '--queue-type quorum'],
  ['x-queue-type', "none but current is the value 'quorum' of type 'longstr'", '--queue-type classic'],
  ['x-queue-type', "'stream' but current is 'classic'", undefined],
  ['durable', "'false' but current is 'true'", undefined],
])('a refusal of %s, received %s, leads to %s', (key, words, options) => {
  const refused = refusedArgument(`inequivalent arg '${key}' for queue 'status' in vhost 'shop': received ${words}`);
  const command = refused && changeQueueCommand(refused.vhost, refused.queue, { [key]: refused.value });
  expect(command).toBe(options && `rabbitctl change-queue -p shop ${options} run status`);
});

it.each([
  ['406', '', 'shop', true],
  ['404', "no queue '", 'shop', false],
  ['406', "invalid arg 'x-max-length' for queue '", 'shop', false],
  ['406', '', 'other', false],
])('only the broker can cause the advice: error %s, %j, in %s', (code, lead, vhost, isAdvised) => {
  const cause = `${lead}inequivalent arg 'x-message-ttl' for queue 'orders' in vhost 'shop': received '0' but current is none`;
  const advice = refusalAdvice([{ key: '', user: 'app', vhost, code, cause, mayPass: false, times: [] }]);
  expect(advice.join().includes('change-queue')).toBe(isAdvised);
});

async function planned(queue: Queue, set: object = {}, type?: string, unset: readonly string[] = []) {
  const orders = {
    name: 'orders',
    type: 'classic',
    durable: true,
    auto_delete: false,
    messages: 10,
    message_bytes: 100,
    arguments: {},
    ...queue,
  };
  const node = { name: 'rabbit@mq1', enabled_plugins: ['rabbitmq_shovel'], disk_free: 1e9, disk_free_limit: 0 };
  const answers: Record<string, unknown> = {
    overview: {},
    whoami: { name: 'ops' },
    nodes: [node],
    vhosts: [{ name: 'shop', description: '', tags: [] }],
    'vhosts/shop': { description: '', tags: [] },
    'vhosts/shop/permissions': [{ user: 'ops', configure: '.*', write: '.*', read: '.*' }],
    'queues/shop': [orders],
  };
  const request = async (_: string, path: string) => answers[path] ?? [];
  async function* items(path: string) {
    yield await request('GET', path);
  }
  const cluster = { api: { request, items }, members: async () => [], version: async () => ({ rabbitmq: '4.2.5' }) };
  const flags = { vhost: 'shop', pattern: undefined, 'queue-type': type, set: Object.entries(set), unset };
  const options = changeQueueSpec.options(flags, ['orders']);
  const { plan, verdicts } = await planChange(cluster as unknown as Cluster, { members: [], outsiders: [] }, options);
  return { plan, record: parseMigration(plan.task), blockers: verdicts.filter(({ level }) => level === 'blocker') };
}

const deadLettersTo = (queue: string) => ({ 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': queue });

it.each<[Queue, object, string | undefined, RegExp, string | undefined]>([
  [{}, { 'x-max-length': 9 }, undefined, /new length limit/, 'message-loss'],
  [{}, { 'x-max-length': 9, 'x-overflow': 'reject-publish' }, undefined, /new length limit/, undefined],
  [{}, { 'x-message-ttl': 1000 }, undefined, /new TTL/, 'message-loss'],
  [{}, { 'x-expires': 1000 }, undefined, /new TTL/, 'message-loss'],
  [{}, { 'x-message-ttl': 1000, ...deadLettersTo('missing') }, undefined, /new TTL/, 'message-loss'],
  [{}, { 'x-message-ttl': 1000, ...deadLettersTo('orders') }, undefined, /new TTL/, 'message-loss'],
  [
    { arguments: { 'x-message-ttl': 1000, ...deadLettersTo('work') } },
    { 'x-dead-letter-exchange': 'typo' },
    undefined,
    /dead letter route/,
    'message-loss',
  ],
  [{}, { 'x-overflow': 'reject-publish-dlx' }, 'quorum', /--unset/, undefined],
  [{ type: 'stream' }, {}, 'classic', /is a stream/, undefined],
  [{ exclusive: true }, {}, 'quorum', /is exclusive/, undefined],
  [{ auto_delete: true }, { 'x-max-length': 99 }, undefined, /is auto-delete/, undefined],
  [{ durable: false }, {}, 'quorum', /not durable/, undefined],
])('%j with %j and the type %s is blocked', async (queue, set, type, text, override) => {
  const { blockers } = await planned(queue, set, type);
  expect(blockers.map((one) => [messageOf(one), one.override])).toEqual([[expect.stringMatching(text), override]]);
});

it('a queue that is already as asked is nothing to do', async () => {
  const { plan, blockers } = await planned({ arguments: { 'x-max-length': 99 } }, { 'x-max-length': 99 }, 'classic');
  expect([plan.toDo, blockers]).toEqual([[], []]);
});

it.each([
  [{}, { 'x-max-length': 99 }, [], true],
  [{ 'x-max-length': 50 }, { 'x-max-length': 99 }, [], false],
  [{ 'x-max-length': 50 }, {}, ['x-max-length'], false],
  [{}, { 'x-max-priority': 5 }, [], false],
])('from %j, a policy can replace --set %j --unset %j: %s', async (args, set, unset, can) => {
  const { plan } = await planned({ arguments: args }, set, undefined, unset);
  expect(plan.details?.join().includes('without downtime')).toBe(can);
});

it.each([
  ['quorum', true],
  ['classic', false],
])('the plan for a %s queue asks no node tool, and names a shorter downtime with one: %s', async (type, isNamed) => {
  const { plan } = await planned({ type }, { 'x-max-length': 99 });
  expect(plan.details?.join().includes('over SSH, the downtime falls to about')).toBe(isNamed);
});

it('a classic queue loses the arguments of quorum queues', async () => {
  const args = { 'x-queue-type': 'quorum', 'x-delivery-limit': 5, 'x-expires': 310_000 };
  const { record, blockers } = await planned({ type: 'quorum', arguments: args }, {}, 'classic');
  expect([record.queues[0]?.arguments, blockers]).toEqual([{ 'x-queue-type': 'classic', 'x-expires': 310_000 }, []]);
});
