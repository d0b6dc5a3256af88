% The calls of check_if_new_quorum_queue_replicas_have_finished_initial_sync and of metadata_store_status. One that fails,
% hangs or is missing in this version prints nothing.
Ask = fun(M, F) -> rpc:call(node(), M, F, [], 5000) end,
[io:format("initial_sync_done~n") || Ask(rabbit_quorum_queue, list_with_local_promotable_for_cli) =:= []],
io:put_chars([io_lib:format("metadata_member ~ts ~0p~n", [proplists:get_value(<<"Node Name">>, Row), proplists:get_value(<<"Raft State">>, Row)]) ||
  Ask(rabbit_khepri, is_enabled) =:= true, Row <- Ask(rabbit_khepri, status)]).
