import type { Mask } from '../masks.ts';
import { type Row, shell, type ToolName } from '../row.ts';

/** 3.8 has no rabbitmq-streams. */
const toolRow = (tool: ToolName, ...argv: string[]): Row => ({
  ...{ argv, tool },
  ...(tool === 'rabbitmq-streams' ? { since: '3.9.0' } : {}),
});
const diagnostics = (...argv: string[]): Row => toolRow('rabbitmq-diagnostics', ...argv);
const json = ['--formatter', 'json'];

/** Pids, times and counters differ between two runs of a tool. */
const numbers: Mask = { text: /\d+/g };
/** Different processes look stuck on each run. */
const suspects = /\n(?: {2,}|[^\n]*\[\{pid,)[^\n]*/g;
/** Hides percentages of time and the padding that depends on their width. */
const shares: Mask = { text: /[ \d.%]+/g };
/** Keeps only the section headings of a long report. Other rows test each section. */
const headings: Mask = { drop: /^(?!.* \.\.\.$).*\n?/gm };

/** Commands that only the node tool can answer. Arguments and output pass through unchanged. */
export const nodeToolRows: readonly Row[] = [
  diagnostics('certificates'),
  diagnostics('cipher_suites', '--format', 'openssl', '--all', ...json),
  diagnostics('cipher_suites', '--format', 'stone'),
  diagnostics('erlang_cookie_hash', ...json),
  diagnostics('is_booting', ...json),
  diagnostics('resolve_hostname', 'localhost'),
  diagnostics('resolve_hostname'),
  { ...diagnostics('metadata_store_status'), mask: numbers, since: '3.13.0' },
  { argv: ['exec', 'IO.puts("a b $HOME `x` \\" é")'] },
  { argv: ['eval', 'node().'] },
  { argv: ['eval', '"a b $HOME `x`".', '--formatter', 'json'] },
  { argv: ['eval', '_1.', 'one'] },
  { argv: ['eval', 'foo bar.'] },
  { argv: ['eval'], stdin: 'node().' },
  { argv: ['eval'], stdin: '' },
  { argv: ['eval'], stdin: 'foo bar.' },
  { argv: ['eval', '--formatter', 'json'], stdin: 'node().', until: '3.12.12' },
  { argv: ['eval', '1/0.'], only: 'exit code' },
  { ...toolRow('rabbitmq-streams', 'grow', 'rabbit@HOST1', 'all'), topic: 'streams' },
  { ...toolRow('rabbitmq-streams', 'shrink', 'rabbit@HOST1'), topic: 'streams' },
  { ...toolRow('rabbitmq-streams', 'transfer_leadership', 'nobody', 'rabbit@HOST1'), topic: 'streams' },
  { ...toolRow('rabbitmq-queues', 'transfer_leadership', 'nobody', 'rabbit@HOST1'), topic: 'queues' },
  { argv: ['stop', 'a', 'b'] },
  { argv: ['force_boot'] },
  diagnostics('cipher_suites', '--format', 'erlang'),
  diagnostics('command_line_arguments'),
  { ...diagnostics('discover_peers'), mask: numbers },
  diagnostics('erlang_cookie_hash'),
  { ...diagnostics('erlang_cookie_sources'), mask: numbers },
  diagnostics('is_booting'),
  { ...diagnostics('list_network_interfaces'), mask: numbers },
  { ...diagnostics('maybe_stuck'), mask: { ...numbers, drop: suspects } },
  diagnostics('os_env'),
  diagnostics('resolve_hostname', 'localhost', '--address-family', 'IPv6', '--offline'),
  diagnostics('resolver_info', ...json),
  { ...diagnostics('runtime_thread_stats', '-i', '1'), mask: shares },
  diagnostics('tls_versions'),
  { ...diagnostics('message_size_stats'), since: '4.2.0' },
  toolRow('rabbitmq-queues', 'check_if_new_quorum_queue_replicas_have_finished_initial_sync'),
  toolRow('rabbitmq-queues', 'peek', 'nobody', '1'),
  toolRow('rabbitmq-queues', 'peek', 'nobody'),
  toolRow('rabbitmq-queues', 'reclaim_quorum_memory', 'nobody'),
  toolRow('rabbitmq-streams', 'add_replica', 'nobody', 'rabbit@HOST1'),
  toolRow('rabbitmq-streams', 'delete_replica', 'nobody', 'rabbit@HOST1'),
  toolRow('rabbitmq-streams', 'restart_stream', 'nobody'),
  toolRow('rabbitmq-streams', 'set_stream_retention_policy', 'nobody', '7D'),
  toolRow('rabbitmq-streams', 'coordinator_status'),
  { argv: ['rotate_logs'] },
  { argv: ['reconcile_vhosts'], since: '3.13.4' },
  { argv: ['exec', '1 +'] },
  { argv: ['exec', '{:ok, "é", 1..3}', '--offline'], code: 0 },
  { argv: ['exec', 'raise "oops"'] },
  { argv: ['exec', '%{a: 1}', '--formatter', 'json'] },
  { argv: ['update_cluster_nodes', 'rabbit@nobody'], since: '3.13.0' },
  { argv: ['force_gc'] },
  { argv: ['eval_file', '/no/such/file'] },
  diagnostics('observer', '--interval', 'x'),
  diagnostics('remote_shell', 'a'),
  { argv: ['report'], mask: headings },
  { argv: ['report', ...json], code: 64 },
  { argv: ['schema_info'], unordered: true },
  { argv: ['wait'] },
  { argv: ['wait', '/no/such/file', '-t', '1'], only: 'exit code' },
  { argv: ['shutdown', 'a'] },
  { argv: ['hipe_compile', '/tmp/hipe'], until: '4.0.0' },
  { argv: ['hipe_compile', '/no/such/hipe'], until: '4.0.0' },
  { argv: ['hipe_compile', '/tmp/hipe'], only: 'exit code', since: '4.0.0', name: 'hipe_compile, gone' },
  { argv: ['change_cluster_node_type', 'disc'] },
  // The 4.3 tool lacks this command, but rabbitctl rejects the argument before it knows the version.
  { argv: ['change_cluster_node_type', 'stone'], until: '4.3.0' },
  { argv: ['rename_cluster_node', 'a'] },
  { argv: ['force_standalone_khepri_boot', 'a'] },
  diagnostics('consume_event_stream', '--duration', 'x'),
  { ...diagnostics('consume_event_stream', '--duration', '1', '--pattern', '^nothing$'), code: 0 },
  toolRow('rabbitmq-queues', 'grow_to_count', '3', 'all'),
  toolRow('rabbitmq-queues', 'force_checkpoint', 'a'),
];

export const nodeToolChangeRows: readonly Row[] = [
  {
    ...diagnostics('log_tail', '-N', '1'),
    ...{ setup: [shell(1, 'echo "the last line é" >> /var/log/rabbitmq/rabbit@HOST1.log')], code: 0 },
  },
  { argv: ['set_log_level', 'info'] },
  { argv: ['set_log_level', 'connection', 'info'] },
  { argv: ['set_log_level', 'stone'] },
  { argv: ['set_disk_free_limit', '50MB'] },
  { argv: ['set_disk_free_limit', 'mem_relative', '0.01'] },
  { argv: ['set_disk_free_limit', 'stone'] },
  { argv: ['set_vm_memory_high_watermark', '0.4'] },
  { argv: ['set_vm_memory_high_watermark', 'absolute', '2GB'] },
  { argv: ['set_vm_memory_high_watermark', '7'] },
  { argv: ['set_vm_memory_high_watermark', '0.4'], name: 'set_vm_memory_high_watermark back' },
  toolRow('rabbitmq-diagnostics', 'enable_auth_attempt_source_tracking'),
  toolRow('rabbitmq-diagnostics', 'disable_auth_attempt_source_tracking'),
  toolRow('rabbitmq-diagnostics', 'deactivate_free_disk_space_monitoring'),
  toolRow('rabbitmq-diagnostics', 'activate_free_disk_space_monitoring'),
  { argv: ['suspend_listeners'] },
  { argv: ['resume_listeners'] },
  toolRow('rabbitmq-upgrade', 'drain'),
  toolRow('rabbitmq-upgrade', 'revive'),
  {
    argv: ['eval_file', '/tmp/rabbitctl-parity.erl'],
    setup: [shell(1, 'echo \'{node(), "é"}.\' > /tmp/rabbitctl-parity.erl; chmod a+r /tmp/rabbitctl-parity.erl')],
    code: 0,
  },
];
