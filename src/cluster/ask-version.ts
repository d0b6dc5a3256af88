import type { Overview } from '../api/overview.js';
import type { NodeVersion } from './cluster.js';
import { allowsFallback } from './http-cannot-answer.js';

/**
 * Returns the version from the overview, or from `fallback` if HTTP cannot answer or omits it. With --api-only, `fallback` is
 * undefined and an unknown version is empty. Propagates errors from both.
 */
export async function fetchVersion(
  overview: () => Promise<Overview>,
  fallback: (() => Promise<NodeVersion>) | undefined,
): Promise<NodeVersion> {
  try {
    const { rabbitmq_version: rabbitmq = '', erlang_version: erlang = '' } = await overview();
    if (fallback === undefined || (rabbitmq !== '' && erlang !== '')) return { rabbitmq, erlang };
  } catch (error) {
    if (fallback === undefined || !allowsFallback(error)) throw error;
  }
  return fallback();
}
