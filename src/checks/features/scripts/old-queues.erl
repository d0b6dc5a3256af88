%% Prints each quorum queue of which no replica has applied machine version 4, with the members that run no replica.
%% It reads Ra's counters, so it makes two calls for each node, and a busy queue does not delay it.
%% Beside a node of 3.13 the broker refuses the flag. On 4.0 each new leader raises the version.
IsNew = rabbit_misc:version() >= "4.1",
Nodes = [Node || IsNew, Node <- rabbit_nodes:list_running()],
IsAtRisk = IsNew andalso rabbit_feature_flags:is_enabled('rabbitmq_4.0.0') =/= true andalso
  lists:all(fun(Node) -> erpc:call(Node, rabbit_misc, version, [], 30000) >= "4.1" end, Nodes),
Old = fun(Queues) ->
  Counters = lists:foldl(fun(Node, All) -> maps:merge(All, erpc:call(Node, ra_counters, overview, [], 30000)) end, #{}, Nodes),
  VersionOf = fun(Id) -> maps:get(effective_machine_version, maps:get(Id, Counters, #{}), 0) end,
  [Q || Q <- Queues, {Group, _} <- [amqqueue:get_pid(Q)], lists:all(fun(Node) -> VersionOf({Group, Node}) < 4 end, Nodes)]
end,
All = fun() -> rabbit_amqqueue:list_by_type(quorum) end,
%% A queue that is being declared or deleted has no counters for a moment, so a second look must agree.
Lasting = case IsAtRisk andalso Old(All()) of
  [_ | _] = First ->
    timer:sleep(1000),
    Seen = gb_sets:from_list([amqqueue:get_name(Q) || Q <- First]),
    Old([Q || Q <- All(), gb_sets:is_member(amqqueue:get_name(Q), Seen)]);
  _ -> []
end,
Running = gb_sets:from_list([{Name, Node} || Lasting =/= [], Node <- Nodes, Name <- erpc:call(Node, erlang, registered, [], 30000)]),
io:put_chars([io_lib:format("old ~s~s~n", [base64:encode(<<Vhost/binary, 0, Name/binary>>), Missing]) ||
  Q <- Lasting, {resource, Vhost, queue, Name} <- [amqqueue:get_name(Q)], {Group, _} <- [amqqueue:get_pid(Q)],
  #{nodes := Members} <- [amqqueue:get_type_state(Q)],
  Missing <- [[[32, atom_to_list(Node)] || Node <- Members, not gb_sets:is_member({Group, Node}, Running)]]]),
versions_asked.
