import { buffer } from 'node:stream/consumers';
import { completeExport } from '../api/complete-export.ts';
import { type Fields, readList, rewriteList } from '../api/definitions.ts';
import { isConnectionLost } from '../api/errors.ts';
import { type ManagementApi, path, type RequestOptions } from '../api/management-api.ts';
import type { Overview } from '../api/overview.ts';
import { asRecord } from '../api/shapes.ts';
import { QueueUnlisted } from '../api/unlisted-queues.ts';
import { CheckFailed, CliError, NotFound, Unavailable } from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import { objectKey } from '../text/object-key.ts';
import { hasFeature } from '../versions/capabilities.ts';
import type { Node } from './cluster.ts';
import { isServerError } from './fallback.ts';
import { toolNotice } from './tool-notice.ts';

export interface ExportFallback {
  /** Nodes for the fallback, in order of preference. Undefined with --api-only. */
  readonly nodes: (() => Promise<readonly Node[]>) | undefined;
  readonly warn: (line: string) => void;
}

/**
 * Wraps an API to fall back to a node tool if exporting definitions fails with HTTP 5xx, as it always does with a
 * non-ASCII cluster name, and to correct an export that could not be imported, or that omits queues.
 * All reads of a whole cluster's definitions go through here.
 */
export function withExportFallback(api: ManagementApi, { nodes, warn }: ExportFallback): ManagementApi {
  const warned = new Set<string>();
  const warnOnce = (line: string) => {
    if (!warned.has(line)) warn(line);
    warned.add(line);
  };
  const fallback = { nodes, warn: warnOnce };
  return {
    get url() {
      return api.url;
    },
    request: (method, path, options) => api.request(method, path, options),
    items: (path, options) => api.items(path, options),
    stream: (method, path, options) => {
      const answer = api.stream(method, path, options);
      return method === 'GET' && path === 'definitions' ? streamExport(api, answer, fallback, options) : answer;
    },
    close: () => api.close(),
  };
}

/** For the definitions as one node has them, such as on its side of a partition. */
export const withOwnExport = (node: Node, warn: ExportFallback['warn']): ManagementApi =>
  withExportFallback(node.api, { nodes: async () => [node], warn });

async function* streamExport(
  api: ManagementApi,
  overHttp: AsyncIterable<Uint8Array>,
  { nodes, warn }: ExportFallback,
  options: RequestOptions = {},
): AsyncGenerator<Uint8Array, void> {
  let mayBreakOff = false;
  try {
    const exporter = await readExporter(api, options);
    const { rabbitmq_version: version, enable_queue_totals: hasTotals, cluster_name: name = '' } = exporter;
    // With such a name, 4.4 answers 200 and then closes the connection.
    mayBreakOff = !isAscii(name);
    const isReadWhole = hasTotals || version === undefined || mayBreakOff;
    const chunks = isReadWhole ? [await completeExport(api, await buffer(overHttp), options)] : overHttp;
    const complete =
      version !== undefined && hasFeature(version, 'internal_exchanges_in_export')
        ? chunks
        : withInternalExchanges(api, chunks, options);
    yield* version === undefined ? complete : withoutExclusiveBindings(complete, version);
  } catch (error) {
    // These errors come before any chunk is yielded.
    if (!(error instanceof QueueUnlisted || isServerError(error) || (mayBreakOff && isConnectionLost(error))))
      throw error;
    const explained = await explainFailedExport(api, error);
    if (nodes === undefined) throw explained;
    warn(toolNotice('rabbitmqctl', explained.message));
    yield* withInternalExchanges(api, [await exportViaNodeTool(await nodes(), explained, options)], options);
  }
}

/** Empty if the server does not answer this request: the export itself may still work. */
export async function readExporter(api: ManagementApi, options: RequestOptions): Promise<Overview> {
  const columns = 'rabbitmq_version,product_name,product_version,enable_queue_totals,cluster_name';
  const query = { disable_stats: true, columns };
  try {
    return asRecord(await api.request('GET', path`overview`, { ...options, query }));
  } catch (error) {
    if (error instanceof NotFound || isServerError(error)) return {};
    throw error;
  }
}

