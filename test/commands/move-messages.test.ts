import { expect, it } from 'vitest';
import { run } from '../cli/world.ts';

it.each([
  ['--to orders', 'missing name of the source queue'],
  ['dead', 'Give --to QUEUE or --to-origin'],
  ['dead orders', 'too many arguments: orders'],
  ['dead --to dead', 'both the source and the target'],
  ['dead --to orders --to-origin', 'cannot be used together'],
  ['dead --to orders --limit 0', '--limit takes a positive integer'],
  ['resume --limit 5', 'resume keeps the target and the limit'],
  ['resume --state-timeout mov=5', 'Did you mean move?'],
])('move-messages %s is refused before connecting', async (line, message) => {
  const ran = await run(['move-messages', ...line.split(' ')]);
  expect(ran).toMatchObject({ code: 64, stderr: expect.stringContaining(message) });
});
