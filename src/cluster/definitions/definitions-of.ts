import { exportDefinitions } from '../../api/definitions.js';
import type { ManagementApi, RequestOptions } from '../../api/management-api.js';
import { type DefinedObjects, type ReadDefinitionsOptions, readDefinitions } from './read-definitions.js';

/** Fetches a cluster's current definitions. Propagates export errors. */
export async function fetchDefinitions(
  api: ManagementApi,
  name: string,
  options: Pick<RequestOptions, 'signal' | 'deadline'> = {},
  readOptions: ReadDefinitionsOptions = {},
): Promise<DefinedObjects> {
  return readDefinitions(await collectText(exportDefinitions(api, undefined, options)), name, readOptions);
}

/** Concatenates all chunks into a string. */
export async function collectText(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const received: Uint8Array[] = [];
  for await (const chunk of chunks) received.push(chunk);
  return Buffer.concat(received).toString();
}
