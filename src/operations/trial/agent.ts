import { printJson } from '../../api/json.js';
import { asRecord } from '../../api/shapes.js';
import { brokerDirectory, trialDirectory } from './sandbox-scripts.js';

/** A line of the agent's report. */
export type AgentEvent =
  | readonly ['file', path: string, content: string]
  /** The broker has accepted its configuration files. */
  | readonly ['configured']
  | readonly ['outside', feature: string]
  | readonly ['booted', rabbitmq: string, erlang: string]
  | readonly ['missing-plugin', name: string, file: string]
  | readonly ['refused', step: string, index: string, reason: string]
  /** The agent could not do a part of its work. This says nothing about the broker. */
  | readonly ['skipped', reason: string]
  | readonly ['finished'];

/** Reads the report: one event a line, with fields in base64. Drops a last line that a limit cut short. */
export const parseReport = (report: string): readonly AgentEvent[] =>
  report
    .split('\n')
    .slice(0, -1)
    .map((line) => line.split(' ').map((field) => Buffer.from(field, 'base64').toString()) as unknown as AgentEvent);

const helpers = `
Text = fun
  (Binary) when is_binary(Binary) -> Binary;
  (Atom) when is_atom(Atom) -> atom_to_binary(Atom, utf8);
  (Term) -> try <<_/binary>> = unicode:characters_to_binary(Term)
            catch _:_ -> unicode:characters_to_binary(io_lib:format("~0tP", [Term, 60])) end
end.
Say = fun(Fields) ->
  ok = file:write_file("${brokerDirectory}/report", [lists:join(" ", [base64:encode(Text(F)) || F <- Fields]), "\\n"], [append])
end.
Attempt = fun(Work) -> try Work() catch _:Problem -> Say([skipped, Problem]) end end.
Get = fun(Key) -> application:get_env(rabbit, Key, []) end.
Set = fun(Key, Value) -> application:set_env(rabbit, Key, Value, [{persistent, true}]) end.
`;

/**
 * The application rabbitmq_prelaunch validates and loads the unchanged configuration. Only then does the agent turn off
 * the features that would wait for the network, and move configured data directories.
 */
const boot = `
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
[application:set_env(App, Key, "${brokerDirectory}/data" ++ Below, [{persistent, true}])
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
`;

/** An import reports only its first refusal, so a refused batch is halved until each refusal has its object. */
const importObjects = `
Import = fun Halve(Step, Section, Numbered) ->
  Json = iolist_to_binary(rabbit_json:encode(#{Section => [Object || {_, Object} <- Numbered]})),
  case {try rabbit_definitions:import_raw(Json) catch throw:Thrown -> {error, Thrown}; exit:Exit -> {error, Exit} end, Numbered} of
    {ok, _} -> ok;
    {{error, Reason}, [{Index, _}]} -> Say([refused, Step, Index, Reason]);
    {{error, _}, _} -> [Halve(Step, Section, Half) || Half <- tuple_to_list(lists:split(length(Numbered) div 2, Numbered))]
  end
end.
`;

/** The client gets a listener and a user of its own: the node's listeners may demand TLS, a proxy header or LDAP. */
const declareObjects = `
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
`;

const runSteps = `
Number = fun(List) -> lists:zip(lists:seq(0, length(List) - 1), List) end.
RunStep = fun
  (Step, #{<<"action">> := <<"import">>, <<"section">> := Section, <<"objects">> := Objects}) ->
    Attempt(fun() -> Import(Step, Section, Number(Objects)) end);
  (Step, #{<<"section">> := Section, <<"objects">> := Objects}) ->
    [Attempt(fun() -> Declare(Step, Section, One) end) || One <- Number(Objects)]
end.
Attempt(fun() ->
  {ok, Json} = file:read_file("${trialDirectory}/steps"),
  Steps = rabbit_json:decode(Json),
  Steps =:= [] orelse Attempt(Listen),
  [RunStep(Step, Work) || {Step, Work} <- Number(Steps)]
end).
Say([finished]).
`;

/**
 * Erlang expressions that the trial's own VM evaluates: they boot the broker, try the definitions and write a report.
 * No node tool is needed, so the trial works with any settings for distribution.
 */
