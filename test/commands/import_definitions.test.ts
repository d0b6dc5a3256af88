import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import importDefinitions from '../../src/commands/import_definitions.ts';
import { DataError, NotPermitted } from '../../src/errors.ts';
import { encodeTerm } from '../../src/format/erlang/external-term.ts';
import { externalTermJson } from '../../src/format/erlang/external-term-json.ts';
import { Dictionary, Tuple } from '../../src/format/erlang/term.ts';
import { api, bodyOf, json, serve } from '../api/servers.ts';
import { instanceOf, requests, runCommand, type Seen } from './fakes.ts';

let place = '';
let file = '';
beforeEach(() => {
  place = mkdtempSync(join(tmpdir(), 'rabbitctl-definitions-'));
  file = join(place, 'backup.json');
});
afterEach(() => rmSync(place, { recursive: true, force: true }));

const definitions = `{"users":[],"x":"ü${'y'.repeat(200_000)}"}`;

describe('over HTTP', () => {
  const notes: string[] = [];
  beforeEach(() => void notes.splice(0));
  interface From {
    readonly file?: string;
    readonly stdin?: Uint8Array;
    readonly format?: string;
    readonly verify?: boolean;
    readonly dry?: boolean;
  }
  const run = async (url: string, from: From) => {
    const stdin = async function* () {
      if (from.stdin !== undefined) yield from.stdin;
    };
    const context = {
      cluster: { api: api({ url }) },
      args: { file: from.file },
      flags: { format: from.format ?? 'json', verify: from.verify ?? false, 'dry-run': from.dry ?? false },
      ...{ note: (line: string) => notes.push(line), signal: new AbortController().signal },
      ...{ stdin, outputFormat: 'text', version: async () => ({ rabbitmq: '4.0.5', erlang: '27.2' }) },
      acceptSideEffects: async (find: () => Promise<unknown>) => expect(await find()).toEqual([]),
    };
    return instanceOf(importDefinitions, context).run();
  };
  /** Answers the requests that precede the upload. */
  const answersPrecheck = ({ url }: IncomingMessage, response: ServerResponse): boolean => {
    const answer = url?.startsWith('/api/vhosts') ? [{ name: '/' }] : url === '/api/whoami' && { name: 'ops' };
    if (answer) json(response, answer);
    return answer !== false;
  };
  const taking = async (existing = '{}') => {
    const bodies: string[] = [];
    const { port } = await serve(async (request, response) => {
      if (answersPrecheck(request, response)) return;
      if (request.method === 'GET')
        return void response.writeHead(200, { 'content-type': 'application/json' }).end(existing);
      const body = await bodyOf(request).catch(() => undefined);
      if (body === undefined) return;
      bodies.push(body);
      response.writeHead(204).end();
    });
    return { url: `http://127.0.0.1:${port}`, bodies };
  };
  const refusing = async (reason: string) => {
    const { port } = await serve((request, response) => {
      if (!answersPrecheck(request, response)) json(response, { error: 'bad_request', reason }, 400);
    });
    return `http://127.0.0.1:${port}`;
  };

  it('sends a plain file, a compressed file and stdin unchanged', async () => {
    const { url, bodies } = await taking();
    writeFileSync(file, definitions);
    await run(url, { file });
    writeFileSync(file, gzipSync(definitions));
    await run(url, { file });
    await run(url, { file: '-', stdin: Buffer.from(definitions) });
    await run(url, { stdin: gzipSync(definitions) });
    expect(bodies.map((body) => body === definitions)).toEqual([true, true, true, true]);
  });

  it('sends an Erlang term as JSON', async () => {
    const { url, bodies } = await taking();
    // #{<<"n">> => [1.0, true, -7, 2^64]}
    const term =
      '8374000000016d000000016e6c00000004463ff0000000000000770474727565' + '62fffffff96e090000000000000000000' + '16a';
    await run(url, { stdin: Buffer.from(term, 'hex'), format: 'erlang' });
    expect(bodies).toEqual(['{"n":[1.0,true,-7,18446744073709551616]}']);
    await expect(run(url, { stdin: Buffer.from('{}'), format: 'erlang' })).rejects.toMatchObject({ exitCode: 65 });
    await expect(run(url, { stdin: Buffer.of(131, 109, 0, 0, 0, 9), format: 'erlang' })).rejects.toMatchObject({
      exitCode: 65,
    });
  });

  const orders = (length: number) =>
    JSON.stringify({ queues: [{ name: 'orders', vhost: '/', durable: true, arguments: { 'x-max-length': length } }] });

  it('fails if objects still differ', async () => {
    const { url } = await taking(orders(1));
    await run(url, { stdin: Buffer.from(orders(1)), verify: true });
    expect(notes).toEqual([]);
    await expect(run(url, { stdin: Buffer.from(orders(2)) })).rejects.toMatchObject({
      exitCode: 69,
      hint: expect.stringContaining('queue orders in / already existed and was not changed'),
    });
  });

  it('--dry-run sends nothing', async () => {
    const { url, bodies } = await taking(orders(1));
    const same = await run(url, { stdin: Buffer.from(orders(1)), dry: true });
    expect(same).toMatchObject({ value: expect.stringContaining('1 unchanged') });
    expect(await run(url, { stdin: Buffer.from(orders(2)), dry: true })).toMatchObject({ kind: 'passed' });
    expect(bodies).toEqual([]);
  });

  it('says that the file was imported when the comparison fails', async () => {
    const { url, bodies } = await taking('no JSON');
    await expect(run(url, { stdin: Buffer.from(orders(1)) })).rejects.toMatchObject({
      message: expect.stringContaining('imported, but the result could not be verified'),
    });
    expect(bodies).toHaveLength(1);
  });

  it.each([
    ['Exceeded HTTP request body size limit', 69, 'the definitions are too large for the server'],
    ['no_such_vhost, x', 65, "Virtual host 'x' does not exist"],
    ['failed_to_parse_json', 65, 'Failed to deserialise input (format: JSON)'],
    ['Please create virtual host "x" prior to importing definitions.', 69, /^Please create/],
  ])('%s', async (reason, exitCode, message) => {
    writeFileSync(file, definitions);
    const refused = run(await refusing(reason), { file });
    await expect(refused).rejects.toMatchObject({
      exitCode,
      message: expect.stringMatching(
        message instanceof RegExp ? message : new RegExp(`^${message.replace(/[()]/g, '\\$&')}$`),
      ),
    });
  });

  it('reports an answer that arrives before the upload ends', async () => {
    writeFileSync(file, `{"x":"${'y'.repeat(30_000_000)}"}`);
    const refused = run(await refusing('Exceeded HTTP request body size limit'), { file });
    await expect(refused).rejects.toMatchObject({ hint: expect.stringContaining('management.http.max_body_size') });
  });

  it('refuses input that does not begin like definitions before sending anything', async () => {
    const { url, bodies } = await taking();
    const broken = gzipSync(definitions).subarray(0, 20);
    for (const [stdin, exitCode] of [
      ['', 65],
      [' \n', 65],
      ['x', 65],
      ['[]', 70],
      [' 5', 70],
      ['"{"', 70],
    ] as const) {
      await expect(run(url, { stdin: Buffer.from(stdin) })).rejects.toMatchObject({ exitCode });
    }
    await expect(run(url, { stdin: broken })).rejects.toMatchObject({ exitCode: 65 });
    await expect(run(url, { file: place })).rejects.toMatchObject({
      exitCode: 65,
      message: `Path ${place} is a directory`,
    });
    expect(bodies).toEqual([]);
  });

  it('fails on a truncated compressed file', async () => {
    const { url, bodies } = await taking();
    const random = Array.from({ length: 100_000 }, () => Math.random().toString(36)).join('');
    const broken = gzipSync(`{"x":"${random}"}`).subarray(0, 500_000);
    await expect(run(url, { stdin: broken })).rejects.toMatchObject({ exitCode: 65 });
    expect(bodies).toEqual([]);
  });
});

