import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { lackingParts, lackingTypeVerdicts } from '../../../src/operations/restore/moved-parts.ts';
import { type BackedUpNode, hashBackupFile, type Manifest } from '../../../src/runs/backup-files/backup-directory.ts';
import { member } from '../../checks/preflight/surveys.ts';

const older = { name: 'rabbit@mq1' } as BackedUpNode;

it('names the parts that an older backup did not copy', async () => {
  const machine = member(older.name, { tools: { rabbitctl: { code: 0, stdout: '' } } }).member;
  const moved = ['/srv/quorum', '/var/lib/rabbitmq/streams'].map((directory) => ({
    directory,
    title: 'part',
    bytes: 0,
    isWritable: true,
  }));
  expect(await lackingParts(machine, older, moved)).toEqual([expect.stringContaining('/srv/quorum')]);
  expect(await lackingParts(machine, older, moved, [])).toHaveLength(2);
  expect(await lackingParts(machine, { ...older, isWhole: true }, moved)).toEqual([]);
});

it('warns if an older backup defines queues of a type that its archives lack', async () => {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-parts-'));
  onTestFinished(() => rmSync(place, { recursive: true }));
  const queues = [{ arguments: { 'x-queue-type': 'quorum' } }, { type: 'stream' }];
  writeFileSync(join(place, 'definitions.json'), JSON.stringify({ queues }));
  const manifest = {
    nodes: [older],
    definitions: await hashBackupFile(place, 'definitions.json'),
  } as unknown as Manifest;
  expect(await lackingTypeVerdicts(place, manifest, new Set(['stream']))).toMatchObject([
    { level: 'warning', problem: expect.stringContaining('defines 1 quorum queue,') },
  ]);
});
