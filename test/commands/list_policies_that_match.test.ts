import { expect, it } from 'vitest';
import command from '../../src/commands/list_policies_that_match.ts';
import { NotOverHttp } from '../../src/errors.ts';
import { Tuple } from '../../src/format/erlang/term.ts';
import { runCommand } from './fakes.ts';

const policy = {
  vhost: '/',
  name: 'p',
  pattern: '^m',
  'apply-to': 'all',
  definition: { 'max-length': 5 },
  priority: 2,
};
const answers = { 'GET queues/%2F/matched': { name: 'matched', type: 'classic' }, 'GET policies/%2F': [policy] };
const args = { name: 'matched' };

it('prints definitions as terms, or as JSON in the format of the version', async () => {
  const { result } = await runCommand(command, {
    args,
    answers,
    flags: { formatter: 'erlang' },
    outputFormat: 'erlang',
  });
  expect(result).toMatchObject({
    rows: [['/', 'p', '^m', 'all', [new Tuple('max-length', 5)], 2]],
    streamed: false,
  });
  const two = { ...policy, definition: { 'max-length': 5, overflow: 'drop-head' } };
  const table = await runCommand(command, { args, answers: { ...answers, 'GET policies/%2F': [two] } });
  const glued = '{<<"max-length">>,5}{<<"overflow">>,<<"drop-head">>}';
  expect(table.result).toMatchObject({ rows: [['/', 'p', '^m', 'all', glued, 2]] });
  const json = async (rabbitmq: string) =>
    (await runCommand(command, { args, answers, outputFormat: 'json', rabbitmq })).result;
  const resultWith = (definition: unknown) => ({ value: { result: 'ok', policies: [{ name: 'p', definition }] } });
  expect(await json('4.0.5')).toMatchObject(resultWith([['max-length', 5]]));
  expect(await json('4.3.6')).toMatchObject(resultWith({ 'max-length': 5 }));
});

it('a missing queue is an error, except in JSON; an exchange is not looked up', async () => {
  const missingQueue = { args: { name: 'nobody' }, answers };
  expect((await runCommand(command, missingQueue)).error).toMatchObject({ exitCode: 65 });
  const { result } = await runCommand(command, { ...missingQueue, outputFormat: 'json' });
  expect(result).toMatchObject({ value: { result: 'error', policies: [] } });
  const exchange = await runCommand(command, { ...missingQueue, flags: { 'object-type': 'exchange' } });
  expect(exchange.result).toMatchObject({ rows: [] });
  expect((await runCommand(command, { args: { name: '' }, answers })).error).toMatchObject({ exitCode: 65 });
});

it('falls back to the node tool if HTTP cannot give a definition as a term', async () => {
  const nested = { ...answers, 'GET policies/%2F': [{ ...policy, definition: { 'max-length': { a: 1 } } }] };
  expect((await runCommand(command, { args, answers: nested })).error).toBeInstanceOf(NotOverHttp);
});
