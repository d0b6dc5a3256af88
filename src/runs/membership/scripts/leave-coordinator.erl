%% Removes a former member from the stream coordinator, if the cluster has one, and from the other Raft groups. The caller binds Gone (a node).
Coordinator = rabbit_stream_coordinator,
Answers = [{N, rpc:call(N, erlang, whereis, [Coordinator], 5000)} || N <- [node() | nodes()], N =/= Gone],
Servers = [{Coordinator, N} || {N, Pid} <- Answers, is_pid(Pid)],
%% A node that does not answer may have the only replica.
Servers =:= [] andalso [error({no_answer, N, Why}) || {N, {badrpc, Why}} <- Answers],
Servers =:= [] orelse begin
  {ok, Members, _} = ra:members({local, hd(Servers)}, 5000),
  lists:member({Coordinator, Gone}, Members) andalso ({ok, _, _} = ra:remove_member(Servers, {Coordinator, Gone}, 10000))
end,
%% A group of two cannot agree on a removal without the former member. But each has all that the two have agreed on.
[try
  {ok, Replicas, _} = MembersSeenBy({Group, node()}, 5000),
  case {lists:member({Group, Gone}, Replicas), Replicas -- [{Group, Gone}]} of
    {false, _} -> ok;
    {true, [{Group, Last}]} when Last =:= node() -> ok = ra_server_proc:force_shrink_members_to_current_member({Group, Last});
    {true, Rest} -> {ok, _, _} = ra:remove_member(Rest, {Group, Gone}, 10000)
  end
catch _:Reason -> error({raft_group, Group, Reason})
end || Group <- OtherGroups(rabbit_amqqueue:list())],
ok.
