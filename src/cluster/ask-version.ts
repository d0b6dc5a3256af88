import type { Overview } from '../api/overview.js';
import type { NodeVersion } from './cluster.js';
import { httpCannotAnswer } from './http-cannot-answer.js';

/**
 * Returns the version from the overview, or from `own` if HTTP cannot answer or omits it. With --api-only, `own` is
 * undefined and an unknown version is empty. Propagates errors from both.
 */
export async function askVersion(
  overview: () => Promise<Overview>,
  own: (() => Promise<NodeVersion>) | undefined,
): Promise<NodeVersion> {
  try {
    const { rabbitmq_version: rabbitmq = '', erlang_version: erlang = '' } = await overview();
    if (own === undefined || (rabbitmq !== '' && erlang !== '')) return { rabbitmq, erlang };
  } catch (error) {
    if (own === undefined || !httpCannotAnswer(error)) throw error;
  }
  return own();
}
