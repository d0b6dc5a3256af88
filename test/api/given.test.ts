// A broker that leaves out a field, as 4.4 did with the password hash, must not get a default back.

import { expect, it } from 'vitest';
import type { Fields } from '../../src/api/definitions.ts';
import { connectionLimit } from '../../src/api/limits.ts';
import { exchangeBody, queueBody } from '../../src/api/topology.ts';
import type { Cluster } from '../../src/cluster/cluster.ts';
import { changeVhost } from '../../src/cluster/vhosts.ts';
import { planPolicyUpdates } from '../../src/definitions/policy-updates.ts';
import { NotOverHttp } from '../../src/errors.ts';
import { readDefinitions } from '../../src/operations/move-vhost/definitions.ts';
import { addBinding } from '../../src/runs/vhosts/bindings.ts';
import { borrowPermissions, saveAccess } from '../../src/runs/vhosts/permissions.ts';
import type { VhostRun } from '../../src/runs/vhosts/vhost-run.ts';
import { fakeApi, requests, type Seen } from '../commands/fakes.ts';

const lasting = { durable: true, auto_delete: false, arguments: {} };
const whole = {
  user: { name: 'ops', tags: [] },
  vhost: { description: '', tags: [], default_queue_type: 'classic' },
  limits: { value: {} },
  permission: { user: 'ops', configure: '', write: '', read: '' },
  topic: { user: 'ops', exchange: 'events', write: '', read: '' },
  policy: { name: 'p', pattern: '', 'apply-to': 'all', priority: 0, definition: { expires: 1 } },
  exchange: { name: 'events', type: 'topic', internal: false, ...lasting },
  queue: { name: 'orders', ...lasting },
  binding: { source: 'events', destination: 'orders', destination_type: 'queue', routing_key: '', arguments: {} },
};

type Kind = keyof typeof whole;

function broker(objects: Readonly<Record<Kind, Fields>>) {
  const seen: Seen[] = [];
  const own = (kind: Kind) => [{ vhost: 'shop', ...objects[kind] }];
  const vhost = { name: 'shop', ...objects.vhost };
  const answers = {
    'GET overview': {},
    'GET vhosts': [vhost],
    'GET vhosts/shop': vhost,
    'GET users': [objects.user],
    'GET users/ops': objects.user,
    'GET user-limits': [],
    'GET vhost-limits': own('limits'),
    'GET vhost-limits/shop': own('limits'),
    'GET permissions': own('permission'),
    'GET vhosts/shop/permissions': own('permission'),
    'GET vhosts/shop/topic-permissions': own('topic'),
    'GET policies/shop': own('policy'),
    'GET operator-policies/shop': [],
    'GET exchanges/shop': own('exchange'),
    'GET queues/shop': own('queue'),
    'GET bindings/shop': own('binding'),
  };
  const api = fakeApi(answers, seen);
  const cluster = { api, version: async () => ({ rabbitmq: '4.4.2' }) } as Cluster;
  const run = { api, user: 'ops', record: {}, save: async () => seen.push({ request: 'save' }) } as unknown as VhostRun;
  return { api, cluster, run, objects, changes: () => requests(seen).filter((request) => !request.startsWith('GET')) };
}

const edit = {
  kind: 'policies',
  vhost: 'shop',
  name: 'p',
  pattern: undefined,
  set: [],
  unset: [],
  priority: 1,
} as const;

const writers: readonly [string, Kind, string[], (scene: ReturnType<typeof broker>) => unknown][] = [
  ...Object.entries(whole).map(([kind, object]): (typeof writers)[number] => [
    'move-vhost',
    kind as Kind,
    Object.keys(object),
    ({ cluster }) => readDefinitions(cluster, 'shop'),
  ]),
  ['trace_on', 'vhost', ['description', 'tags'], ({ cluster }) => changeVhost(cluster, 'shop', { tracing: true })],
  ['a policy edit', 'policy', Object.keys(whole.policy), ({ cluster }) => planPolicyUpdates(cluster, () => {}, edit)],
  ['a lock-out', 'permission', Object.keys(whole.permission), ({ run }) => saveAccess(run, 'shop')],
  ['a lock-out', 'limits', ['value'], ({ api }) => connectionLimit(api, 'shop')],
  ['a loan', 'permission', Object.keys(whole.permission), ({ run }) => borrowPermissions(run, 'shop')],
  ['a copy', 'queue', Object.keys(lasting), ({ objects }) => queueBody(objects.queue)],
  ['a copy', 'exchange', Object.keys(whole.exchange), ({ objects }) => exchangeBody(objects.exchange)],
  ['a copy', 'binding', Object.keys(whole.binding), ({ run, objects }) => addBinding(run, 'shop', objects.binding)],
];

it.each(writers.flatMap(([name, kind, fields, write]) => fields.map((field) => ({ name, kind, field, write }))))(
  '$name refuses a $kind without $field, and changes nothing',
  async ({ kind, field, write }) => {
    const scene = broker({ ...whole, [kind]: { ...whole[kind], [field]: undefined } });
    const error = await Promise.try(write, scene).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(NotOverHttp);
    expect(String(error)).toContain(`without ${field},`);
    expect(scene.changes()).toEqual([]);
  },
);

it('empty values count as given', async () => {
  expect(await readDefinitions(broker(whole).cluster, 'shop')).toMatchObject({ permissions: [whole.permission] });
});

it('so does a null that a client has stored in the metadata of a virtual host', async () => {
  const metadata = { description: null, tags: null, default_queue_type: null };
  const { cluster } = broker({ ...whole, vhost: { ...metadata, metadata } });
  expect(await readDefinitions(cluster, 'shop')).toMatchObject({ vhost: { name: 'shop' } });
});
