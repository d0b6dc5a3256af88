import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  compareDefinitions,
  compareUntilAborted,
  differencesJson,
  differencesText,
} from '../../src/definitions/differences.ts';
import { jsonPieces } from '../../src/definitions/lazy-list.ts';
import { hashPassword } from '../../src/definitions/password-hash.ts';
import { parseDefinitions, requireDefinitions } from '../../src/definitions/read-definitions.ts';

const readDefinitions = (...input: Parameters<typeof parseDefinitions>) =>
  requireDefinitions(parseDefinitions(...input)).objects;
const read = (definitions: object, without: readonly string[] = []) =>
  readDefinitions(JSON.stringify(definitions), 'file', { without: new Set(without) });
const compare = (first: object, second: object, options = {}) =>
  [...compareDefinitions(read(first), read(second), options)].map(({ change, object, fields }) =>
    [change, object.kind, object.name, ...fields.map(({ field }) => field)].join(' '),
  );
const queue = (name: string, given: object = {}, more: object = {}) => ({
  ...{ name, vhost: '/', durable: true, auto_delete: false, arguments: given },
  ...more,
});

describe('equal definitions', () => {
  it('may order objects, keys and tags differently', () => {
    const [one, other] = [queue('a', { 'x-max-length': 1, 'x-expires': 2 }), queue('b')];
    const turned = queue('a', { 'x-expires': 2, 'x-max-length': 1 });
    expect(compare({ queues: [one, other] }, { queues: [other, turned] })).toEqual([]);
    const user = (tags: unknown) => ({ users: [{ name: 'u', password_hash: 'h', tags }] });
    // 3.8 writes the tags as one string.
    expect(compare(user('monitoring,policymaker'), user(['policymaker', 'monitoring']))).toEqual([]);
  });

  it('may differ in fields that some versions omit', () => {
    const old = { rabbit_version: '3.8.9', vhosts: [{ name: '/' }], queues: [queue('q')] };
    const metadata = { description: 'Default virtual host', tags: [], default_queue_type: 'classic' };
    const now = {
      rabbitmq_version: '4.0.5',
      vhosts: [{ name: '/', ...metadata, metadata, limits: [] }],
      queues: [queue('q', { 'x-queue-type': 'classic' }, { type: 'classic' })],
    };
    expect(compare(old, now)).toEqual([]);
  });

  it('a queue without a type is of the type of its virtual host', () => {
    const vhosts = [{ name: '/', default_queue_type: 'quorum' }];
    expect(
      compare({ vhosts, queues: [queue('q')] }, { vhosts, queues: [queue('q', { 'x-queue-type': 'quorum' })] }),
    ).toEqual([]);
  });

  it('may differ in internal parameters and the parameters of a rabbitctl run', () => {
    const parameters = ['internal_cluster_id', 'imported_definition_hash_value', 'rabbitctl_lock'].map((name) => ({
      name,
      value: 1,
    }));
    expect([...read({ global_parameters: parameters }, ['rabbitctl_lock']).indexes()]).toEqual([]);
  });
});

