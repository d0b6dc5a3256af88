// Valid definitions with one slip each: a field is dropped, renamed or given another type.
import { isDeepStrictEqual } from 'node:util';
import type { Fields, ObjectKind } from '../../../src/api/definitions.ts';

export interface Slip {
  /** `queues/quorum durable: "true"`. */
  readonly title: string;
  readonly kind: ObjectKind;
  /** Returns the file. `name` must be new each time. */
  readonly file: (name: string) => Fields;
}

const lasting = { durable: true, auto_delete: false, arguments: {} };
const policy = { pattern: '^none$', 'apply-to': 'queues', priority: 1, definition: { 'max-length': 5 } };

/** What the objects of the slips refer to. The user has the name of the virtual host. */
export const sceneOf = (vhost: string): Fields => ({
  users: [{ name: vhost, password_hash: '', tags: '' }],
  vhosts: [{ name: vhost }],
  exchanges: ['direct', 'topic', 'fanout', 'headers'].map((type) => ({ vhost, name: type, type, ...lasting })),
  queues: [{ vhost, name: 'orders', ...lasting }],
});

/** The keys are a kind, or `kind/variant`. */
function validObjects(vhost: string, name: string): Readonly<Record<string, Fields>> {
  const hash = Buffer.alloc(36).toString('base64');
  const queue = (args: Fields) => ({ vhost, name, ...lasting, arguments: args });
  const binding = (source: string, fields: Fields = {}) => ({
    vhost,
    source,
    destination: 'orders',
    destination_type: 'queue',
    routing_key: name,
    arguments: {},
    ...fields,
  });
  return {
    'users/hash': {
      name,
      password_hash: hash,
      hashing_algorithm: 'rabbit_password_hashing_sha256',
      tags: 'monitoring',
      limits: { 'max-connections': 5 },
    },
    'users/password': { name, password: 'not-a-secret', tags: '' },
    'vhosts/plain': { name, description: 'shop', tags: ['test'] },
    'vhosts/metadata': { name, metadata: { description: 'shop', tags: ['test'], default_queue_type: 'classic' } },
    permissions: { vhost, user: vhost, configure: name, write: '.*', read: '.*' },
    topic_permissions: { vhost, user: vhost, exchange: 'topic', write: name, read: '.*' },
    'parameters/limits': { vhost, component: 'vhost-limits', name: 'limits', value: { 'max-connections': 5 } },
    'parameters/operator': { vhost, component: 'operator_policy', name, value: policy },
    global_parameters: { name, value: name },
    policies: { vhost, name, ...policy },
    exchanges: {
      vhost,
      name,
      type: 'direct',
      ...lasting,
      internal: false,
      arguments: { 'alternate-exchange': 'fanout' },
    },
    'queues/classic': queue({ 'x-message-ttl': 5000, 'x-dead-letter-exchange': 'fanout' }),
    'queues/quorum': queue({ 'x-queue-type': 'quorum', 'x-delivery-limit': 5 }),
    'bindings/direct': binding('direct'),
    'bindings/topic': binding('topic'),
    'bindings/fanout': binding('fanout', { destination: 'direct', destination_type: 'exchange' }),
    'bindings/headers': binding('headers', { arguments: { 'x-match': 'all', id: name } }),
  };
}

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const pathsOf = (object: Fields): readonly (readonly string[])[] =>
  Object.entries(object).flatMap(([key, value]) => [
    [key],
    ...(isObject(value) ? pathsOf(value).map((rest) => [key, ...rest]) : []),
  ]);

/** Each returns the fields that replace one. */
const changes: Readonly<Record<string, (key: string, value: unknown) => Fields>> = {
  dropped: () => ({}),
  renamed: (key, value) => ({ [`${key.slice(0, -2)}${key.at(-1)}${key.at(-2)}x`]: value }),
  'as null': (key) => ({ [key]: null }),
  'as number': (key, value) => ({ [key]: typeof value === 'number' ? value + 0.5 : 7 }),
  'as text': (key, value) => ({ [key]: typeof value === 'string' ? value : JSON.stringify(value) }),
  'as boolean': (key) => ({ [key]: true }),
  'as list': (key, value) => ({ [key]: isObject(value) ? [] : [value] }),
  'as object': (key, value) => ({ [key]: isObject(value) ? value : {} }),
};

function changed(object: Fields, [key = '', ...rest]: readonly string[], change: (typeof changes)[string]): Fields {
  const { [key]: value, ...others } = object;
  return { ...others, ...(rest.length === 0 ? change(key, value) : { [key]: changed(value as Fields, rest, change) }) };
}

/** Returns every slip of every field, and each object without a slip. */
export function allSlips(vhost: string): readonly Slip[] {
  return Object.entries(validObjects(vhost, 'name')).flatMap(([variant, valid]) => {
    const kind = variant.split('/')[0] as ObjectKind;
    // The list of virtual hosts keeps an object without one from looking like the export of a single virtual host.
    const slip = (title: string, edit: (object: Fields) => Fields): Slip => ({
      title: `${variant} ${title}`,
      kind,
      file: (name) => ({ vhosts: [{ name: vhost }], [kind]: [edit(validObjects(vhost, name)[variant] ?? {})] }),
    });
    const slips = pathsOf(valid).flatMap((path) =>
      Object.entries(changes)
        .filter(([, change]) => !isDeepStrictEqual(changed(valid, path, change), valid))
        .map(([how, change]) => slip(`${path.join('.')} ${how}`, (object) => changed(object, path, change))),
    );
    return [slip('as it is', (object) => object), ...slips];
  });
}
