%% Prints each member with its version and whether it runs the delayed-message plugin, then the flags that are off.
Members = try rabbit_nodes:list_members() catch error:undef -> rabbit_mnesia:cluster_nodes(all) end,
Ask = fun(Node, Module, Function, Args) -> rpc:call(Node, Module, Function, Args, 30000) end,
Describe = fun(Node) ->
  case Ask(Node, rabbit, is_running, []) of
    true ->
      [_ | _] = Applications = Ask(Node, application, which_applications, [30000]),
      {rabbit, _, Version} = lists:keyfind(rabbit, 1, Applications),
      io_lib:format("~s ~s", [Version, lists:keymember(rabbitmq_delayed_message_exchange, 1, Applications)]);
    _ -> "down"
  end
end,
io:put_chars([io_lib:format("member ~s ~s~n", [Node, Describe(Node)]) || Node <- Members]),
io:put_chars([io_lib:format("off ~s ~s~n", [Name, rabbit_feature_flags:get_stability(Name)]) ||
  Name <- maps:keys(rabbit_feature_flags:list(disabled))]),
members_asked.
