% Prints a line for each replica on this node that is not known to have its leader's position:
% `behind TYPE KEY POSITION TARGET`. It reads counters, with a few calls for each node, however many queues there are.
% Nodes may run different Erlang releases, so only named functions travel between them.
Queues = [{Type, amqqueue:get_name(Q), amqqueue:get_pid(Q), Members} ||
  Q <- rabbit_amqqueue:list(),
  Type <- [amqqueue:get_type(Q)],
  lists:member(Type, [rabbit_quorum_queue, rabbit_stream_queue]),
  {members, Members} <- Type:info(Q, [members]),
  lists:member(node(), Members), length(Members) > 1],
Call = fun(Node, M, F, A) ->
  case rpc:call(Node, M, F, A, 30000) of {badrpc, Why} -> error({no_answer, Node, Why}); Answer -> Answer end
end,
% Both readers return {{Queue, Node}, {Written, Target}} for each running replica.
ReadQuorum = fun(Node) ->
  {Names, Servers} = lists:unzip([{Name, {Server, Node}} ||
    {rabbit_quorum_queue, Name, {Server, _}, Members} <- Queues, lists:member(Node, Members)]),
  case lists:member({key_metrics, 1}, Call(Node, ra, module_info, [exports])) of
    true ->
      [{{Name, Node}, {max(Written, Snapshot), Committed}} ||
        {Name, #{state := State, last_written_index := Written, snapshot_index := Snapshot, commit_index := Committed}}
          <- lists:zip(Names, Call(Node, lists, map, [erlang:make_fun(ra, key_metrics, 1), Servers])),
        not lists:member(State, [noproc, unknown, init, recover])];
    % Before 3.13 there is only a sample, taken every five seconds.
    false -> [{{element(1, Row), Node}, {element(6, Row), element(5, Row)}} || Row <- Call(Node, ets, tab2list, [ra_metrics])]
  end
end,
ReadStreams = fun(Node) ->
  [{{Name, Node}, {Offset + 1, case Role of osiris_writer -> Offset + 1; _ -> unknown end}} ||
    lists:keymember(rabbit_stream_queue, 1, Queues),
    {{Role, Name}, #{offset := Offset}} <- maps:to_list(Call(Node, osiris_counters, overview, [])),
    lists:member(Role, [osiris_writer, osiris_replica])]
end,
Peers = [Node || Node <- lists:usort(lists:append([Members || {_, _, _, Members} <- Queues])), lists:member(Node, nodes()),
  % After stop_app, a node is connected but has no counters.
  is_pid(Call(Node, erlang, whereis, [rabbit_sup]))],
% This node comes last, so that a replica that keeps up with a busy leader does not appear to be behind.
Figures = maps:from_list(lists:append([ReadQuorum(Node) ++ ReadStreams(Node) || Node <- Peers ++ [node()]])),
% Without a peer, the commit index of an empty replica would be its own target.
TargetOf = fun(Type, Name, Members) ->
  IsAlone = not lists:any(fun(Node) -> maps:is_key({Name, Node}, Figures) end, Members -- [node()]),
  case [Target || Node <- Members, {ok, {_, Target}} <- [maps:find({Name, Node}, Figures)], is_integer(Target)] of
    [] -> unknown;
    _ when IsAlone, Type =:= rabbit_quorum_queue -> unknown;
    Targets -> lists:max(Targets)
  end
end,
IsSampled = not erlang:function_exported(ra, key_metrics, 1),
Deadline = erlang:monotonic_time(second) + 10,
% A replica whose sample is behind may have caught up since, so it is asked. Its applied index is a lower bound.
PositionOf = fun(Name, Pid, Target) ->
  case {maps:find({Name, node()}, Figures), Pid} of
    {error, _} -> unknown;
    {{ok, {Written, _}}, {Server, _}} when IsSampled, Written < Target ->
      case erlang:monotonic_time(second) < Deadline andalso ra:local_query({Server, node()}, erlang:make_fun(erlang, is_map, 1), 200) of
        {ok, {{Applied, _}, _}, _} -> max(Written, Applied);
        _ -> Written
      end;
    {{ok, {Written, _}}, _} -> Written
  end
end,
io:put_chars([io_lib:format("behind ~s ~s ~p ~p~n", [Type, base64:encode(<<Vhost/binary, 0, Queue/binary>>), Position, Target]) ||
  {Type, {resource, Vhost, queue, Queue} = Name, Pid, Members} <- Queues,
  Target <- [TargetOf(Type, Name, Members)],
  Position <- [PositionOf(Name, Pid, Target)],
  Position =:= unknown orelse Target =:= unknown orelse Position < Target]),
% check_if_new_quorum_queue_replicas_have_finished_initial_sync makes this call. It fails before 3.13, and for a dead replica.
try rabbit_quorum_queue:list_with_local_promotable_for_cli() of [] -> io:format("initial_sync_done~n"); _ -> ok catch _:_ -> ok end,
io:format("compared ~b~n", [length(Queues)]),
replicas_compared.
