import { mapNotFound } from '../api/is-found.js';
import { listStreamClients, type StreamClient } from '../api/streams.js';
import { NotOverHttp } from '../errors.js';
import { hasFeature } from './capabilities.js';
import type { Cluster } from './cluster.js';
import { warnIfFiltered } from './shown-to-user.js';

interface StreamListContext {
  readonly cluster: Pick<Cluster, 'api'>;
  readonly note: (line: string) => void;
}

/**
 * Lists stream consumers or publishers. Throws NotOverHttp if HTTP cannot, so that the node tool reports a missing
 * virtual host or plugin.
 */
export async function fetchStreamClients(
  { cluster: { api }, note }: StreamListContext,
  kind: 'consumers' | 'publishers',
  vhost: string,
  rabbitmq: string,
): Promise<readonly StreamClient[]> {
  if (!hasFeature(rabbitmq, 'plugin_lists_over_http'))
    throw new NotOverHttp('HTTP cannot reproduce the output of this RabbitMQ version');
  const found = mapNotFound(
    listStreamClients(api, kind, vhost),
    (cause) => new NotOverHttp(`HTTP cannot list stream ${kind} in this virtual host`, { cause }),
  );
  return warnIfFiltered(api, note, found);
}
