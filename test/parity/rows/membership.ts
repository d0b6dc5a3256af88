import { masks } from '../masks.ts';
import { ctl, get, type Row, type Step, shell, type ToolStep } from '../row.ts';

const on = (host: number, ...run: string[]): ToolStep => ({ run, host });
const running = ctl('eval', 'rabbit:is_running().');
const members = on(1, 'cluster_status', '--formatter', 'json');
/** On 4.2, a reset leaves Ra running, and a join then deletes its open files (docs/troubleshooting.md). */
const stopRa = 'lists:prefix("4.2.", rabbit_misc:version()) andalso [application:stop(A) || A <- [khepri, ra]].';
export const afterReset = (host: number): Step => on(host, 'eval', stopRa);
const blank: readonly Step[] = [on(2, 'stop_app'), on(2, 'reset'), afterReset(2)];
/** Works from any state: Mnesia needs a forced reset for a forgotten member, and Khepri has none. */
export const emptied: readonly Step[] = [
  { ...on(2, 'stop_app'), mayFail: true },
  { ...on(2, 'reset'), mayFail: true },
  { ...on(2, 'force_reset'), mayFail: true },
  afterReset(2),
];
/** Makes the second node a stopped member, even if its cluster has just forgotten it. */
const rejoined: readonly Step[] = [
  { ...on(1, 'forget_cluster_node', 'rabbit@HOST2'), mayFail: true },
  ...emptied,
  on(2, 'join_cluster', 'rabbit@HOST1'),
  on(2, 'stop_app'),
];
const started: readonly Step[] = [on(2, 'start_app')];
/**
 * Joins the second node unless it is already a member. Some versions skip earlier rows, so each row that needs two
 * nodes runs this. The node joins only once for both sides: the stream coordinator still counts a member that comes
 * back empty and needs both of two members, so every stream operation on 3.10.8 would hang.
 */
export const ensureJoined = shell(
  2,
  `rabbitmqctl -q start_app || :
  rabbitmqctl -q cluster_status | grep -q rabbit@HOST1 && exit
  rabbitmqctl -q stop_app
  rabbitmqctl -q -n rabbit@HOST1 forget_cluster_node rabbit@HOST2 || :
  rabbitmqctl -q reset || rabbitmqctl -q force_reset
  rabbitmqctl -q eval '${stopRa}'
  rabbitmqctl -q join_cluster rabbit@HOST1 && rabbitmqctl -q start_app`,
);

const queueOn = (host: number): Step => ({
  method: 'PUT',
  path: `queues/%2F/on%20${host}`,
  body: { durable: true, node: `rabbit@HOST${host}` },
});

/** The 4.0 tool retries for almost a minute. These rows change nothing, so they run concurrently on the third host. */
export const unreachableRows: readonly Row[] = [[], ['--formatter', 'json']].map((format) => ({
  argv: ['join_cluster', 'rabbit@nowhere', ...format],
  host: 3,
  setup: [on(3, 'stop_app')],
  mask: masks.logTimes,
}));

/** Runs a row on the second host. Each row starts from the state that the previous one left. */
const second = (row: Row): Row => ({ host: 2, mask: masks.logTimes, ...row });

const application: readonly Row[] = [
  second({ argv: ['stop_app'], setup: started, probes: [running] }),
  second({ argv: ['stop_app'], name: 'rabbitmqctl stop_app when it is stopped' }),
  second({ argv: ['stop_app', '--formatter', 'json'] }),
  second({ argv: ['stop_app', '--dry-run'] }),
  second({ argv: ['list_users'], name: 'rabbitmqctl list_users when the application is stopped', asksTool: true }),
  second({ argv: ['status'], name: 'rabbitmqctl status when the application is stopped', asksTool: true }),
  second({
    argv: ['cluster_status'],
    name: 'rabbitmqctl cluster_status when the application is stopped',
    asksTool: true,
  }),
  second({ argv: ['ping'], name: 'rabbitmqctl ping when the application is stopped', asksTool: true }),
  ...[['check_running'], ['check_running', '--formatter', 'json']].map((argv) =>
    second({
      argv,
      tool: 'rabbitmq-diagnostics',
      name: `rabbitmq-diagnostics ${argv.join(' ')} when the application is stopped`,
      setup: [on(2, 'stop_app')],
      asksTool: true,
      code: 69,
    }),
  ),
  second({
    argv: ['reset'],
    setup: [on(2, 'start_app'), on(2, 'add_vhost', 'gone'), on(2, 'stop_app')],
    probes: [...started, ctl('list_vhosts', '--formatter', 'json')],
  }),
  second({ argv: ['start_app'], setup: [on(2, 'stop_app')], probes: [running] }),
  second({ argv: ['start_app', '-q'], name: 'rabbitmqctl start_app -q when it runs' }),
  second({ argv: ['reset'], name: 'rabbitmqctl reset when the application runs' }),
  second({ argv: ['force_reset', '--formatter', 'json'], name: 'rabbitmqctl force_reset when the application runs' }),
  second({
    argv: ['join_cluster', 'rabbit@HOST1'],
    name: 'rabbitmqctl join_cluster when the application runs',
    setup: [...blank, ...started],
    probes: [members],
  }),
  // 4.3 sometimes logs its refusal after the tool has exited.
  second({ argv: ['force_reset'], setup: blank, mask: masks.refusalLog }),
];

