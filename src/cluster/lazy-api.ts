import type { ManagementApi, Method, Path, RequestOptions } from '../api/management-api.js';
import { lazyResource } from './opened-once.js';

/** Returns an API that loads and creates its client on the first request. `signal` aborts all requests. */
export function lazyApi(
  url: string,
  signal: AbortSignal | undefined,
  open: () => Promise<ManagementApi>,
): ManagementApi {
  const limits = signal === undefined ? {} : { signal };
  const api = lazyResource(url, open);
  return {
    url,
    request: async (method, path, options) => (await api.get()).request(method, path, { ...limits, ...options }),
    async *stream(method: Method, path: Path, options?: RequestOptions) {
      yield* (await api.get()).stream(method, path, { ...limits, ...options });
    },
    async *items(path: Path, options?: RequestOptions) {
      yield* (await api.get()).items(path, { ...limits, ...options });
    },
    close: () => api.close(),
  };
}
