import { setTimeout as sleep } from 'node:timers/promises';
import { type ClientConnection, checkCloseReason, closeClientConnection } from '../api/connections.js';
import { tagHint } from '../api/errors.js';
import type { ManagementApi } from '../api/management-api.js';
import { getCurrentUser } from '../api/who-am-i.js';
import { Interrupted, NotOverHttp, NotPermitted } from '../errors.js';
import { withPartialProgress } from './partial-progress.js';
import { canSeeAllObjects } from './visibility.js';

export interface CloseConnectionsOptions {
  readonly list: () => Promise<readonly ClientConnection[]>;
  /** The reason sent to the clients. */
  readonly explanation: string;
  readonly signal: AbortSignal;
  /** Delay in ms after each connection. */
  readonly delay?: number;
}

/**
 * Closes client connections and returns their count, including any that closed in the meantime. Throws NotOverHttp if
 * the user cannot see all connections or HTTP cannot carry the explanation. Other errors report how many were closed.
 */
export async function closeConnections(api: ManagementApi, options: CloseConnectionsOptions): Promise<number> {
  const { list, explanation, signal, delay = 0 } = options;
  checkCloseReason(explanation);
  const user = await getCurrentUser(api);
  if (!canSeeAllObjects(user)) throw hiddenConnectionsError(user.name);
  const connections = await list();
  const batchSize = delay === 0 ? 8 : 1;
  let closed = 0;
  const close = async ({ name = '' }: ClientConnection): Promise<void> => {
    await closeClientConnection(api, name, explanation);
    closed++;
  };
  try {
    for (let first = 0; first < connections.length; first += batchSize) {
      const results = await Promise.allSettled(connections.slice(first, first + batchSize).map(close));
      const failed = results.find((result) => result.status === 'rejected');
      if (failed !== undefined) throw failed.reason;
      if (delay > 0) await sleep(delay, undefined, { signal });
    }
  } catch (cause) {
    const error = signal.aborted ? new Interrupted('interrupted', { cause }) : cause;
    throw closed === 0
      ? error
      : withPartialProgress(error, `${closed} of ${connections.length} connections were closed.`);
  }
  return closed;
}

function hiddenConnectionsError(name: string): NotOverHttp {
  const message = `HTTP shows user "${name}" only its own connections`;
  return new NotOverHttp(message, { cause: new NotPermitted(message, { hint: tagHint('administrator', name) }) });
}