const joining: readonly Row[] = [
  second({ argv: ['join_cluster', 'rabbit@HOST2'], name: 'rabbitmqctl join_cluster with itself' }),
  second({ argv: ['join_cluster', 'no name'] }),
  second({ argv: ['join_cluster', 'rabbit@HOST1', '--dry-run'] }),
  second({
    argv: ['join_cluster', 'rabbit@HOST1', '--ram'],
    setup: blank,
    probes: [...started, members],
    until: '4.3.0',
  }),
  second({ argv: ['join_cluster', 'rabbit@HOST1', '--disc', '-q'], setup: blank, probes: [members] }),
  second({ argv: ['join_cluster', 'rabbit@HOST1'], name: 'rabbitmqctl join_cluster as a member already' }),
  second({ argv: ['join_cluster', 'rabbit@HOST1'], setup: blank, probes: [...started, members] }),
];

/** Waits for node statistics, which HTTP reports a few seconds after a node starts. */
const statistics: Step = {
  ...get('nodes'),
  until: (nodes) =>
    Array.isArray(nodes) && nodes.every(({ running, processors }) => running !== true || processors > 0),
};

/** Two nodes, both running. */
const together: readonly Row[] = [
  {
    argv: ['cluster_status'],
    name: 'rabbitmqctl cluster_status of two nodes',
    unordered: true,
    setup: [ensureJoined, statistics],
  },
  {
    argv: ['cluster_status', '--formatter', 'json'],
    name: 'rabbitmqctl cluster_status --formatter json of two nodes',
    unordered: true,
  },
  { argv: ['forget_cluster_node', 'rabbit@HOST2'], name: 'rabbitmqctl forget_cluster_node of a running node' },
  { argv: ['forget_cluster_node', 'rabbit@HOST1'], name: 'rabbitmqctl forget_cluster_node of itself' },
  { argv: ['forget_cluster_node', 'rabbit@nowhere'] },
  { argv: ['forget_cluster_node', 'rabbit@nowhere', '--formatter', 'json'] },
  {
    argv: ['forget_cluster_node', 'rabbit@HOST2', '--offline'],
    name: 'rabbitmqctl forget_cluster_node --offline on a running node',
  },
  { argv: ['forget_cluster_node', 'rabbit@HOST2', '--dry-run'] },
];

/** The second node's application is stopped, and its data is intact. */
const apart: readonly Row[] = [
  {
    argv: ['cluster_status'],
    name: 'rabbitmqctl cluster_status with a stopped member',
    unordered: true,
    setup: [ensureJoined, statistics, queueOn(1), queueOn(2), on(2, 'stop_app')],
  },
  {
    argv: ['cluster_status', '--formatter', 'json'],
    name: 'rabbitmqctl cluster_status --formatter json with a stopped member',
    unordered: true,
  },
  {
    argv: ['list_vhosts', 'name', 'cluster_state'],
    name: 'rabbitmqctl list_vhosts name cluster_state with a stopped member',
  },
  // A queue whose only member is down, and one that is up.
  ...[[], ['--online'], ['--offline'], ['--local']].map(
    (which): Row => ({
      argv: ['list_queues', 'name', 'state', 'durable', 'policy', ...which],
      name: `rabbitmqctl list_queues ${which.join(' ')} with a stopped member`,
    }),
  ),
  { argv: ['list_queues', 'name', 'state', 'type', '--online'] },
  // For a queue that is down, the 3.8.9 tool prints the module name as the type.
  { argv: ['list_queues', 'name', 'state', 'type', '--offline'], since: '3.8.10' },
  { argv: ['forget_cluster_node', 'rabbit@HOST2'], setup: rejoined, probes: [members] },
  { argv: ['forget_cluster_node', 'rabbit@HOST2', '--formatter', 'json'], setup: rejoined, probes: [members] },
];

/** May fail for the second side: the cookie has already changed, so the third node's tool cannot connect. */
const anotherCookie: Step = { ...on(3, 'eval', "erlang:set_cookie(node(), 'ANOTHER')."), mayFail: true };

/** Last, because the third node has a different cookie from here on. */
const otherCookie: readonly Row[] = [
  second({
    argv: ['join_cluster', 'rabbit@HOST3'],
    name: 'rabbitmqctl join_cluster with a node of another cookie',
    setup: [...emptied, anotherCookie],
  }),
];

export const membershipRows: readonly Row[] = [...application, ...joining, ...together, ...apart, ...otherCookie];
