%% Compares what is declared with what runs on this node, and prints each difference as KIND QUEUE DETAIL.
%% The kinds are explained in ask-node.ts.
Me = node(),
Coordinator = rabbit_stream_coordinator,
Named = fun(Name) -> {resource, <<>>, queue, iolist_to_binary(Name)} end,
Folder = fun(Group) ->
  case try ra_directory:uid_of(quorum_queues, Group) catch error:undef -> ra_directory:uid_of(Group) end of
    undefined -> <<>>;
    Id -> Id
  end
end,
GroupOn = fun(Peer, Group) ->
  case catch ra:members({local, {Group, Peer}}, 2000) of {ok, Servers, _} -> [N || {_, N} <- Servers]; _ -> [] end
end,
Leaders = fun(Group) -> [Peer || Peer <- [Me | nodes()], rpc:call(Peer, ra_leaderboard, lookup_leader, [Group], 2000) =:= {Group, Peer}] end,
RaftState = fun(Group) -> case catch ets:lookup(ra_state, Group) of [Row] -> element(2, Row); _ -> unknown end end,
Homes = fun(Q) ->
  case {amqqueue:get_type_state(Q), amqqueue:get_pid(Q)} of
    {#{nodes := Nodes}, _} when is_map(Nodes) -> maps:keys(Nodes);
    {#{nodes := Nodes}, _} -> Nodes;
    {_, Pid} when is_pid(Pid) -> [node(Pid)];
    _ -> []
  end
end,
%% A virtual host that is down has stopped its queues on purpose.
IsServed = fun(Q) -> rabbit_vhost_sup_sup:is_vhost_alive(amqqueue:get_vhost(Q)) end,
OnFormerMembers = fun(Queues, Members) ->
  [{case {All -- Gone, amqqueue:get_type(Q)} of {[], _} -> homeless; {_, rabbit_stream_queue} -> former_stream; _ -> former_replica end,
    amqqueue:get_name(Q), atom_to_list(hd(Gone))} || Q <- Queues, All <- [Homes(Q)], [_ | _] = Gone <- [All -- Members]]
end,
%% A replica that has started without its files counts as online. An idle leader never contacts it, so it stays empty.
IsEmpty = fun(Group) ->
  case catch ra:key_metrics({Group, Me}) of #{term := 0, last_index := 0} -> RaftState(Group) =/= recover andalso Leaders(Group) =/= []; _ -> false end
end,
DeadReplicas = fun(Quorum) ->
  [{case whereis(Group) of undefined -> dead; _ -> empty end, amqqueue:get_name(Q), Folder(Group)} || {Group, Q} <- maps:to_list(Quorum),
    whereis(Group) =:= undefined orelse IsEmpty(Group), lists:member(Me, Homes(Q)), IsServed(Q)]
end,
%% A replica that has outlived its queue may be unable to follow the leader of a new queue with that name.
StuckReplicas = fun(Quorum) ->
  [{stuck, amqqueue:get_name(Q), Folder(Group)} || Row <- ets:tab2list(ra_state),
    lists:member(element(2, Row), [pre_vote, candidate, await_condition, terminating_follower, terminating_leader]),
    tuple_size(Row) =:= 2 orelse element(3, Row) =:= voter, Group <- [element(1, Row)], {ok, Q} <- [maps:find(Group, Quorum)],
    is_pid(whereis(Group)), lists:member(Me, Homes(Q)), not IsEmpty(Group),
    [Peer || Peer <- nodes(), rpc:call(Peer, ets, lookup_element, [ra_state, Group, 2], 2000) =:= leader] =/= []]
end,
%% The record of a queue is only a copy of the members, so the leader must agree that it has no replica here.
IsDropped = fun(Group, Q) ->
  not lists:member(Me, Homes(Q)) andalso [Peer || Peer <- Leaders(Group), [_ | _] = Ns <- [GroupOn(Peer, Group)], not lists:member(Me, Ns)] =/= []
end,
LeftReplicas = fun(Quorum) ->
  [{left_replica, Name, Id} || Row <- ets:tab2list(ra_state), Group <- [element(1, Row)],
    case Quorum of #{Group := Q} -> IsDropped(Group, Q); _ -> true end,
    is_pid(whereis(Group)), Id <- [Folder(Group)], Id =/= <<>>,
    Directory <- [try ra_env:server_data_dir(quorum_queues, Id) catch error:undef -> ra_env:server_data_dir(Id) end],
    {ok, #{machine := {_, _, #{queue_resource := Name}}}} <- [catch ra_log:read_config(Directory)]]
end,
%% A replica that cannot start is started again many times a second, so only a process that lasts counts.
Streams = fun(Declared) ->
  Started = [{Id, Pid} || whereis(osiris_server_sup) =/= undefined, {Id, Pid, _, _} <- supervisor:which_children(osiris_server_sup), is_pid(Pid)],
  Started =:= [] orelse timer:sleep(100),
  Running = maps:from_list([{iolist_to_binary(Id), true} || {Id, Pid} <- Started, is_process_alive(Pid)]),
  ById = maps:from_list([{iolist_to_binary(Id), Q} || Q <- Declared, #{name := Id} <- [amqqueue:get_type_state(Q)]]),
  [{dead_stream, amqqueue:get_name(Q), Id} || {Id, Q} <- maps:to_list(ById), not maps:is_key(Id, Running), lists:member(Me, Homes(Q)), IsServed(Q)] ++
  [{left_stream, Named(Id), ""} || Id <- maps:keys(Running), not maps:is_key(Id, ById)]
end,
%% Each classic queue has a supervisor of its own. Links cannot block, as a call to a busy supervisor would.
Linked = fun(Pid) -> case process_info(Pid, links) of {links, Links} -> [P || P <- Links, is_pid(P), node(P) =:= Me]; _ -> [] end end,
Classic = fun(Declared) ->
  Own = maps:from_list([{Pid, Q} || Q <- Declared, Pid <- [amqqueue:get_pid(Q)], is_pid(Pid), node(Pid) =:= Me]),
  [{dead_queue, amqqueue:get_name(Q), pid_to_list(Pid)} || {Pid, Q} <- maps:to_list(Own), not is_process_alive(Pid), IsServed(Q)] ++
  [{left_queue, Name, pid_to_list(Pid)} || Vhost <- rabbit_vhost:list_names(), rabbit_vhost_sup_sup:is_vhost_alive(Vhost),
    {ok, Top} <- [catch rabbit_amqqueue_sup_sup:find_for_vhost(Vhost)], Sup <- Linked(Top), Pid <- Linked(Sup), Pid =/= Top,
    not maps:is_key(Pid, Own), {dictionary, Keys} <- [process_info(Pid, dictionary)],
    {process_name, {rabbit_amqqueue_process, Name}} <- Keys]
end,
%% With Khepri, a node that has lost its data gets the metadata and its quorum queues back by itself. But the stream
%% coordinator still lists it, and never starts a replica there.
LostCoordinator = fun() ->
  [{dead, Named("rabbit_stream_coordinator"), ""} || whereis(Coordinator) =:= undefined, lists:any(fun(Peer) -> lists:member(Me, GroupOn(Peer, Coordinator)) end, nodes())]
end,
%% A node that was forgotten and has joined again keeps its old coordinator. The cluster's is that of the majority.
CoordinatorMembers = fun(Members) ->
  Groups = [Ns || Peer <- Leaders(Coordinator), Ns <- [GroupOn(Peer, Coordinator)], 2 * length(Ns -- (Ns -- Members)) > length(Members)],
  case {Groups, is_binary(catch ra_directory:uid_of(coordination, Coordinator))} of
    {[Ns], Has} ->
      [{case Has of true -> own_coordinator; false -> not_coordinating end, Named("rabbit_stream_coordinator"), ""} || not lists:member(Me, Ns)] ++
      [{former_coordinator, Named("rabbit_stream_coordinator"), atom_to_list(N)} || N <- Ns -- Members];
    _ -> []
  end
end,
Khepri = fun() ->
  case (catch rabbit_khepri:is_enabled()) =:= true andalso {whereis(rabbitmq_metadata), ets:lookup(ra_state, rabbitmq_metadata)} of
    false -> [];
    {undefined, _} -> [{khepri, Named("khepri"), "noproc"}];
    {_, [{_, _, Membership}]} when Membership =/= voter -> [{khepri, Named("khepri"), atom_to_list(Membership)}];
    _ -> [{khepri, Named("khepri"), atom_to_list(State)} || State <- [RaftState(rabbitmq_metadata)], not lists:member(State, [leader, follower, unknown])]
  end
end,
OtherGroupGaps = fun(Queues, Members) ->
  [{Kind, Named(atom_to_list(Group)), lists:join(",", [atom_to_list(N) || N <- Nodes])} || {Group, All, Missing, Apart} <- GroupStates(Queues),
    {Kind, Nodes} <- case {2 * length(Missing) < length(All), All -- Missing =:= [Me] andalso Missing -- Members =:= Missing} of
      {true, _} -> [{group_gap, [N]} || N <- Missing ++ Apart, lists:member(N, Members)] ++ [{former_group, [N]} || N <- Missing -- Members];
      {false, true} -> [{group_alone, Missing}];
      {false, false} -> [{group_down, Missing}]
    end]
end,
Look = fun() ->
  IsDrained = (catch rabbit_maintenance:is_being_drained_local_read(Me)) =:= true,
  (rabbit:is_running() andalso not rabbit:is_booting() andalso not IsDrained) orelse throw(not_in_service),
  Members = try rabbit_nodes:list_members() catch error:undef -> rabbit_mnesia:cluster_nodes(all) end,
  Running = try rabbit_nodes:list_running() catch error:undef -> rabbit_mnesia:cluster_nodes(running) end,
  lists:member(Me, Members) orelse throw(not_in_service),
  %% With Mnesia, a queue that nobody has started is only in the table of durable queues.
  Durable = try rabbit_db_queue:get_all_durable() catch error:undef -> ets:tab2list(rabbit_durable_queue) end,
  Queues = maps:values(maps:from_list([{amqqueue:get_name(Q), Q} || Q <- Durable ++ rabbit_amqqueue:list()])),
  OfType = fun(Type) -> [Q || Q <- Queues, amqqueue:get_type(Q) =:= Type] end,
  Quorum = maps:from_list([{Group, Q} || Q <- OfType(rabbit_quorum_queue), {Group, _} <- [amqqueue:get_pid(Q)]]),
  %% Without all members, this node's metadata may be old, and streams without a majority stop.
  DeadReplicas(Quorum) ++ LostCoordinator() ++ OnFormerMembers(Queues, Members) ++
  case Members -- Running of
    [] -> StuckReplicas(Quorum) ++ LeftReplicas(Quorum) ++ Streams(OfType(rabbit_stream_queue)) ++ Classic(OfType(rabbit_classic_queue)) ++ CoordinatorMembers(Members) ++ Khepri() ++
      OtherGroupGaps(Queues, Members);
    _ -> [{partial, Named(""), ""}]
  end
end,
%% A queue that is being declared or deleted differs for a moment, and an application may do that again and again.
%% So a difference counts only if every look of three seconds shows it, with the same process or directory.
Confirm = fun Again(Found, End) ->
  case [One || One <- Found, element(1, One) =/= partial] =:= [] orelse erlang:monotonic_time(millisecond) > End of
    true -> Found;
    false ->
      timer:sleep(250),
      Now = maps:from_list([{One, true} || One <- Look()]),
      Again([One || One <- Found, element(1, One) =:= partial orelse maps:is_key(One, Now)], End)
  end
end,
try
  First = Look(),
  io:put_chars([io_lib:format("~s ~s ~s~n", [Kind, base64:encode(<<Vhost/binary, 0, Name/binary>>), Detail]) ||
    {Kind, {resource, Vhost, queue, Name}, Detail} <- Confirm(First, erlang:monotonic_time(millisecond) + 3000)]),
  replicas_asked
catch throw:not_in_service -> not_in_service
end.
