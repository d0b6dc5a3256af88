// Reads single objects of the definitions by their own routes.

import type { Fields, ObjectKind } from '../api/definitions.ts';
import { type ManagementApi, type Path, path } from '../api/management-api.ts';
import { unlessNotFound } from '../api/refusals.ts';
import { asRecord } from '../api/shapes.ts';
import { withPasswords } from '../api/users.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { unlessRefused, type Waiting } from './partial-export.ts';

/** For more objects, an export is cheaper than their requests. */
export const fewObjects = 24;

export interface NamedObject {
  readonly kind: ObjectKind;
  readonly record: Fields;
}

/**
 * Returns those of the objects that exist and that an export would have, with further fields, and perhaps other bindings
 * or topic permissions. Undefined if only an export can answer. Throws like `unlessRefused`.
 */
export async function readNamedObjects(
  api: ManagementApi,
  wanted: readonly NamedObject[],
  options: Waiting = {},
): Promise<readonly NamedObject[] | undefined> {
  if (wanted.length > fewObjects) return undefined;
  const read = async ({ kind, record }: NamedObject) => {
    const route = routes[kind]((field) => String(record[field] ?? ''));
    const answer = await unlessNotFound(api.request('GET', route, { ...options, query: { disable_stats: true } }));
    return [answer ?? []].flat().map((found) => ({ kind, record: asRecord(found) }));
  };
  const readAll = async () => {
    const found = (await mapSideBySide(wanted, read)).flat().filter(isExported);
    const isUser = ({ kind }: NamedObject) => kind === 'users';
    const users = await withPasswords(
      api,
      found.filter(isUser).map(({ record }) => record),
    );
    return [
      ...found.filter((one) => !isUser(one)),
      ...users.map((user) => ({ kind: 'users', record: { ...user } }) as const),
    ];
  };
  return unlessRefused(readAll());
}

/** Like `readNamedObjects` for one kind. `list` is the cluster-wide list, which is read where that gives no answer. */
export async function readNamedOrAll(
  api: ManagementApi,
  kind: ObjectKind,
  records: readonly Fields[],
  list: (api: ManagementApi) => Promise<readonly object[]>,
): Promise<readonly Fields[]> {
  const wanted = records.map((record) => ({ kind, record }));
  return (await readNamedObjects(api, wanted))?.map(({ record }) => record) ?? (await list(api)).map(asRecord);
}

const isExported = ({ kind, record }: NamedObject): boolean =>
  kind === 'exchanges' ? !String(record.name).startsWith('amq.') : record.exclusive !== true;

const routes: Readonly<Record<ObjectKind, (field: (name: string) => string) => Path>> = {
  users: (field) => path`users/${field('name')}`,
  vhosts: (field) => path`vhosts/${field('name')}`,
  permissions: (field) => path`permissions/${field('vhost')}/${field('user')}`,
  topic_permissions: (field) => path`topic-permissions/${field('vhost')}/${field('user')}`,
  parameters: (field) => path`parameters/${field('component')}/${field('vhost')}/${field('name')}`,
  global_parameters: (field) => path`global-parameters/${field('name')}`,
  policies: (field) => path`policies/${field('vhost')}/${field('name')}`,
  exchanges: (field) => path`exchanges/${field('vhost')}/${field('name')}`,
  queues: (field) => path`queues/${field('vhost')}/${field('name')}`,
  bindings: (field) =>
    path`bindings/${field('vhost')}/e/${field('source')}/${field('destination_type').slice(0, 1)}/${field('destination')}`,
};
