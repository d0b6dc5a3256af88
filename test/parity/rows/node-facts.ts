import { memoryAlarm, noMemoryAlarm } from '../alarms.ts';
import type { Mask } from '../masks.ts';
import { ctl, overHttpSince, put, type Row, type Step, segment } from '../row.ts';

const diagnostics = (...words: string[]): Row => ({ argv: words, tool: 'rabbitmq-diagnostics' });
const allWays = (...words: string[]): readonly Row[] => [
  diagnostics(...words),
  diagnostics(...words, '-q'),
  diagnostics(...words, '-s'),
  diagnostics(...words, '--formatter', 'json'),
  diagnostics(...words, '--dry-run'),
];
const from = (since: string, rows: readonly Row[]): readonly Row[] => rows.map((row) => ({ ...row, since }));
const ofUpgrade = (...words: string[]): Row => ({ argv: words, tool: 'rabbitmq-upgrade' });

/** The amounts change from call to call; the categories do not. */
const amounts: Mask = { columns: ['bytes', 'percentage'], text: /: \S+ (?:bytes|mb|gb|mib) \(\S+%\)/g };

const mirroringLists = [
  'check_if_cluster_has_classic_queue_mirroring_policy',
  ...['list_policies_with_classic_queue_mirroring', 'list_operator_policies_with_classic_queue_mirroring'],
];

/** Read-only node information. */
export const nodeFactRows: readonly Row[] = [
  ...allWays('alarms'),
  diagnostics('alarms', '--formatter', 'erlang'),
  // The server decides the order, and the first line of text is not a header.
  ...[['-s'], ['--formatter', 'json'], ['--formatter', 'string'], ['--formatter', 'csv']].map((words) => ({
    ...diagnostics('listeners', ...words),
    unordered: true as const,
  })),
  diagnostics('listeners', '--dry-run'),
  ...allWays('erlang_version'),
  diagnostics('erlang_version', '--details'),
  diagnostics('erlang_version', '--details', '--formatter', 'json'),
  { ...diagnostics('erlang_version', '--offline'), asksTool: true },
  ...allWays('server_version'),
  diagnostics('server_version', 'extra'),
  ...allWays('is_running'),
  ...allWays('log_location'),
  diagnostics('log_location', '--all'),
  diagnostics('log_location', '-a', '--formatter', 'json'),
  ...['bytes', 'mb', 'gb', 'mib'].map((unit) => ({
    // The order changes, and the first line of text is not a header.
    ...diagnostics('memory_breakdown', '-s', '--unit', unit),
    ...{ mask: amounts, unordered: true as const },
  })),
  { ...diagnostics('memory_breakdown', '--formatter', 'json'), mask: amounts },
  diagnostics('memory_breakdown', '--unit', 'stone'),
  ...overHttpSince('3.8.10', [
    ...allWays('check_certificate_expiration'),
    diagnostics('check_certificate_expiration', '--within', '2', '--unit', 'days'),
    diagnostics('check_certificate_expiration', '--within', '1', '--unit', 'months'),
    ...allWays('check_if_node_is_mirror_sync_critical'),
  ]),
  diagnostics('check_certificate_expiration', '--unit', 'stone'),
  ...allWays('check_if_any_deprecated_features_are_used').map((row) => ({ ...row, since: '3.13.0' })),
  diagnostics('check_port_connectivity'),
  diagnostics('check_port_connectivity', '--formatter', 'json'),
  ...mirroringLists.flatMap((name) => allWays(name).map((row) => ({ ...row, since: '3.13.0' }))),
  ...[[], ['-q'], ['--formatter', 'json'], ['--dry-run'], ['surplus']].map(
    (words): Row => ({ argv: ['remove_classic_queue_mirroring_from_policies', ...words], since: '3.13.0' }),
  ),
  // 3.13 added these commands; earlier tools do not have them.
  ...mirroringLists.map((name): Row => ({ ...diagnostics(name), until: '3.13.0', code: 64 })),
  {
    argv: ['remove_classic_queue_mirroring_from_policies'],
    ...{ name: 'remove_classic_queue_mirroring_from_policies before 3.13' },
    ...{ until: '3.13.0', code: 64 },
  },
  // Before 4.2.6, the tool's JSON has \uB100 for the escape character of the log colours.
  { argv: ['environment', '--formatter', 'json'], asksTool: '3.10.13', mask: { text: /\\u(?:001b|b100)/gi } },
  { argv: ['environment', '--dry-run'] },
  ...from('4.0.6', allWays('check_if_metadata_store_is_initialized')),
  ...from('4.0.6', allWays('check_if_metadata_store_is_initialized_with_data')),
  ...from('4.2.4', allWays('has_reached_target_cluster_size')),
  ...from('4.0.8', allWays('check_for_quorum_queues_without_an_elected_leader', '.*')),
  ...from('4.0.8', [diagnostics('check_for_quorum_queues_without_an_elected_leader', '--across-all-vhosts', '^a b')]),
  {
    ...diagnostics('check_if_metadata_store_is_initialized'),
    until: '4.0.6',
    code: 64,
    only: 'exit code',
    asksTool: true,
  },
  { argv: ['await_online_nodes', '1'] },
  { argv: ['await_online_nodes', '1', '--formatter', 'json'] },
  { argv: ['await_online_nodes', '2', '-t', '2'], code: 70 },
  { argv: ['await_online_nodes', '2', '-t', '2', '--formatter', 'json'], code: 70 },
  { argv: ['await_online_nodes', 'x'] },
  { argv: ['await_online_nodes'] },
  ...overHttpSince('3.8.10', [
    ofUpgrade('await_online_quorum_plus_one'),
    ofUpgrade('await_online_quorum_plus_one', '--formatter', 'json'),
    ofUpgrade('await_online_quorum_plus_one', '-t', '90'),
    ofUpgrade('await_online_quorum_plus_one', '--dry-run'),
    { ...ofUpgrade('await_online_synchronized_mirror'), until: '4.0.0' },
    { ...ofUpgrade('await_online_synchronized_mirror', '-t', '90', '--formatter', 'json'), until: '4.0.0' },
  ]),
  {
    ...ofUpgrade('await_online_synchronized_mirror'),
    name: 'await_online_synchronized_mirror is gone',
    since: '4.0.0',
  },
  { argv: ['node_health_check'] },
  { argv: ['node_health_check', '--formatter', 'json'] },
];

