import { expect, it } from 'vitest';
import { parseInput } from '../../../src/cli/parsing/parse.ts';
import RollingUpgrade from '../../../src/commands/rolling-upgrade.ts';
import { UsageError } from '../../../src/errors.ts';

const parse = (word: string) => parseInput(RollingUpgrade, 'rolling-upgrade', [word]);
const parsed = async (word: string, name: string) => (await parse(`--${name}=${word}`)).flags[name];
const hook = (word: string) => parsed(word, 'hook-before');

it.each([
  ['/opt/check node', ['/opt/check', 'node']],
  ["'/opt/my check' --say \"it's on\"", ['/opt/my check', '--say', "it's on"]],
  ['/opt/x --name=\'a b\'c ""', ['/opt/x', '--name=a bc', '']],
  ['["/opt/check","a b","c"]', ['/opt/check', 'a b', 'c']],
  [' [ "/opt/check" ]', ['/opt/check']],
])('splits a program and its arguments: %s', async (word, argv) => {
  expect(await hook(word)).toEqual(argv);
});

it.each([
  ["/opt/check 'node", 'a quote is not closed'],
  ['  ', 'no program specified'],
  ['["/opt/check"', 'not a valid JSON array'],
  ['["/opt/check", 1]', 'expected a non-empty array of strings'],
  ['[]', 'expected a non-empty array of strings'],
])('refuses %s', async (word, expected) => {
  await expect(hook(word)).rejects.toThrow(UsageError);
  await expect(hook(word)).rejects.toThrow(expected);
});

it('names are separated by commas', async () => {
  expect(await parsed('rabbit@mq1, rabbit@mq2,', 'nodes')).toEqual(['rabbit@mq1', 'rabbit@mq2']);
});

it('parses timeouts per state', async () => {
  const times = (word: string) => parsed(word, 'state-timeout');
  expect(await times('install=900, await-boot=30m')).toEqual({ install: 900, 'await-boot': 1800 });
  for (const word of ['install', 'install=', 'install=1x', 'install=-1']) {
    await expect(times(word)).rejects.toThrow(UsageError);
  }
});

it.each([
  [() => parsed('0', 'canary'), '--canary must be at least 1, not 0'],
  [() => parsed('-1', 'soak'), '--soak must be at least 0, not -1'],
  [() => parsed('0', 'parallel-stage'), '--parallel-stage must be at least 1, not 0'],
])('enforces the minimum of a number', async (parse, expected) => {
  await expect(parse).rejects.toThrow(expected);
});

it('refuses an unknown action and lists the valid ones', async () => {
  await expect(parse('rezume')).rejects.toMatchObject({
    message: 'unknown action rezume',
    hint: expect.stringContaining('plan, run, status, resume, abort, history'),
  });
});
