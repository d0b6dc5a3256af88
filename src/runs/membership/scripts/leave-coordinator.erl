%% Removes a former member from the stream coordinator, if the cluster has one. The caller binds Gone (a node).
Coordinator = rabbit_stream_coordinator,
Answers = [{N, rpc:call(N, erlang, whereis, [Coordinator], 5000)} || N <- [node() | nodes()], N =/= Gone],
Servers = [{Coordinator, N} || {N, Pid} <- Answers, is_pid(Pid)],
%% A node that does not answer may have the only replica.
Servers =:= [] andalso [error({no_answer, N, Why}) || {N, {badrpc, Why}} <- Answers],
Servers =:= [] orelse begin
  {ok, Members, _} = ra:members({local, hd(Servers)}, 5000),
  lists:member({Coordinator, Gone}, Members) andalso ({ok, _, _} = ra:remove_member(Servers, {Coordinator, Gone}, 10000))
end,
ok.
