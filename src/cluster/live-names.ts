import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { type ManagementApi, path } from '../api/management-api.ts';
import { firstPageOf } from '../api/name-filter.ts';
import { asRecord, filterObjects } from '../api/shapes.ts';
import { onAbort } from '../async/on-abort.ts';
import type { Environment } from '../config/flags-and-env.ts';
import type { NodeSettings } from '../config/node-settings.ts';
import { cacheDirectory, readPrivate, writePrivate } from '../config/private-file.ts';
import type { Settings } from '../config/settings.ts';
import { openCluster } from './open.ts';

/** The kinds of object whose names a cluster can list. */
export type NameKind = 'queue' | 'exchange' | 'vhost' | 'user' | 'policy' | 'operator-policy' | 'node' | 'feature-flag';

/** A name lookup: kind, virtual host and typed prefix. */
export interface NameQuery {
  readonly kind: NameKind;
  readonly vhost: string;
  readonly beginning: string;
}

/** A cache entry, kept between completions. */
interface CachedNames extends NameList {
  /** The prefix that the names were fetched for. */
  readonly beginning: string;
  /** ms since 1970. */
  readonly at: number;
  /** The lookup failed, so it is not retried immediately. */
  readonly failed?: true;
}

/** Cache lifetimes in ms: `freshFor` for names, `retryAfter` for a failed lookup. */
const freshFor = 30_000;
const retryAfter = 10_000;
/** How long a shell's prompt waits for the cluster, in ms. TCP, TLS and the request take up to four round trips. */
const promptTimeout = 600;
/** Timeout in seconds for a background lookup. */
const backgroundTimeout = 5;

/**
 * Returns names for a prefix, from a 30 s cache or the cluster. If the cluster is slow, returns stale names and, if the
 * cache is writable, calls `retryInBackground` to retry with RABBITCTL_PATIENT set for the next TAB. Returns [] if the login needs a
 * prompt, or the cluster refuses and nothing is cached. Never prompts or prints.
 */
export async function liveNames(
  query: NameQuery,
  settings: Settings,
  env: Environment,
  retryInBackground: () => Promise<void>,
): Promise<readonly string[]> {
  const inBackground = env.RABBITCTL_PATIENT !== undefined;
  const file = cacheFile(query, settings, env);
  const cached = await readCache(file);
  if (cached !== undefined && isCacheHit(cached, query) && !(inBackground && cached.failed)) return cached.names;
  if (!settings.nodes.every(hasNonInteractiveLogin)) return [];
  // Loading undici would use up much of the wait, so the clock starts afterwards.
  await import('../api/transport.ts');
  const signal = AbortSignal.timeout(inBackground ? backgroundTimeout * 1000 : promptTimeout);
  // With a timeout, a hung node leaves time for the next one.
  const timeout = inBackground ? { value: backgroundTimeout, origin: 'completion' } : settings.timeout;
  const names = await fetchNames(query, { ...settings, timeout }, env, signal);
  const at = Date.now();
  const stale = { names: cached?.names ?? [], beginning: cached?.beginning ?? '', complete: cached?.complete ?? false };
  const next: CachedNames =
    names === undefined ? { ...stale, at, failed: true } : { ...names, beginning: queryPrefix(query), at };
  const isCached = await writePrivate(file, JSON.stringify(next)).then(
    () => true,
    () => false,
  );
  // Without a writable cache, a background lookup cannot help the next TAB.
  if (isCached && names === undefined && signal.aborted && !inBackground) await retryInBackground();
  return next.names;
}

function isCacheHit({ at, beginning, complete, failed }: CachedNames, query: NameQuery): boolean {
  const age = Date.now() - at;
  if (failed) return age >= 0 && age < retryAfter;
  const coversPrefix = complete ? query.beginning.startsWith(beginning) : query.beginning === beginning;
  return coversPrefix && age >= 0 && age < freshFor;
}

async function fetchNames(
  query: NameQuery,
  settings: Settings,
  env: Environment,
  signal: AbortSignal,
): Promise<NameList | undefined> {
  const cluster = openCluster(settings, { env, signal, warn: () => {} });
  try {
    // A DNS lookup ignores the abort signal.
    return await Promise.race([requestNames(cluster.api, query), aborted(signal)]);
  } catch {
    // Completion treats down, slow and refused alike. Running the command reports the error.
    return undefined;
  } finally {
    await cluster.close();
  }
}

