% Defines Collect(Module, Function, Arguments, Patience), which lets all running members send the items of a list, as they
% do for a node tool. It fails if a member fails, or if no item comes for Patience ms.
Nodes = try rabbit_nodes:list_running() catch error:undef -> rabbit_mnesia:cluster_nodes(running) end,
Collect = fun(Module, Function, Arguments, Patience) ->
  Ref = make_ref(),
  spawn_link(Module, Function, [Nodes] ++ Arguments ++ [Ref, self()]),
  Receive = fun
    Next(0, Items) -> lists:reverse(Items);
    Next(Open, Items) ->
      receive
        {Ref, [], continue} -> Next(Open, Items);
        {Ref, Item, continue} -> Next(Open, [Item | Items]);
        {Ref, finished} -> Next(Open - 1, Items)
      after Patience -> exit(stalled)
      end
  end,
  Receive(length(Nodes), [])
end,
