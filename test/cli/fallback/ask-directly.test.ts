import { deflateSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { encodeTerm } from '../../../src/format/erlang/external-term.ts';
import { parseErlang } from '../../../src/format/erlang/parse.ts';
import { broker } from '../broker.ts';
import { nodeTool } from '../own-tool.ts';
import { run, type WorldOptions } from '../world.ts';

/** What erl_call prints if the node answers with this term. The atom `a_pid` stands for a pid. */
function answer(term: string, version = '4.2.5'): string {
  const pid = `58770a${Buffer.from('rabbit@mq2').toString('hex')}000003b40000000000000007`;
  const bytes = encodeTerm(parseErlang(`{<<"${version}">>, 27, ${term}}`)).toString('hex');
  const withPids = bytes.replaceAll(`7705${Buffer.from('a_pid').toString('hex')}`, pid);
  const pack = (data: string | Buffer) => deflateSync(data).toString('base64');
  return `{ok, {rabbitctl, ok, ["${pack(`rabbitctl-term ${pack(Buffer.from(withPids, 'hex'))}\nok\n`)}"], ["${pack('')}"]}}`;
}

/** `programs` are those that ran on the node's machine. Nothing answers over HTTP. */
async function ask(line: string, erlCall?: string, options?: WorldOptions) {
  const tool = nodeTool('http://127.0.0.1:1', { stdout: 'by the tool\n', ...(erlCall && { erlCall }) });
  const ran = await run(['--config', tool.config, ...line.split(' ')], options);
  return { ...ran, programs: tool.calls().map((call) => call.tool), words: tool.calls().at(-1)?.words };
}

const consumer = (more = '') => `[${more}{queue_name, {resource, <<"/">>, queue, <<"orders">>}}, {channel_pid, a_pid},
  {consumer_tag, <<"t">>}, {ack_required, true}, {prefetch_count, 5}, {active, true}, {activity_status, up},
  {arguments, [{<<"x-a">>, array, [{longstr, <<"b">>}, {void, undefined}]}]}]`;

const status = (
  more = '',
) => `[{pid, 7}, {os, {unix, linux}}, {rabbitmq_version, "4"}, {erlang_version, "Erlang/OTP 27\\n"},
  {crypto_lib_info, {<<"OpenSSL">>, 1, <<"OpenSSL 3">>}}, {alarms, [{resource_limit, disk, rabbit@mq1}]}, {tags, []},
  {memory, [{atom, 100000}, {code, 50000000}, {strategy, rss}, {total, [{erlang, 1}, {rss, 200000000}]}]},
  {is_under_maintenance, false}, {listeners, [{listener, rabbit@mq1, amqp, "mq1", {0,0,0,0,0,0,0,0}, 5672, []}]},
  {vm_memory_calculation_strategy, rss}, {vm_memory_high_watermark, [{relative, 0.6}]}, {vm_memory_limit, 3000000000},
  {disk_free_limit, 50000000}, {disk_free, 1000}, {processes, [{limit, 9}, {used, 4}]}, {run_queue, 1}, {uptime, 3},
  {file_descriptors, [{total_limit, 99}, {total_used, 2}, {sockets_limit, 88}, {sockets_used, 1}]},
  {kernel, {net_ticktime, 60}}, {active_plugins, [cowboy]}, {enabled_plugin_file, "/p"}, {config_files, []},
  {log_files, ["/l"]}, {data_directory, "/d"}, {raft_data_directory, "/r"},
  {totals, [{virtual_host_count, 1}, {connection_count, 2}, {queue_count, 3}]}${more}]`;

const consumers = `[[${consumer()}]]`;

it.each([
  ['list_consumers -s', consumers, 'orders\t<rabbit@mq2.7.948.0>\tt\ttrue\t5\ttrue\t[{"x-a",["b",undefined]}]\n'],
  ['list_consumers', '[]', 'Listing consumers in vhost / ...\n'],
  ['list_consumers channel_pid --formatter csv', consumers, '"channel_pid"\n"<rabbit@mq2.7.948.0>"\n'],
  ['list_consumers channel_pid --json', consumers, '[\n{"channel_pid":"Pid(#PID<1.948.0>)"}\n]\n'],
  ['list_consumers channel_pid -q --formatter erlang', consumers, '[[[{channel_pid,<1.948.0>}]]]\n'],
  [
    'list_consumers channel_pid arguments -o ndjson',
    consumers,
    '{"channel_pid":"<rabbit@mq2.7.948.0>","arguments":{"x-a":["b",null]}}\n',
  ],
  [
    'list_consumers --all-vhosts -s channel_pid',
    `[${consumer('{vhost, <<"b">>}, ')}, ${consumer('{vhost, <<"a">>}, ')}]`,
    'a\t<rabbit@mq2.7.948.0>\nb\t<rabbit@mq2.7.948.0>\n',
  ],
  ['list_channels -s user pid', '[[{pid, a_pid}, {user, <<"ops">>}]]', 'ops\t<rabbit@mq2.7.948.0>\n'],
  ['status -o json', status(), expect.stringContaining('"os": "Linux"')],
])('%s is one question without an Erlang VM', async (line, term, stdout) => {
  const { programs, ...ran } = await ask(line, answer(term));
  expect(ran).toMatchObject({ code: 0, stdout });
  expect(programs).toEqual(['erl_call']);
});

it.each([
  ['the machine has no erl_call', 'list_channels', undefined],
  ['the expression fails', 'list_channels', answer('{failed}')],
  ['the version is too old', 'list_channels', answer('[]', '3.10.8')],
  ['the version is too new', 'status', answer(status(), '99.0.0')],
  ['the free disk space is unknown', 'status', answer(status(", {disk_free, 'NaN'}"))],
])('the node tool answers if %s', async (_, line, erlCall) => {
  expect(await ask(line, erlCall)).toMatchObject({
    stdout: 'by the tool\n',
    stderr: expect.stringMatching(/^Asking the node's own rabbitmqctl: .*\n$/),
    programs: ['erl_call', 'rabbitmqctl'],
  });
});

it.each(['list_channels --formatter string', 'list_channels pid global_prefetch_count', 'status --unit gib'])(
  '%s goes straight to the node tool',
  async (line) => {
    expect((await ask(line, answer('[]'))).programs).toEqual(['rabbitmqctl']);
  },
);

it('status --all-nodes asks each node directly', async () => {
  const node = await broker({ 'GET nodes': [{ name: 'rabbit@mq1', running: true }] });
  const tool = nodeTool(node.url, { erlCall: answer(status()) });
  expect((await run(['--config', tool.config, 'status', '--all-nodes'])).stdout).toMatch(/Status of node.*OS: Linux/s);
  expect(tool.calls()).toMatchObject([{ tool: 'erl_call' }]);
});

it('does not wait for the node tool after a timeout', async () => {
  expect(await ask('status --timeout 9', answer('{timeout}'))).toMatchObject({
    code: 75,
    stderr: expect.stringContaining('operation status on node rabbit@mq1 timed out. Timeout value used: 9'),
    programs: ['erl_call'],
  });
});

it('status has the lines of its version', async () => {
  const linesOf = async (version: string) => (await ask('status -q', answer(status(), version))).stdout.split('\n');
  const newest = await linesOf('4.3.6');
  const more = async (version: string) => (await linesOf(version)).filter((line) => !newest.includes(line));
  expect(newest.join('\n')).toContain(`Config files\n\n\nLog file(s)\n\n * /l\n
Alarms\n\nFree disk space alarm on node rabbit@mq1\n\nTags\n\n(none)\n
Memory\n\nTotal memory used: 0.2 gb\nCalculation strategy: rss
Memory high watermark setting: 0.6 of available memory, computed to: 3.0 gb\n
code: 0.05 gb (25.0 %)\natom: 0.0001 gb (0.05 %)\n\nFree Disk Space\n`);
  expect(await more('4.0.5')).toEqual(['[]', 'File Descriptors', 'Total: 2, limit: 99']);
  expect(await more('3.13.7')).toEqual(['File Descriptors', 'Total: 2, limit: 99', 'Sockets: 1, limit: 88']);
});

it('on a terminal, list_consumers names the clients, and still has a fallback', async () => {
  const client = { user: 'billing', connection_name: '10.0.0.1:5 -> mq1:5672' };
  const node = await broker({
    'GET nodes': [{ name: 'rabbit@mq1', running: true, mem_used: 1 }],
    'GET consumers/%2F': [{ queue: { name: 'orders', vhost: '/' }, consumer_tag: 't', channel_details: client }],
  });
  const { stdout } = await run(['--config', nodeTool(node.url).config, 'list_consumers'], { terminal: true });
  expect(stdout).toMatch(/orders.*billing.*10\.0\.0\.1/s);
  expect((await ask('list_consumers', undefined, { terminal: true })).words?.slice(-2)).toEqual([
    'prefetch_count',
    'active',
  ]);
});
