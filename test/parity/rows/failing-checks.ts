import { memoryAlarm, noMemoryAlarm } from '../alarms.ts';
import { ctl, overHttpSince, put, type Row, remove, type Step, segment, shell } from '../row.ts';

const check = (...words: string[]): Row => ({ argv: words, tool: 'rabbitmq-diagnostics', code: 69 });
const json = ['--formatter', 'json'];
/** The row as text and as JSON, because the two outputs differ. */
const both = (row: Row, more: Partial<Row> = {}): readonly Row[] =>
  [[], json].map((words) => ({
    ...{ ...row, argv: [...row.argv, ...words], name: `${row.argv.join(' ')} that fails ${words.join(' ')}`.trim() },
    ...more,
  }));

/** Registers a fake listener on the node while the row runs. */
const listener = (protocol: string, options: string, port: number) => {
  const words = `('${protocol}', ${options}, {127,0,0,1}, ${port}).`;
  return {
    setup: [ctl('eval', `rabbit_networking:tcp_listener_started${words}`)],
    probes: [ctl('eval', `rabbit_networking:tcp_listener_stopped${words}`)],
  };
};
const file = '/tmp/rabbitctl-parity-HOST1.pem';
const expiring = listener('amqp/ssl', `[{certfile,"${file}"},{cacertfile,"${file}"}]`, 5671);
const key = '-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout /dev/null';
const certificate = shell(1, `openssl req -x509 ${key} -subj /CN=soon -days 3 -out ${file}; chmod a+r ${file}`);

/** Stops the processes of a virtual host and keeps its data. */
const downVhost: readonly Step[] = [
  ...[remove('vhosts/down'), put('vhosts/down')],
  ctl(
    'eval',
    '[Vhost] = ets:lookup(rabbit_vhost_sup_sup, <<"down">>), supervisor:terminate_child(rabbit_vhost_sup_sup, element(4, Vhost)).',
  ),
];
const aliveAgain = ctl('eval', 'rabbit_vhost_sup_sup:is_vhost_alive(<<"down">>).');

/** Makes the metadata store look as it does during boot, while the row runs. */
const uninitialised = {
  setup: [ctl('eval', 'rabbit_db:clear_init_finished().')],
  probes: [ctl('eval', 'persistent_term:put({rabbit_db, node(), initialisation_finished}, true).')],
  since: '4.1.0',
};

const withMemoryAlarm = { setup: memoryAlarm, probes: [noMemoryAlarm] };

const leaderless = `queues/${segment('/')}/leaderless`;
const server = (action: string): Step =>
  ctl(
    'eval',
    `{ok, Queue} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"leaderless">>)),
     ra:${action}_server(quorum_queues, amqqueue:get_pid(Queue)).`,
  );

/** Health checks on an unhealthy node. */
export const failingCheckRows: readonly Row[] = [
  ...both(check('check_port_connectivity'), { ...listener('amqp', '[]', 1) }),
  ...overHttpSince('3.8.10', [
    ...both(check('check_certificate_expiration'), { ...expiring, setup: [certificate, ...expiring.setup] }).map(
      (row) => ({ ...row, ownReport: !row.argv.includes('json') }),
    ),
    { ...check('check_certificate_expiration', '--within', '2', '--unit', 'days'), ...expiring, code: 0 },
  ]),
  ...both(check('check_virtual_hosts'), { setup: downVhost }),
  ...[[], json].map(
    (words): Row => ({
      argv: ['restart_vhost', '-p', 'down', ...words],
      setup: downVhost,
      code: 0,
      probes: [aliveAgain],
    }),
  ),
  ...both(check('check_if_metadata_store_is_initialized'), uninitialised),
  ...both(check('check_if_metadata_store_is_initialized_with_data'), uninitialised),
  ...both({ argv: ['node_health_check'] }, { ...withMemoryAlarm, until: '3.13.0', code: 70 }),
  ...both(check('check_for_quorum_queues_without_an_elected_leader', '-p', '/', '^leaderless$'), {
    setup: [
      ...[remove(leaderless), put(leaderless, { durable: true, arguments: { 'x-queue-type': 'quorum' } })],
      server('stop'),
    ],
    probes: [server('restart')],
    since: '4.3.0',
  }),
];
