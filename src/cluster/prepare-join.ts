/**
 * The arguments for rabbitmqctl that make a join safe after a reset.
 *
 * Before 4.3, `reset` leaves Khepri's Ra system running and forgets that Khepri was enabled. `join_cluster` then resets
 * the node as if it used Mnesia, and deletes the files that this system has open (rabbitmq-server#14748). The expression
 * stops the system in that state only, so it is safe on any version and on a running node.
 */
export const prepareJoinWords: readonly string[] = [
  'eval',
  [
    'is_pid(whereis(ra_systems_sup))',
    'erlang:function_exported(rabbit_khepri, is_enabled, 0)',
    'not (rabbit:is_running() orelse rabbit:is_booting() orelse rabbit_khepri:is_enabled())',
    'rabbit_ra_systems:ensure_stopped().',
  ].join(' andalso '),
];
