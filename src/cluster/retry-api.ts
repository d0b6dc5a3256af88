import { NoConnectionInTime, NoTokenNow } from '../api/errors.js';
import type { ManagementApi, Method } from '../api/management-api.js';
import { CliError, TimedOut, Unavailable } from '../errors.js';
import type { Retry } from './retry.js';

/** Tells `retry` about the outages and effects of one node's requests. */
export function reportingTo(retry: Retry, api: ManagementApi): ManagementApi {
  return aroundRequests(api, async (method, send, isStreamed) => {
    try {
      const answer = await send();
      retry.recordAnswer();
      // A streamed answer is printed as it arrives.
      if (method !== 'GET' || isStreamed) retry.commit();
      return answer;
    } catch (error) {
      if (method !== 'GET' && !wasNeverSent(error)) retry.commit();
      if (error instanceof CliError && isTemporary(error)) retry.recordOutage(error);
      else retry.recordAnswer();
      throw error;
    }
  });
}

/** Repeats reads, and writes that were never sent, once the command cannot start again. */
export const retrying = (retry: Retry, api: ManagementApi): ManagementApi =>
  aroundRequests(api, (method, send) =>
    retry.step(send, (error) => isTemporary(error) && (method === 'GET' || wasNeverSent(error))),
  );

/** True if waiting may help. It does not help against a wrong certificate or another service on the port. */
export function isTemporary(error: CliError): boolean {
  if (error instanceof TimedOut || error instanceof NoTokenNow) return true;
  return error instanceof Unavailable && !('why' in error && lastingReasons.has(error.why));
}

const lastingReasons: ReadonlySet<unknown> = new Set(['tls', 'not-json', 'not-management']);

const wasNeverSent = (error: unknown): boolean =>
  error instanceof NoConnectionInTime ||
  error instanceof NoTokenNow ||
  (error instanceof Unavailable && !error.reached);

type Around = <T>(method: Method, send: () => Promise<T>, isStreamed: boolean) => Promise<T>;

/** Passes each request through `around`. For a streamed answer, `send` resolves at the first chunk. */
function aroundRequests(api: ManagementApi, around: Around): ManagementApi {
  async function* streamed<T>(method: Method, open: () => AsyncIterable<T>): AsyncGenerator<T, void> {
    const begin = async () => {
      const rest = open()[Symbol.asyncIterator]();
      return { first: await rest.next(), rest };
    };
    const { first, rest } = await around(method, begin, true);
    try {
      for (let next = first; !next.done; next = await rest.next()) yield next.value;
    } finally {
      await rest.return?.();
    }
  }
  return {
    get url() {
      return api.url;
    },
    request: (method, path, options) => around(method, () => api.request(method, path, options), false),
    stream: (method, path, options) => streamed(method, () => api.stream(method, path, options)),
    items: (path, options) => streamed('GET', () => api.items(path, options)),
    close: () => api.close(),
  };
}
