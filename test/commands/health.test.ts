import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ApiUnavailable } from '../../src/api/errors.ts';
import command, { parseQueueNames } from '../../src/commands/health.ts';
import { ConfigError, NotFound, NotPermitted, UsageError } from '../../src/errors.ts';
import { unknownLine } from '../../src/health/report-text.ts';
import { failed, nodeOf, row } from '../checks/clusters.ts';
import { run } from '../cli/world.ts';
import { seeded, textOf } from '../helpers/properties.ts';
import { type Answers, type Given, runCommand } from './fakes.ts';

const name = 'rabbit@mq1';

/** Returns the command's output and exit code for a one-node cluster. */
async function health(answers: Answers, { flags, ...given }: Given = {}): Promise<{ code: number; stdout: string }> {
  const { api } = nodeOf(name, [name], { answers });
  const { result, error } = await runCommand(command, {
    ...{ api, apiOnly: true, flags: { skip: undefined, nagios: false, ...flags } },
    ...given,
  });
  if (error !== undefined) throw error;
  if (result?.kind !== 'passed') throw new Error('it prints by itself');
  let stdout = '';
  const code = await result.start((_, chunk) => {
    stdout += Buffer.from(chunk).toString();
  });
  return { code, stdout };
}

const alarm = { 'GET health/checks/alarms': failed({ alarms: [{ node: name, resource: 'memory' }] }) };
const long = {
  'GET queues': [
    { name: 'a\x1b[31m|b', vhost: '/', type: 'classic', state: 'running', messages: 2000, messages_unacknowledged: 0 },
  ],
};

test('exits with 0 and counts the passed checks', async () => {
  const { code, stdout } = await health({});
  expect(code).toBe(0);
  expect(stdout.split('\n')[0]).toBe('lab: ok, 1 of 1 node run, 3 not checked');
  expect(stdout).toContain('36 checks passed: reach, members,');
  expect(stdout).toContain('\n  · clock: this check needs SSH, which --api-only forbids\n');
});

test('exits with 1 on a warning, and escapes control characters in names', async () => {
  const { code, stdout } = await health(long, { flags: { skip: 'clock,inventory' } });
  expect(code).toBe(1);
  expect(stdout).toContain('lab: warning, 1 of 1 node run, 1 warning\n\n  ! queue-length: queues have more than');
  expect(stdout).toContain('a\\e[31m|b (2,000)\n      If the consumers of a\\e[31m|b work');
});

test('exits with 2 on a critical finding, and lists the worst first', async () => {
  const { code, stdout } = await health({ ...long, ...alarm });
  expect(code).toBe(2);
  expect(stdout).toMatch(
    /^lab: critical, .*1 critical, 1 warning, 3 not checked\n\n {2}✗ alarms rabbit@mq1: .*\n( {6}.*\n)+\n {2}! queue-length/,
  );
});

test('takes thresholds from options, then the config file, then the defaults', async () => {
  const config = { 'queue-length': { value: [5000], origin: 'clusters.lab in FILE:3' } };
  expect((await health(long, { health: config })).code).toBe(0);
  expect((await health(long, { health: config, flags: { 'queue-length': [100, 1500] } })).code).toBe(2);
  expect((await health(long, { flags: { 'queue-length': [] } })).code).toBe(0);
});

test('--skip omits a check and refuses an unknown one', async () => {
  const { code, stdout } = await health(long, { flags: { skip: 'queue-length, clock' } });
  expect({ code, passed: stdout.includes('queue-length') }).toEqual({ code: 0, passed: false });
  await expect(health({}, { flags: { skip: 'clocks' } })).rejects.toMatchObject({
    message: '--skip: there is no check clocks',
    hint: expect.stringContaining('Did you mean clock?'),
  });
  await expect(health({}, { flags: { skip: 'clocks' } })).rejects.toBeInstanceOf(UsageError);
  const config = { skip: { value: ['clocks'], origin: 'clusters.lab in FILE:3' } };
  await expect(health({}, { health: config })).rejects.toBeInstanceOf(ConfigError);
});