const root = segment('/');
const transient = put(`queues/${root}/transient`, { durable: false });
/** Later versions deny such a queue by default, so this skips their check. */
const transientAnyway = ctl(
  'eval',
  `Name = rabbit_misc:r(<<"/">>, queue, <<"transient">>),
   element(1, rabbit_queue_type:declare(amqqueue:new(Name, none, false, false, none, [], <<"/">>, #{}, rabbit_classic_queue), node())).`,
);
const policy = (name: string, priority: number) =>
  put(`policies/${root}/${name}`, { pattern: '^match', definition: { 'max-length': 5 }, priority, 'apply-to': 'all' });
const matched: readonly Step[] = [
  put(`queues/${root}/matched`, { durable: true }),
  put(`queues/${root}/matched%20raft`, { durable: true, arguments: { 'x-queue-type': 'quorum' } }),
  ...[policy('weak', 0), policy('strong', 7)],
  put(`policies/${root}/raft`, {
    ...{
      pattern: '^matched( raft)?$',
      definition: { 'delivery-limit': 5, expires: 3600000 },
      priority: 3,
      'apply-to': 'queues',
    },
  }),
  put(`policies/${root}/exchanges`, {
    ...{
      pattern: '^amq\\.(?!topic)',
      definition: { 'alternate-exchange': 'amq.fanout' },
      priority: 1,
      'apply-to': 'exchanges',
    },
  }),
];

export const nodeFactChangeRows: readonly Row[] = [
  ...['text', 'json'].map(
    (outputFormat): Row => ({
      ...diagnostics('alarms', ...(outputFormat === 'json' ? ['--formatter', 'json'] : [])),
      name: `rabbitmq-diagnostics alarms as ${outputFormat}, with one`,
      setup: memoryAlarm,
      probes: [noMemoryAlarm],
    }),
  ),
  ...[[], ['--formatter', 'json'], ['-s']].flatMap((words) =>
    [
      { setup: [transient], since: '4.0.4', until: '4.3.7' },
      { setup: [transientAnyway], since: '4.3.7' },
    ].map(
      (versions): Row => ({
        ...diagnostics('check_if_any_deprecated_features_are_used', ...words),
        ...{ name: `deprecated features in use ${words.join(' ')}`, ...versions, code: 69 },
      }),
    ),
  ),
  ...[[], ['-s'], ['--formatter', 'json']].map(
    (words): Row => ({
      ...diagnostics('has_reached_target_cluster_size', ...words),
      name: `has_reached_target_cluster_size ${words.join(' ')} where a node is missing`,
      setup: [ctl('eval', 'application:set_env(rabbit, cluster_formation, [{target_cluster_size_hint, 2}]).')],
      probes: [ctl('eval', 'application:unset_env(rabbit, cluster_formation).')],
      ...{ since: '4.2.4', code: 69 },
    }),
  ),
  ...[
    ['matched'],
    ...[['json'], ['csv'], ['table'], ['erlang'], ['json_stream']].map((formatter) => [
      'matched',
      '--formatter',
      ...formatter,
    ]),
    ['matched', '-q'],
    ['matched raft'],
    ['amq.match', '--object-type', 'exchange'],
    ['amq.topic', '--object-type', 'exchange'],
    ['amq.topic', '--object-type', 'exchange', '--formatter', 'json'],
    ['amq.topic', '-p', 'nowhere', '--object-type', 'exchange'],
    ['nobody'],
    [''],
    ['nobody', '--formatter', 'json'],
    ['nobody', '--formatter', 'csv'],
    ['matched', '-p', 'nowhere'],
  ].map((words): Row => ({ ...diagnostics('list_policies_that_match', ...words), setup: matched, since: '3.12.9' })),
  {
    ...diagnostics('list_policies_that_match', 'matched'),
    ...{ name: 'list_policies_that_match of a pattern that only the broker reads', since: '3.12.9', asksTool: true },
    setup: [
      ...matched,
      put(`policies/${root}/any`, { pattern: '(?i)MATCH', definition: { expires: 9 }, 'apply-to': 'all' }),
    ],
    probes: [{ method: 'DELETE', path: `policies/${root}/any` }],
  },
  { ...diagnostics('list_policies_that_match'), since: '3.12.9' },
  { ...ofUpgrade('post_upgrade'), asksTool: true },
  { ...ofUpgrade('post_upgrade', '--formatter', 'json'), asksTool: true },
];
