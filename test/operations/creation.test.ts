import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { printJson } from '../../src/api/json.ts';
import { hashPassword } from '../../src/definitions/password-hash.ts';
import {
  changesPassword,
  findMissingDefinitions,
  readDefinitions,
} from '../../src/operations/create-cluster/users-and-definitions.ts';

describe('definitions that a cluster lacks', () => {
  const queue = {
    name: 'orders',
    vhost: '/',
    durable: true,
    auto_delete: false,
    arguments: { 'x-queue-type': 'quorum' },
  };

  it('include missing and different objects', () => {
    const wanted = { vhosts: [{ name: '/' }, { name: 'shop' }], queues: [queue, { ...queue, name: 'new' }] };
    const existing = { vhosts: [{ name: '/', limits: [] }], queues: [{ ...queue, durable: false }] };
    expect(findMissingDefinitions(wanted, existing)).toEqual([
      'vhosts: shop',
      'queues: orders / (durable)',
      'queues: new /',
    ]);
  });

  it('ignore key order and the fields that 4.0 adds to a queue', () => {
    const old = {
      queues: [{ ...queue, arguments: {} }],
      bindings: [
        {
          source: 'in',
          vhost: '/',
          destination: 'orders',
          destination_type: 'queue',
          routing_key: '',
          arguments: { a: 1, b: 2 },
        },
      ],
    };
    const existing = {
      queues: [{ ...queue, arguments: { 'x-queue-type': 'classic' } }],
      bindings: [{ ...old.bindings[0], arguments: { b: 2, a: 1 } }],
    };
    expect(findMissingDefinitions(old, existing)).toEqual([]);
    expect(findMissingDefinitions(existing, { ...existing, queues: old.queues })).toEqual([
      'queues: orders / (arguments)',
    ]);
  });

  it('include a password that would lock rabbitctl out', async () => {
    const login = { username: async () => 'ops', password: async () => 'right' };
    const changes = (user: object) =>
      changesPassword({ users: [{ name: 'ops', tags: ['administrator'], ...user }] }, 'ops', 'old', login);
    expect(await changes({ password_hash: hashPassword('right') })).toBe(false);
    expect(await changes({ password: 'right' })).toBe(false);
    expect(await changes({ password: 'right', tags: [] })).toBe(true);
    expect(await changes({ password: 'wrong' })).toBe(true);
    const users = [{ name: 'ops', password_hash: 'new' }];
    expect(await changesPassword({ users }, 'ops', 'old')).toBe(true);
    expect(await changesPassword({ users }, 'ops', 'new')).toBe(false);
    expect(await changesPassword({ users }, 'boss', 'old')).toBe(false);
  });

  it('ignore fields that the server added, and its own name', () => {
    const wanted = {
      queues: [{ name: 'orders', vhost: '/', durable: true }],
      global_parameters: [{ name: 'cluster_name', value: 'old' }],
    };
    expect(findMissingDefinitions(wanted, { queues: [queue], global_parameters: [] })).toEqual([]);
  });
});

describe('a file of definitions', () => {
  const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-definitions-'));
  afterAll(() => rmSync(directory, { recursive: true, force: true }));
  const file = (name: string, content: string | Uint8Array) => {
    writeFileSync(join(directory, name), content);
    return join(directory, name);
  };

  it('may be compressed; a rabbitctl lock in it is dropped', async () => {
    const text = JSON.stringify({
      global_parameters: [
        { name: 'rabbitctl_lock', value: {} },
        { name: 'mine', value: 1 },
      ],
    });
    expect(await readDefinitions(file('packed.gz', gzipSync(text)))).toEqual({
      global_parameters: [{ name: 'mine', value: 1 }],
    });
  });

  it('keeps numbers that JSON.parse would change', async () => {
    const text = '{"parameters":[{"vhost":"/","value":{"large":9007199254740993,"whole":1.0}}]}';
    expect(printJson(await readDefinitions(file('numbers.json', text)))).toBe(text);
  });

  it.each(['', '[]', '"text"', '{'])('is refused when it is %j', async (text) => {
    await expect(readDefinitions(file('broken.json', text))).rejects.toThrow(
      /broken.json (is not valid JSON|has no valid definitions)/,
    );
  });
});
