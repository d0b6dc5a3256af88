import { LoginRefused } from '../api/errors.js';
import type { ManagementApi } from '../api/management-api.js';
import { getOwnUser } from '../api/who-am-i.js';
import { DataError, NotOverHttp, NotPermitted } from '../errors.js';

/**
 * Throws NotOverHttp if HTTP refuses an administrator something that rabbitmqctl, which checks no permissions, can do:
 * a queue or shovel in a virtual host without permissions, or another connection's exclusive queue. Other users get the
 * refusal: the node tool must not bypass it.
 */
export async function asAnyone<T>(api: ManagementApi, request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    const mayNot = error instanceof NotPermitted && !(error instanceof LoginRefused);
    const isOthers = error instanceof DataError && notTheirs.test(error.message);
    if ((!mayNot && !isOthers) || !(await getOwnUser(api)).tags.includes('administrator')) throw error;
    throw new NotOverHttp(error.message, { cause: error });
  }
}

const notTheirs = /cannot obtain exclusive access|may not connect to vhost/;
