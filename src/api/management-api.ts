export type Method = 'GET' | 'PUT' | 'POST' | 'DELETE';

/** A path below `/api/`. `path` percent-encodes its interpolated values, so a vhost named `/` cannot break it. */
export type Path = string & { readonly __path: unique symbol };

/** path`queues/${vhost}` with vhost `/` is `queues/%2F`. */
export function path(literals: TemplateStringsArray, ...values: readonly string[]): Path {
  return literals.reduce(
    (joined, literal, index) => joined + encodeURIComponent(values[index - 1] ?? '') + literal,
  ) as Path;
}

/** The virtual host that a path is about, if it is about one. */
export function vhostOfPath(target: string): string | undefined {
  const encoded = vhostInPath.exec(target)?.[1];
  return encoded === undefined ? undefined : decodeURIComponent(encoded);
}

/** What precedes the virtual host in a path. The last form is the usual one: `queues/VHOST/NAME`. */
const beforeVhost = [
  'queues/quorum(?=/[^/]+/[^/]+/(?:status|replicas))',
  'stream/(?:consumers|publishers|connections|super-streams)(?!/[^/]+/tracking$)',
  'parameters/[^/]+',
  '(?:shovels|federation-links|health/checks/[^/]+)/vhost',
  'queues|exchanges|bindings|consumers|stream|(?:operator-)?policies|vhosts|vhost-limits',
];
const vhostInPath = new RegExp(`^(?:${beforeVhost.join('|')})/([^/]+)`);

export const bulkRequests = 64;

export interface RequestOptions {
  /** Sent as JSON. */
  readonly body?: unknown;
  /** Raw JSON to stream instead of `body`. Called again for each attempt that sends data. */
  readonly chunks?: () => AsyncIterable<Uint8Array>;
  /** `?name=value` pairs, encoded here; undefined ones are left out. */
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  /** Extra headers, with ASCII values. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Credentials to test, instead of those the API was opened with. The name must not contain a colon. */
  readonly login?: { readonly username: string; readonly password: string };
  /** Returns the response as raw text instead of parsing JSON. */
  readonly asText?: true;
  /** One of up to `bulkRequests` that are sent at the same time, each on a connection of its own. */
  readonly isBulk?: true;
  readonly signal?: AbortSignal;
  /** Timeout in ms for the whole request; throws TimedOut. */
  readonly deadline?: number;
  /**
   * Failover timeout in ms. Without a response by then, throws ApiUnavailable (`timeout`), with `reached` only if
   * connected. Once connected, non-GET requests wait until `deadline`, because the server may be executing them.
   */
  readonly failoverTimeout?: number;
}

/**
 * The Management HTTP API of one node, or of any node of a cluster that answers. Throws only these errors:
 * - DataError: an empty name in the path, or 400 with the server's reason as message
 * - NotPermitted: 401, 403
 * - NotFound: 404
 * - CheckFailed: 405, 409, 412, 503 with a reason
 * - Unavailable: unreachable, truncated, not JSON, other 5xx
 * - TimedOut
 * - ConfigError: a reverse proxy changes or refuses a name with a slash
 * - NotOverHttp: a name `.` or `..`, which no URL can hold; statistics from a node that keeps none
 */
export interface ManagementApi {
  /** `https://mq1:15671`, without credentials: for messages. */
  readonly url: string;
  /** Resolves to the parsed JSON, or undefined where the answer has no body (201, 204). */
  request(method: Method, path: Path, options?: RequestOptions): Promise<unknown>;
  /** Streams the decompressed body; definitions can be 100 MB. */
  stream(method: Method, path: Path, options?: RequestOptions): AsyncIterable<Uint8Array>;
  /** Streams the elements of a list response in batches, in constant memory. */
  items(path: Path, options?: RequestOptions): AsyncIterable<readonly unknown[]>;
  close(): Promise<void>;
}
