// From 4.3.9 and 4.4.2, each change of a permission disconnects the applications that share rabbitctl's login.

import { expect, it } from 'vitest';
import type { Permission } from '../../src/api/permissions.ts';
import { disconnectedByPermissions } from '../../src/operations/move-vhost/client-checks.ts';
import type { Judged } from '../../src/operations/move-vhost/definition-checks.ts';
import { borrowPermissions, returnPermissions } from '../../src/runs/vhosts/permissions.ts';
import type { AccessRecord, VhostRun } from '../../src/runs/vhosts/vhost-run.ts';
import { pathWarnings } from '../../src/versions/upgrade-path.ts';
import { fakeApi, requests, type Seen } from '../commands/fakes.ts';

const rowOf = (pattern: string) => ({ user: 'ops', vhost: 'shop', configure: pattern, write: pattern, read: pattern });

function runWith(present: readonly Permission[], version = '4.4.2') {
  const [seen, warnings]: [Seen[], string[]] = [[], []];
  const answers = {
    'GET vhosts/shop': {},
    'GET users/ops': {},
    'GET vhosts/shop/permissions': present,
    'PUT permissions/shop/ops': undefined,
    'DELETE permissions/shop/ops': undefined,
  };
  const record: AccessRecord = {};
  const run = {
    api: fakeApi(answers, seen),
    user: 'ops',
    version,
    record,
    warn: (text: string) => warnings.push(text),
    save: async (changes: AccessRecord) => Object.assign(record, changes),
    each: (_: string, items: unknown[], work: (item: unknown) => unknown) => Promise.all(items.map(work)),
  } as unknown as VhostRun;
  return { run, warnings, writes: () => requests(seen).filter((request) => !request.startsWith('GET')).length };
}

it.each([
  ['^.*$', {}, '4.4.2', 0, 0],
  ['^app', { toEnter: true }, '4.4.2', 0, 0],
  ['^app', {}, '4.4.2', 1, 1],
  ['^app', {}, '4.3.9', 1, 1],
  ['^app', {}, '4.4.1', 1, 0],
  ['^app', { isClosed: true }, '4.4.2', 1, 0],
])('a loan over %s with %j on %s makes %i writes and %i warnings', async (pattern, options, version, ...expected) => {
  const { run, warnings, writes } = runWith([rowOf(pattern)], version);
  await borrowPermissions(run, 'shop', options);
  expect([writes(), warnings.length]).toEqual(expected);
});

it.each([
  [[rowOf('^app')], 2, 0],
  [[], 1, 1],
])('before clients enter, only a permission that the user had returns: %j', async (present, ...expected) => {
  const { run, writes } = runWith(present);
  await borrowPermissions(run, 'shop');
  await returnPermissions(run, { keepsEntry: true });
  expect([writes(), run.record.borrowed?.length]).toEqual(expected);
});

it.each([
  ['4.4.2', 'ops', 1],
  ['4.4.2', 'changed', 1],
  ['4.4.2', 'restricted', 1],
  ['4.4.2', 'bystander', 0],
  ['4.3.6', 'changed', 0],
])('a rehearsal on %s with a client of %s has %i blockers', (version, user, count) => {
  const changes = [{ kind: 'topic-permission', user: 'restricted', value: {} }];
  const judged = {
    options: { vhost: 'shop', to: 'green', definitionsOnly: true },
    login: 'ops',
    target: { version, permissions: [rowOf('^app')] },
    comparison: { missing: { permissions: [{ user: 'changed' }] }, settings: { changes } },
  } as unknown as Judged;
  expect(disconnectedByPermissions(judged, [{ name: 'one', vhost: 'shop', user }])).toHaveLength(count);
});

it.each([
  ['4.3.8', '4.3.9', true],
  ['4.3.6', '4.4.2', true],
  ['4.4.1', '4.4.2', true],
  ['4.3.9', '4.4.2', false],
  ['4.3.8', '4.4.1', false],
])('an upgrade from %s to %s names the disconnects: %s', (from, to, isNamed) => {
  expect(pathWarnings(from, to).join().includes("closes that user's connections")).toBe(isNamed);
});
