import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Terminal } from '../../src/cli/process/terminal.ts';
import { hideInLog } from '../../src/cluster/log-lines.ts';
import { fieldsText } from '../../src/definitions/differences.ts';
import { DataError } from '../../src/errors.ts';
import { errorText } from '../../src/format/error-text.ts';
import { errorLine } from '../../src/output/print-output.ts';
import { planJson } from '../../src/runs/progress/plan-json.ts';
import {
  hideInArgument,
  hideInJson,
  hideInLog as hideInLogFile,
  hideInLogLine,
  hideInReport,
  hideInUri,
  hideSecrets,
} from '../../src/text/hide-secrets.ts';
import { run } from '../cli/world.ts';

const leak = /SEC|RET|83,69,67/;
const pieces = [...'a1:@/?#%&"\'\\ ,$é€{}[]=+!', '://', '%40', '?password='];

/** URIs whose password is typed as it is, or encoded. It has none of the `excluded` characters. */
function uris(excluded = '', schemes = ['amqp://', 'amqps://', 'AMQP://', 'https://', 'rabbitmq-stream+tls://']) {
  const typed = fc
    .array(fc.constantFrom(...pieces.filter((piece) => !excluded.includes(piece))), { maxLength: 8 })
    .map((middle) => `SEC${middle.join('')}RET`);
  return fc
    .tuple(
      fc.constantFrom(...schemes),
      fc.constantFrom('ops:', ':', 'ops@example.com:', 'DOMAIN\\ops:', 'köln:'),
      fc.oneof(typed, typed.map(encodeURIComponent), fc.constantFrom('2031/SECRET', '2031#SECRET')),
      fc.constantFrom('@mq1', '@mq1.example.com:5671', '@[::1]:5672', '@10.0.0.1', '@'),
      fc.constantFrom('', '/', '/%2F', '/shop?heartbeat=5', '?verify=verify_peer&password=SECRET'),
    )
    .map((parts) => parts.join(''));
}

const forAll = (values: fc.Arbitrary<string>, check: (uri: string) => void) =>
  fc.assert(fc.property(values, check), { seed: 7, numRuns: 1000 });

describe('a URI as people write it', () => {
  it.each<[string, (uri: string) => string]>([
    ['alone', hideInUri],
    ['in JSON', (uri) => hideInJson(JSON.stringify({ uri: [uri, uri] }))],
    ['in an argument', (uri) => hideInArgument(JSON.stringify({ uri }))],
    ['in a difference', (uri) => fieldsText([{ field: 'value', from: { uri }, to: { uri: [uri], password: 'SEC' } }])],
    ['in a refusal', (uri) => hideSecrets(refusalOf(uri))],
    ['in a logged refusal', (uri) => hideSecrets(`[error] <<${JSON.stringify(refusalOf(uri))}>>`)],
  ])('shows no part of its password %s, even with a wrong scheme', async (_, show) => {
    await forAll(fc.oneof(uris(), uris('', ['', 'amqp:/', ' amqp://'])), (uri) => {
      expect(show(uri)).not.toMatch(leak);
    });
  });

  // In prose, a password that has `@` and then the end of a URI cannot be told from a complete URI.
  it.each<[string, string, (uri: string) => string]>([
    ['a sentence', ' ', (uri) => `cannot reach ${uri} from rabbit@mq2`],
    ['single quotes', "'", (uri) => `invalid name '${uri}': try rabbit@mq2`],
    ['JSON', '"', (uri) => JSON.stringify({ uri, node: 'rabbit@mq2' }).replaceAll('/', '\\/')],
    ['an Erlang term', '"', (uri) => `{<<${JSON.stringify(uri)}>>,rabbit@mq2}`],
    ['a list of bytes', '', (uri) => `{<<${Buffer.from(uri).join()}>>,rabbit@mq2}`],
  ])('loses its password in %s, and the rest stays', async (_, end, embed) => {
    await forAll(fc.oneof(uris(end), uris('@')), (uri) => {
      const shown = hideSecrets(embed(uri));
      expect(shown).not.toMatch(leak);
      expect(shown).toContain('rabbit@mq2');
    });
  });
});

describe('the rest of a password, which the broker logs as a part of the address', () => {
  const logged = (excluded: string) =>
    uris(excluded, ['amqp://', 'amqps://']).map((uri) => uri.replace(/(?<=:\/\/).*?:/, ''));

  it.each<[string, string, (uri: string) => string]>([
    ['a shovel', '', (uri) => `Shovel 'west' failed to connect (URI: ${uri}): unknown host on rabbit@mq2`],
    ['a link', ' "', (uri) => `Federation did not connect to exchange 'x' on ${uri} from rabbit@mq2`],
    ['a term', '"', (uri) => `{upstream,<<"${uri}">>, rabbit@mq2}`],
  ])('is hidden in the line of %s', async (_, excluded, embed) => {
    await forAll(logged(excluded), (uri) => {
      expect(hideInLogLine(embed(uri))).not.toMatch(leak);
      expect(hideInLogFile(embed(uri), [])).not.toMatch(leak);
    });
  });

  it('leaves the address, and a URI without a login', () => {
    const line = (login: string) => `failed to connect (URI: amqp://${login}west/shop): nodedown rabbit@mq2`;
    expect([line(''), line('SEC RET@')].map(hideInLogLine)).toEqual([line(''), line('***@')]);
  });
});

