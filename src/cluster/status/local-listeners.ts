import { getListeners, hasStatisticsDisabled, type Listener } from '../../api/overview.js';
import { NotOverHttp, NotPermitted } from '../../errors.js';
import type { Node } from '../cluster.js';

/**
 * Returns this node's listeners. If HTTP lists none, throws NotOverHttp if the node keeps no statistics, and otherwise
 * NotPermitted: users without the tag monitoring see none.
 */
export async function localListeners({ api, name }: Node): Promise<readonly Listener[]> {
  const listeners = (await getListeners(api)).filter(({ node }) => node === name);
  if (listeners.length > 0) return listeners;
  if (await hasStatisticsDisabled(api))
    throw new NotOverHttp(`${name} has statistics disabled, so HTTP reports no listeners`);
  throw new NotPermitted(`${name} does not report its listeners`, { hint: 'The user needs the tag monitoring.' });
}

/** Like `localListeners`, but returns [] if HTTP lists none. For optional detail in an error message. */
export async function localListenersOrEmpty(node: Node): Promise<readonly Listener[]> {
  try {
    return await localListeners(node);
  } catch (error) {
    if (error instanceof NotPermitted || error instanceof NotOverHttp) return [];
    throw error;
  }
}
