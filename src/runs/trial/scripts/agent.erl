% Erlang expressions that the trial's own VM evaluates: they boot the broker, try the definitions and write a report.
% No node tool is needed, so the trial works with any settings for distribution.

Text = fun
  (Binary) when is_binary(Binary) -> Binary;
  (Atom) when is_atom(Atom) -> atom_to_binary(Atom, utf8);
  (Term) -> try <<_/binary>> = unicode:characters_to_binary(Term)
            catch _:_ -> unicode:characters_to_binary(io_lib:format("~0tP", [Term, 60])) end
end.
Say = fun(Fields) ->
  ok = file:write_file("/rabbitctl-trial/broker/report", [lists:join(" ", [base64:encode(Text(F)) || F <- Fields]), "\n"], [append])
end.
Attempt = fun(Work) -> try Work() catch _:Problem -> Say([skipped, Problem]) end end.
Get = fun(Key) -> application:get_env(rabbit, Key, []) end.
Set = fun(Key, Value) -> application:set_env(rabbit, Key, Value, [{persistent, true}]) end.

% The application rabbitmq_prelaunch validates and loads the unchanged configuration. Only then does the agent turn off
% the features that would wait for the network, and move configured data directories.
Attempt(fun() ->
  #{main_config_file := Main, advanced_config_file := Advanced} = Context = rabbit_env:get_context(),
  More = maps:get(additional_config_files, Context, ""),
  Paths = [Main, Main ++ ".conf", Main ++ ".config"] ++ filelib:wildcard(More) ++ filelib:wildcard(More ++ "/*.conf"),
  [Say([file, Path, Content]) || Path <- Paths ++ [Advanced], {ok, Content} <- [file:read_file(Path)]]
end).
case application:ensure_all_started(rabbitmq_prelaunch) of
  {ok, _} -> Say([configured]);
  {error, Refusal} -> io:format("~nBOOT FAILED: ~ts~n", [Text(Refusal)]), timer:sleep(500), halt(1)
end.
Classic = rabbit_peer_discovery_classic_config.
case {proplists:get_value(peer_discovery_backend, Get(cluster_formation), Classic), Get(cluster_nodes)} of
  {Classic, []} -> ok;
  {Classic, {[], _}} -> ok;
  _ -> Say([outside, "peer discovery"]),
       Set(cluster_nodes, {[], disc}),
       Set(cluster_formation, [{peer_discovery_backend, Classic}])
end.
case is_list(Get(definitions)) andalso proplists:get_value(import_backend, Get(definitions)) of
  rabbit_definitions_import_https ->
    Say([outside, "definitions over HTTPS"]), application:unset_env(rabbit, definitions, [{persistent, true}]);
  _ -> ok
end.
[Say([outside, Feature])
 || {Backend, Feature} <- [{"_ldap", "LDAP"}, {"_http", "authentication over HTTP"}, {"_oauth2", "OAuth 2"}],
    string:find(Text({Get(auth_backends), application:get_all_env(rabbitmq_auth_backend_cache)}), Backend) =/= nomatch].
[application:set_env(App, Key, "/rabbitctl-trial/broker/data" ++ Below, [{persistent, true}])
 || {App, Key, Below} <- [{rabbit, data_dir, ""}, {mnesia, dir, ""}, {ra, data_dir, "/quorum"},
                          {ra, wal_data_dir, "/quorum"}, {osiris, data_dir, "/stream"}],
    application:get_env(App, Key) =/= undefined].
try rabbit:boot(), true = rabbit:is_running()
catch _:Failure -> io:format("~nBOOT FAILED: ~ts~n", [Text(Failure)]), timer:sleep(500), halt(1) end.
Say([booted, rabbit_misc:version(), erlang:system_info(otp_release)]).
Attempt(fun() ->
  File = Get(enabled_plugins_file),
  [Say(['missing-plugin', Plugin, File])
   || Plugin <- rabbit_plugins:read_enabled(File), not lists:keymember(Plugin, 1, application:loaded_applications())]
end).

