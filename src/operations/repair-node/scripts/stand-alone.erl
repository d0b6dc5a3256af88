%% Makes this node the only member of its cluster. The caller binds Gone (nodes), Stage and MayDelete, and repeats a
%% stage until it prints no `waits` line. Each stage does only what is still missing.
Say = fun(Key, Format, Values) -> io:format("~s ~ts~n", [Key, io_lib:format(Format, Values)]) end,
Others = fun(Group) ->
  {ok, Members, _} = ra:members({local, {Group, node()}}, 5000),
  [N || {_, N} <- Members, N =/= node()]
end,
Force = fun(Group) ->
  Others(Group) =:= [] orelse (ok = ra_server_proc:force_shrink_members_to_current_member({Group, node()})),
  {ok, [_], _} = ra:members({Group, node()}, 5000)
end,
Report = fun(Key, Q) ->
  {resource, Vhost, queue, Name} = amqqueue:get_name(Q),
  Say(Key, "~s", [base64:encode(<<Vhost/binary, 0, Name/binary>>)])
end,
Homes = fun(Q) ->
  case {amqqueue:get_type_state(Q), amqqueue:get_pid(Q)} of
    {#{nodes := Nodes}, _} when is_map(Nodes) -> maps:keys(Nodes);
    {#{nodes := Nodes}, _} -> Nodes;
    {_, Pid} when is_pid(Pid) -> [node(Pid)];
    _ -> [node()]
  end
end,
%% With Mnesia, a queue whose node is down may be only in the table of durable queues.
All = fun() -> maps:values(maps:from_list([{amqqueue:get_name(Q), Q} || Q <- rabbit_amqqueue:list_durable() ++ rabbit_amqqueue:list()])) end,
Own = fun(Type) -> [Q || Q <- All(), amqqueue:get_type(Q) =:= Type, lists:member(node(), Homes(Q))] end,
Each = fun(Queues, Change) -> [try Change(Q) catch _:_ -> Report(down, Q) end || Q <- Queues] end,
%% A node with another cookie refuses a ping, but its epmd still names it.
Answers = fun(Node) ->
  [Name, Host] = string:split(atom_to_list(Node), "@"),
  {Pid, Ref} = spawn_monitor(fun() -> exit({names, catch net_adm:names(Host)}) end),
  IsListed = receive
    {'DOWN', Ref, _, _, {names, {ok, Names}}} -> lists:keymember(Name, 1, Names);
    {'DOWN', Ref, _, _, _} -> false
  after 3000 -> exit(Pid, kill), erlang:demonitor(Ref, [flush]), false
  end,
  IsListed orelse lists:member(Node, nodes())
end,
Lost = fun() -> [Q || Q <- All(), Homes(Q) =/= [], Homes(Q) -- Gone =:= []] end,
%% A stream holds an election only at the moment when a replica has stopped, and never repeats it. So the supervisor of
%% the replicas waits until the coordinator has the removals in its log.
ShrinkStreams = fun() ->
  Coordinator = {rabbit_stream_coordinator, node()},
  try
    ok = sys:suspend(osiris_server_sup),
    Force(rabbit_stream_coordinator),
    [ra:pipeline_command(Coordinator, {delete_replica, maps:get(name, amqqueue:get_type_state(Q)), #{node => N}}, no_correlation, normal) ||
      Q <- Own(rabbit_stream_queue), N <- Homes(Q) -- [node()]],
    ra:members(Coordinator, 30000)
  after sys:resume(osiris_server_sup)
  end
end,
%% A group that has data here, but does not run, would wait for the lost nodes once it starts.
StoredGroups = fun() ->
  [Group || {System, _, _, _} <- supervisor:which_children(ra_systems_sup), System =/= quorum_queues,
    {Group, _} <- ra_directory:list_registered(System), not lists:member(Group, [rabbitmq_metadata, rabbit_stream_coordinator])]
end,
Perform = fun
  (look) -> ok;
  %% With Mnesia, Khepri's group is absent or has no other member.
  (store) ->
    Peers = case whereis(rabbitmq_metadata) of undefined -> []; _ -> Others(rabbitmq_metadata) end,
    case Peers -- Gone of
      [] ->
        Peers =:= [] orelse Force(rabbitmq_metadata),
        %% The boot may wait for another group too. The stage `replicas` reports those that fail.
        [catch (Others(Group) -- Gone =:= [] andalso Force(Group)) || rabbit:is_booting(), Group <- StoredGroups()];
      Unnamed -> [Say(unnamed, "~s", [N]) || N <- Unnamed]
    end,
    case rabbit:is_running() andalso not rabbit:is_booting() of
      true -> [Say(unnamed, "~s", [N]) || N <- rabbit_nodes:list_members() -- [node() | Gone]];
      false -> Say(waits, "RabbitMQ is booting", [])
    end;
  (forget) ->
    Durable = [Q || Q <- Lost(), amqqueue:is_durable(Q), amqqueue:get_exclusive_owner(Q) =:= none],
    [Report(lost, Q) || Q <- Durable],
    (MayDelete orelse Durable =:= []) andalso begin
      %% After a boot, Mnesia has their bindings only in the durable table, which the deletion of a queue does not search.
      [{atomic, _} = mnesia:sync_transaction(fun() -> rabbit_db_binding:delete_for_destination_in_mnesia(amqqueue:get_name(Q), true) end) ||
        ets:info(rabbit_durable_route) =/= undefined, Q <- Lost()],
      [ok = rabbit_amqqueue:internal_delete(Q, <<"rabbitctl">>) || Q <- Lost(), amqqueue:get_type(Q) =/= rabbit_stream_queue],
      [ok = rabbit_db_cluster:forget_member(N, false) || N <- Gone, lists:member(N, rabbit_nodes:list_members())],
      [_] = rabbit_nodes:list_members()
    end;
  %% RabbitMQ's function for all queues ends at the first one without a replica here, and calls each lost node per queue.
  (replicas) ->
    Each(Own(rabbit_quorum_queue), fun(Q) ->
      {Group, _} = amqqueue:get_pid(Q),
      Force(Group),
      Homes(Q) =:= [node()] orelse rabbit_amqqueue:update(amqqueue:get_name(Q), fun(Stored) ->
        #{nodes := Nodes} = State = amqqueue:get_type_state(Stored),
        Kept = case is_map(Nodes) of true -> maps:with([node()], Nodes); false -> [node()] end,
        amqqueue:set_pid(amqqueue:set_type_state(Stored, State#{nodes := Kept}), {Group, node()})
      end),
      {ok, Updated} = rabbit_amqqueue:lookup(amqqueue:get_name(Q)),
      [_] = Homes(Updated)
    end),
    %% Older versions of Ra drop the voter status when they force a group. After a snapshot and a restart, a replica that
    %% had joined later would take itself for a non-voter, and never hold an election.
    Each([Q || Q <- Own(rabbit_quorum_queue), Homes(Q) =:= [node()]], fun(Q) ->
      {Group, _} = amqqueue:get_pid(Q),
      Voter = #{id => {Group, node()}, uid => ra_directory:uid_of(quorum_queues, Group), membership => voter},
      case ra:add_member({Group, node()}, Voter) of {ok, _, _} -> ok; {error, already_member} -> ok end
    end),
    try
      rabbit_stream_coordinator:recover(),
      (whereis(rabbit_stream_coordinator) =:= undefined andalso Own(rabbit_stream_queue) =:= []) orelse ShrinkStreams()
    catch _:_ -> Say(coordinator, "down", [])
    end,
    [try Force(Group) catch _:_ -> Say(group, "~ts", [Group]) end || Group <- lists:usort(OtherGroups(All()) ++ StoredGroups())],
    %% The coordinator may never answer for a stream that has no replica, so the deletion does not wait for it.
    Each([Q || MayDelete, Q <- Lost()], fun(Q) ->
      #{name := Id} = amqqueue:get_type_state(Q),
      ra:pipeline_command({rabbit_stream_coordinator, node()}, {delete_stream, Id, #{}}),
      ok = rabbit_amqqueue:internal_delete(Q, <<"rabbitctl">>)
    end),
    Each(Own(rabbit_stream_queue), fun(Q) -> [_] = Homes(Q), true = is_process_alive(amqqueue:get_pid(Q)) end)
end,
case lists:filter(Answers, Gone) of
  [] -> try Perform(Stage) catch _:Reason -> Say(waits, "RabbitMQ reports ~W", [Reason, 12]) end;
  Back -> [Say(answers, "~s", [N]) || N <- Back]
end,
stage_done.
