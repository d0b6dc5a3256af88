import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { BackedUpNode } from '../../../src/runs/backup-files/backup-directory.ts';
import { hashBackupFile } from '../../../src/runs/backup-files/backup-directory.ts';
import {
  readData,
  verifyBackupParts,
  verifyConfigurationArchive,
  verifyDataArchive,
  verifyDefinitionsText,
} from '../../../src/runs/backup-files/verify.ts';
import { between, seeded } from '../../helpers/properties.ts';

let place = '';
const archive = () => join(place, 'data.tar.gz');
const damaged = () => join(place, 'damaged.tar.gz');
const node = 'var/lib/rabbitmq/mnesia/rabbit@mq1';
const long = `etc/rabbitmq/${'a'.repeat(90)}/${'ü'.repeat(60)}.conf`;

/** Packs an archive as tar does on a node. */
function pack(file: string, files: Readonly<Record<string, string | Uint8Array>>, ...options: readonly string[]) {
  const root = mkdtempSync(join(place, 'root-'));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  execFileSync('tar', [
    '-C',
    root,
    ...options,
    '-czf',
    file,
    ...new Set(Object.keys(files).map((path) => path.split('/')[0] ?? '')),
  ]);
}

beforeAll(() => {
  place = mkdtempSync(join(tmpdir(), 'rabbitctl-proof-'));
  // Incompressible data, so that most bytes of the archive are content.
  const noise = Buffer.concat(Array.from({ length: 3000 }, (_, at) => createHash('sha256').update(`${at}`).digest()));
  pack(archive(), { [`${node}/schema.DAT`]: 'metadata', [`${node}/msg_stores/0.rdq`]: noise, [`${node}/empty`]: '' });
});
afterAll(() => rmSync(place, { recursive: true, force: true }));

it('accepts an intact data archive and rejects an archive without data', async () => {
  await verifyDataArchive(archive());
  pack(damaged(), { 'var/lib/rabbitmq/.erlang.cookie': 'x' });
  await expect(verifyDataArchive(damaged())).rejects.toThrow('contains no RabbitMQ data');
});

it('accepts a RAM node, which stores only the member list', async () => {
  pack(damaged(), { [`${node}/cluster_nodes.config`]: '{[rabbit@mq1,rabbit@mq2],[rabbit@mq2]}.' });
  await verifyDataArchive(damaged());
});

it('Ctrl-C stops the check without blaming the archive', async () => {
  const reason = new Error('interrupted');
  await expect(readData(archive(), AbortSignal.abort(reason))).rejects.toBe(reason);
});

it('detects a truncated archive or a wrong bit anywhere', async () => {
  const whole = readFileSync(archive());
  // Skip the ten header bytes: they hold the time and the system, which unpacking ignores.
  const places = fc.noBias(between(10, whole.length - 1));
  const property = fc.property(places, fc.boolean(), between(0, 7), async (at, isCut, bit) => {
    const bytes = isCut ? whole.subarray(0, at) : Buffer.from(whole);
    if (!isCut) bytes[at] = (bytes[at] ?? 0) ^ (1 << bit);
    writeFileSync(damaged(), bytes);
    await expect(verifyDataArchive(damaged())).rejects.toMatchObject({ exitCode: 65 });
  });
  await fc.assert(property, seeded(150));
});

it.each<readonly [string, (whole: Buffer) => Uint8Array]>([
  ['a line in front', (whole) => Buffer.concat([Buffer.from('Last login: today\n'), whole])],
  ['a line behind', (whole) => Buffer.concat([whole, Buffer.from('logout\n')])],
  ['nothing at all', () => Buffer.alloc(0)],
  ['no tar in it', () => gzipSync('no tar')],
  [
    'a tar that was cut before it was packed',
    () => gzipSync(Buffer.concat([Buffer.alloc(0), tarOf(archive()).subarray(0, 5120)])),
  ],
  ['a tar that was cut between two entries', () => gzipSync(tarOf(archive()).subarray(0, 1024))],
  ['an empty tar', () => gzipSync('')],
  ['text behind the end of the tar', () => gzipSync(Buffer.concat([tarOf(archive()), Buffer.from('logout\n')]))],
])('%s: refused as tar would refuse it', async (_, make) => {
  writeFileSync(damaged(), make(readFileSync(archive())));
  await expect(verifyDataArchive(damaged())).rejects.toThrow(`${damaged()} cannot be unpacked: `);
});

it.each(['gnu', 'pax', 'ustar'])('checks each configuration file in a tar of format %s', async (format) => {
  const path = format === 'ustar' ? `etc/rabbitmq/${'a'.repeat(90)}/b.conf` : long;
  pack(damaged(), { [path]: 'one', 'etc/rabbitmq/rabbitmq.conf': 'two' }, `--format=${format}`);
  const files = [
    { path: `/${path}`, sha256: sumOf('one') },
    { path: '/etc/rabbitmq/rabbitmq.conf', sha256: sumOf('two') },
  ];
  await verifyConfigurationArchive(damaged(), files);
  const other = [...files, { path: '/etc/gone', sha256: sumOf('') }, { path: `/${path}`, sha256: sumOf('other') }];
  await expect(verifyConfigurationArchive(damaged(), other)).rejects.toThrow(
    `has missing or changed files: /etc/gone, /${path}`,
  );
});

it('requires cluster-wide definitions', () => {
  verifyDefinitionsText('{"vhosts":[],"users":[]}', 'a');
  expect(() => verifyDefinitionsText('{"error":"not_authorised"}', 'a')).toThrow(
    'a contains no cluster-wide definitions',
  );
  expect(() => verifyDefinitionsText('{"vhosts":[', 'a')).toThrow('a is not JSON');
});

it('names a bad file, whether it changed later or was damaged from the start', async () => {
  writeFileSync(damaged(), `noise${readFileSync(archive(), 'latin1')}`, 'latin1');
  const bad = { name: 'rabbit@mq1', data: await hashBackupFile(place, 'damaged.tar.gz') } as BackedUpNode;
  const good = { name: 'rabbit@mq2', data: await hashBackupFile(place, 'data.tar.gz') } as BackedUpNode;
  const changed = { name: 'rabbit@mq3', data: { ...good.data, sha256: 'other' } } as BackedUpNode;
  expect(await verifyBackupParts(place, { data: [good] })).toMatchObject([{ level: 'ok' }, { level: 'ok' }]);
  expect(await verifyBackupParts(place, { data: [bad, good, changed] })).toMatchObject([
    {
      check: 'archives',
      level: 'blocker',
      node: 'rabbit@mq1',
      problem: expect.stringContaining('incorrect header check'),
    },
    { check: 'checksums', level: 'blocker', node: 'rabbit@mq3', problem: expect.stringContaining('data.tar.gz') },
  ]);
});

const sumOf = (text: string): string => createHash('sha256').update(text).digest('hex');
const tarOf = (file: string): Buffer => execFileSync('gzip', ['-dc', file], { maxBuffer: 10_000_000 });

it('does not take the data that a repair has set aside for that of the node', async () => {
  const aside = 'var/lib/rabbitmq/mnesia/rabbitctl-repair-run/rabbit@mq1';
  pack(damaged(), { [`${aside}/schema.DAT`]: '', [`${aside}/quorum/rabbit@mq1/2F_Q1/config`]: '' });
  expect(await readData(damaged())).toEqual({ hasMetadata: false, replicas: new Map() });
});
