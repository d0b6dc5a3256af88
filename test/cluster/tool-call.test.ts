import { expect, test } from 'vitest';
import { withTool } from './with-tool.ts';

test.each([
  ['rabbit@mq1', undefined, {}, 'sudo rabbitmqctl --node rabbit@mq1 status'],
  ['rabbit@mq1', false, { quiet: true }, 'plain rabbitmqctl --quiet --node rabbit@mq1 status'],
  ['rabbit@mq1.lan', true, {}, 'sudo rabbitmqctl --node rabbit@mq1.lan --longnames status'],
  ['rabbit@mq1.lan', true, { longnamesFirst: true }, 'sudo rabbitmqctl --longnames --node rabbit@mq1.lan status'],
])('the argv for %s with sudo %s and %j', async (name, sudo, options, expected) => {
  const calls: string[] = [];
  const run = async (argv: readonly string[]) => {
    calls.push(argv.join(' ').slice(-expected.length));
    return { stdout: '', stderr: '', code: 0, seconds: 0 };
  };
  await withTool({ name, sudo, host: { name: 'mq1', run } }).tool('rabbitmqctl', ['status'], options);
  expect(calls).toEqual([expected]);
});
