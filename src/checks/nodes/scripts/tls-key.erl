%% Says whether the broker can use the key of its TLS listener at Port. It prints `key VERDICT FILE`, and never a secret.
Own = [Config || App <- [rabbitmq_management, rabbitmq_prometheus, rabbitmq_web_mqtt, rabbitmq_web_stomp],
  Config <- [application:get_env(App, ssl_config, [])], proplists:get_value(port, Config) =:= Port],
%% The distribution has its options from -ssl_dist_optfile, which fills this table, or from -ssl_dist_opt.
Distribution = fun() ->
  try ets:lookup_element(ssl_dist_opts, server, 2) catch _:_ ->
    Words = case init:get_argument(ssl_dist_opt) of {ok, Lists} -> lists:append(Lists); _ -> [] end,
    [{list_to_atom(Name), Value} || {"server_" ++ Name, Value} <- lists:zip(["" | Words], Words ++ [""])]
  end
end,
Options = hd([Distribution() || IsDistribution] ++ Own ++ [application:get_env(rabbit, ssl_options, []) || not IsHttps] ++ [[]]),
CertFile = proplists:get_value(certfile, Options),
KeyFile = proplists:get_value(keyfile, Options, CertFile),
Entries = fun(File, IsCertificate) ->
  case file:read_file(File) of
    {ok, Pem} ->
      case [E || {Type, _, _} = E <- public_key:pem_decode(Pem),
        (IsCertificate andalso Type =:= 'Certificate') orelse (not IsCertificate andalso string:find(atom_to_list(Type), "PrivateKey") =/= nomatch)] of
        [First | _] -> First;
        [] -> throw({empty, File})
      end;
    {error, enoent} -> throw({missing, File});
    {error, _} -> throw({unreadable, File})
  end
end,
{Verdict, Subject} = try
  true = CertFile =/= undefined,
  {_, Der, _} = Entries(CertFile, true),
  Key = case Entries(KeyFile, false) of
    {_, _, not_encrypted} = Plain -> public_key:pem_entry_decode(Plain);
    Encrypted ->
      Password = case proplists:get_value(password, Options, "") of Get when is_function(Get) -> Get(); Text -> Text end,
      try public_key:pem_entry_decode(Encrypted, unicode:characters_to_list(Password)) catch _:_ -> throw({locked, KeyFile}) end
  end,
  Public = case element(8, element(2, public_key:pkix_decode_cert(Der, otp))) of
    {_, {_, _, Curve}, {'ECPoint', _} = Point} -> {Point, Curve};
    {_, _, Other} -> Other
  end,
  case public_key:verify(<<"test">>, sha256, public_key:sign(<<"test">>, sha256, Key), Public) of
    true -> {fits, KeyFile};
    false -> {foreign, KeyFile}
  end
catch throw:{Fault, Path} when is_atom(Fault) -> {Fault, Path}; _:_ -> {unknown, ""}
end,
io:format("key ~s ~ts~n", [Verdict, Subject]).
