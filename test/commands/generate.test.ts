import { expect, test } from 'vitest';
import type { CommandClass } from '../../src/cli/declaration/command.ts';
import type { Cluster } from '../../src/cluster/cluster.ts';
import clientUris from '../../src/commands/generate/client-uris.ts';
import haproxy from '../../src/commands/generate/haproxy.ts';
import nginx from '../../src/commands/generate/nginx.ts';
import prometheus from '../../src/commands/generate/prometheus.ts';
import override from '../../src/commands/generate/systemd-override.ts';
import { type CliError, DataError } from '../../src/errors.ts';
import { alertRules } from '../../src/generate/alert-rules.ts';
import { run } from '../cli/world.ts';
import { clusterOf, listenersOf, three } from '../generate/clusters.ts';
import { instanceOf } from './fakes.ts';

const whole = clusterOf(three.flatMap(listenersOf));
const balancer = { protocols: undefined, 'bind-address': '0.0.0.0', port: {}, 'max-connections': undefined };
const metrics = { job: 'rabbitmq', interval: 15_000, path: '/metrics', tls: false, 'ca-file': undefined };
const limits = {
  ...{ 'file-descriptors': undefined, 'memory-max': undefined, tasks: undefined, restart: 'on-failure' },
  ...{ 'start-seconds': 3600, 'stop-seconds': 600, 'core-dumps': false },
};

async function text(command: CommandClass, flags: object, cluster: Cluster = whole) {
  const notes: string[] = [];
  const context = { cluster, flags, outputFormat: 'text', note: (line: string) => notes.push(line) };
  const result = await instanceOf(command, context).run();
  if (result.kind !== 'bytes') throw new Error(`${result.kind} instead of a file`);
  let printed = '';
  for await (const chunk of result.chunks) printed += Buffer.from(chunk).toString();
  return { printed, notes };
}

test('haproxy: a frontend and backend per protocol, TLS passthrough, management and metrics on request', async () => {
  const { printed, notes } = await text(haproxy, balancer);
  expect(notes).toEqual([]);
  expect(printed.split('\n')[0]).toBe(
    '# Created by rabbitctl generate haproxy for prod: rabbit@mq1, rabbit@mq2, rabbit@mq3',
  );
  expect(printed.match(/^frontend .*/gm)).toHaveLength(9);
  expect(printed).not.toMatch(/1567[12]\b|15692/);
  expect(printed).toContain('frontend rabbitmq_amqps\n    bind 0.0.0.0:5671\n    default_backend rabbitmq_amqps\n');
  expect(printed).toContain('    server mq1 mq1:5671 check\n    server mq2 mq2:5671 check\n');
  expect(printed).not.toMatch(/ssl|crt/);
  const managed = await text(haproxy, { ...balancer, protocols: ['management'] });
  expect(managed.printed).toContain('    bind 0.0.0.0:15672\n    mode http\n');
  const named = await text(haproxy, {
    ...balancer,
    protocols: ['prometheus'],
    'max-connections': 7,
    'bind-address': '::1',
  });
  expect(named.printed).toContain('    bind [::1]:15692\n    maxconn 7\n    mode http\n');
  expect(named.printed).toContain('option httpchk GET /metrics');
});

test('nginx: uses the balancer’s own ports and limits', async () => {
  const { printed } = await text(nginx, {
    ...balancer,
    protocols: ['amqp', 'mqtt'],
    port: { amqp: 5670 },
    'max-connections': 9,
  });
  expect(printed.match(/listen [^;]*/g)).toEqual([
    'listen 0.0.0.0:5670 so_keepalive=on',
    'listen 0.0.0.0:1883 so_keepalive=on',
  ]);
  expect(printed).toContain('        server mq3:5672 max_fails=2 fail_timeout=10s max_conns=9;\n');
});

test('prometheus: lists each node separately and quotes names', async () => {
  const cluster = { ...whole, name: 'a": b\n#' } as Cluster;
  const { printed } = await text(
    prometheus,
    { ...metrics, interval: 500, tls: true, 'ca-file': '/etc/ca.pem' },
    cluster,
  );
  expect(printed).toContain(
    '    scrape_interval: 500ms\n    metrics_path: "/metrics"\n    scheme: https\n    tls_config:\n      ca_file: "/etc/ca.pem"\n',
  );
  expect(printed).toContain(
    '      - targets: ["mq1:15691"]\n        labels: { cluster: "a\\": b\\n#", node: "rabbit@mq1" }\n',
  );
  expect(printed.split('\n')[0]).toContain('a": b\\n#');
});

