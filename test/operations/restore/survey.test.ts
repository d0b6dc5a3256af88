import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { toStored } from '../../../src/checks/preflight/verdict.ts';
import type { Cluster } from '../../../src/cluster/cluster.ts';
import { previewImport } from '../../../src/definitions/import-preview.ts';
import { hashPassword } from '../../../src/definitions/password-hash.ts';
import { collectBytes, parseDefinitions } from '../../../src/definitions/read-definitions.ts';
import { importPreviewLines, lockoutVerdicts, readBackupDefinitions } from '../../../src/operations/restore/survey.ts';

const boss = { name: 'boss', password_hash: 'one', tags: ['administrator'] };
const other = { name: 'other', password_hash: 'one', tags: ['administrator'] };

/** The verdicts for restoring these users. The cluster has `boss` and `other`, and `boss` is logged in. */
async function verdictsFor(users: readonly object[]): Promise<readonly string[]> {
  const api = { request: async () => ({ name: 'boss', tags: ['administrator'] }) };
  const objects = (list: readonly object[]) => parseDefinitions(JSON.stringify({ users: list }), 'definitions').objects;
  const outlook = previewImport(objects([boss, other]), objects(users));
  const answering = async () => ({ login: { username: async () => 'boss', password: async () => 'right' } });
  const verdicts = await lockoutVerdicts({ api, answering } as unknown as Cluster, outlook);
  return verdicts.map(toStored).map(({ level, message }) => `${level}: ${message}`);
}

it('refuses a backup that changes the password or removes the tag of the logged-in user', async () => {
  const refusal = 'blocker: the backup gives the logged-in user boss';
  expect(await verdictsFor([{ ...boss, password_hash: 'two' }])).toEqual([
    expect.stringContaining(`${refusal} a different password`),
  ]);
  expect(await verdictsFor([{ ...boss, tags: ['monitoring'] }])).toEqual([
    expect.stringContaining(`${refusal} no administrator tag`),
  ]);
  expect(await verdictsFor([{ ...boss, tags: '' }])).toEqual([
    expect.stringContaining(`${refusal} no administrator tag`),
  ]);
});

it('accepts a backup that leaves the logged-in user unchanged', async () => {
  expect(await verdictsFor([boss, other])).toEqual([]);
  expect(await verdictsFor([{ ...other, password_hash: 'two', tags: [] }])).toEqual([]);
  expect(await verdictsFor([{ ...boss, tags: ['administrator', 'management'] }])).toEqual([]);
  expect(await verdictsFor([{ name: 'new', password_hash: 'two', tags: [] }])).toEqual([]);
});

it('checks the password of the login against the hash in the backup', async () => {
  expect(await verdictsFor([{ ...boss, password_hash: hashPassword('right') }])).toEqual([]);
  expect(await verdictsFor([{ ...boss, password_hash: hashPassword('wrong') }])).toHaveLength(1);
  expect(await verdictsFor([{ ...boss, password_hash: hashPassword('right'), tags: [] }])).toHaveLength(1);
});

it('names what a restore leaves in the cluster', () => {
  const objects = (users: readonly object[]) => parseDefinitions(JSON.stringify({ users }), 'definitions').objects;
  expect(importPreviewLines(previewImport(objects([boss, other]), objects([boss])))).toEqual([
    'Definitions: 0 to add, 0 to change, 1 already present.',
    'Not in the backup, but kept in the cluster: user other.',
  ]);
  const many = Array.from({ length: 25 }, (_, at) => ({ ...other, name: `u${at}` }));
  expect(importPreviewLines(previewImport(objects(many), objects([]))).at(-1)).toMatch(/user u19 and 5 more/);
});

it.each([
  ['with', [{ vhost: '/', name: 'federation: logs -> east A', type: 'x-federation-upstream', internal: true }]],
  ['without', []],
])('skips the bindings of a federation link in a backup %s its exchange', async (_, linkExchanges) => {
  const directory = mkdtempSync(join(tmpdir(), 'backup-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const bind = (source: string, type: string, destination: string) => ({
    ...{ vhost: '/', source, destination, destination_type: type, routing_key: '#' },
  });
  const own = {
    exchanges: [{ vhost: '/', name: 'logs', type: 'topic' }],
    bindings: [bind('logs', 'queue', 'federation: a queue -> named like A')],
  };
  const linkBindings = [
    bind('logs', 'exchange', 'federation: logs -> east A'),
    bind('federation: logs -> east A', 'queue', 'federation: logs -> east'),
  ];
  const saved = { exchanges: [...linkExchanges, ...own.exchanges], bindings: [...linkBindings, ...own.bindings] };
  writeFileSync(join(directory, 'definitions.json'), JSON.stringify(saved));
  const { source, objects } = await readBackupDefinitions(directory, {
    definitions: { path: 'definitions.json' },
  } as never);
  expect(JSON.parse(String(await collectBytes(source)))).toEqual(own);
  expect([...objects.ofKind('bindings')]).toHaveLength(1);
});
