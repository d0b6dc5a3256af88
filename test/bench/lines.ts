import { quoteWords } from '../../src/text/quote.ts';
import { queueOf } from './fill.ts';
import type { Shape } from './shapes.ts';

/** One command line and its peers. All are shell lines, with the variables of desk.ts: `$P` is the lab's prefix. */
export interface Line {
  readonly ours: string;
  /** The node tool over SSH. */
  readonly tool?: string;
  /** The least that the job needs, without any check. If there is no `tool`, the aim follows from this. */
  readonly bare?: string;
  /** The arguments of rabbitmqadmin. */
  readonly admin?: string;
  /** Runs nearby before each program, and is not measured. */
  readonly before?: string;
  /** Replaces the usual aim: a multiple of the peer's time. */
  readonly atMost?: number;
  /** An exit code that reports findings or blockers, and so is no failure. */
  readonly findings?: number;
  /** Stopping it would leave a lock behind, so --limit does not apply. */
  readonly isRun?: boolean;
  readonly isOnlyNearby?: boolean;
  readonly isOnTerminal?: boolean;
}

type More = Partial<Line>;

const curl = 'curl -sSf --compressed -Z --parallel-immediate --parallel-max 8';
const urls = (paths: readonly string[]) => paths.map((path) => `"$API/${path}"`).join(' ');
/** Sends up to eight requests at a time. curl expands `[0-9]` and `{a,b}`. */
const get = (...paths: string[]) => `${curl} ${urls(paths)}`;
const send = (method: string, path: string, body: object = {}) =>
  `${curl} -X ${method} -d '${JSON.stringify(body)}' ${urls([path])}`;
const ssh = (command: string, host = '1') => `ssh -F ssh_config \${P}${host} ${quoteWords([`sudo ${command}`])}`;
const hosts = ['1', '2', '3'];
const withEachHost = (requests: string, command = 'true') =>
  `${hosts.map((host) => `${ssh(command, host)} & all+=($!); `).join('')}${requests}; for one in \${all[@]}; do wait $one; done`;
const withFirstHost = (requests: string) => `${ssh('true')} & ${requests}; wait $!`;

/** A command that rabbitmqctl or a sister tool has too. */
const shared = (words: string, more?: More, tool = 'rabbitmqctl'): Line => ({
  ours: `rabbitctl ${words}`,
  tool: ssh(`${tool} ${words}`),
  ...more,
});
const own = (words: string, bare: string, more?: More): Line => ({ ours: `rabbitctl ${words}`, bare, ...more });

/** Adds the other ways to call a command. Distance costs them the same, so they run only nearby. */
const everyWay = (line: Line): Line[] => [
  line,
  { ...line, isOnlyNearby: true, ours: `${line.ours} -o json` },
  { ...line, isOnlyNearby: true, isOnTerminal: true },
  ...(line.tool ? [{ ...line, isOnlyNearby: true, ours: line.ours.replace('rabbitctl', 'rabbitmqctl') }] : []),
];

const cheap = 'disable_stats=true&enable_queue_totals=true';
const queuesOf = (vhost: string) => `queues${vhost}?${cheap}&columns=vhost,name,type,messages,arguments,policy`;
const members = 'nodes?columns=name,running';
const survey = ['overview', 'nodes', 'feature-flags', 'policies', queuesOf('')];
const clients = 'connections?columns=name,user,vhost,node,state';
const exchangeIn = (vhost: string) => [
  `exchanges/${vhost}/amq.direct{,/bindings/source,/bindings/destination}`,
  `policies/${vhost}`,
];
const inShop = [members, queuesOf('/shop'), '{bindings,policies,operator-policies,consumers}/shop'];

/** The start-up of the aims: a command with one request that costs the broker nothing. */
export const startUp = 'rabbitctl list_global_parameters';

/** Every family of commands. Each line leaves the cluster fit for any other. */
export const linesFor = (shape: Shape): readonly Line[] =>
  [startLines, readLines, writeLines, definitionLines, reportLines, planLines, messageLines].flatMap((of) => of(shape));

function startLines(): Line[] {
  // An earlier TAB may still be filling the cache in the background.
  const before = 'sleep 1; rm -rf .cache/rabbitctl/names';
  const offline = (words: string) => own(words, 'node -e 0', { isOnlyNearby: true });
  return [
    ...['--version', 'help list_queues', '__complete fish =list_'].map(offline),
    // grep fails if TAB offers nothing.
    own('__complete fish = delete_user | grep u0', get('users?columns=name'), { before }),
    own('__complete fish = purge_queue -p v0 | grep q0', get('queues/v0?disable_stats=true&columns=name'), { before }),
  ];
}

