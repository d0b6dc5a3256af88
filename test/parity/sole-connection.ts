/**
 * An expression that takes the lease of the container ID `billing`, which starts the Raft group of sole connections.
 * The node's init process never ends, so the lease stays.
 */
export const takeLease =
  'rabbit_sole_conn:acquire(refuse_connection, <<"/">>, <<"billing">>, <<"ops">>, whereis(init)).';
