import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { ManagementApi } from '../api/management-api.js';
import { allNames, type Names, namesBeginning } from '../api/names.js';
import type { NodeSettings } from '../config/node-settings.js';
import type { Environment } from '../config/outer-layers.js';
import { cacheFolder, readPrivate, writePrivate } from '../config/private-file.js';
import type { Settings } from '../config/settings.js';
import { onAbort } from '../on-abort.js';
import { openCluster } from './open.js';

/** The kinds of object whose names a cluster can list. */
export type NameKind = 'queue' | 'exchange' | 'vhost' | 'user' | 'policy' | 'operator-policy' | 'node' | 'feature-flag';

/** A name lookup: kind, virtual host and typed prefix. */
export interface Wanted {
  readonly kind: NameKind;
  readonly vhost: string;
  readonly beginning: string;
}

/** A cache entry, kept between completions. */
interface Kept extends Names {
  /** The prefix that the names were fetched for. */
  readonly beginning: string;
  /** ms since 1970. */
  readonly at: number;
  /** The lookup failed, so it is not retried immediately. */
  readonly failed?: true;
}

/** Cache lifetimes in ms: `freshFor` for names, `leftAloneFor` for a failed lookup. */
const freshFor = 30_000;
const leftAloneFor = 10_000;
/** How long a shell's prompt waits for the cluster, in ms. */
const atPrompt = 100;
/** Timeout in seconds for a background lookup. */
const patience = 5;

/**
 * Returns names for a prefix, from a 30 s cache or the cluster. If the cluster is slow, returns stale names and, if the
 * cache is writable, calls `late` to retry with RABBITCTL_PATIENT set for the next TAB. Returns [] if the login needs a
 * prompt, or the cluster refuses and nothing is cached. Never prompts or prints.
 */
export async function liveNames(
  wanted: Wanted,
  settings: Settings,
  env: Environment,
  late: () => Promise<void>,
): Promise<readonly string[]> {
  const patient = env.RABBITCTL_PATIENT !== undefined;
  const file = cacheFile(wanted, settings, env);
  const kept = await read(file);
  if (kept !== undefined && serves(kept, wanted) && !(patient && kept.failed)) return kept.names;
  if (!settings.nodes.every(logsInAlone)) return [];
  // Loading undici takes as long as the whole wait, so the clock starts afterwards.
  await import('../api/transport.js');
  const signal = AbortSignal.timeout(patient ? patience * 1000 : atPrompt);
  // With a timeout, a hung node leaves time for the next one.
  const timeout = patient ? { value: patience, origin: 'completion' } : settings.timeout;
  const names = await asked(wanted, { ...settings, timeout }, env, signal);
  const at = Date.now();
  const stale = { names: kept?.names ?? [], beginning: kept?.beginning ?? '', complete: kept?.complete ?? false };
  const next: Kept =
    names === undefined ? { ...stale, at, failed: true } : { ...names, beginning: beginningOf(wanted), at };
  const isKept = await writePrivate(file, JSON.stringify(next)).then(
    () => true,
    () => false,
  );
  // Without a writable cache, a background lookup cannot help the next TAB.
  if (isKept && names === undefined && signal.aborted && !patient) await late();
  return next.names;
}

function serves({ at, beginning, complete, failed }: Kept, wanted: Wanted): boolean {
  const age = Date.now() - at;
  if (failed) return age >= 0 && age < leftAloneFor;
  const holds = complete ? wanted.beginning.startsWith(beginning) : wanted.beginning === beginning;
  return holds && age >= 0 && age < freshFor;
}

async function asked(
  wanted: Wanted,
  settings: Settings,
  env: Environment,
  signal: AbortSignal,
): Promise<Names | undefined> {
  const cluster = openCluster(settings, { env, signal, warn: () => {} });
  try {
    // A DNS lookup ignores the abort signal.
    return await Promise.race([namesOf(cluster.api, wanted), aborted(signal)]);
  } catch {
    // Completion treats down, slow and refused alike. Running the command reports the error.
    return undefined;
  } finally {
    await cluster.close();
  }
}

function namesOf(api: ManagementApi, { kind, vhost, beginning }: Wanted): Promise<Names> {
  if (kind === 'queue' || kind === 'exchange') return namesBeginning(api, `${kind}s`, vhost, beginning);
  if (kind === 'policy') return allNames(api, 'policies', vhost);
  if (kind === 'operator-policy') return allNames(api, 'operator-policies', vhost);
  return allNames(api, `${kind}s`);
}

const aborted = (signal: AbortSignal): Promise<undefined> =>
  new Promise((resolve) => onAbort(signal, () => resolve(undefined)));

/** True if login needs no interaction. A password command or prompt might open a window while the user types. */
function logsInAlone({ api: { password, token, tunnel } }: NodeSettings): boolean {
  const { value: source } = token;
  if (tunnel.value) return false;
  if (source === undefined) return ['text', 'file', 'environment'].includes(password.value.from);
  return source.from !== 'command' && (source.from !== 'oauth' || source.client.clientSecret?.from !== 'command');
}

/** Only queues and exchanges are fetched by prefix. */
const beginningOf = ({ kind, beginning }: Wanted): string => (kind === 'queue' || kind === 'exchange' ? beginning : '');

function cacheFile({ kind, vhost }: Wanted, settings: Settings, env: Environment): string {
  const inVhost = ['queue', 'exchange', 'policy', 'operator-policy'].includes(kind);
  const nodes = settings.nodes.map(({ api }) => [api.url.value, api.username.value, api.token.value ?? '']);
  const facts = JSON.stringify([settings.cluster.value, nodes, kind, inVhost ? vhost : '']);
  return join(cacheFolder(env), 'names', `${createHash('sha256').update(facts).digest('hex').slice(0, 32)}.json`);
}

async function read(file: string): Promise<Kept | undefined> {
  try {
    const { names, beginning, complete, at, failed } = JSON.parse((await readPrivate(file)) ?? '{}') as Partial<Kept>;
    if (!Array.isArray(names) || typeof at !== 'number' || typeof beginning !== 'string') return undefined;
    return { names, beginning, complete: complete === true, at, ...(failed === true && { failed }) };
  } catch {
    // A missing or corrupt cache file is recreated.
    return undefined;
  }
}