test('forced colour reaches the piped report, but neither JSON nor the line for Nagios', async () => {
  const colour = { stdout: true, stderr: false };
  expect((await health(alarm, { colour })).stdout).toContain('\x1b[31m');
  expect((await health(alarm, { colour, outputFormat: 'json' })).stdout).not.toContain('\x1b');
  expect((await health(alarm, { colour, flags: { nagios: true } })).stdout).not.toContain('\x1b');
});

test('JSON', async () => {
  const { code, stdout } = await health({ ...long, ...alarm }, { outputFormat: 'json' });
  expect(code).toBe(2);
  expect(JSON.parse(stdout)).toMatchObject({
    ...{ version: 1, cluster: 'lab', level: 'critical' },
    nodes: [
      { name, running: true, answers: true, version: '4.0.5', memory: { used: 119_205_888, limit: 10_110_423_859 } },
    ],
    totals: { connections: 1 },
    findings: [
      { check: 'alarms', level: 'critical', node: name, message: expect.any(String), advice: expect.any(String) },
      { check: 'queue-length', level: 'warning', node: null, value: 2000, names: ['a\x1b[31m|b'] },
    ],
    not_checked: [
      { check: 'memory-limit', node: null },
      { check: 'inventory', node: null },
      { check: 'clock', node: null },
    ],
  });
});

test('prints a line with measurements for Nagios', async () => {
  const flags = { nagios: true, skip: 'clock,inventory' };
  const healthy = await health({}, { flags });
  expect(healthy.code).toBe(0);
  expect(healthy.stdout).toMatch(
    /^RABBITMQ OK - lab: 1 of 1 nodes run; 29 checks passed \| 'nodes'=1 .*'connections'=1 /,
  );
  expect(healthy.stdout).toContain("'rabbit@mq1 memory'=1.2%;80;95;0;100");
  const { code, stdout } = await health({ ...long, ...alarm }, { flags });
  expect(code).toBe(2);
  expect(stdout).toMatch(
    /^RABBITMQ CRITICAL - lab: 1 of 1 nodes run; rabbit@mq1 has a memory alarm: [^|]*; 1 more \| /,
  );
  expect(stdout.trimEnd().split('\n')).toHaveLength(1);
  const warning = await health(long, { flags });
  expect(warning.stdout).toContain('a\\e[31m/b (2,000)');
});

test('a failure to check gives 3 with --nagios, and else an error', async () => {
  const refused = { 'GET overview': new NotPermitted('mon | is refused') };
  await expect(health(refused, { flags: { nagios: true } })).rejects.toBeInstanceOf(NotPermitted);
  expect(unknownLine('mon | is\nrefused', 'lab')).toBe('RABBITMQ UNKNOWN - lab: mon / is refused');
  const unreachable = await run(['--url', 'http://127.0.0.1:1', '--username', 'ops', 'health', '--nagios']);
  expect(unreachable).toMatchObject({ code: 3, stdout: expect.stringContaining('the password of ops is missing') });
  expect(await run(['--config', '/nowhere.toml', 'health', '--nagios'])).toEqual({
    ...{ code: 3, stderr: '' },
    stdout: 'RABBITMQ UNKNOWN - the config file /nowhere.toml cannot be read: there is no such file\n',
  });
});

test.each([
  ...['--memory x', '--memory 95,80', '--disk 5,9x', '--min-consumers x', '--timeout x', '--every 0', '--queues ,'],
  ...['--formatter x', '--output x', '--quiet=maybe', '--memory', 'surplus'],
])('%s gives 3 and a status line with --nagios, and else 64', async (line) => {
  const words = line.split(' ');
  const unknown = { code: 3, stdout: expect.stringMatching(/^RABBITMQ UNKNOWN - .+\n$/), stderr: '' };
  expect(await run(['health', '--nagios', ...words])).toEqual(unknown);
  expect(await run(['health', ...words, '--nagios'])).toEqual(unknown);
  expect(await run(['health', ...words])).toMatchObject({ code: 64, stdout: '' });
});

