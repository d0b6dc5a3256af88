%% Runs the node tools repeatedly through their entry point in one Erlang VM, which starts them 100 times faster. Each
%% input line has the tool's name and argv, each word in base64 after a dot. The answers have the same format as in
%% tool-session.ts.
-module(tool_server).
-export([main/1]).

main([Escript]) ->
    % Log output would mix with the answers, and is not compared.
    ok = logger:set_primary_config(level, none),
    addCode(Escript),
    {ok, _} = application:ensure_all_started(elixir),
    _ = application:ensure_all_started(rabbitmqctl),
    {module, _} = code:ensure_loaded('Elixir.RabbitMQCtl'),
    true = unregister(standard_error),
    nameByRequest(),
    serve().

%% All tools are one program, which selects its behaviour by the name of its escript.
nameByRequest() ->
    {ok, Module} = file:read_file("named/escript.beam"),
    {module, escript} = erlang:load_module(escript, Module).

%% An escript is an archive of its applications.
addCode(Escript) ->
    {ok, Parts} = escript:extract(Escript, []),
    {archive, Archive} = lists:keyfind(archive, 1, Parts),
    {ok, Files} = zip:unzip(Archive, [{cwd, "code"}]),
    code:add_pathsa(lists:usort([filename:absname(filename:dirname(File)) || File <- Files, filename:extension(File) =:= ".beam"])).

serve() ->
    case io:get_line(user, "") of
        Line when is_list(Line); is_binary(Line) ->
            Words = string:lexemes(unicode:characters_to_list(Line), " \n"),
            [Tool | Argv] = [base64:decode(Word) || [$. | Word] <- Words],
            persistent_term:put(tool, binary_to_list(Tool)),
            {Code, Out, Err} = run(Argv),
            Answer = [code(Code), $:, base64:encode(Out), $:, base64:encode(Err), $\n],
            ok = io:put_chars(user, unicode:characters_to_list(iolist_to_binary(Answer))),
            serve();
        _ ->
            halt(0)
    end.

run(Argv) ->
    Out = device(),
    Err = device(),
    register(standard_error, Err),
    {Tool, Monitor} = spawn_monitor(fun() ->
        group_leader(Out, self()),
        'Elixir.RabbitMQCtl':(entry())(Argv)
    end),
    Code = receive
        {'DOWN', Monitor, process, Tool, {shutdown, Status}} when is_integer(Status) -> Status;
        {'DOWN', Monitor, process, Tool, _} ->
            % The tool crashed; only a separate VM prints its real output. Stop distribution for the next tool.
            _ = net_kernel:stop(),
            fell
    after 120000 ->
        throw(tool_hangs)
    end,
    unregister(standard_error),
    {Code, written(Out), written(Err)}.

code(fell) -> "fell";
code(Code) -> integer_to_list(Code).

%% Since 4.3 main/1 takes Erlang's raw argv and halts the VM. The former main/1 is called main1/1.
entry() ->
    case erlang:function_exported('Elixir.RabbitMQCtl', main1, 1) of
        true -> main1;
        false -> main
    end.

%% An I/O device that collects the tool's output and has no input.
device() -> spawn_link(fun() -> device([]) end).

written(Device) ->
    Device ! {written, self()},
    receive {Device, Text} -> unicode:characters_to_binary(lists:reverse(Text)) end.

device(Text) ->
    receive
        {io_request, From, As, Request} ->
            {Answer, More} = request(Request, Text),
            From ! {io_reply, As, Answer},
            device(More);
        {written, From} ->
            From ! {self(), Text}
    end.

request({put_chars, Encoding, Chars}, Text) -> {ok, [characters(Chars, Encoding) | Text]};
request({put_chars, Encoding, Module, Function, Arguments}, Text) ->
    {ok, [characters(apply(Module, Function, Arguments), Encoding) | Text]};
request({requests, Requests}, Text) ->
    lists:foldl(fun(One, {_, Before}) -> request(One, Before) end, {ok, Text}, Requests);
request({setopts, _}, Text) -> {ok, Text};
request(getopts, Text) -> {[{binary, true}, {encoding, unicode}], Text};
request({get_geometry, _}, Text) -> {{error, enotsup}, Text};
request(_, Text) -> {eof, Text}.

characters(Chars, Encoding) -> unicode:characters_to_binary(Chars, Encoding, unicode).