test('prometheus: reports nodes without the plugin, and fails with a hint if no node has it', async () => {
  const some = clusterOf([
    ...listenersOf(three[0]),
    ...three.slice(1).map((node) => ({ node, protocol: 'amqp', port: 5672 })),
  ]);
  expect((await text(prometheus, metrics, some)).notes).toEqual([
    'Omitted nodes without a Prometheus listener: rabbit@mq2, rabbit@mq3',
  ]);
  const none = clusterOf(three.map((node) => ({ node, protocol: 'amqp', port: 5672 })));
  const error = await text(prometheus, metrics, none).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(DataError);
  expect((error as CliError).hint).toContain('plugins enable --all-nodes rabbitmq_prometheus');
});

test('prometheus --alerts: follows the thresholds and skipped checks of the config file', () => {
  const set = <T>(value: T) => ({ value, origin: 'test' });
  const health = { memory: set([97]), 'queue-length': set([]), skip: set(['unacknowledged', 'alarms']) };
  const rules = alertRules({ cluster: 'prod', job: 'mq', interval: 60_000, health });
  expect(rules.match(/MemoryHigh(\n.*){4}/g)).toEqual([expect.stringMatching(/> 97\n.*severity: critical/s)]);
  expect(rules).toContain('rate(rabbitmq_channels_opened_total{job="mq", cluster="prod"}[240s]) > 100\n');
  expect(rules).not.toMatch(/queue|Alarm/);
});

const pair = { address: '10.0.0.100/24', interface: 'eth0', local: '10.0.0.11', peer: '10.0.0.12' };
const keepalived = (options: object) =>
  run(['generate', 'keepalived', ...Object.entries(options).map(([name, value]) => `--${name}=${value}`)]);

test('keepalived: writes each option into its place', async () => {
  const { stdout } = await keepalived({ ...pair, 'router-id': 7, service: 'nginx' });
  expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(
    /--quiet nginx".* interface eth0 virtual_router_id 7 .* unicast_src_ip 10.0.0.11 unicast_peer { 10.0.0.12 } virtual_ipaddress { 10.0.0.100\/24 }/,
  );
});

test.each([
  [{ address: pair.address }, 'missing options: --interface, --local, --peer'],
  [{ ...pair, peer: '10.0.0.100' }, 'three different addresses'],
  [{ ...pair, address: 'fd00::1/64' }, 'takes an IPv4 address'],
  [{ ...pair, address: '10.0.0.100/33' }, 'takes an IPv4 address'],
  [{ ...pair, interface: 'eth0\n}' }, 'takes a name'],
  [{ ...pair, service: 'a" b' }, 'takes a unit'],
  [{ ...pair, 'router-id': 256 }, 'from 1 to 255'],
])('keepalived: refuses %j', async (options, reason) => {
  expect(await keepalived(options)).toMatchObject({ code: 64, stdout: '', stderr: expect.stringContaining(reason) });
});

test('a node that is down is reported on stderr and in the file', async () => {
  const { printed, notes } = await text(nginx, balancer, clusterOf(three.slice(0, 2).flatMap(listenersOf)));
  expect(notes).toEqual(['Down now, and assumed to use the same ports as the other nodes: rabbit@mq3']);
  expect(printed).toContain(
    '# Down at generation time, and assumed to use the same ports as the other nodes: rabbit@mq3\n',
  );
});

test('a node whose port is not known is left out, on stderr and in the file', async () => {
  const two = [5672, 5674].map((port, at) => ({ node: three[at] ?? '', protocol: 'amqp', port }));
  const { printed, notes } = await text(nginx, balancer, clusterOf(two));
  const why = 'omitted until this file is regenerated, because their ports are unknown: rabbit@mq3';
  expect(notes).toEqual([`Down now, and ${why}`]);
  expect(printed).toContain(`# Down at generation time, and ${why}\n`);
  expect(printed).not.toContain('server mq3:');
});

