import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { jsonText } from '../../src/cli/flags/input.ts';
import { parseUris, urisWithPasswords } from '../../src/cli/flags/links.ts';
import declareShovel from '../../src/commands/declare_shovel.ts';
import declareUpstream from '../../src/commands/declare_upstream.ts';
import declareSharded from '../../src/commands/declare-sharded-queue.ts';
import deleteSharded from '../../src/commands/delete-sharded-queue.ts';
import setGlobalParameter from '../../src/commands/set_global_parameter.ts';
import setParameter from '../../src/commands/set_parameter.ts';
import { DataError, NotFound, NotOverHttp } from '../../src/errors.ts';
import { errorText } from '../../src/format/error-text.ts';
import { deleteShardedQueue } from '../../src/operations/sharded-queue/delete.ts';
import { groupQueues, parseShardName, shardName } from '../../src/queues/shards.ts';
import { redactedLine } from '../../src/ssh/redact.ts';
import { hideInJson } from '../../src/text/hide-secrets.ts';
import { run } from '../cli/world.ts';
import { between, position, seeded, textOf } from '../helpers/properties.ts';
import { fakeApi, instanceOf, runCommand } from './fakes.ts';

const pieces = [...'a1:@/?#%&"\\ ,$é€{}', '://', '.shard-1', '?password='];
const passwords = textOf(pieces, 8).map((text) => `SEC${text}RET`);

describe('for any password', () => {
  it('the banner hides it, also in JSON that is cut off', async () => {
    const property = fc.property(passwords, position, (text, cut) => {
      const json = JSON.stringify({ uri: [`amqp://u:${text}@h/v`], password: text, key: `amqps://h?password=${text}` });
      for (const form of [json, json.replaceAll('/', '\\/'), json.slice(0, cut % (json.length + 1))])
        expect(hideInJson(form)).not.toMatch(/SEC|RET/);
    });
    await fc.assert(property, seeded(300));
  });

  it('a URI carries it unchanged', async () => {
    const property = fc.property(passwords, async (text) => {
      const end = { role: 'upstream', uris: parseUris('amqps://u@[::1]:5671/%2F', 'uri'), passwordFile: '-' } as const;
      const [uri] = await urisWithPasswords([end], async function* () {
        yield Buffer.from(`${text}\r\n`);
      });
      const { password, host } = new URL(String(uri));
      expect([decodeURIComponent(password), host]).toEqual([text, '[::1]:5671']);
    });
    await fc.assert(property, seeded(300));
  });

  it('an option refuses it', async () => {
    const property = fc.property(passwords, (text) => {
      expect(() => parseUris(`amqp://u:${text}@h`, 'uri')).toThrow('--uri contains a password');
    });
    await fc.assert(property, seeded(300));
  });
});

it('the banner keeps everything but the password', () => {
  const json = '{ "uri": ["amqp://u@h:5672", "amqp://u:pw@h/v"], "queue": "a:b@c", "n": 1.0 }';
  expect(hideInJson(json)).toBe(json.replace('pw', '***'));
});

it('an error about invalid JSON does not quote a password', async () => {
  const { error } = await runCommand(setParameter, {
    args: { value: jsonText('-', 'value') },
    stdin: Buffer.from('{"uri":"amqp://u:SEC"RET@h"}'),
  });
  expect(error?.message).toBe('stdin is not valid JSON: unexpected input at character 22');
  expect(errorText(error, { json: false, colour: false, stack: true })).not.toMatch(/SEC|RET/);
});

describe('set_parameter without HTTP', () => {
  const json = '{"uri":"u:SEC/RET@h"}';

  const refusal = new NotOverHttp('no HTTP');
  const answers = { 'PUT parameters/shovel/%2F/x': refusal, 'PUT global-parameters/x': refusal };

  it.each([
    [setParameter, json],
    [setParameter, '-'],
    [setParameter, '{"password":1234}'],
    [setGlobalParameter, json],
  ])('sends a value that may have a password through stdin (%#)', async (command, value) => {
    const args = { component_name: 'shovel', name: 'x', value: jsonText(value, 'value') };
    const { passed, error } = await runCommand(command, { args, answers, stdin: Buffer.from(json) });
    const encoded = Buffer.from(value === '-' ? json : value).toString('base64');
    expect(passed).toMatchObject([{ command: 'eval', forward: [], input: expect.stringContaining(encoded) }]);
    expect(error).not.toBe(refusal);
  });

  it.each([setParameter, setGlobalParameter])('leaves another value to the node tool (%#)', async (command) => {
    const args = { component_name: 'shovel', name: 'x', value: jsonText('{"uri":"amqp://h"}', 'value') };
    expect(await runCommand(command, { args, answers })).toMatchObject({ passed: [], error: refusal });
  });

  it('--debug hides the value', () => {
    expect(redactedLine(['rabbitmqctl', 'set_parameter', 'shovel', 'x', json])).toMatch(/shovel x \*\*\*$/);
  });
});

it.each([
  ['shovel', 'rabbitmq_shovel', declareShovel],
  ['federation-upstream', 'rabbitmq_federation', declareUpstream],
])('%s: names the disabled plugin %s', async (component, plugin, command) => {
  const answers = {
    [`PUT parameters/${component}/%2F/x`]: new DataError(`Validation failed\n\ncomponent ${component} not found`),
  };
  const { error } = await runCommand(command, { args: { name: 'x' }, flags: { uri: ['amqp://'] }, answers });
  expect(error?.hint).toContain(`plugins enable --all-nodes ${plugin} `);
});

