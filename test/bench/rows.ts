import type { Lab } from '../lab/lab.ts';
import type { Candidate } from './measure.ts';
import type { Programs } from './programs.ts';
import type { Row } from './side-by-side.ts';

/** Rows that do not depend on the cluster's contents. */
export function fixedRows(programs: Programs, lab: Lab, floor: Readonly<Record<string, Candidate>>): readonly Row[] {
  const { node, ours } = bound(programs);
  const last = lab.hosts.at(-1);
  if (last === undefined) throw new Error('no host');
  const names = lab.hosts.map(({ name }) => name).join(' ');
  const startApp = () => last.ctl('start_app');
  const atTab = { node, ...ours('__complete', 'fish', '=', 'delete_user') };
  const policy = ['bench', '^bench', '{"max-length":1000}'];
  return [
    { name: '`--version`: no request', candidates: { node, ...ours('--version') } },
    { name: 'TAB behind `delete_user`: asks the cluster', before: () => programs.forgetNames(), candidates: atTab },
    { name: 'the same within half a minute', candidates: atTab },
    {
      name: '`cluster_status`',
      candidates: {
        node,
        ...ours('cluster_status'),
        rabbitmqctl: programs.rabbitmqctl('cluster_status'),
        rabbitmqadmin: programs.rabbitmqadmin('nodes', 'list'),
      },
    },
    {
      name: '`list_users`',
      candidates: {
        node,
        ...ours('list_users'),
        rabbitmqctl: programs.rabbitmqctl('list_users'),
        rabbitmqadmin: programs.rabbitmqadmin('users', 'list'),
        ...floor,
        'the answer alone': programs.answer('users'),
      },
    },
    {
      name: '`set_policy`',
      candidates: {
        node,
        ...ours('set_policy', ...policy),
        rabbitmqctl: programs.rabbitmqctl('set_policy', ...policy),
        rabbitmqadmin: programs.rabbitmqadmin(
          ...['policies', 'declare', '--name', 'bench', '--pattern', '^bench'],
          ...['--apply-to', 'all', '--definition', '{"max-length":1000}'],
        ),
      },
    },
    {
      name: '`stop_app` over SSH',
      rounds: 5,
      before: startApp,
      candidates: {
        ...ours('-n', last.node, 'stop_app'),
        ssh: programs.shell(`SSH ${last.name} sudo rabbitmqctl stop_app`),
      },
    },
    {
      name: '`rabbitmqctl version` on three nodes',
      rounds: 5,
      before: startApp,
      candidates: {
        ...ours('on-node', '--all-nodes', '--', 'rabbitmqctl', 'version'),
        ssh: programs.shell(`for host in ${names}; do SSH $host sudo rabbitmqctl version & done; wait`),
        'ssh, one by one': programs.shell(`for host in ${names}; do SSH $host sudo rabbitmqctl version; done`),
      },
    },
    {
      name: '`rabbitmqctl version` on one node',
      rounds: 5,
      candidates: {
        ...ours('-n', last.node, 'on-node', '--', 'rabbitmqctl', 'version'),
        ssh: programs.shell(`SSH ${last.name} sudo rabbitmqctl version`),
        'ssh, connection shared': programs.shell(
          `SSH -o ControlMaster=auto -o ControlPersist=60 -o ControlPath=$HOME/%C ${last.name} sudo rabbitmqctl version`,
        ),
      },
    },
  ];
}

/** A rolling restart, against the steps of RabbitMQ's guide with no further check. */
export function restartRow(programs: Programs, { hosts }: Lab, before: () => Promise<unknown>): Row {
  const turn = [
    'rabbitmq-upgrade await_online_quorum_plus_one',
    'rabbitmq-upgrade drain',
    'systemctl restart rabbitmq-server',
    'rabbitmqctl await_startup',
  ];
  const steps = hosts.flatMap(({ name }) => turn.map((step) => `SSH ${name} sudo ${step}`));
  return {
    name: '`rolling-restart`',
    rounds: 3,
    warmUp: false,
    before,
    candidates: {
      npm: programs.ours('rolling-restart', '--yes').npm,
      'bare steps': programs.shell([...steps, `SSH ${hosts[0]?.name} sudo rabbitmq-queues rebalance all`].join(' && ')),
    },
  };
}

/** Rows that depend on the number of queues. */
export function rowsWithQueues(programs: Programs, queues: number): readonly Row[] {
  const { node, ours } = bound(programs);
  const rounds = queues > 50_000 ? 3 : queues > 1000 ? 5 : 11;
  const words = ['list_queues', 'name', 'messages'];
  const count = queues.toLocaleString('en');
  const rows: Row[] = [
    {
      name: `\`list_queues name messages\`, ${count} queues`,
      rounds,
      candidates: {
        node,
        ...ours(...words),
        rabbitmqctl: programs.rabbitmqctl(...words),
        // It requests every field of each queue, so with more queues it times out after a minute.
        ...(queues > 50_000 ? {} : { rabbitmqadmin: programs.rabbitmqadmin('queues', 'list') }),
        'the answer alone': programs.answer('queues?disable_stats=true&enable_queue_totals=true&columns=name,messages'),
      },
    },
  ];
  if (queues !== 10_000) return rows;
  const definitions: Row = {
    name: `\`export_definitions\`, ${count} objects`,
    rounds,
    candidates: {
      node,
      ...ours('export_definitions', '/dev/null'),
      rabbitmqctl: programs.rabbitmqctl('export_definitions', '/tmp/bench-definitions.json'),
      rabbitmqadmin: programs.rabbitmqadmin('definitions', 'export', '--file', '/dev/null'),
      'the answer alone': programs.answer('definitions'),
    },
  };
  return [...rows, definitions];
}

/** Rows that depend on the number of connections. */
export function rowsWithConnections(programs: Programs, connections: number): readonly Row[] {
  const { node, ours } = bound(programs);
  const words = ['list_connections', 'user', 'peer_host', 'peer_port', 'state', 'channels'];
  return [
    {
      name: `\`list_connections\`, ${connections.toLocaleString('en')} connections`,
      rounds: connections > 100 ? 5 : 21,
      candidates: {
        node,
        ...ours(...words),
        rabbitmqctl: programs.rabbitmqctl(...words),
        rabbitmqadmin: programs.rabbitmqadmin('connections', 'list'),
        'the answer alone': programs.answer(`connections?columns=${words.slice(1)}`),
      },
    },
  ];
}

const bound = (programs: Programs) => ({ node: programs.node, ours: programs.ours.bind(programs) });
