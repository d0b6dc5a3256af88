import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { evaluateOnAnyNode } from '../cli/fallback/evaluate.ts';
import { columnsOf, verbose } from '../cli/flags/input.ts';
import { toolNotice } from '../cluster/tool-notice.ts';
import { NotOverHttp } from '../errors.ts';
import { readList } from '../format/read-list.ts';
import type { Result } from '../format/result.ts';
import { onlyOnNodeColumns } from '../lists/columns/http-column.ts';
import { pickColumns } from '../lists/rows-over-http.ts';
import { hasFeature } from '../versions/capabilities.ts';

const columns = {
  ...onlyOnNodeColumns(
    'pid',
    'auth_mechanism',
    'host',
    'frame_max',
    'timeout',
    'user',
    'state',
    'recv_oct',
    'recv_cnt',
  ),
  ...onlyOnNodeColumns('send_oct', 'send_cnt', 'ssl', 'ssl_protocol', 'ssl_key_exchange', 'ssl_cipher', 'ssl_hash'),
  ...onlyOnNodeColumns('peer_cert_issuer', 'peer_cert_subject', 'peer_cert_validity', 'node'),
};

export default class ListAmqp10Connections extends BaseCommand<typeof ListAmqp10Connections> {
  static override readonly section = 'plugin';
  static override summary = 'Lists AMQP 1.0 connections on RabbitMQ 3; on 4.0 or later use list_connections';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_amqp1_0' };
  static override readonly partialAnswer = 'with-one-url';
  static override paged = true;
  static override repeatable = true;
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(columns), ['pid']) };
  static override flags = { verbose };
  static override examples = ['rabbitctl list_amqp10_connections'];

  override validate(): void {
    pickColumns(columns, this.args.columns);
  }

  override banner(): Banner {
    return 'Listing AMQP 1.0 connections ...';
  }

  async run(): Promise<Result> {
    const { args, flags, settings, note } = this.context;
    const httpError = new NotOverHttp(
      'HTTP does not provide the AMQP 1.0 connection details that the node tool prints',
    );
    if (settings.apiOnly.value) throw httpError;
    const evaluate = (expression: string) => evaluateOnAnyNode(this.context, { expression, httpError });
    // The node tool asks every member, so the version of one node does not decide.
    const versions = (await evaluate(pluginVersions)).match(/\d+\.\d+\.\d+/g) ?? [];
    if (!versions.some((version) => hasFeature(version, 'amqp10_list_closes_connections'))) throw httpError;
    note(toolNotice('rabbitmqctl', httpError.message));
    const names = flags.verbose ? Object.keys(columns) : [...new Set(args.columns)];
    const { rows } = readList(await evaluate(listSafely(names)), 'erlang');
    return { kind: 'rows', columns: names, rows, streamed: true };
  }
}

/** The RabbitMQ versions of the members that have the plugin's code. */
const pluginVersions = `
  [rpc:call(Node, rabbit_misc, version, [])
   || Node <- [node() | nodes()], is_list(rpc:call(Node, code, which, [rabbit_amqp1_0]))]`;

/**
 * Asks only the connections that run the AMQP 1.0 reader. In 3.8, that reader crashes if it is asked for its pid or user.
 * `names` are keys of `columns`.
 */
const listSafely = (names: readonly string[]): string => `
  [[{Key, proplists:get_value(Key, [{pid, list_to_binary(rabbit_misc:pid_to_string(Pid))} | Info], '')} || Key <- [${names}]]
   || Node <- [node() | nodes()], is_list(rpc:call(Node, code, which, [rabbit_amqp1_0])),
      rabbit:is_running(Node),
      Fatal <- [[pid] ++ [user || lists:prefix("3.8.", rpc:call(Node, rabbit_misc, version, []))]],
      Pid <- rpc:call(Node, rabbit_amqp1_0, list, []),
      {current_stacktrace, Stack} <- [rpc:call(Node, erlang, process_info, [Pid, current_stacktrace])],
      lists:keymember(rabbit_amqp1_0_reader, 1, Stack),
      Info <- [rpc:call(Node, rabbit_amqp1_0_reader, info, [Pid, lists:usort([node, ${names}]) -- Fatal])],
      Info =/= []]`;
