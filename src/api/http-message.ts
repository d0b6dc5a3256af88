import type { Readable } from 'node:stream';
import type { Method } from './management-api.js';

export interface HttpRequest {
  readonly method: Method;
  /** Path and query, already encoded. */
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  /** An iterable is streamed. */
  readonly body: string | AsyncIterable<Uint8Array> | undefined;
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
