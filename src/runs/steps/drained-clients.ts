import { listClientConnections } from '../../api/connections.ts';
import { path } from '../../api/management-api.ts';
import { isTcp, type Listener } from '../../api/overview.ts';
import { expectList } from '../../api/shapes.ts';
import { listenersViaTool } from '../../cluster/discovery.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { asUnknown } from '../../errors.ts';

interface Connection {
  readonly name?: string;
  readonly node?: string;
  readonly user?: string;
  readonly type?: string;
  readonly protocol?: string;
  readonly client_properties?: Readonly<Record<string, unknown>>;
}

export interface RemainingClients {
  /** The connections that the drain has yet to close. */
  readonly closing: readonly Connection[];
  /** The connections of the stream protocol, which no drain closes. */
  readonly streams: readonly Connection[];
}

/**
 * A drain does not close internal connections as it closes clients: direct or marked ones
 * (rabbit_networking:local_connections/0). Without statistics, only its name marks a direct one: a process id, or
 * the number of a session of AMQP 1.0 at its end.
 */
const isClient = ({ name, type, client_properties }: Connection): boolean =>
  type !== 'direct' && !/^<| \(\d+\)$/.test(name ?? '') && client_properties?.['ignore-maintenance'] !== true;

/** Returns a function that asks a peer for the clients of the drained `member`. It throws the errors of the API. */
export function watchClients(member: Member): (peer: Member) => Promise<RemainingClients> {
  let before = Number.POSITIVE_INFINITY;
  let listeners: readonly Listener[] | undefined;
  const clientsIn = (all: readonly Connection[]) => all.filter((one) => one.node === member.name && isClient(one));
  const isStream = ({ name, protocol }: Connection) =>
    protocol === undefined
      ? listeners?.filter(isTcp).some((one) => one.protocol?.startsWith('stream') && name?.endsWith(`:${one.port}`))
      : protocol === 'stream';

  return async ({ node: { api } }) => {
    let clients = clientsIn(await listClientConnections(api));
    // Only the statistics show which connections a drain keeps. They are costly, so they wait until the count stops falling.
    if (clients.length > 0 && clients.length >= before) {
      const query = { columns: 'name,node,user,type,protocol,client_properties' };
      clients = clientsIn(expectList(api, await api.request('GET', path`connections`, { query })));
      // Without statistics, only the port at the end of its name shows the protocol of a connection.
      if (clients.some(({ name, protocol }) => protocol === undefined && name?.includes(' -> ')))
        listeners ??= await listenersViaTool(member.node).catch(asUnknown);
    }
    const closing = clients.filter((one) => !isStream(one));
    before = closing.length;
    return { closing, streams: clients.filter(isStream) };
  };
}
