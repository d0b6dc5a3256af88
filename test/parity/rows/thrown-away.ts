import type { Mask } from '../masks.ts';
import { type Row, type Step, shell, type ToolStep } from '../row.ts';
import { afterReset } from './membership.ts';

const on = (host: number, ...run: string[]): ToolStep => ({ run, host });
/** Restarts the third node if needed, which restores the shared cookie that earlier rows changed. */
const running = shell(3, 'rabbitmqctl -q ping >/dev/null || systemctl restart rabbitmq-server');
const emptying =
  'systemctl stop rabbitmq-server; find /var/lib/rabbitmq/mnesia -mindepth 1 -delete; systemctl start rabbitmq-server';
/** Deletes the node's data, because a name that was changed on disk would break the next row. */
const blankAgain = shell(3, emptying);
/** The next rows need the runtime, and that of a 4.0.5 node can have exited by this point. */
const upAgain = shell(3, `rabbitmqctl -q ping >/dev/null || { ${emptying}; rabbitmqctl -q stop_app; }`);
/** The third node in the first one's cluster, its application stopped. */
const joined: readonly Step[] = [
  running,
  { ...on(3, 'stop_app'), mayFail: true },
  { ...on(1, 'forget_cluster_node', 'rabbit@HOST3'), mayFail: true },
  { ...on(3, 'reset'), mayFail: true },
  { ...on(3, 'force_reset'), mayFail: true },
  upAgain,
  afterReset(3),
  on(3, 'join_cluster', 'rabbit@HOST1'),
];
const stoppedMember = [blankAgain, ...joined, on(3, 'start_app'), shell(3, 'systemctl stop rabbitmq-server')];
const membersWhenStarted: readonly Step[] = [on(3, 'start_app'), on(3, 'cluster_status', '--formatter', 'json')];

const numbers: Mask = { text: /\d+/g };
/** Runs a row on the third host, whose state is discarded after the last row. */
const third = (row: Row): Row => ({ host: 3, mask: numbers, alone: true, ...row });

/** The node is down. The node tool reports that and prints diagnostics. */
const withoutNode: readonly Row[] = [
  ...[['ping'], ['list_users'], ['list_queues', '--formatter', 'json']],
  ...[
    ['set_cluster_name', 'nobody'],
    ['await_startup', '-t', '90'],
  ],
].map((argv) => ({ argv, name: `${argv.join(' ')} where no node runs`, asksTool: true, code: 69 }));

/** Destructive commands. Each row first puts the node into the state that it needs. */
export const thrownAwayRows: readonly Row[] = [
  third({ argv: ['update_cluster_nodes', 'rabbit@HOST1'], setup: joined, probes: membersWhenStarted, code: 0 }),
  third({
    argv: ['change_cluster_node_type', 'ram'],
    setup: joined,
    probes: membersWhenStarted,
    until: '4.2.0',
  }),
  // Khepri has no RAM nodes. The node logs its refusal only the first time, so that call is part of the setup.
  third({
    argv: ['change_cluster_node_type', 'ram'],
    setup: [...joined, { ...on(3, 'change_cluster_node_type', 'ram'), mayFail: true }],
    probes: membersWhenStarted,
    ...{ since: '4.2.0', until: '4.3.0' },
  }),
  third({ argv: ['rename_cluster_node', 'rabbit@HOST3', 'rabbit@renamed', 'rabbit@other'] }),
  third({
    argv: ['rename_cluster_node', 'rabbit@HOST3', 'rabbit@renamed'],
    name: 'rename_cluster_node of a member that is stopped',
    setup: stoppedMember,
    probes: [shell(3, 'ls -d /var/lib/rabbitmq/mnesia/*renam* || true')],
    code: 0,
    again: /Cannot prepare checkpoint/,
    since: '3.8.10',
    until: '3.13.0',
  }),
  // The 3.8.9 tool does not find the directory and prints its arguments, to which rabbitctl adds some.
  third({
    argv: ['rename_cluster_node', 'rabbit@HOST3', 'rabbit@renamed'],
    name: 'rename_cluster_node on 3.8.9',
    setup: stoppedMember,
    only: 'exit code',
    until: '3.8.10',
  }),
  third({ argv: ['rename_cluster_node', 'rabbit@HOST3', 'rabbit@renamed'], since: '3.13.0', code: 0 }),
  third({
    argv: ['force_standalone_khepri_boot'],
    setup: [...joined, on(3, 'start_app')],
    probes: [on(3, 'cluster_status', '--formatter', 'json')],
    since: '4.3.0',
    code: 0,
  }),
  ...withoutNode.map((row, at) =>
    third(at === 0 ? { ...row, setup: [shell(3, 'systemctl stop rabbitmq-server')] } : row),
  ),
];
