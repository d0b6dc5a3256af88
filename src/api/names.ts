import { type ManagementApi, path } from './management-api.js';
import { asRecord, filterObjects } from './shapes.js';

interface NamedObject {
  readonly name?: string;
}

/** Names of one kind of object, and whether they include every match of the prefix. */
export interface NameList {
  readonly names: readonly string[];
  readonly complete: boolean;
}

/** Fetches all names in one request, for kinds with few objects. */
export async function listAllNames(
  api: ManagementApi,
  kind: 'vhosts' | 'users' | 'nodes' | 'feature-flags' | 'policies' | 'operator-policies',
  vhost?: string,
): Promise<NameList> {
  const target = vhost === undefined ? path`${kind}` : path`${kind}/${vhost}`;
  const answer = await api.request('GET', target, { query: { columns: 'name', disable_stats: true } });
  return { names: extractNames(Array.isArray(answer) ? answer : []), complete: true };
}

/** Fetches queue or exchange names by prefix. Reads only one page, because there may be 100,000. */
export async function listNamesByPrefix(
  api: ManagementApi,
  kind: 'queues' | 'exchanges',
  vhost: string,
  prefix: string,
): Promise<NameList> {
  const name = `^${prefix.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}`;
  const page = { page: 1, page_size: 500, name, use_regex: true };
  const query = { ...page, columns: 'name', disable_stats: true };
  const { items, page_count } = asRecord(await api.request('GET', path`${kind}/${vhost}`, { query }));
  return { names: extractNames(Array.isArray(items) ? items : []), complete: page_count === 1 || page_count === 0 };
}

const extractNames = (items: readonly unknown[]): readonly string[] =>
  filterObjects<NamedObject>(items).flatMap(({ name }) => (name === undefined || name === '' ? [] : [name]));
