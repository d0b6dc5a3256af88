import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { compareVersions } from '../../src/versions/capabilities.ts';
import { run, table } from '../cli/world.ts';
import type { Lab } from '../lab/lab.ts';
import { chosenSuites } from '../lab/needed-labs.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { parseValid } from '../output/schemas.ts';
import { blankFirstHost } from '../parity/fixtures.ts';
import { onFirstHost } from '../parity/plugins-of-host.ts';
import { versionOf } from '../parity/suites.ts';
import { runsTier } from '../runner/tiers.ts';
import { commands } from '../surface/snapshot.ts';
import { writeConfig } from './config-file.ts';
import { Operator } from './operator.ts';
import { fillBroker, queueArguments } from './output-fixtures.ts';
import { changing, mayBeEmpty, outputLines } from './output-lines.ts';

const sweeps = runsTier('all');

for (const suite of chosenSuites() ?? (sweeps ? ['trixie', 'bookworm', 'bullseye', 'forky'] : ['trixie']))
  withLab(suite, '--output', (lab) => describeOutput(lab, versionOf(process.env.RABBITCTL_SUITE ?? suite)));

function describeOutput(lab: () => Lab, version: string): void {
  let operator: Operator;
  let closeClients: (() => Promise<void>) | undefined;
  const node = () => lab().hosts[0]?.node ?? '';
  const withoutHttp = () => ['--config', join(operator.home, 'no-http.toml')];
  const rabbitctl = (...words: string[]) =>
    run(words, { env: { PATH: process.env.PATH ?? '', HOME: operator.home, RABBITCTL_CONFIG: operator.configFile } });

  /** Runs a line and validates its answer. The conversion drops unknown keys, so its notes must be absent too. */
  async function answer(line: string, options: readonly string[] = [], codes = [0]) {
    const name = table.names.find((known) => `${line} `.startsWith(`${known} `)) ?? '';
    const { args, ownColumns = [] } = await table.load(name);
    const columns = (args.columns?.choices ?? []).filter((column) => !ownColumns.includes(column));
    let words = line
      .split(' ')
      .flatMap((word) => (word === '*' ? columns : word.replace('~', ' ').replace('NODE', node())));
    for (;;) {
      const { code, stdout, stderr } = await rabbitctl('-n', node(), ...words, ...options, '-o', 'json');
      const refused = /Info key\(s\) (.*?) are not supported/.exec(stderr)?.[1]?.split(/, ?/) ?? [];
      if (words.some((word) => refused.includes(word))) {
        words = words.filter((word) => !refused.includes(word));
        continue;
      }
      expect(codes, stderr).toContain(code);
      expect(stderr).not.toContain('--output omits');
      const data = parseValid(stdout, name);
      if (!mayBeEmpty.test(line)) expect(Object.keys(data)).not.toEqual([]);
      return data;
    }
  }

  beforeAll(async () => {
    operator = new Operator(lab(), { hosts: lab().hosts.slice(0, 1) });
    writeConfig(join(operator.home, 'no-http.toml'), lab(), {
      hosts: lab().hosts.slice(0, 1),
      api: { url: 'http://{host}:1' },
    });
    await blankFirstHost(lab());
    await onFirstHost(lab(), 'sh', '-c', 'echo "1 + 1." > /tmp/output.erl');
    closeClients = await fillBroker(lab());
  });

  afterAll(async () => {
    operator.leave();
    await closeClients?.();
    await onFirstHost(lab(), 'rm', '-rf', '/tmp/output.erl', '/var/lib/rabbitmq/trust');
    await lab().hosts[0]?.reset();
  });

  for (const { line, route, since, before } of outputLines) {
    if (compareVersions(version, since) < 0 || compareVersions(version, before) >= 0) continue;
    if (route === 'both')
      // The node tool takes many seconds to find the commands of plugins.
      test.runIf(sweeps || !/^list_(web_mqtt|mqtt|stomp|stream_)/.test(line))(
        `${line}: HTTP and the node tool agree`,
        async () => {
          const compare = async () => {
            const [overHttp, byTool] = [await answer(line, ['--api-only']), await answer(line, withoutHttp())];
            return differences(overHttp, byTool);
          };
          // The statistics of HTTP are a few seconds old.
          await expect.poll(compare, { timeout: 90_000, interval: 1000 }).toEqual([]);
        },
      );
    else
      test.runIf(route === 'own' || sweeps)(line, () => answer(line, [], line.startsWith('health') ? [0, 1, 2] : [0]));
  }

  test('HTTP answers for arguments and addresses', async () => {
    const queues = await rabbitctl('list_queues', 'arguments', 'name', '--filter', 'name=orders', '-o', 'ndjson');
    expect(JSON.parse(queues.stdout)).toEqual({ name: 'orders', arguments: queueArguments });
    expect(await rabbitctl('list_connections', 'peer_host', '-o', 'yaml')).toMatchObject({
      stdout: expect.stringMatching(/^- peer_host: "?[\d.]+"?\n$/),
      stderr: '',
    });
  });

  test('a pid looks the same in JSON and in the table', async () => {
    const { stdout } = await rabbitctl('list_connections', 'pid', '--silent');
    expect(await answer('list_connections pid')).toEqual([{ pid: stdout.trim() }]);
  });

  const wide = commands.filter(({ definition }) => definition.wideColumns !== undefined);
  test.each(wide)('$name -o wide needs only HTTP', async ({ name, definition }) => {
    const { stdout, stderr } = await rabbitctl(name, '-o', 'wide');
    // 3.8 and 3.10 do not report whether a node is drained.
    const notes =
      compareVersions(version, '3.11.0') < 0 ? stderr.replace(/^Warning: cannot show maintenance: .*\n/m, '') : stderr;
    expect([stdout.split('\n')[0]?.trim().split(/ +/).join(' '), notes]).toEqual([definition.wideColumns, '']);
  });

  test('--all-nodes names the node', async () => {
    const { stdout } = await rabbitctl('server_version', '--all-nodes', '-o', 'json');
    expect(parseValid(stdout, 'server_version', 'nodes')).toEqual([{ node: node(), data: { version }, error: null }]);
  });

  test('a change and its failure have one shape on both routes', async () => {
    expect(await answer('add_user output secret', withoutHttp())).toMatchObject({ result: 'ok' });
    const { code } = await rabbitctl('add_user', 'output', 'secret');
    for (const route of [[], withoutHttp()]) {
      const failed = await rabbitctl('-n', node(), 'add_user', 'output', 'secret', '-o', 'json', ...route);
      expect(failed).toMatchObject({ code, stdout: '' });
      expect(parseValid(failed.stderr.trim().split('\n').at(-1) ?? '', 'add_user', 'error')).toMatchObject({
        code,
        message: expect.stringContaining('already'),
      });
    }
    expect(await answer('delete_queue undefined')).toMatchObject({ messages: 0 });
  });

  test('definitions are compared, previewed, saved and restored', async () => {
    const [file, backup] = [join(operator.home, 'new.json'), join(operator.home, 'backup')];
    writeFileSync(
      file,
      JSON.stringify({ vhosts: [{ name: 'new' }], global_parameters: [{ name: 'region', value: 1 }] }),
    );
    expect(await answer(`diff-definitions ${file}`, [], [1])).toMatchObject({ equal: false });
    expect(await answer(`import_definitions ${file} --dry-run`)).toMatchObject({ added: [{ name: 'new' }] });
    await answer('check-upgrade --to 4.3', [], [0, 69]);
    await answer('migrate-queues plan', [], [0, 69]);
    await answer('clear_operator_policy cap');
    await answer(`backup plan ${backup}`);
    expect(await answer(`backup ${backup}`)).toMatchObject({ manifest: { with_secrets: false } });
    await answer('clear_policy short');
    await answer(`restore plan ${backup} --definitions`);
    const report = await answer(`restore ${backup} --definitions --yes`);
    expect(report).toMatchObject({ kind: 'restore', outcome: 'done' });
    expect(await answer('restore history')).toContainEqual(expect.objectContaining({ run: report.run, target: null }));
    await answer(`restore history ${report.run}`);
  });

  test.runIf(sweeps)('streams of events and log lines', async () => {
    const activity = setInterval(() => void rabbitctl('add_user', `logged-${Date.now()}`, 'secret'), 1000);
    try {
      expect(await answer('consume_event_stream --duration 5')).toContainEqual(
        expect.objectContaining({ event: expect.any(String), timestamp: expect.any(Number) }),
      );
      await expect
        .poll(() => answer('log_tail_stream --duration 10'), { timeout: 90_000 })
        .toContainEqual(expect.stringContaining('logged-'));
    } finally {
      clearInterval(activity);
    }
  });

  test.runIf(sweeps)('alarms on both routes, and the reports of a stop and a start', async () => {
    await closeClients?.();
    closeClients = undefined;
    await answer('rolling-restart plan', [], [0, 69]);
    await answer('set_vm_memory_high_watermark absolute 1MB');
    await until('the alarm', async () => (await answer('alarms')).length > 0);
    for (const route of [['--api-only'], withoutHttp()]) {
      expect(await answer('alarms', route)).toEqual([{ node: node(), resource: 'memory' }]);
      expect(await answer('status', route)).toMatchObject({ alarms: [{ resource: 'memory' }] });
    }
    expect(await answer('rolling-restart --yes', [], [69])).toMatchObject({ outcome: 'blocked' });
    expect(await answer('stop-cluster --yes --allow-federation-loss --allow-message-loss')).toMatchObject({
      outcome: 'done',
      nodes: { [node()]: 'done' },
    });
    expect(await answer('start-cluster --yes')).toMatchObject({ outcome: 'done' });
    expect(await answer('start-node NODE')).toMatchObject({ state: 'runs' });
  });
}

/** Lists the values that HTTP knows and the node tool gives differently. Lists may have any order. */
function differences(http: unknown, tool: unknown, path = ''): readonly string[] {
  if (http === null || tool === undefined) return [];
  // Only HTTP has the size of a quorum queue.
  if (tool === null && path.startsWith('.message_bytes')) return [];
  if (Array.isArray(http) && Array.isArray(tool) && http.length === tool.length)
    return http.flatMap(
      (row) =>
        tool.map((other) => differences(row, other, path)).sort((one, other) => one.length - other.length)[0] ?? [],
    );
  if (isRecord(http) && isRecord(tool))
    return Object.keys(http)
      .filter((key) => !changing.test(key))
      .flatMap((key) => differences(http[key], tool[key], `${path}.${key}`));
  return http === tool ? [] : [`${path}: ${JSON.stringify(http)} over HTTP, ${JSON.stringify(tool)} from the tool`];
}

const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
