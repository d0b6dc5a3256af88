import { hasBooted } from '../cluster/booted.ts';
import type { Node } from '../cluster/cluster.ts';
import { fallBackIfDisconnected } from '../cluster/fallback.ts';
import { NotOverHttp } from '../errors.ts';
import { localListeners } from './listeners.ts';

/** Whether the node has ended its boot. Throws NotOverHttp if the node tool must decide, and the errors of the API. */
export async function isBooted(node: Node): Promise<boolean> {
  const answer = await fallBackIfDisconnected(hasBooted(node));
  if (answer !== undefined) return answer;
  // Before 3.8.10 the user may lack the tag for the listeners. With --api-only, that is then the error.
  const cause = await localListeners(node).then(
    () => undefined,
    (error: unknown) => error,
  );
  throw new NotOverHttp(`HTTP lists no AMQP listener of ${node.name}, so it does not show whether the boot has ended`, {
    cause,
  });
}

/** The node tool's words. Scripts look for them. */
export const bootMessage = (node: string, isOver: boolean): string =>
  isOver
    ? `RabbitMQ on node ${node} is fully booted and running`
    : `RabbitMQ on node ${node} is not running or has not fully booted yet (check with is_booting)`;