describe('the importing user', () => {
  const definitions = {
    vhosts: [{ name: 'old' }, { name: 'new' }, { name: 'granted' }],
    permissions: [
      { user: 'ops', vhost: 'granted', configure: '', write: '', read: '' },
      { user: 'app', vhost: 'new', configure: '', write: '', read: '' },
    ],
  };
  const answers = {
    'GET vhosts/old': { name: 'old' },
    'GET whoami': { name: 'ops' },
    'POST definitions': undefined,
    'GET definitions': [JSON.stringify(definitions)],
    'DELETE permissions/new/ops': undefined,
  };
  const run = (more: Readonly<Record<string, unknown>> = {}, text = JSON.stringify(definitions)) =>
    runCommand(importDefinitions, {
      flags: { format: 'json', vhost: undefined, verify: false, 'dry-run': false },
      stdin: Buffer.from(text),
      answers: { ...answers, ...more },
    });
  const deletions = (seen: readonly Seen[]) => requests(seen).filter((request) => request.startsWith('DELETE'));

  it('has no more permissions in the new virtual hosts than the definitions give', async () => {
    const { seen, notes, error } = await run();
    expect([deletions(seen), notes, error]).toEqual([['DELETE permissions/new/ops'], [], undefined]);
  });

  it('gains no permissions when the server stops half-way', async () => {
    const { seen, error } = await run({ 'POST definitions': new DataError('bad policy') });
    expect([deletions(seen), error?.message]).toEqual([['DELETE permissions/new/ops'], 'bad policy']);
  });

  it('gets a note about new virtual hosts if rabbitctl cannot parse the imported file', async () => {
    const lists = [[{ name: 'old' }], [{ name: 'old' }, { name: 'new' }]];
    const { seen, notes } = await run({ 'GET vhosts': () => lists.shift() }, '{"vhosts":[{"name":"new"}],}');
    expect([deletions(seen), notes[0]]).toEqual([[], expect.stringContaining('unless the file sets others: new.')]);
  });

  it('gets a note, not an error, if the permissions cannot be revoked', async () => {
    const { notes, error } = await run({ 'DELETE permissions/new/ops': new NotPermitted('Login failed') });
    expect(error).toBeUndefined();
    expect(notes).toEqual(['ops may have full permissions in virtual hosts created by this import: Login failed']);
  });
});

it('does not use the node tool, which would read a file on its own machine', async () => {
  const own = instanceOf(importDefinitions, {}).fallback();
  const started = own?.kind === 'passed' ? own.start(() => {}) : Promise.resolve(0);
  await expect(started).rejects.toMatchObject({ hint: expect.stringContaining('on-node') });
});

it('converts a list of pairs to an object, as in parameter values', () => {
  const term = new Dictionary([['value', [new Tuple('src-uri', 'amqp://'), new Tuple('nested', [new Tuple('a', 1)])]]]);
  expect(externalTermJson(encodeTerm(term))).toBe('{"value":{"src-uri":"amqp://","nested":{"a":1}}}');
  expect(() => externalTermJson(encodeTerm([new Tuple('a', 1), 2]))).toThrow('mixes pairs with other terms');
});

it('refuses a term that definitions never contain', () => {
  expect(() => externalTermJson(Buffer.of(131, 104, 0))).toThrow('tag 104');
  expect(() => externalTermJson(Buffer.of(131, 106, 0))).toThrow('unexpected data after the term');
});
