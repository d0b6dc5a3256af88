import { mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { defaultTimeouts } from '../../src/cluster/stored-runs/state-name.ts';
import { broker } from '../cli/broker.ts';
import { run } from '../cli/world.ts';
import { specs } from './specs.ts';

async function type(line: string) {
  const { url } = await broker({
    'GET overview': { node: 'rabbit@mq1', rabbitmq_version: '4.0.5', erlang_version: '27.1' },
    'GET nodes': [{ name: 'rabbit@mq1', running: true }],
  });
  const env = { XDG_STATE_HOME: mkdtempSync(join(tmpdir(), 'state-')) };
  return run(['--url', url, '--api-only', ...line.split(' ')], { env });
}

it('lists only the states of the operation for an unknown state', async () => {
  const { code, stderr } = await type('move-messages a --to b --state-timeout everything=5');
  expect(code).toBe(64);
  expect(stderr).toContain('Valid states: move, clean-up, release.');
});

it('accepts the state of another operation, with a note', async () => {
  const { code, stderr } = await type('move-messages resume --state-timeout install=5,move=9');
  expect(code).not.toBe(64);
  expect(stderr.match(/.*has no state.*/g)).toEqual(['--state-timeout: move-messages has no state install']);
});

it.each([
  ['add-node resume --sync-cookie --ram', '--ram, --sync-cookie'],
  ['backup resume --with-secrets', '--with-secrets'],
  ['declare-sharded-queue abort --shards 3', '--shards'],
  ['rolling-upgrade resume --soak 60 --hold --state-timeout install=9 --allow-missing-queues', '--soak, --hold'],
  ['rolling-upgrade resume --take-over', undefined],
  ['create-cluster abort', undefined],
  ['move-messages resume --amqp-url amqp://127.0.0.1:1', undefined],
])('%s refuses %s', async (line, ignored) => {
  const { code, stderr } = await type(line);
  expect(code === 64, stderr).toBe(ignored !== undefined);
  expect(/does not take (.*)/.exec(stderr)?.[1]).toBe(ignored);
});

it('every state belongs to an operation', () => {
  const declared = Object.values(specs).flatMap(({ states }) => states);
  expect(new Set(declared)).toEqual(new Set(Object.keys(defaultTimeouts)));
});

it.each(['engine', 'lock', 'progress', 'runner', 'reach', 'options'])('src/runs/%s names no operation', (folder) => {
  // `backup` is also a state, and a hint may advise a command.
  const kinds = Object.keys(specs).filter((kind) => kind !== 'backup');
  const naming = new RegExp(`(?<!commandToType\\()'(${kinds.join('|')})'|isUpgrade|mayBeStopped|changesMembers`);
  const files = readdirSync(`src/runs/${folder}`);
  expect(files.filter((file) => naming.test(readFileSync(`src/runs/${folder}/${file}`, 'utf8')))).toEqual([]);
});
