%% Prints each quorum queue whose replica on this node has no process or no data, with the directory of that replica.
%% A node that boots or is drained, and a virtual host that is down, have stopped their replicas on purpose. A queue that
%% is being declared or deleted lacks its process for a moment, so a second look must agree.
%% With Khepri, a node that has lost its data gets the metadata and its quorum queues back by itself. But the stream
%% coordinator still lists it, and never starts a replica there.
Coordinator = rabbit_stream_coordinator,
IsListed = fun(Peer) ->
  case catch ra:members({local, {Coordinator, Peer}}, 2000) of {ok, Members, _} -> lists:keymember(node(), 2, Members); _ -> false end
end,
LacksCoordinator = fun() ->
  whereis(Coordinator) =:= undefined andalso (catch ra_directory:uid_of(coordination, Coordinator)) =:= undefined andalso lists:any(IsListed, nodes())
end,
%% A replica that has started without its files counts as online. An idle leader never contacts it, so it stays empty.
IsEmpty = fun(Group) ->
  case catch ra:key_metrics({Group, node()}) of
    #{term := 0, last_index := 0} -> lists:any(fun(Peer) -> rpc:call(Peer, ra_leaderboard, lookup_leader, [Group], 2000) =:= {Group, Peer} end, nodes());
    _ -> false
  end
end,
Dead = fun() ->
  IsDrained = (catch rabbit_maintenance:is_being_drained_local_read(node())) =:= true,
  (rabbit:is_running() andalso not rabbit:is_booting() andalso not IsDrained) orelse error(node_is_not_in_service),
  [{Resource, Group} ||
    Q <- rabbit_amqqueue:list(), amqqueue:get_type(Q) =:= rabbit_quorum_queue,
    {Group, _} <- [amqqueue:get_pid(Q)], whereis(Group) =:= undefined orelse IsEmpty(Group),
    #{nodes := Nodes} <- [amqqueue:get_type_state(Q)],
    lists:member(node(), case is_map(Nodes) of true -> maps:keys(Nodes); false -> Nodes end),
    {resource, Vhost, _, _} = Resource <- [amqqueue:get_name(Q)], rabbit_vhost_sup_sup:is_vhost_alive(Vhost)] ++
  [{{resource, <<>>, queue, <<"rabbit_stream_coordinator">>}, Coordinator} || LacksCoordinator()]
end,
Lasting = case Dead() of [] -> []; First -> timer:sleep(2000), First -- (First -- Dead()) end,
Folder = fun(Group) ->
  case try ra_directory:uid_of(quorum_queues, Group) catch error:undef -> ra_directory:uid_of(Group) end of
    undefined -> <<>>;
    Id -> Id
  end
end,
[io:format("dead ~s ~s~n", [base64:encode(<<Vhost/binary, 0, Name/binary>>), Folder(Group)]) || {{resource, Vhost, queue, Name}, Group} <- Lasting],
replicas_asked.