% An import reports only its first refusal, so a refused batch is halved until each refusal has its object.
Import = fun Halve(Step, Section, Numbered) ->
  Json = iolist_to_binary(rabbit_json:encode(#{Section => [Object || {_, Object} <- Numbered]})),
  case {try rabbit_definitions:import_raw(Json) catch throw:Thrown -> {error, Thrown}; exit:Exit -> {error, Exit} end, Numbered} of
    {ok, _} -> ok;
    {{error, Reason}, [{Index, _}]} -> Say([refused, Step, Index, Reason]);
    {{error, _}, _} -> [Halve(Step, Section, Half) || Half <- tuple_to_list(lists:split(length(Numbered) div 2, Numbered))]
  end
end.

% The client gets a listener and a user of its own: the node's listeners may demand TLS, a proxy header or LDAP.
User = <<"rabbitctl-trial">>.
Listen = fun() ->
  Set(auth_backends, [rabbit_auth_backend_internal]), Set(auth_mechanisms, ['PLAIN']), Set(proxy_protocol, false),
  Set(credential_validator, [{validation_backend, rabbit_credential_validator_accept_everything}]),
  {ok, _} = application:ensure_all_started(amqp_client),
  ok = rabbit_auth_backend_internal:add_user(User, User, User),
  Counts = case erlang:function_exported(rabbit_networking, start_tcp_listener, 3) of true -> [1, 1]; false -> [1] end,
  ok = apply(rabbit_networking, start_tcp_listener, [{"127.0.0.1", 29672} | Counts])
end.
Methods = fun
  (<<"queues">>, #{<<"durable">> := Durable, <<"auto_delete">> := Auto}, Name, Table) ->
    [{'queue.declare', 0, Name, false, Durable, false, Auto, false, Table}, {'queue.delete', 0, Name, false, false, false}];
  (<<"exchanges">>, #{<<"type">> := Type, <<"durable">> := Durable, <<"auto_delete">> := Auto} = Exchange, Name, Table) ->
    [{'exchange.declare', 0, Name, Type, false, Durable, Auto, maps:get(<<"internal">>, Exchange, false), false, Table},
     {'exchange.delete', 0, Name, false, false}];
  (<<"bindings">>, #{<<"source">> := From, <<"destination">> := To, <<"destination_type">> := Kind, <<"routing_key">> := Key}, _, Table) ->
    [{binary_to_atom(<<Kind/binary, ".bind">>, utf8), 0, To, From, Key, false, Table}]
end.
Declare = fun(Step, Section, {Index, #{<<"vhost">> := Vhost} = Object}) ->
  ok = rabbit_auth_backend_internal:set_permissions(User, Vhost, <<".*">>, <<".*">>, <<".*">>, User),
  {ok, Address} = amqp_uri:parse("amqp://rabbitctl-trial:rabbitctl-trial@127.0.0.1:29672", Vhost),
  {ok, Connection} = amqp_connection:start(Address),
  {ok, Channel} = amqp_connection:open_channel(Connection),
  Table = rabbit_misc:to_amqp_table(maps:get(<<"arguments">>, Object, #{})),
  try [amqp_channel:call(Channel, Method) || Method <- Methods(Section, Object, Text([User, "-", Text(Index)]), Table)]
  catch
    % The other end of this binding was refused, or is not part of the definitions.
    exit:{{shutdown, {server_initiated_close, 404, _}}, _} when Section =:= <<"bindings">> -> ok;
    exit:{{shutdown, {server_initiated_close, _, Reason}}, _} -> Say([refused, Step, Index, Reason]);
    exit:{{shutdown, {connection_closing, {server_initiated_close, _, Reason}}}, _} -> Say([refused, Step, Index, Reason])
  after
    try amqp_connection:close(Connection) catch exit:_ -> already_closed end
  end
end.

Number = fun(List) -> lists:zip(lists:seq(0, length(List) - 1), List) end.
RunStep = fun
  (Step, #{<<"action">> := <<"import">>, <<"section">> := Section, <<"objects">> := Objects}) ->
    Attempt(fun() -> Import(Step, Section, Number(Objects)) end);
  (Step, #{<<"section">> := Section, <<"objects">> := Objects}) ->
    [Attempt(fun() -> Declare(Step, Section, One) end) || One <- Number(Objects)]
end.
Attempt(fun() ->
  {ok, Json} = file:read_file("/rabbitctl-trial/steps"),
  Steps = rabbit_json:decode(Json),
  Steps =:= [] orelse Attempt(Listen),
  [RunStep(Step, Work) || {Step, Work} <- Number(Steps)]
end).
Say([finished]).