function readLines(): Line[] {
  const aboutUser = ['{users,user-limits,connections/username}/u0', 'users/u0/{permissions,topic-permissions}'];
  const everywhere = ['exchanges?disable_stats=true', 'bindings', 'policies', 'permissions', 'consumers'];
  return [
    ...everyWay(shared('list_users', { admin: 'users list', bare: get('users') })),
    ...everyWay(shared('list_queues -p v0', { admin: '-V v0 queues list', bare: get(queuesOf('/v0')) })),
    ...['status', 'list_consumers -p v0', 'list_channels'].flatMap((words) => everyWay(shared(words))),
    shared('list_connections', { admin: 'connections list' }),
    ...['list_vhosts', 'list_bindings -p v0', 'list_permissions -p shop', 'cluster_status'].map((one) => shared(one)),
    shared('check_running', {}, 'rabbitmq-diagnostics'),
    shared('quorum_status -p shop qq0', {}, 'rabbitmq-queues'),
    // Only the tool can answer, so rabbitctl cannot be faster.
    shared("-n rabbit@${P}1 eval 'node().'", { tool: ssh("rabbitmqctl eval 'node().'"), atMost: Infinity }),
    own('list_queues --all-vhosts', get(queuesOf(''))),
    own('list_queues --all-vhosts name consumers --filter consumers=0', get('queues?columns=vhost,name,consumers')),
    ...everywhere.map((path) => own(`list_${path.split('?')[0]} --all-vhosts`, get(path))),
    own('list_queues -p v0 name messages --filter name=q0', get(`queues/v0/q0?${cheap}`)),
    own('list_nodes', get('nodes')),
    own('describe-queue -p shop q0', get('queues/shop/q0', 'queues/shop/q0/bindings', 'policies/shop')),
    own('describe-exchange -p v0 amq.direct', get(...exchangeIn('v0'))),
    own('describe-exchange -p v0 amq.direct --routing-key key.0', withFirstHost(get(...exchangeIn('v0')))),
    own('describe-user u0', get(...aboutUser)),
    own('describe-user u0 -p v0 --queue q0', get(...aboutUser, 'config/effective')),
    own("list_queues -p v0 name --filter 'idle_seconds>1h'", get('queues/v0?columns=name,idle_since')),
    own('list_exchanges -p v0 name --sort -publish_in_rate', get('exchanges/v0?columns=name,message_stats')),
    own(
      'list_channels name connection_name',
      get('channels?columns=name', 'connections?columns=name,client_properties'),
    ),
    own('await-queue -p shop q0 --empty', get(`queues/shop/q0?${cheap}`)),
  ];
}

function writeLines({ vhosts }: Shape): Line[] {
  const noUser = `${send('PUT', 'users/new', { password_hash: '', tags: '' })}; ${send('DELETE', 'users/new')}`;
  const queues = (range: string) => `queues/shop/new${range}`;
  const declared = (range: string) => ({ before: send('PUT', queues(range), { durable: true }) });
  const deleteAll = `${get(queuesOf('/shop'))}; ${send('DELETE', queues('[1-40]'))}`;
  const permitAll = send('PUT', `permissions/v[0-${vhosts - 1}]/u1`, { configure: 'a', write: 'a', read: 'a' });
  const message = { routing_key: 'moved', payload: 'x', payload_encoding: 'string', properties: {} };
  return [
    shared('add_user new example', { before: noUser }),
    shared('set_permissions -p shop u0 a a a'),
    shared('set_permissions_globally u1 a a a', { bare: permitAll }),
    shared(`set_policy -p v0 new ^none '{"max-length":5000}'`),
    own('update_policy -p shop p0 --set max-length=200000 --dry-run', get('policies/shop', queuesOf('/shop'))),
    own('update_policy --pattern ^p --all-vhosts --set max-length=7 --dry-run', get('policies', queuesOf(''))),
    own('declare_queue -p shop new', send('PUT', queues(''), { durable: true })),
    shared('delete_queue -p shop new', declared('')),
    own('delete_queue -p shop --pattern ^new. --yes', deleteAll, declared('[1-40]')),
    own('delete_vhost --pattern ^shop --dry-run', get('vhosts?columns=name', queuesOf('/shop'))),
    shared('purge_queue -p shop moved'),
    own('publish_message -p shop --routing-key moved --payload x', send('POST', 'exchanges/shop//publish', message)),
    own(
      "publish_message -p shop --exchange amq.direct --routing-key 'to q' --dry-run",
      withFirstHost(get(...exchangeIn('shop'))),
    ),
    shared('close_all_connections -p shop bench'),
  ];
}

function definitionLines(): Line[] {
  const one = { queues: [queueOf('shop', 'q1')] };
  const written = { before: `echo '${JSON.stringify(one)}' > shop.json` };
  const exported = { before: `[ -e all.json ] || ${get('definitions')} > all.json` };
  return [
    shared('export_definitions -', { admin: 'definitions export --file /dev/null', bare: get('definitions') }),
    own('export_definitions - --only-vhost shop', get('definitions/shop')),
    own('import_definitions shop.json', send('POST', 'definitions', one), written),
    own('import_definitions all.json --dry-run', get('definitions'), exported),
    own(
      'import_definitions team.json -p shop --prune --dry-run',
      get('definitions/shop', 'queues/shop', 'bindings/shop'),
      {
        before: `${get('definitions/shop')} > team.json`,
      },
    ),
    own('diff-definitions all.json lab', get('definitions'), { ...exported, findings: 1 }),
    own('diff-definitions all.json lab -p shop', get('definitions/shop'), { ...exported, findings: 1 }),
    own('backup out', withEachHost(get('definitions'), 'tar c /etc/rabbitmq'), { before: 'rm -rf out' }),
    own('restore plan saved --definitions', get('definitions'), {
      before: '[ -e saved ] || rabbitctl backup saved',
      findings: 69,
    }),
  ];
}

