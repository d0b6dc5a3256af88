import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  assertEmptyDirectory,
  findDamagedFiles,
  hashBackupFile,
  type Manifest,
  makeBackupDirectory,
  manifestVersion,
  readManifest,
  removeFailedBackup,
  writeManifest,
} from '../../../src/runs/backup-files/backup-directory.ts';

let place = '';
beforeAll(() => {
  place = mkdtempSync(join(tmpdir(), 'rabbitctl-manifest-'));
});
afterAll(() => rmSync(place, { recursive: true, force: true }));

it('is readable only by its owner, can be read back, and reveals a changed file', async () => {
  const directory = join(place, 'backup');
  await makeBackupDirectory(directory);
  writeFileSync(join(directory, 'definitions.json'), '{}');
  const definitions = await hashBackupFile(directory, 'definitions.json');
  const manifest: Manifest = {
    ...{
      format: 'rabbitctl-backup',
      version: 1,
      cluster: 'lab',
      created: '2026-11-30T04:00:00.000Z',
      withSecrets: false,
    },
    ...{ definitions, nodes: [] },
  };
  await writeManifest(directory, manifest);
  expect(statSync(directory).mode & 0o777).toBe(0o700);
  expect(statSync(join(directory, 'manifest.json')).mode & 0o777).toBe(0o600);
  expect(await readManifest(directory)).toEqual(manifest);
  expect(await findDamagedFiles(directory, [definitions])).toEqual([]);
  writeFileSync(join(directory, 'definitions.json'), '{ }');
  expect(await findDamagedFiles(directory, [definitions, { ...definitions, path: 'gone' }])).toEqual([
    'definitions.json has changed since it was backed up',
    expect.stringContaining('gone cannot be read'),
  ]);
  await expect(assertEmptyDirectory(directory)).rejects.toThrow('is not empty');
});

it('names the line and column of a syntax error', async () => {
  writeFileSync(join(place, 'manifest.json'), '{"nodes": [{},\n  ]}');
  const hint = expect.stringContaining('manifest.json:2:3: a comma before ]');
  await expect(readManifest(place)).rejects.toMatchObject({ exitCode: 65, hint });
});

it.each([
  ['{"format":"rabbitctl-backup","version":3,"nodes":[]}', 'supports only versions 1 and 2'],
  ['{"format":"other","nodes":[]}', 'not a backup manifest'],
  ['{', 'not valid JSON'],
])('%s is refused', async (text, reason) => {
  writeFileSync(join(place, 'manifest.json'), text);
  await expect(readManifest(place)).rejects.toMatchObject({ exitCode: 65, message: expect.stringContaining(reason) });
});

it('rejects a directory without a manifest', async () => {
  mkdirSync(join(place, 'empty'));
  await expect(readManifest(join(place, 'empty'))).rejects.toMatchObject({ exitCode: 65 });
  await expect(readManifest(join(place, 'nowhere'))).rejects.toMatchObject({ exitCode: 66 });
});

it('a failed backup removes its own files and no others', async () => {
  const failure = new Error('no');
  const made = join(place, 'made', 'below');
  expect(await makeBackupDirectory(made)).toBe(true);
  writeFileSync(join(made, 'definitions.json.unfinished'), '');
  await expect(removeFailedBackup(made, true, failure)).rejects.toBe(failure);
  expect(existsSync(made)).toBe(false);
  const existing = join(place, 'there');
  mkdirSync(existing);
  expect(await makeBackupDirectory(existing)).toBe(false);
  mkdirSync(join(existing, 'nodes/rabbit@mq1'), { recursive: true });
  for (const name of ['definitions.json', 'manifest.json.part', 'other.json']) writeFileSync(join(existing, name), '');
  await expect(removeFailedBackup(existing, false, failure)).rejects.toBe(failure);
  expect(readdirSync(existing)).toEqual(['other.json']);
});

it.each([
  [['definitions.json.unfinished', 'nodes'], 'rm -r '],
  [['definitions.json', 'manifest.json.0a1b2c3d.part'], 'rm -r '],
  [['definitions.json', 'manifest.unfinished.json'], 'rabbitctl backup resume'],
  [['definitions.json', 'manifest.json'], 'Specify a new directory'],
  [['definitions.json', 'letter.txt'], 'Specify a new directory'],
])('rejects a directory with %j and gives the next step', async (names, hint) => {
  const directory = mkdtempSync(join(place, 'full-'));
  for (const name of names) writeFileSync(join(directory, name), '');
  await expect(assertEmptyDirectory(directory)).rejects.toMatchObject({
    exitCode: 65,
    hint: expect.stringContaining(hint),
  });
});

it('rejects a file as the backup directory', async () => {
  writeFileSync(join(place, 'file'), '');
  await expect(makeBackupDirectory(join(place, 'file'))).rejects.toMatchObject({ exitCode: 73 });
  await expect(makeBackupDirectory(join(place, 'file', 'below'))).rejects.toMatchObject({ exitCode: 73 });
});

it('has version 2 only if a node has moved a part of its data, and reads that version', async () => {
  const moved = [{ title: 'streams', directory: '/srv/streams', bytes: 1, isWritable: true }];
  expect([manifestVersion([{ moved: [] }]), manifestVersion([{ moved: [] }, { moved }])]).toEqual([1, 2]);
  writeFileSync(join(place, 'manifest.json'), '{"format":"rabbitctl-backup","version":2,"nodes":[]}');
  expect((await readManifest(place)).version).toBe(2);
});
