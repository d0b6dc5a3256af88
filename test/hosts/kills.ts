// The kill tests of operations that need real hosts. test/operations/every-run-can-be-ended.test.ts lists them.
import { expect } from 'vitest';
import { expectDone, runAndAct } from '../upgrade-hosts/run-with-fault.ts';
import type { UpgradeOperator } from '../upgrade-hosts/upgrade-operator.ts';

/** Kills a cold backup while it starts its first node, and resumes it. */
export async function killColdBackup(operator: UpgradeOperator, directory: string, options: readonly string[]) {
  const argv = ['backup', directory, '--cold', ...options, '--allow-unavailable-queues', '--yes'];
  await runAndAct(operator, argv, { event: 'state', state: 'start' }, async (child) => child.kill('SIGKILL'));
  expectDone(await operator.run('backup', 'resume'));
}

/** Kills a restore while it writes files, and resumes it. */
export async function killRestore(operator: UpgradeOperator, node: string, directory: string) {
  const argv = ['-n', node, 'restore', directory, '--definitions', '--configuration', '--yes'];
  await runAndAct(operator, argv, { event: 'state', state: 'put-files' }, async (child) => child.kill('SIGKILL'));
  expectDone(await operator.run('-n', node, 'restore', 'resume'));
  const differences = await operator.run('-n', node, 'diff-definitions', directory);
  expect(differences, differences.stdout).toMatchObject({ code: 0 });
}

interface ShardingScene {
  /** Expects the command line to succeed, and returns its output. */
  run(line: string): Promise<string>;
  /** Kills the command after a matching request has taken effect. */
  killAt(request: RegExp, line: string): Promise<void>;
  /** The numbers of exchanges, queues and bindings. */
  counts(name: string): Promise<readonly number[]>;
}

/** Declares the sharded queue `killed`, with a kill in every state. */
export async function killShardedDeclaration({ run, killAt, counts }: ShardingScene) {
  await killAt(/^PUT \/api\/queues/, 'declare-sharded-queue killed --shards 3 --yes');
  expect(await run('declare-sharded-queue status')).toContain('killed.shard-2 does not exist');
  for (const at of [/^PUT \/api\/exchanges/, /^POST \/api\/bindings/, /"state":"release"/])
    await killAt(at, 'declare-sharded-queue resume');
  await run('declare-sharded-queue resume');
  expect(await counts('killed')).toEqual([1, 3, 3]);
}

/** Deletes the sharded queue `killed`, with a kill in every state. */
export async function killShardedDeletion({ run, killAt, counts }: ShardingScene) {
  await killAt(/^DELETE \/api\/exchanges/, 'delete-sharded-queue killed --yes');
  for (const at of [/"state":"await-empty-shards"/, /^DELETE \/api\/queues/, /"state":"release"/])
    await killAt(at, 'delete-sharded-queue resume');
  await run('delete-sharded-queue resume');
  expect(await counts('killed')).toEqual([0, 0, 0]);
}
