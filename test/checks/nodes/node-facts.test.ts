import { expect, test } from 'vitest';
import type { Snapshot } from '../../../src/checks/facts/snapshot.ts';
import { checkVersions } from '../../../src/checks/nodes/versions.ts';
import { NotPermitted, Unavailable } from '../../../src/errors.ts';
import { failed, findingLines, healthOf, nodeOf, notFound, three } from '../clusters.ts';

test('reports virtual hosts that are down on a node', async () => {
  const answers = {
    'GET health/checks/virtual-hosts': failed({ reason: 'Some virtual hosts are down', 'virtual-hosts': ['shop'] }),
  };
  expect(findingLines(await healthOf([{}, { answers }]))).toEqual([
    'critical vhosts rabbit@mq2: virtual hosts are down: shop',
  ]);
});

test('reports an uninitialised metadata store', async () => {
  const answers = {
    'GET health/checks/metadata-store/initialized/with-data': failed({
      reason: 'Metadata store has not yet been initialized',
    }),
  };
  expect(findingLines(await healthOf([{}, {}, { answers }]))).toEqual([
    'critical metadata-store rabbit@mq3: the metadata store is unhealthy: Metadata store has not yet been initialized',
  ]);
});

test('reports a configured port that the node does not listen on', async () => {
  const text =
    '[{rabbit,[{tcp_listeners,[{"127.0.0.1",5673},5672]},{ssl_listeners,[5671]},{default_pass,<<"5999">>}]}]';
  expect(findingLines(await healthOf([{ answers: { 'GET config/effective': text } }]))).toEqual([
    'critical listeners rabbit@mq1: does not listen on port 5673 (amqp), although it is configured to',
    'critical listeners rabbit@mq1: does not listen on port 5671 (amqp/ssl), although it is configured to',
  ]);
});

test('tells Unix sockets from ports, and from each other', async () => {
  const text = '[{rabbit,[{tcp_listeners,[{local,"/run/1.sock",7},{local,"/run/2.sock",0},5672]}]}]';
  const at = (ip_address: string, port: number) => ({ node: three[0], protocol: 'amqp', ip_address, port });
  const overview = { node: three[0], rabbitmq_version: '4.0.5', listeners: [at('/run/1.sock', 0), at('::', 5672)] };
  const report = await healthOf([{ answers: { 'GET config/effective': text, 'GET overview': overview } }]);
  expect(findingLines(report)).toEqual([
    'critical listeners rabbit@mq1: does not listen on the socket /run/2.sock (amqp), although it is configured to',
  ]);
});

test('reads plugin ports and ports that Erlang prints as text', async () => {
  const text = '[{rabbit,[{tcp_listeners,"PQ"}]},{rabbitmq_prometheus,[{tcp_config,[{port,15692}]}]}]';
  expect(
    findingLines(await healthOf([{ answers: { 'GET config/effective': text } }])).map((line) => line.split(',')[0]),
  ).toEqual([
    'critical listeners rabbit@mq1: does not listen on port 80 (amqp)',
    'critical listeners rabbit@mq1: does not listen on port 81 (amqp)',
    'critical listeners rabbit@mq1: does not listen on port 15692 (http/prometheus)',
  ]);
});

test('reads the configuration with the node tool before 3.10.13, and reports missing access', async () => {
  const old = { answers: { 'GET config/effective': notFound } };
  const tools = { environment: { code: 0, stdout: '[{rabbit,[{tcp_listeners,[5679]}]}]\n' } };
  expect(findingLines(await healthOf([{ ...old, tools }]))).toEqual([expect.stringContaining('port 5679 (amqp)')]);
  const hidden = { answers: { 'GET config/effective': new NotPermitted('that is for administrators') } };
  expect(await healthOf([hidden])).toMatchObject({
    notChecked: [{ check: 'listeners', node: three[0], reason: 'that is for administrators' }],
  });
});

test('reports disabled feature flags and deprecated features in use', async () => {
  const answers = {
    'GET feature-flags': [
      { name: 'rabbitmq_4.1.0', state: 'disabled', stability: 'stable' },
      { name: 'khepri_db', state: 'disabled', stability: 'experimental' },
    ],
    'GET deprecated-features/used': [
      { name: 'transient_nonexcl_queues', desc: 'Of no use', doc_url: 'https://example.org' },
    ],
  };
  const report = await healthOf([{ answers }]);
  expect(findingLines(report)).toEqual([
    'warning feature-flags: stable feature flags are off: rabbitmq_4.1.0',
    'warning deprecated-features: transient_nonexcl_queues is in use but deprecated: a later version will remove it',
  ]);
  expect(report.findings[0]?.advice).toContain('rabbitctl enable_feature_flag rabbitmq_4.1.0');
});