export const agent = [helpers, boot, importObjects, declareObjects, runSteps].join('');

export type Definition = Readonly<Record<string, unknown>>;

/** Objects of one section of the definitions, which the agent imports or declares. */
export interface DefinitionStep {
  readonly action: 'import' | 'declare';
  readonly section: Section;
  /** The agent tries the first object of each group, and its result counts for the group. */
  readonly groups: readonly (readonly Definition[])[];
}

const nouns = {
  users: 'user',
  vhosts: 'virtual host',
  permissions: 'permissions of',
  topic_permissions: 'topic permissions of',
  global_parameters: 'global parameter',
  parameters: 'parameter',
  policies: 'policy',
  exchanges: 'exchange',
  queues: 'queue',
  bindings: 'binding',
} as const;
type Section = keyof typeof nouns;

/**
 * Orders the objects so that each comes after its dependencies. The long imports come late, so a trial that meets a
 * limit has seen the most important objects. Limits of virtual hosts come last, because they could lock the client out.
 */
export function definitionSteps(definitions: Definition): readonly DefinitionStep[] {
  const objectsOf = (section: Section) => {
    const objects = definitions[section];
    return Array.isArray(objects) ? objects.map(asRecord) : [];
  };
  const imported = (section: Section, wanted = (_: Definition) => true): DefinitionStep => ({
    ...{ action: 'import', section },
    groups: objectsOf(section).flatMap((object) => (wanted(object) ? [[object]] : [])),
  });
  const declared = (section: Section, context: (object: Definition) => unknown): DefinitionStep => {
    const kinds = new Map<string, Definition[]>();
    for (const object of objectsOf(section)) {
      const kind = printJson([context(object) ?? null, kindOf(object)]);
      if (!kinds.has(kind)) kinds.set(kind, []);
      kinds.get(kind)?.push(object);
    }
    return { action: 'declare', section, groups: [...kinds.values()] };
  };
  const queueTypes = new Map(
    objectsOf('vhosts').map((one) => [one.name, one.default_queue_type ?? asRecord(one.metadata).default_queue_type]),
  );
  const exchangeTypes = new Map(objectsOf('exchanges').map(({ vhost, name, type }) => [`${vhost}\0${name}`, type]));
  const isLimit = ({ component }: Definition) => component === 'vhost-limits';
  const first = ['users', 'vhosts', 'permissions', 'topic_permissions', 'global_parameters', 'exchanges'] as const;
  return [
    ...first.map((section) => imported(section)),
    declared('exchanges', () => null),
    imported('policies'),
    declared('queues', ({ vhost }) => queueTypes.get(vhost)),
    imported('queues'),
    imported('bindings'),
    declared('bindings', ({ vhost, source }) => exchangeTypes.get(`${vhost}\0${source}`) ?? source),
    imported('parameters', (parameter) => !isLimit(parameter)),
    imported('parameters', isLimit),
  ].filter(({ groups }) => groups.length > 0);
}

/** The properties that decide whether a broker accepts a declaration. Names and application headers do not. */
function kindOf({ type, durable, auto_delete, internal, destination_type, arguments: table }: Definition): unknown {
  const entries = Object.entries(asRecord(table))
    .map(
      ([key, value]) => `${key}=${/^x-(?!dead-letter-(exchange|routing))/.test(key) ? printJson(value) : typeof value}`,
    )
    .toSorted();
  return [[type, durable, auto_delete, internal, destination_type].join(), entries];
}

/** Returns the steps as the agent reads them. */
export const printSteps = (steps: readonly DefinitionStep[]): string =>
  printJson(steps.map(({ action, section, groups }) => ({ action, section, objects: groups.map(([first]) => first) })));

/** `queue "orders" in virtual host "shop"`. */
export function describeObject(section: Section, { name, user, source, destination, vhost }: Definition): string {
  const subject = section === 'bindings' ? `from "${source}" to "${destination}"` : `"${name ?? user}"`;
  return `${nouns[section]} ${subject}${vhost === undefined ? '' : ` in virtual host "${vhost}"`}`;
}
