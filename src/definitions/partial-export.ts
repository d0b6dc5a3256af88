// Reads what the export of the cluster has of a few virtual hosts, without the rest of that export.

import { exportDefinitions, type Fields, type ObjectKind } from '../api/definitions.ts';
import { LoginRefused } from '../api/errors.ts';
import { parseJson } from '../api/json.ts';
import { type ManagementApi, path, type RequestOptions } from '../api/management-api.ts';
import type { Overview } from '../api/overview.ts';
import { listVhostPermissions, listVhostTopicPermissions } from '../api/permissions.ts';
import { asRecord } from '../api/shapes.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import { isAscii, listInternalExchanges, readExporter, withoutExclusiveBindings } from '../cluster/export-fallback.ts';
import { CliError, Interrupted, TimedOut, Unavailable } from '../errors.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { vhostKinds } from './document.ts';
import { JsonScanner } from './json-scanner.ts';

/** For more virtual hosts, one whole export is cheaper than their requests. */
export const fewVhosts = 8;

export type Waiting = Pick<RequestOptions, 'signal' | 'deadline'>;

interface Collector {
  add(kind: ObjectKind, record: Fields): void;
}

/**
 * Adds the virtual hosts and their `vhostKinds` to `into`, as the export of the cluster has them, and returns the
 * server's versions. Adds nothing and returns undefined if only that export can answer. Throws like `unlessRefused`.
 */
export async function readVhostExports(
  api: ManagementApi,
  vhosts: readonly string[],
  into: Collector,
  options: Waiting,
): Promise<Overview | undefined> {
  // The server cannot write the header for a name outside ASCII.
  if (vhosts.length > fewVhosts || !vhosts.every(isAscii)) return undefined;
  const exporter = await readExporter(api, options);
  const { rabbitmq_version: version, enable_queue_totals: hasTotals } = exporter;
  // With this setting an export may lack its queues, which only that of the cluster gets back.
  if (version === undefined || hasTotals) return undefined;
  const parts = await unlessRefused(mapSideBySide(vhosts, (vhost) => fetchPart(api, vhost, version, options)));
  for (const part of parts ?? []) addPart(part, version, into);
  return parts && exporter;
}

/** Like `readVhostExports` for one virtual host and its permissions, but `into` is incomplete if this returns undefined. */
export async function readVhostWithPermissions(api: ManagementApi, vhost: string, into: Collector, options: Waiting) {
  const versions = await readVhostExports(api, [vhost], into, options);
  const lists =
    versions &&
    (await unlessRefused(Promise.all([listVhostPermissions(api, vhost), listVhostTopicPermissions(api, vhost)])));
  for (const permission of lists?.[0] ?? []) into.add('permissions', { ...permission });
  for (const permission of lists?.[1] ?? []) into.add('topic_permissions', { ...permission });
  return lists && versions;
}

/**
 * Returns undefined if a route for a part of the definitions fails where the export of the cluster may succeed, as for
 * a missing virtual host or behind a proxy. Throws if the login is refused, no node answers or the time is up.
 */
export const unlessRefused = <Answer>(request: Promise<Answer>): Promise<Answer | undefined> =>
  request.catch((error: unknown) => {
    const isFinal = [LoginRefused, TimedOut, Interrupted].some((kind) => error instanceof kind);
    if (isFinal || !(error instanceof CliError) || (error instanceof Unavailable && !error.reached)) throw error;
    return undefined;
  });

async function fetchPart(api: ManagementApi, vhost: string, version: string, options: Waiting) {
  const isDescribed = hasFeature(version, 'vhost_settings_in_export') && !hasFeature(version, 'stored_vhost_in_export');
  const [chunks, described, internal] = await Promise.all([
    Array.fromAsync(withoutExclusiveBindings(exportDefinitions(api, vhost, options), version)),
    isDescribed ? api.request('GET', path`vhosts/${vhost}`, { ...options, query: { disable_stats: true } }) : {},
    hasFeature(version, 'internal_exchanges_in_export') ? [] : listInternalExchanges(api, vhost, options),
  ]);
  return { vhost, chunks, described: asRecord(described), internal };
}

function addPart(part: Awaited<ReturnType<typeof fetchPart>>, version: string, into: Collector): void {
  const { vhost, chunks, described, internal } = part;
  let metadata: unknown;
  const scanner = new JsonScanner('the export', {
    member: (key, isList) => (isList ? vhostKinds.includes(key as ObjectKind) : key === 'metadata'),
    value: (key, json) => {
      if (key === 'metadata') metadata = parseJson(json);
      else into.add(key as ObjectKind, { ...asRecord(parseJson(json)), vhost });
    },
  });
  // Clients can create names that are not UTF-8.
  const decoder = new TextDecoder();
  for (const chunk of chunks) scanner.write(decoder.decode(chunk, { stream: true }));
  scanner.write('', true);
  for (const exchange of internal) into.add('exchanges', exchange);
  const settings = hasFeature(version, 'stored_vhost_in_export') ? { metadata } : exportedSettings(described);
  into.add('vhosts', { name: vhost, ...settings });
}

/** The export omits the fields that are not set, and repeats the default queue type in the metadata. */
function exportedSettings(described: Fields): Fields {
  const [description, tags, type] = ['description', 'tags', 'default_queue_type'].map((field) =>
    described[field] === 'undefined' ? undefined : described[field],
  );
  const metadata = { ...asRecord(described.metadata), ...(type !== undefined && { default_queue_type: type }) };
  return { description, tags, default_queue_type: type, metadata };
}
