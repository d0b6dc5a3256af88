// An old replica whose log is longer can crash the leader of the next quorum queue of its name, again and again. The
// broker then refuses to delete that queue, and only a node tool can remove the replicas.

import { binaryOf } from '../steps/broker-calls.ts';
import { placeholderMark } from './plan/targets.ts';

/**
 * Returns the Erlang expression that deletes the replicas with these queue names on all running nodes. It spares those
 * of every declared queue but a placeholder, also of another virtual host that has the same name in Raft.
 */
export const strayReplicaDeletion = (vhost: string, names: readonly string[]): string =>
  [
    `Groups = [G || Name <- [${names.map(binaryOf).join(', ')}],`,
    `{ok, G} <- [rabbit_queue_type_util:qname_to_internal_name(rabbit_misc:r(${binaryOf(vhost)}, queue, Name))]],`,
    'Used = [G || Q <- rabbit_amqqueue:list(), {G, _} <- [amqqueue:get_pid(Q)],',
    `not lists:keymember(<<"${placeholderMark}">>, 1, amqqueue:get_arguments(Q))],`,
    '[ok = ra:force_delete_server(quorum_queues, {G, N}) || G <- Groups -- Used, N <- [node() | nodes()],',
    'is_binary(rpc:call(N, ra_directory, uid_of, [quorum_queues, G]))], ok.',
  ].join(' ');
