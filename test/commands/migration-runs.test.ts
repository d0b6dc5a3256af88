import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseJson, printJson } from '../../src/api/json.ts';
import type { Cluster } from '../../src/cluster/cluster.ts';
import abort from '../../src/commands/migrate-queues/abort.ts';
import finish from '../../src/commands/migrate-queues/finish.ts';
import history from '../../src/commands/migrate-queues/history.ts';
import resume from '../../src/commands/migrate-queues/resume.ts';
import start from '../../src/commands/migrate-queues/run.ts';
import status from '../../src/commands/migrate-queues/status.ts';
import { localUri, progressText } from '../../src/runs/migration/move.ts';
import {
  type Migration,
  migrationParameter,
  parameterValue,
  readMigrations,
} from '../../src/runs/migration/plan/record.ts';
import { entersWithoutConnection, localVhostOf, withPause } from '../../src/runs/vhosts/link-uris.ts';
import { run } from '../cli/world.ts';
import { seeded, textOf } from '../helpers/properties.ts';

it.each(['run', 'finish', 'resume', 'abort'])('%s refuses an unknown state before connecting', async (name) => {
  const ran = await run(['migrate-queues', name, '--state-timeout', 'move-ou=5']);
  expect(ran).toMatchObject({ code: 64, stderr: expect.stringContaining('Did you mean move-out?') });
});

it('selects queues only when a run starts', () => {
  expect([start, finish, resume, abort, status, history].filter(({ flags }) => 'pattern' in (flags ?? {}))).toEqual([
    start,
  ]);
});

it('pauses a URI of any virtual host, and restores it exactly', async () => {
  const vhosts = textOf([..."a/ %2F?@:'(ü注$&#"], 8, 1);
  const property = fc.property(vhosts, fc.constantFrom('', '?heartbeat=5'), (vhost, query) => {
    const uri = localUri(vhost) + query;
    const paused = withPause(uri, vhost, true);
    expect(paused).not.toBe(uri);
    expect([localVhostOf(uri), withPause(paused, vhost, true), withPause([paused], vhost, false)]).toEqual([
      vhost,
      paused,
      [uri],
    ]);
    expect(withPause(uri, `${vhost}x`, true)).toBe(uri);
  });
  await fc.assert(property, seeded(500));
});

it('leaves URIs with a host or a login alone', () => {
  expect(['amqp://', 'amqp://mq1/shop', 'amqp://ann:x@/shop'].map(localVhostOf)).toEqual(['/', undefined, undefined]);
});

it.each([
  ['local', 'amqp://ann:x@/shop', true],
  ['local', 'amqp://ann:x@/other', false],
  ['local', 'amqp:///shop', false],
  ['amqp091', 'amqp://ann:x@/shop', false],
])('a shovel with %s to %s cannot be kept out: %s', (protocol, uri, expected) => {
  const value = { 'dest-protocol': protocol, 'dest-uri': uri };
  expect(entersWithoutConnection({ component: 'shovel', value }, 'shop')).toBe(expected);
});

it('estimates the time that is left once messages have moved', () => {
  expect([progressText(100, 100, 1), progressText(100, 75, 2)]).toEqual([
    '0 of 100 messages moved',
    '25 of 100 messages moved, about 6.0 s left',
  ]);
});

const clusterWith = (value: object) =>
  ({
    api: { request: async () => [{ name: migrationParameter('shop'), value }] },
    members: async () => [{ name: 'rabbit@mq1' }],
  }) as unknown as Cluster;

it('reads a record exactly, ignores that of another cluster, and refuses a damaged one', async () => {
  const text =
    '{"way":"in-place","vhost":"shop","queues":[],"copies":[],"done":[],"bindings":[{"arguments":{"large":9223372036854775807,"float":1.0,"table":{}}}]}';
  const read = (member: string) => readMigrations(clusterWith(parameterValue(parseJson(text) as Migration, [member])));
  expect(printJson([await read('rabbit@mq1'), await read('rabbit@other')])).toBe(`[[${text}],[]]`);
  for (const [migration, problem] of [
    ['{', 'is damaged'],
    ['{}', 'it lacks way'],
    ['{"version":2}', 'a newer rabbitctl'],
  ])
    await expect(readMigrations(clusterWith({ members: ['rabbit@mq1'], migration }))).rejects.toThrow(problem);
});
