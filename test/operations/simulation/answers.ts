import { asRecord } from '../../../src/api/shapes.ts';
import { compareVersions } from '../../../src/versions/capabilities.ts';
import { newestAnswer } from '../../api/recordings.ts';
import { healthCheck } from './health-checks.ts';
import { changeReplica } from './membership-tools.ts';
import { fillMirrors } from './queues.ts';
import { majorityOf } from './replicas.ts';
import { isRelaxed } from './restart-work.ts';
import { type SimulatedNode, serves, versionOf, type World } from './world.ts';

/** A broker's HTTP response. */
export interface Answer {
  readonly status: number;
  readonly body?: unknown;
}

export const ok = (body: unknown): Answer => ({ status: 200, body });
export const notFound: Answer = { status: 404, body: newestAnswer('administrator GET users/absent') };

/** The path is what follows `/api/`, without its query. */
export function answerOf(world: World, node: SimulatedNode, method: string, path: string, body: unknown): Answer {
  const since = (version: string) => compareVersions(versionOf(node), version) >= 0;
  const [first = '', ...rest] = path.split('/').map(decodeURIComponent);
  switch (first) {
    case 'overview':
      return ok(overview(world, node));
    case 'whoami':
      return ok({ name: 'ops', tags: ['administrator'] });
    case 'users':
      return user(world, method, rest, asRecord(body));
    case 'permissions':
      return { status: 201 };
    case 'nodes':
      return ok(nodesSeenBy(world, node));
    case 'queues':
      if (rest[3] === 'replicas') return since('3.12.1') ? replicaAction(world, rest, asRecord(body)) : notFound;
      if (method === 'POST') return queueAction(world, rest, asRecord(body));
      return ok(world.nonMembers.has(node.name) ? [] : [...queues(world), ...exclusiveQueues(world)]);
    case 'policies':
      return policy(world.policies, method, rest[1] ?? '', asRecord(body));
    case 'operator-policies':
      return policy(world.operatorPolicies, method, rest[1] ?? '', asRecord(body));
    case 'parameters':
    case 'exchanges':
    case 'bindings':
    case 'channels':
      return ok([]);
    case 'connections':
      if (method === 'DELETE') return closeClient(world, rest[0]);
      if (rest[1] === 'sessions') return since('4.1.0') ? ok(sessionsOf(world, rest[0])) : notFound;
      return ok([
        ...connections(world),
        ...world.clients.map(({ name, protocol }) => ({ name, protocol, ...clientOfApp })),
      ]);
    case 'config':
      return ok(
        `[{rabbit,[{auth_backends,[rabbit_auth_backend_internal]},{quorum_relaxed_checks_on_redeclaration,${isRelaxed(node)}}]}]`,
      );
    case 'consumers':
      return ok([
        ...world.consumers.map((name) => ({ queue: { vhost: '/', name } })),
        ...world.clients.flatMap(({ name, node, queue, protocol }) =>
          queue === undefined
            ? []
            : {
                queue: { vhost: '/', name: queue },
                channel_details: protocol === 'AMQP 1-0' ? {} : { connection_name: name, node, ...clientOfApp },
              },
        ),
      ]);
    case 'vhosts':
      return ok([{ name: '/', cluster_state: Object.fromEntries(world.members.map(({ name }) => [name, 'running'])) }]);
    case 'feature-flags':
      return method === 'GET' ? ok(flagsKnownTo(world, since)) : enableFlag(world, rest[0] ?? '');
    case 'global-parameters':
      if (rest.length === 0) return ok(definitions(world).global_parameters);
      return parameter(world, node, method, rest[0] ?? '', body);
    case 'deprecated-features':
      return since('3.13.0') ? ok([]) : notFound;
    case 'rebalance':
      rebalance(world);
      return { status: 204 };
    case 'health':
      return since('3.8.10') ? healthCheck(world, node, rest.slice(1).join('/'), since) : notFound;
    case 'cluster-name':
      world.clusterName = String(asRecord(body).name);
      return { status: 204 };
    case 'definitions':
      return method === 'GET' ? ok(definitions(world)) : importAll(world, asRecord(body));
    default:
      throw new Error(`the simulation has no /api/${path}`);
  }
}

function overview(world: World, node: SimulatedNode) {
  return {
    ...{
      node: node.name,
      cluster_name: world.clusterName,
      rabbitmq_version: versionOf(node),
      erlang_version: '26.2.5',
    },
    object_totals: { connections: 2 * world.nodes.length, queues: world.queues.length },
    queue_totals: { messages: 100 },
    listeners: node.retained === undefined ? [] : [{ protocol: 'mqtt' }],
    exchange_types: [{ name: 'direct' }],
  };
}

