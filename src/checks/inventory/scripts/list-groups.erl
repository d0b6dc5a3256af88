%% Prints `group NAME MEMBERS MISSING` for each of the other Raft groups. A standalone node has no majority to keep.
Cluster = try rabbit_nodes:list_members() catch error:undef -> rabbit_mnesia:cluster_nodes(all) end,
Join = fun(Nodes) -> lists:join(",", [atom_to_list(N) || N <- Nodes]) end,
[io:format("group ~ts ~ts ~ts~n", [Name, Join(All), Join(Absent)]) ||
  length(Cluster) > 1, {Name, All, Absent, _} <- GroupStates(rabbit_amqqueue:list())],
groups_listed.
