import { commandToType } from '../advice.js';
import { type ManagementApi, path, type RequestOptions } from '../api/management-api.js';
import { asRecord } from '../api/shapes.js';
import { CheckFailed, CliError, Unavailable } from '../errors.js';
import type { Node } from './cluster.js';

/** Explains an export failure caused by a non-ASCII cluster name, with a fix. Otherwise returns the error unchanged. */
export async function explainFailedExport(api: ManagementApi, error: Unavailable): Promise<Unavailable> {
  const name = await api.request('GET', path`cluster-name`).then(
    (answer) => String(asRecord(answer).name ?? ''),
    () => '',
  );
  if (/^[\x20-\x7e]*$/.test(name)) return error;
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
export async function exportViaNodeTool(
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
