import { describe, expect, it } from 'vitest';
import { ApiRefused } from '../../src/api/errors.ts';
import awaitStartup from '../../src/commands/await_startup.ts';
import checkAlarms from '../../src/commands/check_alarms.ts';
import clusterStatus from '../../src/commands/cluster_status.ts';
import forceReset from '../../src/commands/force_reset.ts';
import logTail from '../../src/commands/log_tail.ts';
import logTailStream from '../../src/commands/log_tail_stream.ts';
import onNode from '../../src/commands/on-node.ts';
import ping from '../../src/commands/ping.ts';
import reset from '../../src/commands/reset.ts';
import setClusterName from '../../src/commands/set_cluster_name.ts';
import startApp from '../../src/commands/start_app.ts';
import status from '../../src/commands/status.ts';
import stopApp from '../../src/commands/stop_app.ts';
import version from '../../src/commands/version.ts';
import { NotOverHttp, NotPermitted, Unavailable, UsageError } from '../../src/errors.ts';
import { booted, instanceOf, runCommand } from './fakes.ts';

it.each([
  ['start_app', startApp],
  ['stop_app', stopApp],
  ['reset', reset],
  ['log_tail', logTail],
  ['force_reset', forceReset],
])('%s runs the node tool and sends no HTTP request', async (_, command) => {
  const { seen, passed } = await runCommand(command, { args: { member: 'rabbit@mq2' } });
  expect([seen, passed]).toEqual([[], [undefined]]);
});

describe('check_alarms', () => {
  const route = 'GET health/checks/alarms';
  const alarms = [
    { node: 'rabbit@mq1', resource: 'memory' },
    { node: 'rabbit@mq2', resource: 'disk' },
  ];
  const raised = new ApiRefused('alarms', { status: 503, answer: { status: 'failed', reason: 'alarms', alarms } });

  it('reports that there are no alarms', async () => {
    const given = { answers: { [route]: { status: 'ok' } } };
    expect((await runCommand(checkAlarms, given)).result).toEqual({
      kind: 'value',
      value: 'Node rabbit@mq1 reported no alarms, local or clusterwide',
    });
    expect((await runCommand(checkAlarms, { ...given, flags: { silent: true } })).result).toEqual({ kind: 'nothing' });
    expect((await runCommand(checkAlarms, { ...given, outputFormat: 'json' })).result).toMatchObject({
      value: { result: 'ok' },
    });
  });

  it('exits with 69 on alarms, and separates local alarms from those of other nodes', async () => {
    const { error } = await runCommand(checkAlarms, { answers: { [route]: raised } });
    expect(error?.exitCode).toBe(69);
    expect(error?.message.split('\n')).toHaveLength(2);
    expect(error?.details).toMatchObject({ local: [expect.any(String)], global: [expect.any(String)] });
  });

  it('fails with the server’s reason if the check fails without naming an alarm', async () => {
    const answer = { status: 'failed', reason: 'the alarm handler does not answer' };
    const silent = new ApiRefused(answer.reason, { status: 503, answer });
    for (const outputFormat of ['text', 'json'] as const) {
      const { error } = await runCommand(checkAlarms, { answers: { [route]: silent }, outputFormat });
      expect(error).toMatchObject({ message: answer.reason, exitCode: 69 });
    }
  });

  it('reads the node list on a version without the check', async () => {
    const nodes = [{ name: 'rabbit@mq1', mem_alarm: true, disk_free_alarm: false }];
    const { error } = await runCommand(checkAlarms, { answers: { 'GET nodes': nodes } });
    expect(error?.message).toContain('rabbit@mq1');
  });
});

it('status uses the node tool unless that is forbidden', async () => {
  expect((await runCommand(status, { flags: { unit: 'gb' } })).error).toBeInstanceOf(NotOverHttp);
});

it('log_tail_stream runs the node tool without a time limit', async () => {
  const { seen, passed } = await runCommand(logTailStream);
  expect([seen, passed, logTailStream.endless]).toEqual([[], [undefined], true]);
});

it('cluster_status uses the node tool for the full Erlang term', async () => {
  const { error, seen } = await runCommand(clusterStatus, { outputFormat: 'erlang' });
  expect(error).toBeInstanceOf(NotOverHttp);
  expect(seen).toEqual([]);
});

