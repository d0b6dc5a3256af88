// One line of a message file. docs/formats.md describes the format; a change of its meaning needs a new version.
import { isUtf8 } from 'node:buffer';
import { DataError } from '../errors.ts';
import type { HeaderTypes, Message, Properties } from './message.ts';
import { filterForOversizedHeaders, OversizedHeaders } from './oversized-headers.ts';
import { fromBase64, isShortString, isTable, isText } from './publish-options.ts';

const version = 1;

/** RabbitMQ 3's default for max_message_size. In Base64 or with escapes, it still fits into a string of Node.js. */
export const maxBodyBytes = 128 * 2 ** 20;

/** Limits for the JSON of a line, far above what headers can have: its depth, and its characters outside strings. */
const [maxDepth, maxStructure] = [1000, 4 * 2 ** 20];

/** Where a message was read. A line has these facts for its reader; loading ignores them. */
export interface Origin {
  readonly vhost: string;
  /** Absent for a message that was seen at an exchange. */
  readonly queue?: string;
  readonly redelivered?: boolean | undefined;
  readonly deliveryCount?: number | undefined;
  readonly offset?: number | undefined;
}

/** Returns the line with its line feed. */
export function formatLine(message: Message, origin: Origin): string {
  const { body, inexact } = message;
  const text = isUtf8(body) ? body.toString() : undefined;
  const isReadable = text !== undefined && !/[\0-\x08\x0b\x0c\x0e-\x1f]/.test(text);
  const line = {
    version,
    vhost: origin.vhost,
    queue: origin.queue,
    offset: origin.offset,
    redelivered: origin.redelivered,
    delivery_count: origin.deliveryCount,
    exchange: message.exchange,
    routing_key: message.routingKey,
    properties: message.properties,
    header_types: message.headerTypes,
    inexact: inexact?.reasons,
    raw_properties: inexact?.rawProperties?.toString('base64'),
    payload_encoding: isReadable ? 'string' : 'base64',
  };
  // Base64 needs no escapes, and looking for them takes most of the time.
  const payload = isReadable ? JSON.stringify(text) : `"${body.toString('base64')}"`;
  return `${JSON.stringify(line).slice(0, -1)},"payload":${payload}}\n`;
}

const keys: ReadonlySet<string> = new Set([
  ...['version', 'vhost', 'queue', 'offset', 'redelivered', 'delivery_count', 'exchange', 'routing_key'],
  ...['properties', 'header_types', 'inexact', 'raw_properties', 'payload_encoding', 'payload'],
]);

/** Throws DataError, which quotes no payload. `publishOptions` checks the values inside `properties`. */
export function parseLine(text: string): Message {
  const line = parseObject(text);
  if (line.version !== version) {
    if (typeof line.version !== 'number') throw new DataError('it lacks "version": 1');
    throw new DataError(`it has format version ${line.version}, and this rabbitctl reads only version ${version}`);
  }
  for (const key in line)
    if (!keys.has(key)) throw new DataError(`it has the unknown key ${JSON.stringify(key.slice(0, 80))}`);
  const { exchange = '', routing_key: routingKey = '', properties = {}, header_types: types, inexact } = line;
  if (!isShortString(exchange)) throw new DataError('exchange must be a string of at most 255 bytes');
  if (!isShortString(routingKey)) throw new DataError('routing_key must be a string of at most 255 bytes');
  if (!isTable(properties)) throw new DataError('properties must be an object');
  if (types !== undefined && !isTable(types)) throw new DataError('header_types must be an object');
  if (inexact !== undefined && !(Array.isArray(inexact) && inexact.every(isText)))
    throw new DataError('inexact must be a list of strings');
  const message: Message = {
    exchange,
    routingKey,
    properties: properties as Properties,
    headerTypes: types as HeaderTypes | undefined,
    inexact: inexact && { reasons: inexact, rawProperties: fromBase64(line.raw_properties) ?? Buffer.of() },
    body: parseBody(line.payload, line.payload_encoding ?? 'string'),
  };
  const filter = inexact && filterForOversizedHeaders(message);
  if (filter) throw new OversizedHeaders(filter);
  return message;
}

/** `JSON.parse` needs gigabytes for 50 MB of brackets. Throws DataError. */
export function checkStructure(text: string): void {
  if (text.length <= maxStructure && countOf('[', text) + countOf('{', text) <= maxDepth) return;
  let [depth, length] = [0, 0];
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') at = endOfString(text, at);
    else if (character === '[' || character === '{') depth++;
    else if (character === ']' || character === '}') depth--;
    if (depth > maxDepth) throw new DataError(`it is nested more than ${maxDepth} levels deep`);
    if (++length > maxStructure)
      throw new DataError(`it has more than ${maxStructure / 2 ** 20} MiB outside its strings`);
  }
}

/** Stops counting above `maxDepth`. */
function countOf(bracket: string, text: string): number {
  let count = 0;
  for (let at = text.indexOf(bracket); at !== -1 && count <= maxDepth; at = text.indexOf(bracket, at + 1)) count++;
  return count;
}

function endOfString(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at !== -1; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text[at - 1 - backslashes] === '\\') backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}

function parseObject(text: string): Readonly<Record<string, unknown>> {
  if (/^\s*\[\s*([{\]]|$)/.test(text))
    throw new DataError('it begins a JSON array, but each line must be one message', {
      hint: "Convert the array with: jq -c '.[]'",
    });
  if (text.length > maxDepth) checkStructure(text);
  let line: unknown;
  try {
    line = JSON.parse(text);
  } catch {
    // The parser's own message would quote the line.
    if (text.trim() === '{') throw new DataError('a message must be on one line, as jq -c writes it');
    throw new DataError(text.trimEnd().endsWith('}') ? 'it is not JSON' : 'it is not JSON, or it is cut off');
  }
  if (isTable(line)) return line;
  throw new DataError('it is not a JSON object');
}

function parseBody(payload: unknown, encoding: unknown): Buffer {
  if (encoding !== 'string' && encoding !== 'base64')
    throw new DataError('payload_encoding must be "string" or "base64"');
  if (typeof payload !== 'string') throw new DataError('payload must be a string');
  const body = encoding === 'base64' ? fromBase64(payload) : isText(payload) ? Buffer.from(payload) : undefined;
  if (body === undefined) throw new DataError(`payload is not valid ${encoding === 'base64' ? 'Base64' : 'Unicode'}`);
  if (body.length > maxBodyBytes) throw new DataError(`payload is larger than ${maxBodyBytes / 2 ** 20} MiB`);
  return body;
}
