import { ctl, get, overHttpSince, put, type Row, remove, type Step, type ToolName, type ToolStep } from '../row.ts';
import { emptied, ensureJoined } from './membership.ts';

const onSecond = (...run: string[]): ToolStep => ({ run, host: 2 });
/** Joins the second host to the first host's cluster, from any state. */
const joined: readonly Step[] = [
  { ...onSecond('stop_app'), mayFail: true },
  { run: ['forget_cluster_node', 'rabbit@HOST2'], mayFail: true },
  ...emptied,
  onSecond('join_cluster', 'rabbit@HOST1'),
  onSecond('start_app'),
];
/** Declares a queue with its first member on the first host, and waits for the members to settle. */
const declared = (name: string, type: string, size: number): readonly Step[] => [
  remove(`queues/%2F/${name}`),
  put(`queues/%2F/${name}`, {
    durable: true,
    arguments: {
      'x-queue-type': type,
      [type === 'stream' ? 'x-initial-cluster-size' : 'x-quorum-initial-group-size']: size,
    },
  }),
  ctl('eval', 'timer:sleep(1000).'),
];
const publish = (queue: string): Step => ({
  method: 'POST',
  path: 'exchanges/%2F/amq.default/publish',
  body: { properties: {}, routing_key: queue, payload: 'é', payload_encoding: 'string' },
});
const queueOf = (size: number) => declared('raft', 'quorum', size);
const probes = [get('queues/%2F/raft?disable_stats=true&columns=name,members')];
const [alone, both] = [1, 2].map((size) => ({ setup: queueOf(size), probes }));

const queueTool = (...argv: string[]): Row => ({ argv, tool: 'rabbitmq-queues', asksTool: '3.12.1', unordered: true });
const status = { ...queueTool('quorum_status', 'raft'), asksTool: '3.13.7' };
const stopped = (row: Row): Row => ({ ...row, name: `rabbitmq-queues ${row.argv.join(' ')} with a stopped member` });

/** The tool waits only half a second longer than the node's timeout, which may be too short on a busy machine. */
const toolTimedOut = /timed out\. Timeout value used/;
const failing = (setup: readonly Step[], tool: ToolName, ...argv: string[]): readonly Row[] =>
  overHttpSince('3.8.10', [
    { argv, tool, setup, code: 69, again: toolTimedOut },
    { argv: [...argv, '--formatter', 'json'], tool, code: 69, again: toolTimedOut },
  ]);
/** The queue has two members and needs both, so neither node may stop. */
const critical: readonly Row[] = [
  ...failing([ensureJoined, ...queueOf(2)], 'rabbitmq-diagnostics', 'check_if_node_is_quorum_critical'),
  ...failing(queueOf(2), 'rabbitmq-upgrade', 'await_online_quorum_plus_one', '-t', '1'),
];

/** A mirror that is added after the message and is not synchronised. */
const unsynchronised: readonly Step[] = [
  ensureJoined,
  put('policies/%2F/mirrors', { pattern: '^mirrored$', definition: { 'ha-mode': 'all', 'ha-sync-mode': 'manual' } }),
  onSecond('stop_app'),
  remove('queues/%2F/mirrored'),
  put('queues/%2F/mirrored', { durable: true }),
  publish('mirrored'),
  onSecond('start_app'),
  {
    ...get('queues/%2F/mirrored?disable_stats=true'),
    until: (queue) => (queue as { slave_nodes?: string[] }).slave_nodes?.length === 1,
  },
];
const mirrorCritical: readonly Row[] = [
  ...failing(unsynchronised, 'rabbitmq-diagnostics', 'check_if_node_is_mirror_sync_critical'),
  ...failing(unsynchronised, 'rabbitmq-upgrade', 'await_online_synchronized_mirror', '-t', '1'),
].map((row) => ({ ...row, until: '4.0.0' }));

/** A new replica is promoted within moments, so the row makes a settled one report that it is not. */
const promotable = ctl('eval', "ets:update_element(ra_state, '%2F_raft', [{2, follower}, {3, promotable}]).");
const unpromoted: readonly Row[] = [[], ['--formatter', 'json']].map((words) => ({
  argv: ['check_if_new_quorum_queue_replicas_have_finished_initial_sync', ...words],
  name: `check_if_new_quorum_queue_replicas_have_finished_initial_sync that fails ${words.join(' ')}`.trim(),
  tool: 'rabbitmq-queues',
  since: '3.13.0',
  setup: [ensureJoined, ...queueOf(2), promotable],
  probes: [remove('queues/%2F/raft')],
  code: 69,
}));