describe('cluster_status', () => {
  const answers = {
    'GET overview': { node: 'rabbit@mq1', rabbitmq_version: '4.0.5', erlang_version: '27.2', cluster_name: 'lab' },
    'GET nodes': [
      { name: 'rabbit@mq1', running: true, type: 'disc', processors: 2 },
      { name: 'rabbit@mq2', running: true, type: 'disc' },
    ],
    'GET feature-flags': [],
    'GET health/checks/alarms': { status: 'ok' },
  };

  it('falls back to the node tool if a member does not answer', async () => {
    const { error } = await runCommand(clusterStatus, { answers });
    expect(error).toBeInstanceOf(NotOverHttp);
    expect(error?.message).toContain('rabbit@mq2');
  });

  it('with --api-only shows the rest, and says what is unknown', async () => {
    const { result, notes } = await runCommand(clusterStatus, { answers, apiOnly: true });
    expect(result).toMatchObject({
      value: expect.stringContaining('rabbit@mq2: RabbitMQ (unknown) on Erlang (unknown)'),
    });
    expect(result).toMatchObject({
      value: expect.stringContaining('Node: rabbit@mq2, available CPU cores: (unknown)'),
    });
    expect(notes).toEqual([
      expect.stringContaining('The status is incomplete: rabbit@mq2 does not answer over HTTP'),
      'The status is incomplete: HTTP has no statistics for rabbit@mq2 yet.',
      'The status is incomplete: the maintenance status of rabbit@mq2 was not checked.',
    ]);
    const json = await runCommand(clusterStatus, { answers, apiOnly: true, outputFormat: 'json' });
    expect(json.result).toMatchObject({
      value: {
        cpu_cores: { 'rabbit@mq1': 2, 'rabbit@mq2': null },
        versions: { 'rabbit@mq2': { erlang_version: null, rabbitmq_version: null } },
      },
    });
  });

  it('as the classic term needs no statistics', async () => {
    const { result, notes } = await runCommand(clusterStatus, { answers, apiOnly: true, outputFormat: 'erlang' });
    expect([result?.kind, notes]).toEqual(['value', []]);
  });
});

it('ping and await_startup succeed on an HTTP answer, and otherwise use the node tool', async () => {
  const answers = { ...booted, 'GET overview': { node: 'rabbit@mq1' } };
  expect((await runCommand(ping, { answers })).result).toEqual({ kind: 'value', value: 'Ping succeeded' });
  expect((await runCommand(awaitStartup, { answers })).error).toBeUndefined();
  // A restarting node also closes open connections. Both commands must wait for it in that case too.
  const cut = { 'GET overview': new Unavailable('cut', { reached: true }) };
  expect((await runCommand(ping, { answers: cut })).error).toBeInstanceOf(NotOverHttp);
  expect((await runCommand(awaitStartup, { answers: cut })).error).toBeInstanceOf(NotOverHttp);
  const refused = { 'GET overview': new NotPermitted('401') };
  expect((await runCommand(awaitStartup, { answers: refused })).error).toBeInstanceOf(NotPermitted);
});

it('set_cluster_name sends the name', async () => {
  const { seen } = await runCommand(setClusterName, {
    args: { name: 'é lab' },
    answers: { 'PUT cluster-name': undefined },
  });
  expect(seen).toEqual([{ request: 'PUT cluster-name', body: { name: 'é lab' } }]);
});

it('version prints the version of the node; --client prints rabbitctl’s without connecting', async () => {
  const answers = { 'GET overview': { rabbitmq_version: '4.0.5' } };
  expect((await runCommand(version, { answers })).result).toEqual({ kind: 'value', value: '4.0.5' });
  expect((await runCommand(version, { answers, outputFormat: 'json' })).result).toMatchObject({
    value: { node: 'rabbit@mq1', result: 'ok', value: { version: '4.0.5' } },
  });
  const client = await runCommand(version, { flags: { client: true } });
  expect(client.result).toMatchObject({
    kind: 'value',
    value: [expect.stringMatching(/^\d+\.\d+\.\d+$/), 'commit: unknown', expect.stringMatching(/^build: Node\.js /)],
  });
  const asJson = await runCommand(version, { flags: { client: true }, outputFormat: 'json' });
  expect(asJson.result).toMatchObject({ kind: 'value', value: { commit: 'unknown' } });
});

describe('on-node', () => {
  const check = (...words: readonly string[]) => instanceOf(onNode, { args: { command: words }, flags: {} }).validate();

  it('runs RabbitMQ’s own tools only', () => {
    expect(() => check()).toThrow(UsageError);
    expect(() => check('rm', '-rf')).toThrow("rm is not one of RabbitMQ's tools");
    expect(() => check('rabbitmq-diagnostics', 'observer')).not.toThrow();
  });
});