/** Without these exchanges, the bindings that an export has for them cannot be imported. */
async function* withInternalExchanges(
  api: ManagementApi,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  options: RequestOptions,
): AsyncGenerator<Uint8Array, void> {
  const internal = await listInternalExchanges(api, undefined, options);
  if (internal.length === 0) return yield* chunks;
  yield* rewriteList(chunks, 'exchanges', (exported) => {
    const present = new Set(exported.map(objectKey));
    return [...exported, ...internal.filter((exchange) => !present.has(objectKey(exchange)))];
  });
}

/** The broker refuses to import a binding whose queue is missing. */
export async function* withoutExclusiveBindings(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  version: string,
): AsyncGenerator<Uint8Array, void> {
  if (!hasFeature(version, 'exclusive_bindings_in_export')) return yield* chunks;
  // The bindings may come before the queues.
  const whole = await Array.fromAsync(chunks);
  const queues = new Set((await readList(whole, 'queues'))?.map(objectKey));
  const hasTarget = ({ vhost, destination: name, destination_type: type }: Fields) =>
    type !== 'queue' || queues.has(objectKey({ vhost, name } as Fields));
  const bindings = (await readList(whole, 'bindings')) ?? [];
  yield* bindings.every(hasTarget) ? whole : rewriteList(whole, 'bindings', (all) => all.filter(hasTarget));
}

/** Lists the internal exchanges that clients have declared in one virtual host or in all. Throws API errors. */
export async function listInternalExchanges(api: ManagementApi, vhost: string | undefined, options: RequestOptions) {
  const internal: Fields[] = [];
  const query = { disable_stats: true, columns: 'vhost,name,type,durable,auto_delete,internal,arguments' };
  const from = vhost === undefined ? path`exchanges` : path`exchanges/${vhost}`;
  for await (const batch of api.items(from, { ...options, query }))
    internal.push(...batch.map(asRecord).filter(isDeclaredInternal));
  return internal;
}

/** The server and federation links create their own internal exchanges. */
const isDeclaredInternal = ({ internal, name, type }: Fields): boolean =>
  internal === true && !String(name).startsWith('amq.') && type !== 'x-federation-upstream';

export const isAscii = (name: string): boolean => /^[\x20-\x7e]*$/.test(name);

/** Explains an export failure caused by a non-ASCII cluster name, with a fix. Otherwise returns the error unchanged. */
async function explainFailedExport(api: ManagementApi, error: Unavailable): Promise<Unavailable> {
  const name = await api.request('GET', path`cluster-name`).then(
    (answer) => String(asRecord(answer).name ?? ''),
    () => '',
  );
  if (isAscii(name)) return error;
  return new Unavailable(`RabbitMQ's HTTP API cannot export definitions while the cluster is named "${name}"`, {
    reached: true,
    hint: `It fails for any non-ASCII name. Remove --api-only to use the node tool, or rename the cluster: ${commandToType('set_cluster_name', ['NAME'])}`,
    cause: error,
  });
}

/**
 * Exports the definitions with rabbitmqctl on the first node where it succeeds. Throws Unavailable with all reasons if
 * every node fails.
 */
async function exportViaNodeTool(
  nodes: readonly Node[],
  httpError: Unavailable,
  { signal, deadline }: RequestOptions,
): Promise<Uint8Array> {
  const failures: string[] = [];
  for (const node of nodes) {
    const { name, host } = node;
    const argv = ['--quiet', 'export_definitions', '--format', 'json', '-'];
    try {
      const { stdout, stderr, code } = await node.tool('rabbitmqctl', argv, {
        toleratesText: false,
        ...(signal && { signal }),
        ...(deadline !== undefined && { deadline }),
      });
      // 3.x may write lines of its log first.
      const start = stdout.search(/^\{/m);
      if (code === 0 && start !== -1) return Buffer.from(start === 0 ? stdout : stdout.slice(start));
      throw new CheckFailed(`the export by rabbitmqctl on ${host.name} failed with code ${code}`, {
        node: name,
        hint: stderr.trim() || stdout.slice(0, 500).trim(),
      });
    } catch (error) {
      if (!(error instanceof CliError) || signal?.aborted) throw error;
      failures.push([`Node tool on ${name}: ${error.message}`, error.hint ?? []].flat().join('\n'));
    }
  }
  throw new Unavailable('could not export the definitions from any node, over HTTP or with the node tool', {
    reached: true,
    hint: [`HTTP: ${httpError.message}`, ...failures].join('\n'),
    cause: httpError,
  });
}
