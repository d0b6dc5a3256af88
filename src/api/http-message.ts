import { pipeline, type Readable } from 'node:stream';
import { createBrotliDecompress, createGunzip, createInflate } from 'node:zlib';
import { onAbort } from '../async/on-abort.ts';
import { CliError, DataError, Interrupted, NotOverHttp, TimedOut } from '../errors.ts';
import { NoConnectionInTime } from './errors.ts';
import type { Method, Path, RequestOptions } from './management-api.ts';

export interface HttpRequest {
  readonly method: Method;
  /** Path and query, already encoded. */
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  /** An iterable is streamed. */
  readonly body: string | AsyncIterable<Uint8Array> | undefined;
  readonly isBulk?: true | undefined;
  readonly signal: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** May be compressed. Fails when the connection ends too early. Destroying it before its end closes the connection. */
  readonly body: Readable;
}

/** The header's value, the first one if it came more than once. */
export function getHeader(response: HttpResponse, name: string): string | undefined {
  const value = response.headers[name];
  return typeof value === 'string' ? value : value?.[0];
}

/** `?name=value&…`, or nothing. */
export function queryString(query: RequestOptions['query'] = {}): string {
  const pairs = Object.entries(query)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${encodeURIComponent(name)}=${encodeURIComponent(String(value)).replaceAll('%2C', ',')}`);
  return pairs.length === 0 ? '' : `?${pairs.join('&')}`;
}

/**
 * Rejects `.`, `..` and empty names. Servers resolve the dots, even encoded, and drop empty segments, so even a GET
 * would address something else (`queues/` lists the queues of all virtual hosts).
 */
export function checkPath(path: Path): void {
  if (/(^|\/)\.\.?(\/|$)/.test(path)) throw new NotOverHttp('HTTP cannot address an object named "." or ".."');
  if (path.includes('//') || path.endsWith('/')) throw new DataError('a name must not be empty');
}

const decoders = new Map([
  ['gzip', createGunzip],
  ['x-gzip', createGunzip],
  ['deflate', createInflate],
  ['br', createBrotliDecompress],
]);

/** Returns the decompressed body. The stream fails if the body or its compressed data is truncated. */
export function decompressBody(response: HttpResponse): AsyncIterable<Uint8Array> {
  const createDecoder = decoders.get(getHeader(response, 'content-encoding')?.trim().toLowerCase() ?? '');
  if (createDecoder === undefined || getHeader(response, 'content-length') === '0') return response.body;
  // Errors of both streams reach the decoder's reader; the callback only prevents a second throw.
  return pipeline(response.body, createDecoder({ chunkSize: 64 * 1024 }), () => {});
}

/** Reads the body as text, stopping once `limit` bytes have arrived. */
export async function readText(body: AsyncIterable<Uint8Array>, limit = Number.POSITIVE_INFINITY): Promise<string> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of body) {
    chunks.push(chunk);
    length += chunk.length;
    if (length >= limit) break;
  }
  return Buffer.concat(chunks).toString('utf8');
}

/** A time limit that ends at its deadline or when the caller aborts. */
export interface RequestDeadline {
  /** The abort reason is a CliError. */
  readonly signal: AbortSignal;
  /** Aborts before the deadline. */
  abort(reason: CliError): void;
  /** Stops the timer. Must always be called. */
  end(): void;
}

/** Starts the timer. `deadline` is in ms; `label` names the request in the TimedOut message. */
export function startDeadline(
  deadline: number | undefined,
  outer: AbortSignal | undefined,
  label: string,
): RequestDeadline {
  const controller = new AbortController();
  const { signal } = controller;
  const timer =
    deadline === undefined
      ? undefined
      : setTimeout(() => controller.abort(new TimedOut(`no answer to ${label} within ${deadline / 1000} s`)), deadline);
  // An abandoned response (for example on a full disk) must not keep the process alive until the deadline.
  timer?.unref();
  const forwardAbort = () => controller.abort(toCliError(outer?.reason, label));
  onAbort(outer, forwardAbort);
  if (outer?.aborted) forwardAbort();
  return {
    signal,
    abort: (reason) => controller.abort(reason),
    end() {
      clearTimeout(timer);
      outer?.removeEventListener('abort', forwardAbort);
    },
  };
}

/**
 * Converts TimedOut to NoConnectionInTime, for a request that never connected: the network may be at fault rather than
 * the broker.
 */
export function toConnectTimeout(reason: Error): Error {
  if (!(reason instanceof TimedOut)) return reason;
  const hint = 'the machine is down, or a firewall drops the packets';
  return new NoConnectionInTime(reason.message.replace(/^no answer/, 'no connection, so no answer'), { hint });
}

function toCliError(reason: unknown, label: string): CliError {
  if (reason instanceof CliError) return reason;
  const timedOut = reason instanceof Error && reason.name === 'TimeoutError';
  return timedOut
    ? new TimedOut(`no answer to ${label} in time`, { cause: reason })
    : new Interrupted(`aborted: ${label}`, { cause: reason });
}