function requestNames(api: ManagementApi, { kind, vhost, beginning }: NameQuery): Promise<NameList> {
  if (kind === 'queue' || kind === 'exchange') return listNamesByPrefix(api, `${kind}s`, vhost, beginning);
  if (kind === 'policy') return listAllNames(api, 'policies', vhost);
  if (kind === 'operator-policy') return listAllNames(api, 'operator-policies', vhost);
  return listAllNames(api, `${kind}s`);
}

const aborted = (signal: AbortSignal): Promise<undefined> =>
  new Promise((resolve) => onAbort(signal, () => resolve(undefined)));

/** True if login needs no interaction. A password command or prompt might open a window while the user types. */
function hasNonInteractiveLogin({ api: { username, password, token, tunnel } }: NodeSettings): boolean {
  const { value: source } = token;
  if (tunnel.value || typeof username.value !== 'string') return false;
  if (source === undefined) return ['text', 'file', 'environment'].includes(password.value.from);
  return source.from !== 'command' && (source.from !== 'oauth' || source.client.clientSecret?.from !== 'command');
}

/** Only queues and exchanges are fetched by prefix. */
const queryPrefix = ({ kind, beginning }: NameQuery): string =>
  kind === 'queue' || kind === 'exchange' ? beginning : '';

function cacheFile({ kind, vhost }: NameQuery, settings: Settings, env: Environment): string {
  const inVhost = ['queue', 'exchange', 'policy', 'operator-policy'].includes(kind);
  const nodes = settings.nodes.map(({ api }) => [api.url.value, api.username.value, api.token.value ?? '']);
  const cacheKey = JSON.stringify([settings.cluster.value, nodes, kind, inVhost ? vhost : '']);
  return join(cacheDirectory(env), 'names', `${createHash('sha256').update(cacheKey).digest('hex').slice(0, 32)}.json`);
}

async function readCache(file: string): Promise<CachedNames | undefined> {
  try {
    const { names, beginning, complete, at, failed } = JSON.parse(
      (await readPrivate(file)) ?? '{}',
    ) as Partial<CachedNames>;
    if (!Array.isArray(names) || typeof at !== 'number' || typeof beginning !== 'string') return undefined;
    return { names, beginning, complete: complete === true, at, ...(failed === true && { failed }) };
  } catch {
    // A missing or corrupt cache file is recreated.
    return undefined;
  }
}

interface NamedObject {
  readonly name?: string;
}

/** Names of one kind of object, and whether they include every match of the prefix. */
interface NameList {
  readonly names: readonly string[];
  readonly complete: boolean;
}

/** Fetches all names in one request, for kinds with few objects. */
async function listAllNames(
  api: ManagementApi,
  kind: 'vhosts' | 'users' | 'nodes' | 'feature-flags' | 'policies' | 'operator-policies',
  vhost?: string,
): Promise<NameList> {
  const target = vhost === undefined ? path`${kind}` : path`${kind}/${vhost}`;
  const answer = await api.request('GET', target, { query: { columns: 'name', disable_stats: true } });
  return { names: extractNames(Array.isArray(answer) ? answer : []), complete: true };
}

/** Fetches queue or exchange names by prefix. Reads only one page, because there may be 100,000. */
async function listNamesByPrefix(
  api: ManagementApi,
  kind: 'queues' | 'exchanges',
  vhost: string,
  prefix: string,
): Promise<NameList> {
  const name = `^${prefix.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}`;
  const query = { ...firstPageOf(name), columns: 'name,vhost', disable_stats: true };
  const { items, page_count } = asRecord(await api.request('GET', path`${kind}/${vhost}`, { query }));
  return { names: extractNames(Array.isArray(items) ? items : []), complete: page_count === 1 || page_count === 0 };
}

const extractNames = (items: readonly unknown[]): readonly string[] =>
  filterObjects<NamedObject>(items).flatMap(({ name }) => (name === undefined || name === '' ? [] : [name]));
