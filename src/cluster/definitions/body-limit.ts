import { commandToType } from '../../advice.js';
import { getEffectiveConfiguration } from '../../api/nodes.js';
import { DataError } from '../../errors.js';
import { utf8Chunks } from '../../text-input.js';
import type { Cluster } from '../cluster.js';
import { orUnknown } from './import-target.js';
import { isInRange } from './refusal-checks.js';
import type { DefinitionsSource } from './source.js';

/** Throws the DataError of the import if the server would refuse a body of this size, and warns if it might. */
export async function checkBodyLimit(
  cluster: Cluster,
  source: DefinitionsSource,
  version: string,
  warn: (line: string) => void,
): Promise<void> {
  let bytes = 0;
  for await (const chunk of utf8Chunks(source.chunks(), source)) bytes += chunk.length;
  // Before 4.0.4 the server checks only between its reads, and counts bits instead of bytes.
  const countsBits = isInRange(version, { until: '4.0.4' });
  if (countsBits && bytes <= bytesPerRead) return;
  const isLarge = bytes > bytesPerRead;
  // The version does not tell: Debian has added the limit to 3.8.9 and 3.10.8, which show no settings over HTTP.
  const environment =
    (await orUnknown(getEffectiveConfiguration(cluster.api))) ??
    (isLarge ? await orUnknown(environmentViaTool(cluster)) : '');
  if (environment === undefined)
    return warn(
      `Warning: the definitions have ${bytes} bytes, and the server's size limit could not be read. The import may fail.`,
    );
  const setting = /\{max_http_body_size,\s*(\d+)\}/.exec(environment)?.[1];
  if (setting === undefined) return;
  const limit = countsBits ? (Math.floor(Number(setting) / 8 / bytesPerRead) + 1) * bytesPerRead : Number(setting);
  if (bytes > limit) throw tooLargeError(`The definitions have ${bytes} bytes, and the server accepts ${limit}.`);
}

/** The default of cowboy_req:read_body. */
const bytesPerRead = 8_000_000;

async function environmentViaTool(cluster: Cluster): Promise<string | undefined> {
  const node = await cluster.answering();
  const { stdout, code } = await node.tool('rabbitmqctl', ['environment', '--formatter', 'erlang'], {
    quiet: true,
    deadline: 60_000,
  });
  return code === 0 ? stdout : undefined;
}

export const tooLargeError = (sizes?: string, cause?: Error): DataError =>
  new DataError('the definitions are too large for the server', {
    exitCode: 69,
    hint: [
      ...(sizes === undefined ? [] : [sizes]),
      'The limit is management.http.max_body_size in rabbitmq.conf of the node, in bytes; before 4.0.4, in bits.',
      `The node tool has no limit. Copy the file to a node. Then: ${importOnNodeCommand()}`,
    ].join('\n'),
    cause,
  });

export const importOnNodeCommand = (): string =>
  commandToType('on-node', ['rabbitmqctl', 'import_definitions', 'FILE'], { node: 'NODE' });
