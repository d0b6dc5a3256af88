import { type ManagementApi, type Path, path, type RequestOptions } from './management-api.js';

type WaitOptions = Pick<RequestOptions, 'signal' | 'deadline'>;

/**
 * Streams the definitions (everything except messages) of the cluster or one virtual host as the server's raw JSON.
 * Needs the tag administrator. Throws DataError if the virtual host does not exist, ApiUnavailable if the export is cut
 * off.
 */
export function exportDefinitions(
  api: ManagementApi,
  vhost?: string,
  options: WaitOptions = {},
): AsyncIterable<Uint8Array> {
  return api.stream('GET', definitionsPath(vhost), options);
}

/**
 * Creates the defined objects and overwrites those with the same name; others are untouched. The server stops at the
 * first object it rejects. Each call of `chunks` returns a fresh JSON stream. Needs the tag administrator. Throws
 * DataError with the server's reason. With `vhost`, all objects go into that virtual host; NotFound if it is missing.
 */
export async function importDefinitions(
  api: ManagementApi,
  chunks: () => AsyncIterable<Uint8Array>,
  options: WaitOptions = {},
  vhost?: string,
): Promise<void> {
  await api.request('POST', definitionsPath(vhost), { chunks, ...options });
}

function definitionsPath(vhost: string | undefined): Path {
  return vhost === undefined ? path`definitions` : path`definitions/${vhost}`;
}