interface SeenNode {
  readonly name: string;
  readonly running: boolean;
  readonly [column: string]: unknown;
}

interface Views {
  readonly revision: number;
  readonly lists: Map<string, readonly SeenNode[]>;
}

const views = new WeakMap<World, Views>();

/** The node list that this node reports. Nodes on the majority side share one cached list. */
function nodesSeenBy(world: World, node: SimulatedNode): readonly SeenNode[] {
  let known = views.get(world);
  if (known === undefined || known.revision !== world.revision) {
    known = { revision: world.revision, lists: new Map() };
    views.set(world, known);
  }
  const reportsDrained = compareVersions(versionOf(node), '3.13.0') >= 0;
  const alone = world.nonMembers.has(node.name) || node.isEmpty;
  const side = `${node.apart || alone ? node.name : ''} ${reportsDrained}`;
  const visible = alone ? [node] : world.members;
  const list = known.lists.get(side) ?? visible.map((other) => seen(world, node, other, reportsDrained));
  known.lists.set(side, list);
  return list;
}

function seen(world: World, by: SimulatedNode, node: SimulatedNode, reportsDrained: boolean): SeenNode {
  const sees = (one: SimulatedNode, other: SimulatedNode) => one === other || !(one.apart || other.apart);
  if (!serves(node) || !sees(by, node) || (node.isEmpty && by !== node))
    return { name: node.name, type: 'disc', running: false };
  return {
    ...{ name: node.name, type: 'disc', running: true, enabled_plugins: world.plugins },
    get uptime() {
      return world.timeline.now() - (node.broker?.startedAt ?? 0) * 1000;
    },
    ...(reportsDrained && { being_drained: node.drained || node.staleDrainMark }),
    partitions: world.members.filter((other) => serves(other) && !sees(node, other)).map(({ name }) => name),
    ...{ mem_used: 1, mem_limit: 100, fd_used: 1, fd_total: 100 },
    mem_alarm: world.alarms.has(`memory ${node.name}`),
    disk_free_alarm: world.alarms.has(`disk ${node.name}`),
  };
}

/** `queues/VHOST/NAME/actions`. */
function queueAction(world: World, [, name]: readonly string[], { action }: Readonly<Record<string, unknown>>): Answer {
  const queue = world.queues.find((one) => one.name === name);
  if (queue === undefined || action !== 'sync') return notFound;
  fillMirrors(world, queue);
  return { status: 204 };
}

/** `queues/quorum/VHOST/NAME/replicas/add` or `delete`. */
function replicaAction(
  world: World,
  [, , name = '', , change]: readonly string[],
  { node }: Readonly<Record<string, unknown>>,
): Answer {
  const reason = changeReplica(world, `${change}_member`, name, String(node));
  return reason === 'ok' ? { status: 204 } : { status: 503, body: { error: 'service_unavailable', reason } };
}

function queues(world: World) {
  return world.queues.map(({ name, type, members, leader, arguments: asked = {}, synchronised, isBeingFilled }) => {
    const down = type === 'classic' && !serves(world.node(leader));
    return {
      ...{ name, vhost: '/', type, durable: true, auto_delete: false, exclusive: false, arguments: asked },
      state: down ? 'down' : 'running',
      ...(synchronised !== undefined && {
        slave_nodes: world.members.filter(serves).flatMap((member) => (member.name === leader ? [] : [member.name])),
        ...{ synchronised_slave_nodes: synchronised, messages: 5000 },
        ...(isBeingFilled === true && { sync_messages: 100 }),
      }),
      ...(leader !== '' && { node: leader, leader }),
      ...(type !== 'classic' && {
        members,
        online: members.filter((member) => world.node(member).outSince === undefined),
      }),
    };
  });
}

/** Each node has two clients, which disconnect soon after a drain, and a shovel's internal connection, which stays. */
const exclusiveQueues = (world: World) =>
  world.exclusiveQueues.map(({ name, owner }) => ({
    name,
    vhost: '/',
    type: 'classic',
    exclusive: true,
    owner_pid_details: owner === undefined ? {} : { name: owner },
  }));

const clientOfApp = { vhost: '/', user: 'app', peer_host: '10.0.0.7' };