it.each([
  ['declare_shovel s --source-queue a', 'either --destination-queue or'],
  ['declare_shovel s --source-queue a --destination-queue a', 'circle'],
  ['declare_shovel s --source-queue a --destination-queue=', 'destination-queue'],
  ['declare_shovel s --source-exchange a --destination-queue a', 'needs --source-routing-key'],
  ['declare_upstream u --uri amqp://u@h', 'has no password'],
  ['declare_upstream u --uri amqp://h --upstream-password-file -', 'needs a user'],
  ['declare_upstream u --resource-cleanup-mode never --max-hops 2', '--uri must be given'],
  ['declare_upstream u --uri amqp://h/', 'empty name'],
  ['declare_upstream u amqp://u:SECRET@h', 'too many arguments\n'],
  ['declare-sharded-queue q', '--shards must be given'],
  ['declare-sharded-queue q --shards 257', 'from 1 to 256'],
  ['delete-sharded-queue resume q', 'too many arguments'],
])('refuses %s', async (line, problem) => {
  expect(await run(line.split(' '))).toMatchObject({ code: 64, stderr: expect.stringContaining(problem) });
});

describe('declare_upstream with only --resource-cleanup-mode', () => {
  const value = { uri: ['amqp://u:SECRET@a', 'amqp://u:SECRET@b'], 'ack-mode': 'no-ack', 'queue-type': 'quorum' };
  const where = 'parameters/federation-upstream/%2F/west';
  const update = (answers: object) =>
    runCommand(declareUpstream, {
      args: { name: 'west' },
      flags: { 'resource-cleanup-mode': 'never', 'ack-mode': 'on-confirm' },
      answers: { [`PUT ${where}`]: {}, ...answers },
    });

  it('keeps every other key', async () => {
    const { seen, error } = await update({ [`GET ${where}`]: { value } });
    expect(error).toBeUndefined();
    expect(seen.at(-1)).toMatchObject({ body: { value: { ...value, 'resource-cleanup-mode': 'never' } } });
  });

  it('does not restart the links if the mode is set', async () => {
    const { seen } = await update({ [`GET ${where}`]: { value: { ...value, 'resource-cleanup-mode': 'never' } } });
    expect(new Set(seen.map(({ request }) => request))).toEqual(new Set([`GET ${where}`]));
  });

  it('refuses an upstream that does not exist', async () => {
    const { error } = await update({ [`GET ${where}`]: new NotFound('Not Found') });
    expect(String(error)).toContain('upstream "west" does not exist');
  });
});

const lasting = { durable: true, auto_delete: false, arguments: {} };

describe('shards', () => {
  it('a plan needs a name', () => {
    for (const command of [declareSharded, deleteSharded])
      expect(() => instanceOf(command, { args: { name: ['plan'] }, flags: {} }).validate()).toThrow('missing name');
  });

  const dead = { 'x-dead-letter-exchange': 'q' };
  it.each([
    ['queues', { name: 'a', arguments: dead }, 'blocker'],
    [
      'queues',
      { name: 'a', arguments: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'q.shard-1' } },
      'blocker',
    ],
    ['queues', { name: 'q.shard-2', arguments: dead, state: 'running', messages: 1 }, 'blocker'],
    ['queues', { name: 'q.shard-2', arguments: dead, state: 'running', messages: 0 }, 'ok'],
    ['queues', { name: 'a', arguments: { 'x-dead-letter-exchange': 'other' } }, 'ok'],
    ['exchanges', { name: 'a', arguments: { 'alternate-exchange': 'q' } }, 'blocker'],
    ['policies', { name: 'a', definition: { 'alternate-exchange': 'q' } }, 'blocker'],
    ['policies', { name: 'a', definition: { 'dead-letter-exchange': 'q' } }, 'blocker'],
  ])('a deletion checks the references of %s: %j', async (kind, object, level) => {
    const answers: Record<string, object[]> = {
      'GET queues/v': [{ name: 'q.shard-1', ...lasting }],
      'GET exchanges/v': [{ name: 'q', type: 'x-consistent-hash', internal: false, ...lasting }],
      'GET bindings/v': [],
      'GET policies/v': [],
    };
    answers[`GET ${kind}/v`]?.push({ ...lasting, ...object });
    const levelWith = async (...overrides: string[]) => {
      const options = { sharding: { vhost: 'v', name: 'q' }, overrides };
      const call = [{ api: fakeApi(answers), answering: async () => undefined }, { members: [] }, options] as unknown;
      const { verdicts } = await deleteShardedQueue.plan(...(call as Parameters<typeof deleteShardedQueue.plan>));
      return verdicts.find(({ check }) => check === 'references')?.level;
    };
    expect([await levelWith(), await levelWith('message-loss')]).toEqual([level, level === 'ok' ? 'ok' : 'warning']);
  });

  it('any name can be read back', async () => {
    const property = fc.property(textOf(pieces, 8, 1), between(1, 300), (name, number) => {
      expect(parseShardName(shardName(name, number))).toEqual({ name, number });
    });
    await fc.assert(property, seeded(300));
  });

  it('a group shows a shard that is down, and no incomplete sum', () => {
    const plain = { name: 'q', messages: 1 };
    const shards = [
      { name: 'q.shard-1', state: 'running', messages: 2, memory: 3, node: 'a', durable: true },
      { name: 'q.shard-2', state: 'down', memory: 4, node: 'b', durable: true },
    ];
    expect(groupQueues([plain, ...shards], (queue) => parseShardName(queue)?.name)).toEqual([
      plain,
      { name: 'q', state: 'down', memory: 7, members: ['a', 'b'], durable: true },
    ]);
  });
});
