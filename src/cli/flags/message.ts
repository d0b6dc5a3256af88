import { readFile } from 'node:fs/promises';
import { DataError } from '../../errors.js';

/** Reads the payload from the command line, a file or stdin. */
export async function readPayload(
  { payload, file }: { readonly payload: string | undefined; readonly file: string | undefined },
  stdin: () => AsyncIterable<Uint8Array>,
): Promise<Uint8Array> {
  if (payload !== undefined) return Buffer.from(payload);
  if (file === undefined || file === '-') {
    const chunks: Uint8Array[] = [];
    for await (const chunk of stdin()) chunks.push(chunk);
    return Buffer.concat(chunks);
  }
  try {
    return await readFile(file);
  } catch (cause) {
    throw new DataError(`${file} cannot be read: ${(cause as NodeJS.ErrnoException).code}`, { cause });
  }
}

/**
 * Throws DataError for non-AMQP properties, which the server would silently drop, and for wrong value types, which it
 * reports as Erlang terms.
 */
export function checkProperties(properties: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(properties)) {
    if (integerProperties.has(name)) {
      if (!Number.isInteger(value)) throw new DataError(`the property ${name} must be a whole number`);
    } else if (name === 'headers') {
      if (typeof value !== 'object' || value === null || Array.isArray(value)) {
        throw new DataError('the property headers must be a JSON object');
      }
    } else if (!stringProperties.has(name)) {
      const known = [...integerProperties, ...stringProperties, 'headers'].toSorted().join(', ');
      throw new DataError(`unknown message property "${name}"`, { hint: `Valid properties: ${known}.` });
    } else if (typeof value !== 'string') throw new DataError(`the property ${name} must be a string`);
  }
}

const integerProperties: ReadonlySet<string> = new Set(['delivery_mode', 'priority', 'timestamp']);

const stringProperties: ReadonlySet<string> = new Set([
  ...['app_id', 'cluster_id', 'content_encoding', 'content_type', 'correlation_id', 'expiration'],
  ...['message_id', 'reply_to', 'type', 'user_id'],
]);