const refusalOf = (uri: string): string =>
  `Validation failed\n\n"${uri}" not a valid URI: {{unable_to_parse_uri,\n      ["SEC"]},\n    ${JSON.stringify(uri)}}\n (//shovel/x)`;

it('keeps the problem and the object of a refusal', () => {
  expect(hideSecrets(refusalOf('amqp://u:SEC#@h'))).toBe(
    'Validation failed\n\na URI is not valid: unable to parse uri\n (//shovel/x)',
  );
});

it.each([
  '{"client_secret": "SEC\\"RET"}',
  'K8S_TOKEN=SECRET',
  'erl -setcookie SECRET',
  'ssl_options.password = SEC RET',
  '{default_pass,<<"SECRET">>}',
  '#{<<"password">> => <<"SECRET">>}',
  "env RABBITMQ_ERLANG_COOKIE='SEC RET' rabbitmq-server",
])('hides the value in %s', (text) => expect(hideSecrets(text)).not.toMatch(leak));

it.each([
  'rabbitctl --url http://mq1:15672/prefix -n rabbit@mq1 health',
  '"http://mq1:15672 answers as rabbit@mq2"',
  'http://[::1]:15672 is rabbit@mq1, https://mq2: rabbit@mq2',
  '{"url":"http://mq1:15672","node":"rabbit@mq1"}',
  'amqp://ops@mq1:5672/shop on rabbit@mq1',
  'http://USER:PASSWORD@PROXY:PORT or http://HOST:PORT for rabbit@mq1',
  'queues "tokens", "orders" have the priorities [1,2]',
  'A_TOKEN="$(a program)" notify',
  'GET http://mq1:15672/api/nodes/rabbit@mq1 failed',
  'RABBITCTL_PASSWORD_FILE=/run/password',
])('leaves %s unchanged', (text) => expect(hideSecrets(text)).toBe(text));

describe('a caller that forgets a secret shows none', () => {
  const uri = 'amqp://ops:SECRET@mq1';

  it('in an error', () => {
    const error = new DataError(uri, { hint: uri, details: { reason: uri }, cause: new Error(uri) });
    for (const json of [true, false]) expect(errorText(error, { json, colour: false, stack: true })).not.toMatch(leak);
    expect(errorLine(error, { stack: true })).not.toMatch(leak);
  });

  it('in a note', () => {
    const written: string[] = [];
    new Terminal({ stderr: { write: (text: string) => written.push(text) } } as never).note(uri);
    expect(written).toEqual(['amqp://ops:***@mq1\n']);
  });

  it('in a banner', async () => {
    expect((await run(['set_cluster_name', uri, '--dry-run'])).stdout).toContain('amqp://ops:***@mq1');
  });

  it('in the programs of a plan', () => {
    const options = { hookBefore: { argv: ['curl', uri] }, commands: { stop: ['stop', '--token', 'SECRET'] } };
    expect(planJson({ options } as never, [])).toMatchObject({
      options: { hookBefore: { argv: ['curl', 'amqp://ops:***@mq1'] }, commands: { stop: ['stop', '--token', '***'] } },
    });
  });

  it('in a report, whose names stay', () => {
    expect(hideInReport([{ message: uri, name: uri }])).toEqual([{ message: 'amqp://ops:***@mq1', name: uri }]);
  });
});

it.each([
  ['é amqp://u:SECRET@h\nlast amqp://u:SECRET@h', 'é amqp://***@h\nlast amqp://***@h'],
  ['["(URI: amqp://SECRET@h/v): down","next"]\n', '["(URI: amqp://***@h/v): down","next"]\n'],
  ['["{password,\\"SECRET\\"}","next"]\n', '["{password,\\"***\\"}","next"]\n'],
])('hides the secrets of the log %j, which arrives byte by byte', async (log, expected) => {
  const chunks: Uint8Array[] = [];
  await hideInLog({
    kind: 'passed',
    async start(sink) {
      for (const byte of Buffer.from(log)) await sink('stdout', Buffer.of(byte));
      return 0;
    },
  }).start((_, chunk) => void chunks.push(chunk));
  expect(Buffer.concat(chunks).toString()).toBe(expected);
});
