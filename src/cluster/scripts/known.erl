%% Prints what the members that answer know, as JSON in the shapes of the HTTP API. It avoids every function that lists
%% the running members, because those wait for a silent one. `Silent` are not called, and `Wanted` selects the queues.
CallAll = fun(Calls, Limit) ->
  Started = [spawn_monitor(fun() -> exit({answer, rpc:call(N, M, F, A, Limit)}) end) || {N, M, F, A} <- Calls],
  End = erlang:monotonic_time(millisecond) + Limit,
  [receive {'DOWN', Ref, _, _, {answer, Answer}} -> Answer
   after max(0, End - erlang:monotonic_time(millisecond)) -> exit(Pid, kill), {badrpc, timeout}
   end || {Pid, Ref} <- Started]
end,
Text = fun(Value) -> rabbit_data_coercion:to_binary(Value) end,
Figures = fun(Pairs) -> maps:from_list([{K, V} || is_list(Pairs), {K, V} <- Pairs, is_number(V) orelse is_boolean(V)]) end,
Members = lists:sort(try rabbit_nodes:list_members() catch error:undef -> rabbit_mnesia:cluster_nodes(all) end),
Connected = [N || N <- Members, lists:member(N, [node() | nodes()])],
Called = [N || N <- Connected, not lists:member(Text(N), Silent)],
States = lists:zip(Called, CallAll([{N, rabbit, is_running, []} || N <- Called], 2500)),
Running = [N || {N, true} <- States],
Member = fun(N) ->
  [Fixed, Sampled, Version, Erlang, Type] = CallAll([
    {N, ets, lookup_element, [node_metrics, N, 2]}, {N, ets, lookup_element, [node_coarse_metrics, N, 2]},
    {N, rabbit_misc, version, []}, {N, rabbit_misc, otp_release, []}, {N, rabbit_db_cluster, node_type, []}], 2500),
  Versions = [{rabbitmq_version, Text(Version)} || is_list(Version)] ++ [{erlang_version, Text(Erlang)} || is_list(Erlang)]
    ++ [{applications, [#{name => rabbit, version => Text(Version)}]} || is_list(Version)]
    ++ [{partitions, P} || is_list(Fixed), {partitions, P} <- Fixed] ++ [{type, ram} || Type =:= ram],
  maps:merge(maps:merge(Figures(Fixed), Figures(Sampled)), maps:from_list(Versions))
end,
Nodes = [maps:merge(
  #{name => N, type => disc, running => lists:member(N, Running),
    being_drained => (catch rabbit_maintenance:is_being_drained_local_read(N)) =:= true},
  case lists:member(N, Running) of true -> Member(N); false -> #{} end) || N <- Members],
Listeners = [maps:with([node, protocol, ip_address, port], maps:from_list(rabbit_mgmt_format:listener(L))) ||
  Own <- CallAll([{N, rabbit_networking, node_listeners, [N]} || N <- Running], 2500), is_list(Own), L <- Own],
Records = case Wanted of
  none -> [];
  _ -> lists:sort([{[V, Name], Q} ||
    Q <- try rabbit_db_queue:get_all() catch error:undef -> ets:tab2list(rabbit_queue) end,
    {resource, V, queue, Name} <- [amqqueue:get_name(Q)], lists:prefix(Wanted, [V, Name])])
end,
Home = fun(Q) -> case amqqueue:get_pid(Q) of {_, N} -> N; P when is_pid(P) -> node(P); _ -> null end end,
%% A stream would count its consumers on all members.
Keys = fun(Q) ->
  [state, messages, messages_ready, messages_unacknowledged, memory | [consumers || amqqueue:get_type(Q) =/= rabbit_stream_queue]]
end,
Served = [Record || {_, Q} = Record <- Records, lists:member(Home(Q), Running)],
Infos = maps:from_list(lists:zip([Key || {Key, _} <- Served], CallAll([
  {Home(Q), rabbit_amqqueue, info, [Q | [Keys(Q) || amqqueue:get_type(Q) =/= rabbit_classic_queue]]} || {_, Q} <- Served],
  2500 + length(Served)))),
%% A leader that has just been elected reports 0, so only its own state can confirm that count.
Zeros = [Record || {Key, Q} = Record <- Served, amqqueue:get_type(Q) =:= rabbit_quorum_queue,
  Info <- [maps:get(Key, Infos)], is_list(Info), lists:member({messages, 0}, Info)],
Overviews = CallAll([{Home(Q), ra, member_overview, [amqqueue:get_pid(Q)]} || {_, Q} <- Zeros], 2500 + length(Zeros)),
Unknown = maps:from_list([{Key, case Overview of
  {ok, #{machine := #{num_messages := 0}}, _} -> [];
  _ -> [messages, messages_ready, messages_unacknowledged]
end} || {{Key, _}, Overview} <- lists:zip(Zeros, Overviews)]),
Queue = fun({[V, Name] = Key, Q}) ->
  Info = maps:get(Key, Infos, [{state, down}]),
  Replicas = case amqqueue:get_type_state(Q) of
    #{nodes := R} when is_map(R) -> maps:keys(R); #{nodes := R} -> R; _ -> []
  end,
  Types = #{rabbit_classic_queue => classic, rabbit_quorum_queue => quorum, rabbit_stream_queue => stream},
  Optional = [{state, S} || is_list(Info), {state, S} <- Info, is_atom(S)]
    ++ [{K, P} || {K, P} <- [{policy, rabbit_policy:name(Q)}, {operator_policy, rabbit_policy:name_op(Q)}], is_binary(P)]
    ++ [Pair || Replicas =/= [], Pair <- [{leader, Home(Q)}, {members, Replicas}, {online, Replicas -- (Replicas -- Running)}]],
  maps:merge(maps:merge(maps:without(maps:get(Key, Unknown, []), Figures(Info)), maps:from_list(Optional)), #{
    vhost => V, name => Name, node => Home(Q), type => maps:get(amqqueue:get_type(Q), Types, amqqueue:get_type(Q)),
    durable => amqqueue:is_durable(Q), auto_delete => amqqueue:is_auto_delete(Q),
    exclusive => is_pid(amqqueue:get_exclusive_owner(Q)), arguments => rabbit_misc:amqp_table(amqqueue:get_arguments(Q))})
end,
Known = #{
  sight => #{members => Members, missing => Members -- Running,
    awaited => Connected -- [N || {N, State} <- States, State =/= {badrpc, timeout}]},
  overview => #{node => node(), cluster_name => rabbit_nodes:cluster_name(), listeners => Listeners,
    cluster_tags => maps:from_list(try [{_, _} | _] = rabbit_runtime_parameters:value_global(cluster_tags) catch _:_ -> [] end),
    product_name => Text(rabbit:product_name()), product_version => Text(rabbit:product_version()),
    rabbitmq_version => Text(rabbit_misc:version()), erlang_version => Text(rabbit_misc:otp_release()),
    enable_queue_totals => false, disable_stats => not lists:any(fun(N) -> maps:is_key(mem_used, N) end, Nodes)},
  nodes => Nodes,
  vhosts => [#{name => V} || V <- rabbit_vhost:list_names()],
  queues => lists:map(Queue, Records)},
io:format("known ~s~n", [base64:encode(iolist_to_binary(rabbit_json:encode(Known)))]).
