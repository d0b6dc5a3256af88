%% Removes a former member from the stream coordinator, if the cluster has one. The caller binds Gone (a node).
Coordinator = rabbit_stream_coordinator,
Servers = [{Coordinator, N} || N <- [node() | nodes()], N =/= Gone, is_pid(rpc:call(N, erlang, whereis, [Coordinator], 5000))],
Servers =:= [] orelse begin
  {ok, Members, _} = ra:members({local, hd(Servers)}, 5000),
  lists:member({Coordinator, Gone}, Members) andalso ({ok, _, _} = ra:remove_member(Servers, {Coordinator, Gone}, 10000))
end,
ok.