test('systemd-override: derives limits from current usage and warns of low limits', async () => {
  const rows = three.map((name, at) => ({ name, fd_used: 50_000 + at, fd_total: 65_536, mem_limit: 8 * 1024 ** 3 }));
  const cluster = clusterOf([], { rows });
  const { printed, notes } = await text(override, limits, cluster);
  expect(notes).toEqual([]);
  expect(printed).toContain('# rabbit@mq3: 50002 of 65536 file descriptors in use\n');
  expect(printed).toContain(
    '[Service]\nLimitNOFILE=131072\nEnvironment=ERL_MAX_PORTS=131072\nTimeoutStartSec=3600\nTimeoutStopSec=600\nRestart=on-failure\nRestartSec=10\n',
  );
  const little = await text(
    override,
    { ...limits, 'file-descriptors': 60_000, 'memory-max': '4G', restart: 'no', 'core-dumps': true, tasks: 9 },
    cluster,
  );
  expect(little.notes).toHaveLength(6);
  expect(little.notes[3]).toBe(
    'rabbit@mq1 blocks publishers at 8589934592 bytes of memory: with 4G the kernel kills it first',
  );
  expect(little.printed).toContain('LimitNOFILE=60000\nMemoryMax=4G\nTasksMax=9\nLimitCORE=infinity\n');
  expect(little.printed).not.toContain('RestartSec');
  expect((await text(override, limits, clusterOf([], { rows: [{ name: three[0] }] }))).printed).toContain(
    'LimitNOFILE=65536\n',
  );
});

test('systemd-override: text from the server cannot escape its comment', async () => {
  const evil = '1\n[Service]\nExecStartPre=/bin/evil';
  const cluster = {
    ...clusterOf([], { rows: [{ name: `rabbit@${evil}`, fd_used: evil, fd_total: evil }] }),
    name: evil,
  };
  const { printed } = await text(override, limits, cluster as Cluster);
  expect(printed).not.toMatch(/^ExecStartPre/m);
  expect(printed.match(/^\[Service\]/gm)).toHaveLength(1);
  expect(printed).toContain(': ? of ? file descriptors in use\n');
});

test.each([
  [{ protocols: ['web-stomp'] }, /no node of prod listens for web-stomp/],
  [{ port: { ampq: 1 } }, /--port: ampq is not a load-balanced service/],
  [{ port: { amqp: 1883 } }, /port 1883 for mqtt is already used by another service/],
])('refuses impossible options: %j', async (flags, message) => {
  await expect(text(haproxy, { ...balancer, ...flags })).rejects.toThrow(message);
});

test.each([
  [['haproxy', '--protocols', 'ampq'], /Did you mean amqp\?/],
  [['nginx', '--port', 'amqp'], /takes PROTOCOL=PORT/],
  [['nginx', '--port', 'amqp=70000'], /takes PROTOCOL=PORT/],
  [['haproxy', '--bind-address', 'a b'], /takes an address/],
  [['haproxy', '--max-connections', '0'], /positive integer/],
  [['systemd-override', '--memory-max', 'much'], /an amount of memory/],
  [['systemd-override', '--restart', 'never'], /takes one of/],
])('refuses invalid arguments: %j', async (words, message) => {
  const { code, stderr } = await run(['generate', ...words]);
  expect({ code, stderr }).toEqual({ code: 64, stderr: expect.stringMatching(message) });
});

const uris = { vhost: '/', format: 'lines' };

test.each([
  [{}, 'amqp://mq1:5672/%2F\namqp://mq2:5672/%2F\namqp://mq3:5672/%2F\n'],
  [{ format: 'addresses', tls: true }, 'mq1:5671,mq2:5671,mq3:5671\n'],
  [
    { format: 'comma', user: 'a@b:', vhost: "ö,'" },
    `${[1, 2, 3].map((n) => `amqp://a%40b%3A@mq${n}:5672/%C3%B6%2C%27`).join()}\n`,
  ],
])('client-uris: %j', async (flags, printed) => {
  expect(await text(clientUris, { ...uris, ...flags })).toEqual({ printed, notes: [] });
});

test('client-uris: uses TLS if nothing else listens, and reports nodes that are down or closed', async () => {
  const cluster = clusterOf([
    { node: three[0], protocol: 'amqp/ssl', port: 5671, ip_address: 'fd00::1' },
    { node: three[1], protocol: 'clustering', port: 25_672, ip_address: '::' },
  ]);
  expect(await text(clientUris, uris, cluster)).toEqual({
    printed: 'amqps://[fd00::1]:5671/%2F\namqps://mq3:5671/%2F\n',
    notes: [expect.stringMatching(/^Down now.*mq3$/), expect.stringMatching(/^Omitted.*mq2$/)],
  });
  await expect(text(clientUris, { ...uris, tls: false }, cluster)).rejects.toThrow('no node of prod listens for amqp');
});
