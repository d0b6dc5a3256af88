import { expect, it } from 'vitest';
import { splitCommandLine } from '../../src/cli/parsing/bridge.ts';
import { parseInput } from '../../src/cli/parsing/parse.ts';
import { Interrupted, Unavailable } from '../../src/errors.ts';
import { type PassThroughResult, type Result, value } from '../../src/format/result.ts';
import { answerOf } from '../../src/output/catalogue.ts';
import { formatOutput } from '../../src/output/print-output.ts';
import type { OutputFormat } from '../../src/output/writers.ts';
import { broker } from '../cli/broker.ts';
import { nodeTool } from '../cli/own-tool.ts';
import { run, table } from '../cli/world.ts';
import { pausedRun, wholeRun } from '../runs/progress/recorded-run.ts';
import { definitionOf } from '../surface/snapshot.ts';
import { parseValid } from './schemas.ts';

async function printed(command: string, format: OutputFormat, result: Result) {
  const output = { stdout: '', stderr: '' };
  const request = {
    format,
    answer: answerOf(definitionOf(command), { args: {}, flags: {} }),
    columns: [],
    tableHeaders: true,
  };
  const ended = await formatOutput(result, request)
    .start((stream, chunk) => {
      output[stream] += Buffer.from(chunk).toString();
    })
    .catch((error: unknown) => error);
  return { ...output, ended };
}

/** Prints JSON lines without waiting for the sink, as an operation does. */
const printing = (lines: readonly object[], end: number | Error): Result => ({
  kind: 'passed',
  start: async (sink) => {
    for (const line of lines) void sink('stdout', Buffer.from(`${JSON.stringify(line)}\n`));
    if (end instanceof Error) throw end;
    return end;
  },
});

it.each([
  ['done', wholeRun(), 0],
  ['paused', pausedRun(), 75],
])('a run that is %s gives one report, or its events', async (outcome, events, code) => {
  const report = await printed('rolling-upgrade', 'json', printing(events, code));
  expect(report).toMatchObject({ stderr: '', ended: code });
  expect(parseValid(report.stdout, 'rolling-upgrade')).toMatchObject({ outcome, kind: 'upgrade' });
  const { stdout, stderr } = await printed('rolling-upgrade', 'ndjson', printing(events, code));
  const lines = stdout
    .trim()
    .split('\n')
    .map((line) => parseValid(line, 'rolling-upgrade', 'line').event);
  expect([lines, stderr]).toEqual([events.map(({ event }) => event), '']);
});

it.each([
  [
    'status',
    { active_plugins: 'ab', log_files: '/a/b' },
    '[{active_plugins,[a,b]},{log_files,["/a","/b"]}]',
    { active_plugins: ['a', 'b'], log_files: ['/a', '/b'] },
  ],
  ['cluster_status', { running_nodes: 'r@ar@b' }, '[{running_nodes,[r@a,r@b]}]', { running_nodes: ['r@a', 'r@b'] }],
  ['log_location', { paths: '/a/b' }, '["/a","/b"]', ['/a', '/b']],
  [
    'alarms',
    { local: 'Memory alarm on node r@aFree disk space alarm on node r@a' },
    '',
    ['memory', 'disk'].map((resource) => ({ node: 'r@a', resource })),
  ],
])('%s restores the lists that the JSON of 4.1.3 joins', async (command, json, terms, expected) => {
  const says = (text: string): PassThroughResult => ({
    kind: 'passed',
    start: async (sink) => {
      await sink('stdout', Buffer.from(text));
      return 0;
    },
  });
  const tool = { ...says(JSON.stringify(json)), asTable: () => says(''), asTerms: () => says(terms) };
  const { stdout, stderr } = await printed(command, 'json', tool);
  expect([JSON.parse(stdout), stderr]).toMatchObject([expected, '']);
});

it('a run that throws still reports its progress', async () => {
  const error = new Unavailable('gone');
  const { stdout, ended } = await printed('rolling-upgrade', 'json', printing(wholeRun().slice(0, -1), error));
  expect(ended).toBe(error);
  expect(parseValid(stdout, 'rolling-upgrade')).toMatchObject({ outcome: 'failed', nodes: { 'rabbit@mq1': 'done' } });
});

it('a run with parts has its own outcome, and a report for each part', async () => {
  const part = wholeRun();
  const started = { version: 1, run: 'whole', event: 'started', kind: 'upgrade-via', nodes: [] };
  const { stdout } = await printed('rolling-upgrade', 'json', printing([started, ...part], new Unavailable('gone')));
  const report = parseValid(stdout, 'rolling-upgrade');
  expect(report).toMatchObject({ run: 'whole', outcome: 'failed', parts: [{ run: part[0]?.run, outcome: 'done' }] });
  expect(report.steps).toEqual(report.parts[0].steps);
});

it('Ctrl-C closes the list of a stream, but a failure does not', async () => {
  const ending = async (error: Error) => (await printed('watch', 'json', printing([{ version: 1 }], error))).stdout;
  expect(parseValid(await ending(new Interrupted('interrupted')), 'watch')).toHaveLength(1);
  expect(await ending(new Unavailable('gone'))).toMatch(/\}$/);
});

