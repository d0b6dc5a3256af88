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

it.each(['file', '--to q --exchange e'])('load-messages %s needs one target', async (words) => {
  expect(await run(['load-messages', ...words.split(' ')])).toMatchObject(refusal('either --to or --exchange'));
});
