import { expect, it } from 'vitest';
import evaluate from '../../src/commands/eval.ts';
import { UsageError } from '../../src/errors.ts';
import { runCommand } from './fakes.ts';

it('passes an expression to the node tool as an argument', async () => {
  expect((await runCommand(evaluate, { args: { expression: 'node().' } })).passed).toEqual([undefined]);
});

it('passes stdin to the node tool if no expression is given', async () => {
  const { passed } = await runCommand(evaluate, { stdin: Buffer.from('node().') });
  expect(passed).toEqual([{ input: 'node().', forward: [] }]);
});

it('refuses stdin with a formatter on 4.0, where the node tool would hang', async () => {
  const given = { stdin: Buffer.from('node().'), flags: { formatter: 'json' } };
  expect((await runCommand(evaluate, { ...given, rabbitmq: '4.0.5' })).error).toBeInstanceOf(UsageError);
  expect((await runCommand(evaluate, { ...given, rabbitmq: '3.10.8' })).passed).toEqual([{ input: 'node().' }]);
});
