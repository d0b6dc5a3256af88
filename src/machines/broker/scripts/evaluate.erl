% Evaluates `Source` (UTF-8) as `rabbitmqctl eval` does, and returns {rabbitctl, ok | failed, Stdout, Stderr}, or
% rabbitctl_unparsed. erl_call drops what an expression prints, and its own printer garbles terms. So this process is
% the group leader, and the node formats all text.
Pack = fun(Text) ->
  Packed = base64:encode(zlib:compress(unicode:characters_to_binary(Text))),
  % erl_call prints a longer string as a list of numbers.
  [binary_to_list(Packed, At, min(At + 59999, byte_size(Packed))) || At <- lists:seq(1, byte_size(Packed), 60000)]
end,
TextOf = fun
  ({put_chars, Encoding, Chars}) -> unicode:characters_to_binary(Chars, Encoding);
  ({put_chars, Encoding, M, F, A}) -> unicode:characters_to_binary(apply(M, F, A), Encoding)
end,
Collect = fun Loop(Monitor, Printed) ->
  receive
    {io_request, From, Tag, Request} ->
      case catch TextOf(Request) of
        Bytes when is_binary(Bytes) -> From ! {io_reply, Tag, ok}, Loop(Monitor, [Printed, Bytes]);
        _ -> From ! {io_reply, Tag, {error, request}}, Loop(Monitor, Printed)
      end;
    {'DOWN', Monitor, process, _, {evaluated, {value, Value, _}}} ->
      {rabbitctl, ok, Pack([Printed, io_lib:format("~p~n", [Value])]), Pack("")};
    {'DOWN', Monitor, process, _, End} ->
      Reason = case End of {evaluated, {'EXIT', Why}} -> Why; {evaluated, Thrown} -> Thrown; Signal -> Signal end,
      {rabbitctl, failed, Pack(Printed), Pack(io_lib:format("Error:~n~0P~n", [Reason, 50]))}
  end
end,
Leader = self(),
case catch erl_parse:parse_exprs(element(2, erl_scan:string(unicode:characters_to_list(Source)))) of
  {ok, Expressions} ->
    Evaluate = fun() -> group_leader(Leader, self()), exit({evaluated, catch erl_eval:exprs(Expressions, [])}) end,
    Collect(element(2, spawn_monitor(Evaluate)), []);
  _ -> rabbitctl_unparsed
end.