function reportLines(): Line[] {
  const facts = get(...survey, clients, 'vhosts', 'health/checks/alarms');
  const everything = withEachHost(get(...survey, 'definitions'), 'rabbitmqctl status');
  return [
    own('health', withEachHost(facts), { findings: 1 }),
    own('health --api-only -o json', facts, { findings: 1 }),
    own('doctor', withEachHost(get('overview', 'nodes'), 'rabbitmqctl status'), { isOnlyNearby: true }),
    own('check-upgrade --to 4.3', get(...survey, 'definitions'), { findings: 69 }),
    own('watch --for 1s', `${get('overview', 'nodes')}; sleep 1`, { isOnTerminal: true }),
    own('generate haproxy', get('overview')),
    own('support-bundle out.tar.gz', everything, { before: 'rm -f out.tar.gz', isOnlyNearby: true }),
  ];
}

function planLines(): Line[] {
  const plan = (words: string, bare: string, isOnlyNearby = false) => own(words, bare, { findings: 69, isOnlyNearby });
  const onHosts = withEachHost(get(...survey, clients));
  return [
    plan('rolling-restart plan', onHosts),
    ...['restart-node', 'drain-node', 'repair-node'].map((name) => plan(`${name} plan rabbit@\${P}2`, onHosts, true)),
    {
      ...plan('rolling-upgrade plan --to $(<version)', onHosts, true),
      before: `${ssh('rabbitmqctl version')} > version`,
    },
    plan('start-cluster plan', onHosts, true),
    plan('remove-node plan rabbit@${P}3', onHosts, true),
    plan('stop-cluster plan', onHosts, true),
    plan('rebalance-leaders plan', get(members, queuesOf(''))),
    plan('migrate-queues plan', withEachHost(get(...survey, clients, '{bindings,operator-policies,consumers}'))),
    plan('migrate-queues plan -p shop', withEachHost(get(...inShop))),
    plan('change-queue plan q3 -p shop --set x-max-length=50000', get(...inShop)),
  ];
}

function messageLines(): Line[] {
  const client = (action: string, count: number) => `node "$BENCH/bare-client.mjs" ${action} ${count} 256 out`;
  const empty = `rm -rf out; ${send('DELETE', 'queues/shop/{q,moved}/contents')}`;
  const filled = (count: number) => `${empty}; ${client('publish', count)}`;
  const relay = 'FROM_URL=$AMQP_URL TO_URL=$AMQP_URL node "$BENCH/bare-relay.mjs" 201';
  const file = `printf '{"version":1,"properties":{"delivery_mode":2},"payload":"%0256d"}\\n' {1..10000} > 10000.ndjson`;
  // The publisher begins once the measured program has bound its queue.
  const feed = `until ${get('exchanges/shop/amq.fanout/bindings/source')} | grep -q follow; do sleep 0.02; done; EXCHANGE=amq.fanout ${client('publish', 10_000)}`;
  const fed = `${empty}; ${send('POST', 'bindings/shop/e/amq.fanout/q/q')}; ${quoteWords(['timeout', '20', 'bash', '-c', feed])} >/dev/null 2>&1 &`;
  const follow = 'dump-messages -p shop --exchange amq.fanout --follow --limit 10000';
  return [
    own(follow, `EXCHANGE=amq.fanout ${client('follow', 10_000)}`, { before: fed }),
    own('load-messages 10000.ndjson -p shop --to q', client('publish', 10_000), { before: `${empty}; ${file}` }),
    own('dump-messages q -p shop --remove --file out', client('consume', 10_000), { before: filled(10_000) }),
    own('get_messages q -p shop --filter headers.tenant=b', client('consume', 100_000), { before: filled(100_000) }),
    own('move-messages q --to moved -p shop --filter headers.tenant=a --yes', relay, {
      before: filled(201),
      isRun: true,
    }),
    own('move-messages q --to moved -p shop --yes', relay, { before: filled(201), isRun: true }),
  ];
}

/** Against the steps of RabbitMQ's guide. It disconnects all clients, so it runs without them. */
export function restartLine(): Line {
  const leave = ['rabbitmq-upgrade await_online_quorum_plus_one', 'rabbitmq-upgrade drain'];
  const turn = [...leave, 'systemctl restart rabbitmq-server', 'rabbitmqctl await_startup'];
  const steps = hosts.flatMap((host) => turn.map((step) => ssh(step, host)));
  const before = 'until rabbitctl rolling-restart plan; do sleep 1; done';
  const bare = [...steps, ssh('rabbitmq-queues rebalance all')].join('; ');
  return own('rolling-restart --yes', bare, { before, atMost: 1.25, isRun: true, isOnlyNearby: true });
}