const sessionsOf = ({ clients }: World, connection: string | undefined) =>
  clients.flatMap(({ name, queue }) =>
    name === connection && queue ? { outgoing_links: [{ queue_name: queue }] } : [],
  );

function closeClient(world: World, name: string | undefined) {
  const client = world.clients.find((one) => one.name === name);
  world.clients = world.clients.filter((one) => one !== client);
  client?.onClose?.();
  return client === undefined ? notFound : { status: 204 };
}

function connections(world: World): readonly { readonly node: string; readonly type: string }[] {
  const now = world.timeline.now();
  return world.nodes.flatMap((node) => {
    const lingers = node.drained && node.outSince !== undefined && now - node.outSince < 1500;
    if (!serves(node)) return [];
    const client = { node: node.name, type: 'network' };
    const shovel = { node: node.name, type: 'direct' };
    return node.drained && !lingers ? [shovel] : [client, client, shovel];
  });
}

/** The flags of the new version appear once every running node has that version. */
function flagsKnownTo(world: World, since: (version: string) => boolean) {
  const everywhere = world.nodes.every((node) => !serves(node) || node.broker?.package === world.shape.new);
  const flags = world.flags.filter(
    (flag) => (flag.name !== 'new_in_target' || everywhere) && since(flag.since ?? '0.0.0'),
  );
  return since('3.8.8') ? flags : flags.filter(({ name }) => name !== 'maintenance_mode_status');
}

function enableFlag(world: World, name: string): Answer {
  const flag = world.flags.find((candidate) => candidate.name === name);
  if (flag === undefined) return notFound;
  if (!world.nodes.every(serves))
    return { status: 400, body: { error: 'bad_request', reason: 'missing_clustered_nodes' } };
  flag.state = 'enabled';
  world.log(`flag ${name} is enabled`);
  return { status: 204 };
}

function parameter(world: World, node: SimulatedNode, method: string, name: string, body: unknown): Answer {
  if (world.nonMembers.has(node.name)) return method === 'GET' ? notFound : { status: 500 };
  if (method === 'GET') {
    const value = name === 'internal_cluster_id' ? (node.clusterId ?? 'simulated') : world.parameters.get(name);
    return value === undefined ? notFound : ok({ name, value });
  }
  const reachable = world.members.filter((other) => serves(other) && !other.apart).length;
  if (node.apart || (world.shape.khepri && reachable < majorityOf(world.members.length))) {
    return { status: 500, body: { error: 'internal_server_error', reason: 'timeout' } };
  }
  if (method === 'DELETE') return world.parameters.delete(name) ? { status: 204 } : notFound;
  world.parameters.set(name, structuredClone(asRecord(body).value));
  return { status: 201 };
}

function policy(policies: World['policies'], method: string, name: string, body: object): Answer {
  if (method === 'GET') return ok([...policies].map(([name, fields]) => ({ vhost: '/', name, ...fields })));
  if (method === 'DELETE') return policies.delete(name) ? { status: 204 } : notFound;
  policies.set(name, body);
  return { status: 204 };
}

function rebalance(world: World): void {
  for (const [index, queue] of world.queues.entries()) {
    const leader = queue.members[index % queue.members.length] ?? '';
    if (queue.type !== 'classic' && world.node(leader).outSince === undefined) queue.leader = leader;
  }
}

/** Every user has full permissions in the default virtual host. */
function user(
  world: World,
  method: string,
  [name = '', more]: readonly string[],
  body: Readonly<Record<string, unknown>>,
): Answer {
  const known = world.users.get(name);
  if (method === 'PUT') {
    world.users.set(name, { password: String(body.password ?? known?.password), tags: String(body.tags) });
    world.log(`user ${name} is ${String(body.tags)}`);
    return { status: 201 };
  }
  if (known === undefined) return notFound;
  return ok(
    more === 'permissions'
      ? [{ user: name, vhost: '/' }]
      : { name, tags: known.tags, password_hash: 'hash', hashing_algorithm: 'sha256' },
  );
}

function importAll(world: World, body: Readonly<Record<string, unknown>>): Answer {
  for (const vhost of Array.isArray(body.vhosts) ? body.vhosts : []) world.vhosts.add(String(asRecord(vhost).name));
  return { status: 204 };
}

function definitions(world: World) {
  const parameters = [...world.parameters].map(([name, value]) => ({ name, value }));
  return {
    rabbit_version: world.shape.old,
    global_parameters: parameters,
    queues: queues(world),
    vhosts: [...world.vhosts].map((name) => ({ name })),
    users: [],
  };
}
