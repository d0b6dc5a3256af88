// An old replica whose log is longer can crash the leader of the next quorum queue of its name, again and again. The
// broker then refuses to delete that queue, and only a node tool can remove the replicas.

import { binaryOf } from '../steps/broker-calls.ts';
import { placeholderMark } from './plan/targets.ts';

/**
 * Returns the Erlang expression that deletes the replicas with these queue names on all running nodes. It spares every
 * queue but a placeholder that any of these nodes knows, also one of another virtual host with the same name in Raft.
 */
export const strayReplicaDeletion = (vhost: string, names: readonly string[]): string =>
  [
    `Groups = [G || Name <- [${names.map(binaryOf).join(', ')}],`,
    `{ok, G} <- [rabbit_queue_type_util:qname_to_internal_name(rabbit_misc:r(${binaryOf(vhost)}, queue, Name))]],`,
    'Nodes = [N || N <- [node() | nodes()], rpc:call(N, rabbit, is_running, []) =:= true],',
    'Used = [G || N <- Nodes, Q <- rpc:call(N, rabbit_amqqueue, list_by_type, [quorum]), {G, _} <- [amqqueue:get_pid(Q)],',
    `not lists:keymember(<<"${placeholderMark}">>, 1, amqqueue:get_arguments(Q))],`,
    '[ok = ra:force_delete_server(quorum_queues, {G, N}) || G <- Groups, not lists:member(G, Used), N <- Nodes,',
    'is_binary(rpc:call(N, ra_directory, uid_of, [quorum_queues, G]))], ok.',
  ].join(' ');
