import { LoginRefused } from '../api/errors.js';
import type { ManagementApi } from '../api/management-api.js';
import { getCurrentUser } from '../api/who-am-i.js';
import { DataError, NotOverHttp, NotPermitted } from '../errors.js';

/**
 * Throws NotOverHttp if HTTP refuses an administrator something that rabbitmqctl, which checks no permissions, can do:
 * a queue or shovel in a virtual host without permissions, or another connection's exclusive queue. Other users get the
 * refusal: the node tool must not bypass it.
 */
export async function fallBackIfForbidden<T>(api: ManagementApi, request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    const isForbidden = error instanceof NotPermitted && !(error instanceof LoginRefused);
    const isInaccessible = error instanceof DataError && inaccessiblePattern.test(error.message);
    if ((!isForbidden && !isInaccessible) || !(await getCurrentUser(api)).tags.includes('administrator')) throw error;
    throw new NotOverHttp(error.message, { cause: error });
  }
}

const inaccessiblePattern = /cannot obtain exclusive access|may not connect to vhost/;
