% Prints what takes this node's disk: `total DATA WAL UNMEASURED_QUEUES`, and for each of its five largest queues
% `queue TYPE VHOST NAME BYTES MESSAGES UNACKNOWLEDGED [SECONDS TAG CHANNEL]`. Names are in base64.
Size = fun(Dir) -> filelib:fold_files(Dir, "", true, fun(File, Sum) -> Sum + filelib:file_size(File) end, 0) end,
% A queue without a leader, or a busy channel, may never answer.
Within = fun(Ms, Ask, Unknown) ->
  {Asker, Ref} = spawn_monitor(fun() -> exit(try {answer, Ask()} catch _:_ -> failed end) end),
  receive
    {'DOWN', Ref, _, _, {answer, Answer}} -> Answer;
    {'DOWN', Ref, _, _, _} -> Unknown
  after Ms -> exit(Asker, kill), Unknown end
end,
Info = fun(Q, Key) ->
  Within(1000, fun() -> [{Key, N}] = rabbit_amqqueue:info(Q, [Key]), true = is_integer(N), N end, unknown)
end,
Measure = fun(Q) ->
  case amqqueue:get_type(Q) of
    rabbit_quorum_queue ->
      case ra_directory:uid_of(quorum_queues, element(1, amqqueue:get_pid(Q))) of
        undefined -> {0, quorum};
        Uid -> {Size(ra_env:server_data_dir(quorum_queues, Uid)), quorum}
      end;
    rabbit_stream_queue ->
      {ok, Streams} = application:get_env(osiris, data_dir),
      {Size(filename:join(Streams, maps:get(name, amqqueue:get_type_state(Q)))), stream};
    % Classic queues share files, so their message bodies count instead. Mirrors ended with 3.13.
    rabbit_classic_queue ->
      Mirrors = try [node(M) || M <- amqqueue:get_slave_pids(Q)] catch error:_ -> [] end,
      case lists:member(node(), [node(amqqueue:get_pid(Q)) | Mirrors]) of
        true -> {Info(Q, message_bytes), classic};
        false -> {0, classic}
      end;
    _ -> {0, other}
  end
end,
% Only the state of a channel says since when it holds a message of which queue.
Pending = fun
  Walk({pending_ack, _, Tag, At, Queue, _}) -> [{At, Queue, Tag}];
  Walk(Term) when is_tuple(Term) -> Walk(tuple_to_list(Term));
  Walk([Head | Tail]) -> Walk(Head) ++ Walk(Tail);
  Walk(_) -> []
end,
% Older versions note the system's time, newer ones the monotonic time of the channel's node.
Age = fun
  (_, At) when At > 1000000000000 -> os:system_time(millisecond) - At;
  (Ch, At) -> rpc:call(node(Ch), erlang, monotonic_time, [millisecond]) - At
end,
% A queue monitors its consumers, and also the channels that have used basic.get.
Holder = fun(Q) ->
  Leader = case amqqueue:get_pid(Q) of {Process, Node} -> rpc:call(Node, erlang, whereis, [Process]); Pid -> Pid end,
  {monitors, Monitors} = rpc:pinfo(Leader, monitors),
  Clients = [P || {process, P} <- Monitors] ++ [element(1, C) || C <- rabbit_amqqueue:consumers(Q)],
  Channels = ordsets:intersection(lists:usort(Clients), lists:usort(rabbit_channel:list())),
  {Held, Oldest, Consumer} = lists:max([{Age(Ch, At), Ch, Tag} ||
    Ch <- Channels,
    [{_, Count}] <- [catch rabbit_channel:info(Ch, [messages_unacknowledged])], Count > 0,
    [{At, _, Tag} | _] <- [lists:sort([One || One <- Pending(sys:get_state(Ch)), element(2, One) =:= amqqueue:get_name(Q)])]]),
  [{name, Channel}] = rabbit_channel:info(Oldest, [name]),
  io_lib:format(" ~b ~s ~s", [Held div 1000, [base64:encode(Consumer) || is_binary(Consumer)], base64:encode(Channel)])
end,
Describe = fun({{Bytes, Type}, Q}) ->
  {resource, Vhost, queue, Name} = amqqueue:get_name(Q),
  Unacknowledged = Info(Q, messages_unacknowledged),
  io:format("queue ~s ~s ~s ~b ~p ~p~s~n", [Type, base64:encode(Vhost), base64:encode(Name), Bytes, Info(Q, messages),
    Unacknowledged, [Within(2000, fun() -> Holder(Q) end, "") || Type =/= stream]])
end,
% Classic queues come last, because they may hang on a full disk.
End = erlang:monotonic_time(second) + 15,
{Classic, Replicated} = lists:partition(fun(Q) -> amqqueue:get_type(Q) =:= rabbit_classic_queue end, rabbit_amqqueue:list()),
All = [{try true = erlang:monotonic_time(second) < End, Measure(Q) catch _:_ -> {unknown, other} end, Q} || Q <- Replicated ++ Classic],
Measured = [One || {{Bytes, _}, _} = One <- All, is_integer(Bytes)],
lists:foreach(Describe, lists:sublist(lists:reverse(lists:sort([One || {{Bytes, _}, _} = One <- Measured, Bytes >= 1000000])), 5)),
Data = try rabbit:data_dir() catch error:undef -> rabbit_mnesia:dir() end,
Wal = lists:sum([filelib:file_size(filename:join(Data, File)) || File <- filelib:wildcard("quorum/*/*.wal", Data)]),
io:format("total ~p ~b ~b~n", [Within(5000, fun() -> Size(Data) end, unknown), Wal, length(All) - length(Measured)]).
