import { commandToType } from '../../advice.js';
import type { ManagementApi } from '../../api/management-api.js';
import { getEffectiveConfiguration } from '../../api/nodes.js';
import { DataError } from '../../errors.js';
import { utf8Chunks } from '../../text-input.js';
import { orUnknown } from './import-target.js';
import { isInRange } from './refusal-checks.js';
import type { DefinitionsSource } from './source.js';

/** Throws the DataError of the import if the server would refuse a body of this size, and warns if it might. */
export async function checkBodyLimit(
  api: ManagementApi,
  source: DefinitionsSource,
  version: string,
  warn: (line: string) => void,
): Promise<void> {
  const limit = isInRange(version, readsOnce) ? bytesPerRead : await configuredLimit(api);
  if (limit === undefined) return;
  let bytes = 0;
  for await (const chunk of utf8Chunks(source.chunks(), source)) bytes += chunk.length;
  if (bytes <= limit) return;
  const sizes = `The definitions have ${bytes} bytes, and the server's limit is ${limit}.`;
  // Before 4.2.5 the server checks only between its reads, so the last read may pass the limit.
  const reads = isInRange(version, readsOnce) ? 1 : Math.floor(limit / bytesPerRead) + 1;
  if (isInRange(version, { since: '4.2.5' }) || bytes > reads * bytesPerRead * 1.03) throw tooLargeError(sizes);
  warn(`Warning: ${sizes} RabbitMQ ${version} checks the limit only every 8 MB, so the import may fail.`);
}

/** These versions refuse a body that does not arrive in one read. */
const readsOnce = { until: '3.8.10' };

/** The versions that do not show their settings have no such limit. */
async function configuredLimit(api: ManagementApi): Promise<number | undefined> {
  const environment = (await orUnknown(getEffectiveConfiguration(api))) ?? '';
  const digits = /\{max_http_body_size,\s*(\d+)\}/.exec(environment)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** The default of cowboy_req:read_body. A read ends with the packet that passes it. */
const bytesPerRead = 8_000_000;

export const tooLargeError = (sizes?: string, cause?: Error): DataError =>
  new DataError('the definitions are too large for the server', {
    exitCode: 69,
    hint: [
      ...(sizes === undefined ? [] : [sizes]),
      'The limit is management.http.max_body_size in rabbitmq.conf of the node, in bytes. Up to 3.8.9 it is always 8 MB.',
      `The node tool has no limit. Copy the file to a node. Then: ${importOnNodeCommand()}`,
    ].join('\n'),
    cause,
  });

export const importOnNodeCommand = (): string =>
  commandToType('on-node', ['rabbitmqctl', 'import_definitions', 'FILE'], { node: 'NODE' });
