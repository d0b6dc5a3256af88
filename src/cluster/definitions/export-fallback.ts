import type { ManagementApi, RequestOptions } from '../../api/management-api.js';
import type { Node } from '../cluster.js';
import { isServerError } from '../fallback.js';

export interface ExportFallback {
  /** Nodes for the fallback, in order of preference. Undefined with --api-only. */
  readonly nodes: (() => Promise<readonly Node[]>) | undefined;
  readonly warn: (line: string) => void;
}

/**
 * Wraps an API to fall back to a node tool if exporting definitions fails with HTTP 5xx, as it always does with a
 * non-ASCII cluster name. All reads of a cluster's definitions go through here.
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

async function* streamExport(
  api: ManagementApi,
  overHttp: AsyncIterable<Uint8Array>,
  { nodes, warn }: ExportFallback,
  options: RequestOptions = {},
): AsyncGenerator<Uint8Array, void> {
  try {
    yield* overHttp;
  } catch (error) {
    // A 5xx response fails before any chunk is yielded.
    if (!isServerError(error)) throw error;
    const { exportViaNodeTool, explainFailedExport } = await import('./export-by-tool.js');
    const explained = await explainFailedExport(api, error);
    if (nodes === undefined) throw explained;
    warn(`Asking the node's own rabbitmqctl: ${explained.message}`);
    yield await exportViaNodeTool(await nodes(), explained, options);
  }
}
