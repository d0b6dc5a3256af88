import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text as textOf } from 'node:stream/consumers';
import { deflateSync, gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { jsonText } from '../../src/cli/flags/input.ts';
import importDefinitions from '../../src/commands/import_definitions.ts';
import setPolicy from '../../src/commands/set_policy.ts';
import { openDefinitions } from '../../src/definitions/definitions-file.ts';
import {
  fileSource,
  loadDefinitions,
  parseDefinitions,
  streamSource,
  textSource,
} from '../../src/definitions/read-definitions.ts';
import { sortedExport } from '../../src/definitions/sorted-export.ts';
import { findStaleBindings } from '../../src/definitions/stale-bindings.ts';
import { DataError, Unavailable } from '../../src/errors.ts';
import { readDefinitions } from '../../src/operations/create-cluster/users-and-definitions.ts';
import { readBackupDefinitions } from '../../src/operations/restore/survey.ts';
import type { Manifest } from '../../src/runs/backup-files/backup-directory.ts';
import { api, bodyOf, json, serve } from '../api/servers.ts';
import { builtTool } from '../cli/built-tool.ts';
import { run } from '../cli/world.ts';
import { programArgv } from '../helpers/program.ts';
import { fakeApi, type Given, runCommand } from './fakes.ts';

const place = mkdtempSync(join(tmpdir(), 'rabbitctl-definitions-'));
afterAll(() => rmSync(place, { recursive: true, force: true }));

function saved(name: string, content: string | object): string {
  const isRaw = typeof content === 'string' || content instanceof Uint8Array;
  writeFileSync(join(place, name), isRaw ? content : JSON.stringify(content));
  return join(place, name);
}

const importing = (file: string | undefined, flags: object, given: Given = {}) =>
  runCommand(importDefinitions, { args: { file }, flags: { format: 'json', vhost: undefined, ...flags }, ...given });
const posting = (answer: unknown): Given => ({
  answers: { 'GET vhosts': [], 'GET whoami': { name: 'ops' }, 'POST definitions': answer, 'GET definitions': ['{}'] },
});
const queues = [{ name: 'größe' }];
const whole = {
  vhosts: [{ name: 'shop' }],
  queues: [
    { name: 'größe', vhost: 'shop' },
    { name: 'other', vhost: '/' },
  ],
};

it.each([
  ['an error response of the HTTP API (Login failed)', { error: 'not_authorised', reason: 'Login failed' }],
  ['it has no list', { name: 'app' }],
  ['bad.json:2:1: a comma before ]', '{"vhosts":[{},\n]}'],
  ['the list "queues" twice', '{"queues":[],"queues":[]}'],
  ['is not valid UTF-8', Buffer.from(JSON.stringify(whole), 'latin1')],
  ['export of one virtual host, and does not name it', { queues }],
])('every reader refuses with: %s', async (reason, content) => {
  const file = saved('bad.json', content);
  const errors = [
    (await importing(file, { 'dry-run': true })).error,
    (await importing(file, { verify: true })).error,
    await readDefinitions(file).catch((error) => error),
    await readBackupDefinitions(place, { definitions: { path: 'bad.json' } } as Manifest).catch((error) => error),
  ];
  const withReason = expect.stringContaining(reason);
  for (const { exitCode, message, hint } of errors) expect([exitCode, `${message} ${hint}`]).toEqual([65, withReason]);
  expect(await run(['diff-definitions', file, saved('whole.json', whole)])).toMatchObject({
    code: 65,
    stderr: withReason,
  });
});

it('{} is enough for a new cluster, but cannot be compared', async () => {
  expect(await run(['diff-definitions', saved('1.json', {}), saved('2.json', whole)])).toMatchObject({ code: 65 });
  expect(await readDefinitions(saved('1.json', {}))).toEqual({});
});

it.each([[null], [['orders']]])('a dry run fails like the import if the queues are %j', async (list) => {
  const { error } = await importing(saved('1.json', { ...whole, queues: list }), { 'dry-run': true });
  expect(error).toMatchObject({ exitCode: 69, message: expect.stringMatching(/"queues" .* list of objects/) });
});

it.each([
  ['shop', 0],
  ['/', 0],
  ['shpo', 65],
])('diff-definitions -p %s needs the virtual host on one side', async (vhost, code) => {
  const file = saved('1.json', whole);
  expect(await run(['diff-definitions', file, file, '-p', vhost])).toMatchObject({ code });
});

describe('a plain import', () => {
  it('warns about JSON that contains no definitions', async () => {
    const { error, notes } = await importing(saved('other.json', { name: 'app' }), { vhost: '/' }, posting(undefined));
    expect([error, notes]).toEqual([undefined, [expect.stringContaining('has no valid definitions')]]);
  });

  it('shows the place of a syntax error that the server refuses', async () => {
    const { error } = await importing(saved('comma.json', '{"a":1,}'), {}, posting(new DataError('not_json')));
    expect(error).toMatchObject({ exitCode: 65, hint: expect.stringContaining('comma.json:1:8: a comma before }') });
  });

  it('says that the outcome is unknown if the connection breaks', async () => {
    const { error } = await importing(
      saved('whole.json', whole),
      {},
      posting(new Unavailable('cut', { reached: true })),
    );
    expect(error).toMatchObject({ exitCode: 69, hint: expect.stringMatching(/may have imported.*--dry-run/s) });
  });
});

describe('the export of one virtual host', () => {
  const named = { queues, original_vhost_name: 'shop' };
  const permissions = [{ user: 'ann', configure: '', write: '', read: '' }];

  it.each([
    [named, whole, [], 0],
    [{ queues }, whole, ['-p', 'shop'], 0],
    [named, whole, ['-p', '/'], 1],
    [named, { queues, original_vhost_name: 'staging' }, [], 0],
    [{ ...named, original_vhost_name: 'staging', permissions }, whole, ['-p', 'shop'], 0],
    [{ ...named, original_vhost_name: 'staging', permissions }, whole, ['-p', 'shop', '--with-permissions'], 1],
    [{ queues }, { queues }, [], 0],
    [{ ...named, metadata: { default_queue_type: 'quorum' } }, whole, [], 1],
  ])('is compared with that virtual host only (%#)', async (first, second, words, code) => {
    expect(await run(['diff-definitions', saved('1.json', first), saved('2.json', second), ...words])).toMatchObject({
      code,
    });
  });

  it('gives a new cluster its virtual host', async () => {
    expect(await readDefinitions(saved('1.json', named))).toMatchObject({ ...whole, queues: whole.queues.slice(0, 1) });
  });

  it('is refused with an empty -p', async () => {
    expect(await importing(saved('1.json', named), { vhost: '' })).toMatchObject({ error: { exitCode: 64 }, seen: [] });
  });
});

const text = JSON.stringify(whole);

it.each([
  ['a file with a byte-order mark', Buffer.from(`\ufeff${text}`), true],
  ['gzipped UTF-16 on stdin', gzipSync(Buffer.from(`\ufeff${text}`, 'utf16le')), false],
])('sends %s as UTF-8, again after a token renewal, and verifies it', async (_title, bytes, isFile) => {
  const bodies: string[] = [];
  const { port } = await serve(async (request, response) => {
    if (request.url?.startsWith('/api/vhosts')) return json(response, whole.vhosts);
    if (request.method === 'GET') return json(response, request.url === '/api/whoami' ? { name: 'ops' } : whole);
    bodies.push(await bodyOf(request));
    response.writeHead(request.headers.authorization === 'Bearer new' ? 204 : 401).end();
  });
  const client = api({ url: `http://127.0.0.1:${port}`, token: async () => (bodies.length > 0 ? 'new' : 'old') });
  const { error, notes } = await importing(
    isFile ? saved('1.json', bytes) : undefined,
    { verify: true },
    { api: client, stdin: bytes },
  );
  expect([error, notes, bodies]).toEqual([undefined, [], [text, text]]);
});

it('set_policy --dry-run without HTTP says that it checked nothing', async () => {
  const { error, notes } = await runCommand(setPolicy, {
    args: { name: 'p', pattern: '.', definition: jsonText('{}', 'definition') },
    flags: { vhost: '/', 'dry-run': true },
    answers: { 'GET policies/%2F': new Unavailable('no answer') },
  });
  expect([error, notes]).toEqual([undefined, ['Warning: policy p was not checked: no answer']]);
});

it.each(['--json', '--output=json'])(
  'lists 120,000 differences with a heap of 40 MB: %s',
  { timeout: 180_000 },
  async (option) => {
    const files = ['a', 'b'].map((vhost) =>
      saved(`${vhost}.json`, {
        queues: Array.from({ length: 60_000 }, (_, name) => ({ vhost, name: `queue.${name}` })),
      }),
    );
    const [program = '', ...words] = programArgv(['diff-definitions', ...files, option], await builtTool());
    const env = { PATH: process.env.PATH, HOME: place, NODE_OPTIONS: '--max-old-space-size=40' };
    const { status, stdout, stderr } = spawnSync(program, words, { env, encoding: 'utf8', maxBuffer: 2 ** 26 });
    expect({ status, stderr }).toEqual({ status: 1, stderr: '' });
    expect(JSON.parse(stdout).differences).toHaveLength(120_000);
  },
);

it('does not import the word "undefined" as a default queue type', async () => {
  const posted: unknown[] = [];
  const { port } = await serve(async (request, response) => {
    if (request.method === 'POST') posted.push(JSON.parse(await bodyOf(request)));
    json(response, request.url?.includes('/vhosts') ? [{ name: 'a' }, { name: 'b' }] : { name: 'ops' });
  });
  const typed = { name: 'b', metadata: { default_queue_type: 'quorum' } };
  const vhosts = [{ name: 'a', metadata: { description: 'kept', default_queue_type: 'undefined' } }, typed];
  await importing(saved('undefined.json', { vhosts }), {}, { api: api({ url: `http://127.0.0.1:${port}` }) });
  expect(posted).toEqual([{ vhosts: [{ name: 'a', metadata: { description: 'kept' } }, typed] }]);
});

describe('definitions in git', () => {
  const parts = { source: 'e', destination: 'größe', destination_type: 'queue', routing_key: 'k', arguments: {} };
  const binding = { vhost: 'shop', ...parts };
  const own = {
    global_parameters: [{ name: 'cluster_tags', value: [] }, { name: 'rabbitctl_lock' }],
    exchanges: ['amq.rabbitmq.log', 'größe.rabbitctl'].map((name) => ({ vhost: 'shop', name })),
    bindings: [{ ...binding, source: 'größe.rabbitctl' }],
  };
  const diff = (more: object, ...words: string[]) =>
    run(['diff-definitions', saved('1.json', whole), saved('2.json', { ...whole, ...more }), ...words]);
  const sorted = (json: string) => textOf(sortedExport(textSource('export', json).chunks()));

  it('--sorted depends on neither the order nor the exporter, and keeps numbers exact', async () => {
    const one = { ...whole, ...own, users: [{ name: 'a', tags: ['x', 'y'] }], rabbit_version: '4.2.5' };
    const other = {
      users: [{ tags: ['y', 'x'], name: 'a' }],
      bindings: [],
      exchanges: [],
      global_parameters: [],
      ...whole,
      queues: whole.queues.toReversed(),
    };
    expect(await sorted(JSON.stringify(one))).toBe(await sorted(JSON.stringify(other)));
    expect(await sorted('{"value":[9007199254740993,1.0]}')).toBe(
      '{\n  "value": [\n    9007199254740993,\n    1.0\n  ]\n}\n',
    );
  });

  it.each(['permissions', 'topic_permissions'])(
    '-p compares %s that a file leaves open on request, or says that it does not',
    async (kind) => {
      const more = { [kind]: [{ vhost: 'shop', user: 'a' }] };
      expect(await diff(more, '-p', 'shop')).toMatchObject({
        code: 0,
        stderr: expect.stringContaining('--with-permissions'),
      });
      expect(await diff(more, '-p', 'shop', '--with-permissions')).toMatchObject({ code: 1, stderr: '' });
      expect(await diff(more, '-p', '/', '--with-permissions')).toMatchObject({ code: 0 });
    },
  );

  it('every reader refuses a misspelt list, and an import does so before its first request', async () => {
    const file = saved('slip.json', { ...whole, binding: [binding] });
    const warning = expect.stringContaining('unknown list "binding", which RabbitMQ ignores. Did you mean "bindings"?');
    for (const flags of [{}, { 'dry-run': true }, { verify: true }, { 'prune-bindings': true, yes: true }])
      expect(await importing(file, flags)).toMatchObject({ error: { exitCode: 65, message: warning }, seen: [] });
    expect(await diff({ binding: [binding] })).toMatchObject({ code: 65, stderr: warning });
  });

  it('the JSON has the parts of a binding, and no own objects', async () => {
    const { stdout } = await diff({ ...own, bindings: [...own.bindings, binding] }, '-o', 'json');
    expect(JSON.parse(stdout).differences).toMatchObject([{ binding: parts }]);
  });

  it('omits the temporary user of a move', async () => {
    const user = 'rabbitctl-relay.0a1b2c3d';
    const moving = { users: [{ name: user, tags: ['impersonator'] }], permissions: [{ vhost: 'shop', user }] };
    expect(await sorted(JSON.stringify(moving))).toBe(await sorted('{"users":[],"permissions":[]}'));
    expect(await diff(moving)).toMatchObject({ code: 0 });
    const namesake = { ...moving, users: [{ name: user, tags: ['administrator'] }] };
    expect(JSON.parse(await sorted(JSON.stringify(namesake)))).toEqual(namesake);
    expect(JSON.parse((await diff(namesake, '-o', 'json')).stdout).differences).toHaveLength(2);
  });

  it('--prune-bindings keeps a queue in its hash ring when the weight changes', async () => {
    const server = fakeApi({
      'GET bindings/shop': [binding],
      'GET exchanges/shop': [{ name: 'e', type: 'x-consistent-hash' }],
      'GET whoami': { name: 'ops' },
    });
    const stale = (bindings: object[]) =>
      findStaleBindings(server, parseDefinitions(JSON.stringify({ ...whole, bindings }), 'file').objects);
    expect(await stale([{ ...binding, routing_key: '2' }])).toMatchObject({
      removable: [],
      spared: [{ harm: { rule: 'hash-ring' } }],
    });
    expect(await stale([])).toMatchObject({ removable: [{ record: binding }], spared: [] });
  });

  it.each([
    ['without a terminal', {}, { interactive: false }, 64, 0],
    ['after a no', {}, { confirm: async () => false }, 64, 0],
    ['if the import is incomplete', { 'GET definitions': ['{}'] }, {}, 69, 0],
    ['for an auto-delete exchange', { 'GET exchanges/shop': [{ name: 'e', auto_delete: true }] }, {}, 69, 0],
    ['for a queue that is down', { 'GET queues/shop': [{ name: 'größe', state: 'down' }] }, {}, 69, 0],
    ['if the binding survives', {}, {}, 69, 1],
  ])('--prune-bindings fails %s', async (_, faults, given, code, deletions) => {
    const answers = {
      ...posting(undefined).answers,
      ...Object.fromEntries(whole.vhosts.map((vhost) => [`GET vhosts/${encodeURIComponent(vhost.name)}`, vhost])),
      'GET definitions': [JSON.stringify(whole)],
      'GET bindings/shop': [{ ...binding, properties_key: 'k' }],
      ...faults,
    };
    const { error, seen } = await importing(
      saved('1.json', { ...whole, bindings: [] }),
      { 'prune-bindings': true },
      { answers, interactive: true, confirm: async () => true, ...given },
    );
    expect([error?.exitCode, seen.filter(({ request }) => request.startsWith('DELETE')).length]).toEqual([
      code,
      deletions,
    ]);
  });
});

describe('compressed definitions past the limit', () => {
  const tooLarge = { exitCode: 65, message: expect.stringContaining('is larger than 1 GB') };

  it('are refused before the first byte is parsed', async () => {
    // A parser would stop at the first member. The size that gzip stores is that of the last one.
    const megabyte = gzipSync(Buffer.alloc(1024 ** 2, ' '));
    const bytes = Buffer.concat([gzipSync('{not JSON'), ...Array<Buffer>(1024).fill(megabyte)]);
    await expect(loadDefinitions(await fileSource(saved('huge.json.gz', bytes)))).rejects.toMatchObject(tooLarge);
    await expect(loadDefinitions(streamSource('stdin', Readable.from([bytes])))).rejects.toMatchObject(tooLarge);
  });

  it('are refused as an Erlang term, whatever size it declares', async () => {
    const term = (size: number) => {
      const header = Buffer.of(131, 80, 0, 0, 0, 0);
      header.writeUInt32BE(size, 2);
      return saved('huge.erl', Buffer.concat([header, deflateSync(Buffer.of(116, 0, 0, 0, 0))]));
    };
    const open = (size: number) => openDefinitions(term(size), () => Readable.from([]), 'erlang');
    await expect(open(1024 ** 3 + 1)).rejects.toMatchObject(tooLarge);
    await expect(open(4)).rejects.toThrow('Failed to deserialise input');
    await expect(open(5)).resolves.toMatchObject({ parsed: { content: 'other' } });
  });
});

describe('the drift check of one virtual host', () => {
  const team = {
    vhosts: [{ name: 'shop', default_queue_type: 'quorum' }],
    users: [{ name: 'app', tags: [] }],
    permissions: [{ vhost: 'shop', user: 'app', read: '.*' }],
  };
  const drift = async (file: object, live: object, ...words: string[]) => {
    const { stdout } = await run([
      'diff-definitions',
      saved('1.json', file),
      saved('2.json', live),
      '-ojson',
      ...words,
    ]);
    return JSON.parse(stdout).differences.map(({ kind, name }: Record<string, string>) => `${kind} ${name}`);
  };

  it('has its settings, its users and its permissions, and nothing of other teams', async () => {
    const live = {
      vhosts: [{ name: 'shop' }, { name: 'other' }],
      users: [{ name: 'app', tags: ['administrator'] }, { name: 'stranger' }],
      permissions: [
        { vhost: 'shop', user: 'app', read: '' },
        { vhost: 'other', user: 'stranger' },
      ],
    };
    expect(await drift(team, live, '-p', 'shop')).toEqual(['users app', 'vhosts shop', 'permissions app']);
    expect(await drift({ queues: [] }, live, '-p', 'shop')).toEqual([]);
  });

  it('has the settings in the export of one virtual host', async () => {
    const header = { rabbitmq_definition_format: 'single_virtual_host', original_vhost_name: 'shop', queues: [] };
    expect(await drift({ ...header, metadata: { default_queue_type: 'quorum' } }, team)).toEqual([]);
    expect(await drift({ ...header, metadata: { default_queue_type: 'classic' } }, team)).toEqual(['vhosts shop']);
  });
});
