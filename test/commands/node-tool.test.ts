import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { CommandClass } from '../../src/cli/declaration/command.ts';
import observer from '../../src/commands/observer.ts';
import postUpgrade from '../../src/commands/post_upgrade.ts';
import remoteShell from '../../src/commands/remote_shell.ts';
import { NotOverHttp } from '../../src/errors.ts';
import { requests, runCommand } from './fakes.ts';

const folder = join(import.meta.dirname, '../../src/commands');
const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.ts'));

// These inherit `run` from NodeToolCommand.
it.each(files.filter((file) => !readFileSync(join(folder, file), 'utf8').includes('async run(')))(
  '%s: passes the arguments to the node tool and sends no HTTP request',
  async (file) => {
    const { default: command } = (await import(join(folder, file))) as { default: CommandClass };
    expect(command.tool).toBeDefined();
    const { passed, seen } = await runCommand(command);
    expect({ passed, seen }).toEqual({ passed: [undefined], seen: [] });
  },
);

it.each([
  ['observer', observer],
  ['remote_shell', remoteShell],
])('%s gets the terminal, if any, and no time limit', async (_, command) => {
  expect((await runCommand(command)).passed).toEqual([{ terminal: false }]);
  expect(command.endless).toBe(true);
});

it('uses the node tool if HTTP has only part of the answer', async () => {
  expect((await runCommand(postUpgrade)).error).toBeInstanceOf(NotOverHttp);
});

it('post_upgrade uses HTTP with --api-only and reports the missing details', async () => {
  const { seen, notes } = await runCommand(postUpgrade, {
    apiOnly: true,
    answers: { 'POST rebalance/queues': undefined },
  });
  expect(requests(seen)).toEqual(['POST rebalance/queues']);
  expect(notes.join()).toContain('HTTP does not report the resulting leader count');
});