test('reports mixed versions, but not the disabled flags of the newer one', async () => {
  const answers = { 'GET feature-flags': [{ name: 'rabbitmq_4.1.0', state: 'disabled', stability: 'stable' }] };
  const report = await healthOf([{ answers }, {}, { version: '4.1.8' }]);
  expect(findingLines(report)).toEqual([
    'warning versions: nodes run different versions of RabbitMQ: 4.0.5 on rabbit@mq1, rabbit@mq2; 4.1.8 on rabbit@mq3',
  ]);
  expect(report.findings[0]?.advice).toContain('rolling-upgrade --to 4.1.8');
});

test.each([
  ['27', 0],
  ['26', 1],
  ['27.3', 1],
])('compares Erlang 27.3.4 with a node that reports %s', async (version, count) => {
  const nodes = ['27.3.4', version].map((erlang_version, at) => ({ name: three[at], overview: { erlang_version } }));
  expect((await checkVersions({ nodes } as unknown as Snapshot)).found).toHaveLength(count);
});

const listener = (file: string, time: string) => ({
  ...{ node: three[0], protocol: 'amqp/ssl', interface: '[::]', port: 5671, certfile: file, cacertfile: '/ca.pem' },
  ...{ certfile_expires_on: [time], cacertfile_expires_on: [] },
});
const inDays = (days: number) =>
  new Date(Date.now() + days * 86_400_000 + 60_000).toISOString().slice(0, 19).replace('T', ' ');

test.each([
  [20, 'warning', /expires on \d{4}-\d\d-\d\d, in 20 days$/],
  [3, 'critical', /expires on .*, in 3 days$/],
  [-2, 'critical', /expired on /],
])('checks a certificate that expires in %i days', async (days, level, words) => {
  const expired = [listener('/node.pem', inDays(days)), listener('/node.pem', inDays(days))];
  const answers = {
    'GET health/checks/certificate-expiration/30/days': failed({ reason: 'Certificates expiring', expired }),
  };
  const report = await healthOf([{ answers }]);
  expect(report.findings).toMatchObject([
    { check: 'certificates', level, node: three[0], problem: expect.stringMatching(words) },
  ]);
});

test('reads certificates with the node tool before 3.8.10', async () => {
  const answers = { 'GET health/checks/certificate-expiration/30/days': notFound };
  const stdout = JSON.stringify({ result: 'error', expired: [listener('/old.pem', '2026-01-02 3:04:05')] });
  const report = await healthOf([{ answers, tools: { check_certificate_expiration: { code: 69, stdout } } }]);
  expect(findingLines(report)).toEqual([
    'critical certificates rabbit@mq1: the certificate in /old.pem expired on 2026-01-02',
  ]);
});

test('reports clock skew over SSH and skips unreachable machines', async () => {
  expect(findingLines(await healthOf([{}, {}, { ahead: -30 }]))).toEqual([
    expect.stringMatching(
      /^warning clock rabbit@mq3: its clock is (30|29\.\d) s behind the other nodes \(more than 2 s\)$/,
    ),
  ]);
  const unreached = three.map((name) => {
    const node = nodeOf(name, three);
    const run = async () => Promise.reject(new Unavailable(`no SSH to ${name}`));
    return { ...node, host: { ...node.host, run } };
  });
  const { checkClocks } = await import('../../../src/checks/machine/clock.ts');
  const { usualLimits: limits } = await import('../clusters.ts');
  const nodes = unreached.map((node) => ({ name: node.name, node, answersWhoami: false }));
  const asked = { cluster: undefined as never, limits, nodes };
  expect((await checkClocks({ ...asked, apiOnly: false })).notChecked.map(({ node }) => node)).toEqual(three);
  expect((await checkClocks({ ...asked, apiOnly: true })).notChecked).toMatchObject([{ check: 'clock' }]);
});

test('a timeout of the clock check names the program date', async () => {
  const { readMachineOnce } = await import('../../../src/checks/machine/clock.ts');
  const { commandName } = await import('../../../src/ssh/redact.ts');
  const run = async (argv: readonly string[]) => ({ code: 0, stdout: `1\n${commandName(argv)}` });
  const member = { name: 'rabbit@mq1', node: { host: { run } } };
  expect((await readMachineOnce(member as never, [])).rest).toBe('date');
});
