%% Prints the directories of quorum queues, the write-ahead log and streams, then the folder of each replica in them.
%% RabbitMQ 3.8 has no streams.
Say = fun(Key, Values) -> [io:format("~s ~ts~n", [Key, Value]) || Value <- Values] end,
Folders = fun(Pattern, Directory) ->
  lists:usort([filename:dirname(File) || File <- filelib:wildcard(Pattern, unicode:characters_to_list(Directory))])
end,
Quorum = ra_env:data_dir(),
Streams = [Directory || {ok, Directory} <- [application:get_env(osiris, data_dir)]],
Say(directory, [filename:dirname(Quorum), application:get_env(ra, wal_data_dir, Quorum) | Streams]),
Say(folder, Folders("*/config", Quorum) ++ lists:append([Folders("*/*.index", Directory) || Directory <- Streams])),
replicas_listed.
