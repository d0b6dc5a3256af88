% Defines Route(Json). It returns a row [Exchange, [[Kind, Name], ...]] for each exchange that a message would pass, or
% "refused" before it would ask an exchange whose type is not among Types. Nothing is delivered.
% rabbit_exchange:route would do the same walk, but could not be stopped before such an exchange.
Route = fun(Json) ->
  [Vhost, First, Key, Headers, Types] = rabbit_json:decode(Json),
  Start = rabbit_misc:r(Vhost, exchange, First),
  Content = rabbit_basic:build_content(rabbit_basic:properties([{headers, rabbit_misc:to_amqp_table(Headers)}]), <<>>),
  % Exchanges take a delivery in 3.12, and a message container since.
  Message = case code:ensure_loaded(mc_amqpl) of
    {module, _} -> {ok, Container} = mc_amqpl:message(Start, Key, Content), Container;
    _ -> {ok, Basic} = rabbit_basic:message(Start, Key, Content), rabbit_basic:delivery(false, false, Basic, undefined)
  end,
  % A plugin's decorator, the 11th element of an exchange, can route too.
  IsPure = fun(X) ->
    lists:member(atom_to_binary(element(3, X), utf8), Types) andalso
      rabbit_exchange_decorator:select(route, element(11, X)) =:= []
  end,
  Targets = fun(X) ->
    {ok, Module} = rabbit_registry:lookup_module(exchange, element(3, X)),
    lists:usort(case lists:member({route, 3}, Module:module_info(exports)) of
      true -> Module:route(X, Message, #{});
      false -> Module:route(X, Message)
    end)
  end,
  Next = fun
    (X, []) -> [A || A <- [rabbit_policy:get_arg(<<"alternate-exchange">>, <<"alternate-exchange">>, X)], is_binary(A)];
    (_, Found) -> [To || {resource, _, exchange, To} <- Found]
  end,
  Walk = fun
    Loop([], Seen) -> [[Name, Row] || {Name, Row} <- maps:to_list(Seen)];
    Loop([Name | Rest], Seen) ->
      case maps:is_key(Name, Seen) orelse rabbit_exchange:lookup(rabbit_misc:r(Vhost, exchange, Name)) of
        {ok, X} ->
          case IsPure(X) andalso Targets(X) of
            false -> <<"refused">>;
            Found ->
              Row = [[atom_to_binary(Kind, utf8), To] || {resource, _, Kind, To} <- Found],
              Loop(Next(X, Found) ++ Rest, maps:put(Name, Row, Seen))
          end;
        _ -> Loop(Rest, Seen)
      end
  end,
  Walk([First], #{})
end,
