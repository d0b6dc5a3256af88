%% Prints what a broker's Erlang runtime knows of its cluster, also while RabbitMQ boots or is stopped.
%% A question that fails, or that waits for a peer, prints no line.
Ask = fun(Key, Question) ->
  {Pid, Ref} = spawn_monitor(fun() -> exit(try {answer, Question()} catch _:_ -> normal end) end),
  receive
    {'DOWN', Ref, _, _, {answer, Words}} -> io:format("fact ~s ~ts~n", [Key, lists:join(" ", [io_lib:format("~ts", [W]) || W <- Words])]);
    {'DOWN', Ref, _, _, _} -> ok
  after 3000 -> exit(Pid, kill), erlang:demonitor(Ref, [flush])
  end
end,
Khepri = fun() -> try rabbit_khepri:is_enabled() catch error:undef -> false end end,
Ask(application, fun() ->
  case {rabbit:is_running(), rabbit:is_booting()} of {_, true} -> [booting]; {true, _} -> [running]; _ -> [stopped] end
end),
%% This process stops RabbitMQ in a minority and waits for the majority (rabbit_node_monitor:await_cluster_recovery/1).
Ask(paused, fun() ->
  Mode = application:get_env(rabbit, cluster_partition_handling, ignore),
  [is_pid(whereis(rabbit_outside_app_process)) andalso Mode =/= ignore andalso Mode =/= autoheal]
end),
Ask(khepri, fun() -> [Khepri()] end),
Ask(connected, fun() -> nodes() end),
Ask(directory, fun() -> [try rabbit:data_dir() catch error:undef -> rabbit_mnesia:dir() end] end),
Ask(members, fun() ->
  case Khepri() of true -> rabbit_khepri:locally_known_nodes(); false -> rabbit_mnesia:cluster_nodes(all) end
end),
Ask(running, fun() ->
  case Khepri() of true -> [node() | nodes()]; false -> mnesia:system_info(running_db_nodes) end
end),
Ask(partitions, fun() -> rabbit_node_monitor:partitions() end),
runtime_asked.
