import { expect, it } from 'vitest';
import { run } from '../cli/world.ts';

// test/amqp/ has the tests with a fake broker.

const refusal = (problem: string) => ({ code: 64, stderr: expect.stringContaining(problem) });

it.each([
  ['--remove', '--remove needs --file'],
  ['--remove --file -', '--remove needs --file'],
  ['-o yaml', 'always NDJSON'],
])('dump-messages refuses %s', async (options, problem) => {
  expect(await run(['dump-messages', 'q', ...options.split(' ')])).toMatchObject(refusal(problem));
});

it.each([
  ['--limit 1', 'queue is missing'],
  ['q --follow', 'no effect without --exchange'],
  ['q --routing-key a', 'no effect without --exchange'],
  ['--exchange e', '--exchange needs --follow'],
  ['q --exchange e --follow', 'not both'],
  ['--exchange amq.default --follow', 'the default exchange cannot be watched'],
  ['--exchange= --follow', 'the default exchange cannot be watched'],
  ['--exchange e --follow --remove --file f', 'no effect together with --exchange'],
  ['--exchange e --follow --offset 3', 'no effect together with --exchange'],
  ['--exchange e --follow --file f -o json', 'Omit the output format'],
  ['--exchange e --follow --filter colour=red', 'no field "colour"'],
  [`--exchange e --follow --routing-key ${'ä'.repeat(128)}`, '255 bytes'],
])('dump-messages refuses to watch with %s', async (words, problem) => {
  expect(await run(['dump-messages', ...words.split(' ')])).toMatchObject(refusal(problem));
});

it.each(['file', '--to q --exchange e'])('load-messages %s needs one target', async (words) => {
  expect(await run(['load-messages', ...words.split(' ')])).toMatchObject(refusal('either --to or --exchange'));
});
