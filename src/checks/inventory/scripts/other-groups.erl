%% Finds the Raft groups that run on this node and are neither a queue, Khepri nor the stream coordinator, whatever their
%% name. Known ones are rabbit_sole_conn_ra (4.4) and mqtt_node (up to 3.13). The given queues only save reading files.
OtherGroups = fun(Queues) ->
  Declared = maps:from_list([{Group, true} || Q <- Queues, {Group, _} <- [amqqueue:get_pid(Q)]]),
  %% A replica whose file cannot be read belongs to a queue that is being declared or deleted.
  IsQueue = fun(Group) ->
    case try ra_directory:uid_of(quorum_queues, Group) catch error:undef -> ra_directory:uid_of(Group); error:_ -> undefined end of
      undefined -> false;
      Id ->
        case catch ra_log:read_config(try ra_env:server_data_dir(quorum_queues, Id) catch error:undef -> ra_env:server_data_dir(Id) end) of
          {ok, #{machine := {_, _, #{queue_resource := _}}}} -> true;
          {ok, _} -> false;
          _ -> true
        end
    end
  end,
  [Group || ets:info(ra_state) =/= undefined, Row <- ets:tab2list(ra_state), Group <- [element(1, Row)], not maps:is_key(Group, Declared),
    not lists:member(Group, [rabbitmq_metadata, rabbit_stream_coordinator]), is_pid(whereis(Group)), not IsQueue(Group), is_pid(whereis(Group))]
end,
%% Asks one replica for its members. The Ra of RabbitMQ 3.8 can only pass the question on to the leader.
MembersSeenBy = fun(Server, Timeout) ->
  AnswersItself = lists:keymember(local_state_query, 1, ra_server_proc:module_info(exports)),
  ra:members(case AnswersItself of true -> {local, Server}; false -> Server end, Timeout)
end,
%% Returns {Group, Members, Missing, Apart} for each. A replica that does not count this node is missing too. The nodes
%% that are apart run a replica, but are no members.
GroupStates = fun(Queues) ->
  [begin
    Views = [{N, [M || {_, M} <- Servers]} || N <- [node() | nodes()], {ok, Servers, _} <- [catch MembersSeenBy({Group, N}, 2000)]],
    Members = lists:usort([node() | proplists:get_value(node(), Views, [])]),
    {Group, Members, Members -- [N || {N, View} <- Views, lists:member(node(), View)], [N || {N, _} <- Views] -- Members}
  end || Group <- OtherGroups(Queues)]
end,