const streamOf = (size: number) => ({
  setup: declared('log', 'stream', size),
  probes: [{ ...ctl('eval', 'timer:sleep(2000).') }, get('queues/%2F/log?disable_stats=true&columns=name,members')],
  since: '3.9.0',
});
const first = streamOf(1);
const streamTool = (...argv: string[]): Row => ({ argv, tool: 'rabbitmq-streams', unordered: true });
const message: readonly Step[] = [...queueOf(1), publish('raft'), ctl('eval', 'timer:sleep(1000).')];
const peek = (...words: string[]): Row => ({
  argv: ['peek', 'raft', ...words],
  ...{ tool: 'rabbitmq-queues', since: '3.8.10', setup: message },
});

/** Membership changes of a queue and a stream on two nodes. */
export const memberOfQueueRows: readonly Row[] = [
  { ...queueTool('add_member', 'raft', 'rabbit@HOST2'), setup: [...joined, ...queueOf(1)], probes, code: 0 },
  { ...queueTool('add_member', 'raft', 'rabbit@HOST2', '--formatter', 'json'), ...alone, code: 0 },
  { ...queueTool('add_member', 'raft', 'rabbit@HOST2', '--membership', 'voter'), ...alone, since: '3.13.0', code: 0 },
  { ...queueTool('delete_member', 'raft', 'rabbit@HOST2'), ...both, code: 0 },
  { ...queueTool('delete_member', 'raft', 'rabbit@HOST2', '--formatter', 'json'), ...both, code: 0 },
  { ...queueTool('grow', 'rabbit@HOST2', 'all'), ...alone, asksTool: true, code: 0 },
  { ...queueTool('shrink', 'rabbit@HOST2', '--formatter', 'json'), ...both, asksTool: true, code: 0 },
  { ...status, ...both, setup: [ensureJoined, ...queueOf(2)], code: 0 },
  { ...status, argv: [...status.argv, '--formatter', 'json'], ...both, code: 0 },
  ...critical,
  // The HTTP API of 3.13.7 omits values of a stopped member.
  stopped({ ...status, asksTool: '4.0.0', setup: [ensureJoined, ...queueOf(2), onSecond('stop_app')] }),
  stopped({ ...status, asksTool: '4.0.0', argv: [...status.argv, '--formatter', 'json'] }),
  stopped(queueTool('add_member', 'raft', 'rabbit@HOST2')),
  stopped({ ...queueTool('delete_member', 'raft', 'rabbit@nowhere'), probes: [onSecond('start_app')] }),
  ...mirrorCritical,
  { ...streamTool('add_replica', 'log', 'rabbit@HOST2'), ...first, setup: [ensureJoined, ...first.setup], code: 0 },
  { ...streamTool('add_replica', 'log', 'rabbit@HOST1'), ...streamOf(1) },
  { ...streamTool('delete_replica', 'log', 'rabbit@HOST2'), ...streamOf(2), code: 0 },
  // With several members, any of them may become the leader.
  { ...streamTool('restart_stream', 'log'), ...first, since: '3.12.0', code: 0 },
  {
    ...streamTool('restart_stream', 'log', '--preferred-leader-node', 'rabbit@HOST2'),
    ...streamOf(2),
    ...{ since: '3.12.0', code: 0 },
  },
  { ...streamTool('set_stream_retention_policy', 'log', '7D'), ...streamOf(1), until: '4.1.0', code: 0 },
  { ...streamTool('set_stream_retention_policy', 'log', 'stone'), ...streamOf(1), until: '4.1.0' },
  { ...peek('1'), code: 0 },
  { ...peek('1', '--formatter', 'json'), code: 0 },
  peek('2'),
  peek('0'),
  {
    argv: ['reclaim_quorum_memory', 'raft'],
    ...{ tool: 'rabbitmq-queues', since: '3.8.10', setup: [ensureJoined, ...message], code: 0 },
  },
  {
    argv: ['check_if_new_quorum_queue_replicas_have_finished_initial_sync'],
    ...{ tool: 'rabbitmq-queues', since: '3.13.0', setup: queueOf(2), code: 0 },
  },
  ...unpromoted,
];