test.each(['--nagios --memroy 80', '--nagios=false --memory x', '--nagios --no-nagios --memory x', '-- --nagios'])(
  '%s gives 64',
  async (line) => expect(await run(['health', ...line.split(' ')])).toMatchObject({ code: 64, stdout: '' }),
);

test('a node that does not answer is critical, not an error', async () => {
  const silent = new ApiUnavailable('refused', 'nothing listens on mq1:15672', { reached: false });
  const { code, stdout } = await health({ 'GET nodes': silent });
  expect(code).toBe(2);
  expect(stdout).toContain('✗ reach rabbit@mq1: does not answer: nothing listens on mq1:15672');
});

test('prints the same finding on several nodes as one line', async () => {
  const view = [
    row(name),
    row('rabbit@mq2', { mem_used: 99, mem_limit: 100 }),
    row('rabbit@mq3', { mem_used: 99, mem_limit: 100 }),
  ];
  const { stdout } = await health({ 'GET nodes': view });
  expect(stdout).toContain('✗ memory rabbit@mq2, rabbit@mq3: uses 99 % of its memory limit');
});

test.each([
  ['--memory', 'much', '--memory takes a percentage such as 80%, two of them with a comma, or off, not "much"'],
  ['--memory', '90,80', 'the warning value of memory (90) must not be above the critical value (80)'],
  ['--disk', '10,20', 'the warning value of disk (10) must not be below the critical value (20)'],
  ['--clock', '1,2,3', 'clock takes at most two values'],
])('%s %s is refused before connecting', async (option, word, says) => {
  const { code, stderr } = await run(['health', option, word]);
  expect({ code, stderr }).toMatchObject({ code: 64, stderr: expect.stringContaining(says) });
});

test.each([
  ['--for 1m', '--for requires --every'],
  ['--record x', '--record requires --every'],
  ['--on-change x', '--on-change requires --every'],
  ['--min-consumers 1', 'requires --queues'],
  ['--queues a,,b', '1 to 255 bytes'],
  ['--every 10ms', 'between 1s and 1d'],
  ['--every 30d', 'between 1s and 1d'],
  ['--every 1s --retry 1m', 'cannot be combined with --retry'],
])('refuses %s', async (line, says) => {
  expect(await run(['health', ...line.split(' ')])).toMatchObject({ code: 64, stderr: expect.stringContaining(says) });
});

test('--queues can name any queues', async () => {
  const name = textOf([...'a,\\ \nö🐇'], 5, 1);
  const property = fc.property(fc.uniqueArray(name, { minLength: 1, maxLength: 5 }), (names) => {
    expect(parseQueueNames(names.map((queue) => queue.replace(/[\\,]/g, '\\$&')).join())).toEqual(names);
  });
  await fc.assert(property, seeded(500));
});

test.each([
  [[{ name: 'a', consumers: 2 }], 0, '38 checks passed'],
  [[{ name: 'a', consumers: 1 }], 2, 'consumers: a has 1 of 2'],
  [[{ name: 'b', consumers: 2 }], 2, 'queues: a does not exist'],
  [[{ name: 'a' }], 1, 'reports no count for a'],
  [new NotFound('Not Found'), 2, 'does not exist'],
  [new NotPermitted('refused'), 1, 'cannot list the queues in /: refused'],
])('a named queue passes only if the server confirms it: %j', async (answer, code, says) => {
  const ran = await health({ 'GET queues/%2F': answer }, { flags: { queues: ['a'], 'min-consumers': 2 } });
  expect(ran).toEqual({ code, stdout: expect.stringContaining(says) });
});