describe('a difference', () => {
  const first = {
    users: [{ name: 'u', password_hash: 'one', tags: [] }],
    queues: [queue('a', { 'x-max-length': 1 }), queue('gone')],
    bindings: [
      { source: 'e', vhost: '/', destination: 'a', destination_type: 'queue', routing_key: 'k', arguments: {} },
    ],
  };
  const second = {
    users: [{ name: 'u', password_hash: 'two', tags: [] }],
    queues: [queue('a', { 'x-max-length': 2 })],
    bindings: [{ ...first.bindings[0], routing_key: 'l' }],
  };
  const all = [
    'changed users u password_hash',
    'changed queues a arguments',
    'removed queues gone',
    'removed bindings e → queue a (key k)',
    'added bindings e → queue a (key l)',
  ];

  it('is reported by kind and name; passwords and kinds may be left out', () => {
    expect(compare(first, second)).toEqual(all);
    expect(compare(first, second, { ignorePasswords: true })).toEqual(all.slice(1));
    expect(compare(first, second, { ignore: new Set(['bindings', 'users']) })).toEqual(all.slice(1, 3));
  });

  it('is printed without hashes and without passwords in URIs', () => {
    const shovel = (password: string) => ({
      parameters: [
        {
          vhost: '/',
          component: 'shovel',
          name: 's',
          value: { 'src-uri': `amqp://u:${password}@mq1`, queue: password },
        },
      ],
    });
    const differences = compareDefinitions(read({ ...first, ...shovel('1') }), read({ ...second, ...shovel('2') }));
    const names = ['a', 'b'] as const;
    const text = [...differencesText(names, differences)].join('');
    expect(text).toContain('~ user u: different password or salt');
    expect(text).toContain('arguments.x-max-length 1 → 2');
    expect(text).toContain('amqp://u:***@mq1');
    expect(`${text}${[...jsonPieces(differencesJson(names, differences))].join('')}`).not.toMatch(
      /u:[12]@|"(one|two)"/,
    );
    expect(JSON.parse([...jsonPieces(differencesJson(names, differences))].join(''))).toMatchObject({
      version: 1,
      equal: false,
      first: 'a',
      second: 'b',
    });
  });

  it('a whole number that JSON cannot hold is compared to the last digit', () => {
    const args = (number: string) =>
      readDefinitions(`{"queues":[{"name":"q","vhost":"/","arguments":{"x-a":${number}}}]}`, 'f');
    expect(compareDefinitions(args('9007199254740993'), args('9007199254740992'))).toHaveLength(1);
  });
});

it.each(['[]', 'x', '{"queues":5}'])('refuses %s as definitions', (text) => {
  expect(() => readDefinitions(text, 'f.json')).toThrow(/f\.json/);
});

it('a plain password equals only its own hashes, on either side', async () => {
  const file = (user: object) => ({ users: [{ name: 'u', ...user }] });
  const salts = fc.uint8Array({ minLength: 4, maxLength: 4 });
  await fc.assert(
    fc.property(
      fc.string({ unit: 'grapheme' }),
      fc.constantFrom('sha256', 'sha512', 'md5'),
      salts,
      (password, algorithm, salt) => {
        const password_hash = hashPassword(password, algorithm, salt);
        const hashed = file({ password_hash, hashing_algorithm: `rabbit_password_hashing_${algorithm}` });
        expect([compare(file({ password }), hashed), compare(hashed, file({ password }))]).toEqual([[], []]);
        expect(compare(file({ password: `${password}x` }), hashed)).toHaveLength(1);
        expect(compare(file({ password }), file({ password_hash, hashing_algorithm: 'of_a_plugin' }))).toHaveLength(1);
      },
    ),
    { seed: 256 },
  );
});

describe('objects that share their content', () => {
  it("differ by their own virtual host's default queue type", () => {
    const side = (type: string) => ({
      vhosts: [{ name: 'a' }, { name: 'b', default_queue_type: type }],
      queues: [queue('in-a', {}, { vhost: 'a' }), queue('in-b', {}, { vhost: 'b' })],
    });
    expect(compare(side('classic'), side('quorum'))).toEqual([
      'changed vhosts b default_queue_type',
      'changed queues in-b type',
    ]);
  });

  it('are compared alike among more contents than are remembered', () => {
    const names = Array.from({ length: 3000 }, (_, at) => `q${at + 1000}`);
    const queues = (changed: boolean) => names.map((name, at) => queue(name, { ttl: changed && at % 2 ? -at : at }));
    expect(compare({ queues: queues(false) }, { queues: queues(true).reverse() })).toEqual(
      names.filter((_, at) => at % 2).map((name) => `changed queues ${name} arguments`),
    );
  });
});

it('a long comparison stops when its signal is aborted', async () => {
  const objects = read({ queues: Array.from({ length: 10_000 }, (_, at) => queue(`q${at}`)) });
  const interruption = new AbortController();
  setImmediate(() => interruption.abort());
  await expect(compareUntilAborted(objects, objects, {}, interruption.signal)).rejects.toThrow('aborted');
});