it('a node that fails does not hide the others', async () => {
  const results = new Map<string, () => Result | Promise<Result>>([
    ['rabbit@a', () => Promise.reject(new Unavailable('gone'))],
    ['rabbit@b', () => value({ paths: ['one', 'two'] })],
  ]);
  const whole = await printed('log_location', 'json', { kind: 'perNode', results });
  expect(whole).toMatchObject({ ended: 69, stderr: 'Failed on 1 of 2 nodes: rabbit@a\n' });
  expect(parseValid(whole.stdout, 'log_location', 'nodes')).toMatchObject([
    { error: { code: 69 } },
    { data: ['one', 'two'] },
  ]);
  const { stdout } = await printed('log_location', 'ndjson', { kind: 'perNode', results });
  expect(
    stdout
      .trim()
      .split('\n')
      .map((line) => parseValid(line, 'log_location', 'node-line').data),
  ).toEqual([null, 'one', 'two']);
});

it('reports keys and values that the schema has no place for', async () => {
  const { stdout, stderr } = await printed('list_queues', 'json', value([{ messages: 'many', novelty: 1 }]));
  expect(parseValid(stdout, 'list_queues')).toEqual([{ messages: null }]);
  expect(stderr).toMatch(/omits \.messages: .*\n.*omits \.novelty: /);
});

it('truncated output of a node tool is an error, not an empty list', async () => {
  const { config } = nodeTool('http://127.0.0.1:1', { stdout: '[tlsv1,\n tls' });
  const { code, stdout, stderr } = await run(['--config', config, 'tls_versions', '-o', 'json']);
  expect([code, stdout, parseValid(stderr, 'tls_versions', 'error').code]).toEqual([70, '', 70]);
});

it('keeps the reason of a node tool that is not text', async () => {
  const says = { code: 69, stderr: '{"result":"error","message":{"down":["a"]}}' };
  const { config } = nodeTool('http://127.0.0.1:1', says);
  const { stderr } = await run(['--config', config, 'tls_versions', '-o', 'json']);
  expect(parseValid(stderr, 'tls_versions', 'error').message).toBe('{"down":["a"]}');
});

it.each(['#{value => 1,message => 2}', '[{value,1},{message,2}]'])('eval keeps all of %s', async (term) => {
  const { config } = nodeTool('http://127.0.0.1:1', { stdout: term });
  const { stdout } = await run(['--config', config, '-n', 'rabbit@mq1', 'eval', `${term}.`, '-o', 'json']);
  expect(parseValid(stdout, 'eval')).toEqual({ value: { value: 1, message: 2 } });
});

it('--filter and --sort take a key as --output spells it', async () => {
  const policy = { vhost: '/', pattern: '.', definition: {}, priority: 0 };
  const policies = ['queues', 'all', 'exchanges'].map((name) => ({ ...policy, name, 'apply-to': name }));
  const { url } = await broker({ 'GET policies/%2F': policies });
  const line = `--url ${url} --api-only list_policies --filter apply_to!=all --sort apply_to -o json`;
  const { stdout } = await run(line.split(' '));
  expect(parseValid(stdout, 'list_policies')).toMatchObject([{ apply_to: 'exchanges' }, { apply_to: 'queues' }]);
});

it('a plugin command keeps its own --output', async () => {
  const { config, calls } = nodeTool('http://127.0.0.1:1');
  await run(['--config', config, '-n', 'rabbit@mq1', 'dump_widgets', '--output', 'file', '-o']);
  expect(calls()[0]?.words.slice(-4)).toEqual(['dump_widgets', '--output', 'file', '-o']);
});

it.each(['enable_feature_flag -o x', '-o enable_feature_flag x', '-qo -n a enable_feature_flag x'])(
  '-o means --opt-in in %s',
  async (line) => {
    const { name = '', argv } = splitCommandLine(['--output', 'json', ...line.split(' ')], table);
    expect((await parseInput(await table.load(name), name, argv)).flags).toMatchObject({
      'opt-in': true,
      output: 'json',
    });
  },
);

it.each([
  ['list_queues -o xml', 'takes one of json, ndjson'],
  ['-o json list_queues --nosuch', '{"result":"error","code":64'],
  ['list_queues -qo json --nosuch', '{"result":"error","code":64'],
  ['list_queues -o json --json', 'combined with --json'],
  ['list_queues -o wide --formatter csv', 'combined with --formatter'],
  ['health -o json --nagios', 'combined with --nagios'],
  ['watch -o markdown', 'prints a stream'],
  ['diff-definitions a.json b.json --formatter csv', 'cannot use --formatter csv'],
  ['rolling-restart plan --formatter table', 'cannot use --formatter table'],
  ['doctor --json -o json', 'combined with --json'],
  ['doctor --json --nosuch', '{"result":"error","code":64'],
  ['observer -o json', 'has no --output'],
])('refuses %s', async (line, message) => {
  const { code, stdout, stderr } = await run(line.split(' '));
  expect(stdout + stderr).toContain(message);
  expect(code).toBe(line.includes('nagios') ? 3 : 64);
});

it.each([
  ['settings', '--json', 'json'],
  ['settings', '--formatter=json', 'json'],
  ['settings', '--formatter=json_stream', 'ndjson'],
  ['completion bash', '--json', 'json'],
])('%s %s prints what --output %s prints', async (line, option, format) => {
  const ran = await run([...line.split(' '), option]);
  expect(ran).toEqual({ ...(await run([...line.split(' '), '-o', format])), code: 0 });
});

it('a table of a command without a node tool takes any formatter', async () => {
  expect((await run(['settings', '--formatter', 'csv'])).stdout).toMatch(/^"node","setting"/);
});
