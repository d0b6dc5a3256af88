import { expect, test, vi } from 'vitest';
import { DefinedObjects } from '../../src/definitions/defined-objects.ts';
import { importedPermissionLosses } from '../../src/losses/imported-permissions.ts';
import { fakeApi } from '../commands/fakes.ts';

vi.mock('node:timers/promises', () => ({ setTimeout: async () => {} }));

const queue = { vhost: '/', name: 'q', auto_delete: true, messages: 7, messages_ready: 7 };
const present = { vhost: '/', user: 'ann', configure: '^old', write: '.*', read: '.*' };
const topic = { vhost: '/', user: 'ann', exchange: 'amq.topic', write: '.*', read: '.*' };

test.each([
  ['a changed permission', '4.4.2', 'permissions', { ...present, configure: '^new' }, [present], 1],
  ['the same on an older broker', '4.4.1', 'permissions', { ...present, configure: '^new' }, [present], 0],
  ['an unchanged permission', '4.4.2', 'permissions', present, [present], 0],
  ['a first permission', '4.4.2', 'permissions', present, [], 0],
  ['a first topic permission', '4.3.9', 'topic_permissions', topic, [], 1],
  ['an unchanged topic permission', '4.3.9', 'topic_permissions', topic, [topic], 0],
  ['that of another user', '4.3.9', 'topic_permissions', { ...topic, user: 'bob' }, [], 0],
] as const)('importing %s beside the backlog of an auto-delete queue', async (_, version, kind, wanted, rows, lost) => {
  const api = fakeApi({
    [`GET ${kind.replace('_', '-')}/%2F/ann`]: rows,
    'GET queues': [queue],
    'GET consumers': [{ queue, channel_details: { user: 'ann' } }],
  });
  const objects = new DefinedObjects();
  objects.add(kind, wanted);
  expect(await importedPermissionLosses({ cluster: { api } } as never, objects, version)).toHaveLength(lost);
});
