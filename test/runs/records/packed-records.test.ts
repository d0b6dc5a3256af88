import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ManagementApi } from '../../../src/api/management-api.ts';
import type { Cluster } from '../../../src/cluster/cluster.ts';
import { packed, parameterLimitBytes, someCount, unpacked } from '../../../src/cluster/stored-runs/packed-records.ts';
import { checkStored, NewerRecord, UnreadableRecord } from '../../../src/cluster/stored-runs/stored-version.ts';
import type { MoveSurvey } from '../../../src/operations/move-vhost/move-checks.ts';
import { recordSizeVerdicts } from '../../../src/operations/move-vhost/record-size.ts';
import { planFromSurvey } from '../../../src/runs/migration/plan/migration-plan.ts';
import { type Migration, readMigrations, storeMigration } from '../../../src/runs/migration/plan/record.ts';
import { endRecordFindings } from '../../../src/runs/migration/plan/record-size.ts';
import { referenceSpeed } from '../../../src/runs/migration/plan/speed.ts';
import type { MigrationSurvey } from '../../../src/runs/migration/plan/survey.ts';
import { checkPlanSize } from '../../../src/runs/planning/plan-size.ts';
import type { Plan } from '../../../src/runs/records/plan.ts';
import { seeded } from '../../helpers/properties.ts';

/** A broker that keeps one global parameter. */
function broker(version: string) {
  const stored: { name?: string; value?: Record<string, unknown> } = {};
  const request = async (method: string, path: unknown, options?: { body?: object }) => {
    if (method === 'PUT') return Object.assign(stored, options?.body);
    if (String(path) === 'overview') return { rabbitmq_version: version };
    return String(path) === 'global-parameters' ? [stored] : stored;
  };
  const api = { request } as unknown as ManagementApi;
  return { stored, cluster: { api, members: async () => [{ name: 'rabbit@mq1' }] } as unknown as Cluster };
}

const numbered = (index: number) => `billing.invoices.${index}`;
const hashed = (length: number) => (index: number) =>
  `device.${createHash('sha512').update(String(index)).digest('hex').slice(0, length)}`;
const namesOf = (count: number, name: (index: number) => string) => Array.from({ length: count }, (_, at) => name(at));

/** Returns the blockers of the plan, and the record at its largest. */
function migrationOf(version: string, names: readonly string[]) {
  const bindings = names.flatMap((destination) =>
    ['created', 'paid'].map((event) => ({
      source: 'events',
      destination,
      destination_type: 'queue',
      routing_key: `${destination}.${event}`,
      arguments: {},
    })),
  );
  const shop = {
    name: 'shop',
    queues: names.map((name) => ({ name, durable: true, messages: 0, message_bytes: 0 })),
    policies: [],
    operatorPolicies: [],
    permissions: [{ user: 'ops', configure: '.*', write: '.*', read: '.*' }],
    limits: {},
    connections: [],
    channels: [],
    consumers: [],
    routes: new Map([['events', { name: 'events', type: 'topic', bindings }]]),
  };
  const node = { name: 'rabbit@mq1', enabled_plugins: ['rabbitmq_shovel'], disk_free: 1e12, disk_free_limit: 0 };
  const survey = {
    cluster: 'prod',
    version,
    user: 'ops',
    hasStatistics: true,
    nodes: [node],
    settings: [{ node: node.name, relaxedCheck: true }],
    disabledFlags: [],
    vhostNames: ['shop'],
    vhosts: [shop],
  } as unknown as MigrationSurvey;
  const plan = planFromSurvey(survey, {}, referenceSpeed);
  const counts = names.map((_, index) => someCount(index));
  const record: Migration = {
    way: 'in-place',
    vhost: 'shop',
    queues: plan.vhosts[0]?.queues.map((queue) => ({ ...queue, changes: [] })) ?? [],
    copies: [],
    predictedSeconds: 1,
    done: [],
    bindings,
    counted: counts,
    held: counts,
    deleting: names,
  };
  return { record, blockers: plan.verdicts.filter(({ level }) => level === 'blocker').map(({ problem }) => problem) };
}

it.each([
  ['4.4.1', 2000, numbered, true],
  ['4.4.1', 2000, hashed(32), true],
  ['4.4.1', 100, numbered, false],
  ['4.4.0', 300, numbered, false],
])('on %s, a migration of %i queues is planned, stored and read (%#)', async (version, count, name, isPacked) => {
  const { record, blockers } = migrationOf(version, namesOf(count, name));
  const { stored, cluster } = broker(version);
  await storeMigration(cluster.api, record, ['rabbit@mq1']);
  expect([blockers, stored.value?.packed !== undefined]).toEqual([[], isPacked]);
  expect(JSON.stringify(await readMigrations(cluster))).toBe(JSON.stringify([record]));
  if (!isPacked) return;
  expect(JSON.stringify(stored.value).length).toBeLessThan(parameterLimitBytes);
});

it.each([
  ['4.4.1', 1],
  ['4.3.8', 0],
])('on %s, %i of each plan blocks records that do not fit even when packed', async (version, expected) => {
  const names = namesOf(2000, hashed(128));
  const { cluster } = broker(version);
  const side = { cluster, name: 'blue', members: [] };
  const definitions = { version, queues: [], permissions: [] };
  const move = {
    options: {},
    ours: side,
    theirs: side,
    source: definitions,
    target: definitions,
    moving: names.map((name) => ({ name })),
    comparison: { handedOver: [] },
  } as unknown as MoveSurvey;
  expect(migrationOf(version, names).blockers).toEqual(
    Array(expected).fill(expect.stringContaining('global parameter')),
  );
  const { record } = migrationOf(version, ['orders']);
  const added = (messages: number) => names.map((name) => ({ name, messages }));
  expect(endRecordFindings(version, record, added(1))).toHaveLength(expected);
  expect(endRecordFindings(version, record, added(0))).toEqual([]);
  expect(await recordSizeVerdicts(move)).toHaveLength(expected);
  expect(await checkPlanSize(cluster, { details: names } as unknown as Plan)).toHaveLength(expected);
});

it('any texts survive packing, and a reader of version 1 refuses them', async () => {
  await fc.assert(
    fc.property(fc.array(fc.string({ unit: 'binary' })), (texts) => {
      expect(unpacked(packed({ texts }), 'p')).toEqual({ texts });
      expect(() => checkStored(packed({ texts }), { origin: 'p', fields: {} })).toThrow(NewerRecord);
    }),
    seeded(100),
  );
});

it('a packed text that was cut off is damage', () => {
  const whole = packed({ names: namesOf(50, numbered) });
  expect(() => unpacked({ ...whole, packed: whole.packed.slice(0, -8) }, 'p')).toThrow(UnreadableRecord);
});
