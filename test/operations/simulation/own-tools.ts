import type { Output } from '../../../src/ssh/host.ts';
import { compareVersions } from '../../../src/versions/capabilities.ts';
import { toolTakesOut } from './invariants.ts';
import { changeMembership, changeReplica, membershipCommands } from './membership-tools.ts';
import { mirrorCriticalOn, quorumCriticalOn } from './queues.ts';
import { machineOf } from './restart-work.ts';
import type { Begun } from './simulated-host.ts';
import { type SimulatedNode, serves, versionOf, type World } from './world.ts';

/** The node tool commands that the engine calls. */
export function runOwnTool(
  world: World,
  node: SimulatedNode,
  tool: string,
  words: readonly string[],
  input = '',
): Begun | Partial<Output> {
  if (membershipCommands.has(words.find((word) => commands.has(word)) ?? '')) {
    return changeMembership(world, node, words);
  }
  if (words.some((word) => word.includes('ensure_ra_system_started'))) return ownCoordinator(world, node, words);
  if (words.some((word) => word.includes('rabbit_ra_systems:ensure_stopped'))) return { stdout: 'false\n' };
  if (!serves(node)) {
    const diagnostics = "  * epmd reports: node 'rabbit' not running at all";
    return { code: 69, stderr: `Error: unable to perform an operation on node '${node.name}'\n${diagnostics}` };
  }
  const json = (value: unknown, code = 0) => ({ stdout: JSON.stringify(value), code });
  if (tool === 'rabbitmq-plugins') {
    world.log(`${node.name}: ${tool} ${words.slice(-2).join(' ')}`);
    return {};
  }
  const command = words.find((word) => commands.has(word)) ?? '';
  switch (command) {
    case 'drain':
      return drain(world, node);
    case 'revive':
      return revive(world, node);
    case 'cluster_status':
      return json(clusterStatus(world, node));
    case 'check_running':
      return json({ result: 'ok' });
    case 'eval':
      if (words.some((word) => word.includes('backlogs_counted')))
        return { stdout: `${node.exposed ?? ''}backlogs_counted\n` };
      if (words.some((word) => word.includes('replicas_asked'))) return { stdout: 'replicas_asked\n' };
      if (words.some((word) => word.includes('groups_listed')))
        return { stdout: `${node.raftGroups ?? ''}groups_listed\n` };
      if (words.some((word) => word.includes('quorum_relaxed_checks'))) machineOf(node).relaxedBroker = node.broker;
      if (words.some((word) => word.includes('plugins_file'))) return pluginsAndListeners(world, node, words.join(' '));
      if (words.some((word) => word.includes('rabbit_amqqueue:delete('))) return deleteQueues(world, words.join(' '));
      if (words.some((word) => word.includes('repair_amqqueue_nodes, [Vhost'))) return repairRecords(world);
      if (words.some((word) => word.includes('calls_made'))) return makeCalls(world, words.join(' '));
      if (words.some((word) => word.includes('{Coordinator, Gone}')) && node.mishaps.has('coordinator-fails'))
        return { code: 70, stderr: 'Error:\n{timeout, leader}' };
      if (words.some((word) => word.includes('replicas_compared'))) return { stdout: laggingReplicas(world, node) };
      if (words.some((word) => word.includes('names.dets'))) return { stdout: 'true\n' };
      if (words.some((word) => word.includes('[Members, Online]'))) return { stdout: replicaAnswers(world) };
      if (words.some((word) => word.includes('RaftMembers'))) return { stdout: raftAnswers(world) };
      if (words.some((word) => word.includes('mqtt_retained_'))) return { stdout: `${node.retained}\n` };
      return { stdout: `${node.leaderless ?? 0}\n` };
    case 'export_definitions':
      return json({ queues: node.ownQueues.map((name) => ({ name, vhost: '/' })), users: [{ name: 'guest' }] });
    case 'check_if_node_is_quorum_critical':
      return critical(quorumCriticalOn(world, node));
    case 'check_if_node_is_mirror_sync_critical':
      return critical(mirrorCriticalOn(world, node));
    case 'check_if_new_quorum_queue_replicas_have_finished_initial_sync':
      return json({ result: 'ok' }, node.caughtUpAt > world.timeline.now() ? 69 : 0);
    case 'metadata_store_status':
      return json(
        world.members.filter(serves).map((peer, index) => ({ 'Node Name': peer.name, 'Raft State': raft(index) })),
      );
    case 'list_users':
      return { stdout: [...world.users].map(([name, { tags }]) => `${name}\t[${tags}]\n`).join('') };
    case 'authenticate_user':
      return { code: world.users.get('guest')?.password === input.trim() ? 0 : 65 };
    case 'delete_user':
      world.users.delete('guest');
      return {};
    case 'change_password':
      world.users.set('guest', { password: input.trim(), tags: 'administrator' });
      return {};
    case 'quorum_status':
      return { stdout: JSON.stringify(placesOf(world, words[words.indexOf(command) + 1])) };
    case 'stream_status':
      return { stdout: JSON.stringify(placesOf(world, words[words.indexOf(command) + 1])) };
    default:
      throw new Error(`the simulation has no ${tool} ${words.join(' ')}`);
  }
}

function pluginsAndListeners(world: World, node: SimulatedNode, question: string): Partial<Output> {
  const [{ plugins }, { lacks = [] }] = [world, node];
  const beside = question.includes('replicas_compared') ? laggingReplicas(world, node) : '';
  if (lacks === 'the answer') return { code: 75, stderr: 'Error: timeout' };
  const running = plugins.filter((name) => !lacks.includes(name));
  const lines = [
    ...running.flatMap((name) => [`running ${name}`, `plugin ${name}`]),
    ...['amqp:5672', 'http:15672', 'http/web-mqtt:15675']
      .filter((name) => !lacks.includes(name))
      .map((name) => `listener ${name}`),
  ];
  return { stdout: `${beside}${lines.join('\n')}\nplugins_file /etc/rabbitmq/enabled_plugins\nok\n` };
}

function replicaAnswers(world: World): string {
  const lines = world.queues.map(({ name, members }) => {
    const online = members.filter((member) => world.node(member).outSince === undefined);
    return `queue ${btoa(`/\0${name}`)} [${members}] [${online}]\n`;
  });
  return `${lines.join('')}queues_asked\n`;
}

function raftAnswers(world: World): string {
  const lines = world.queues
    .filter(({ leader }) => leader !== '')
    .map(({ name, members, onlyRecorded }) => {
      const group = members.filter((member) => member !== onlyRecorded);
      return `queue ${btoa(`/\0${name}`)} ${group.join(' ')}\n`;
    });
  return `${lines.join('')}queues_asked\n`;
}

function ownCoordinator(world: World, node: SimulatedNode, words: readonly string[]): Partial<Output> {
  if (!words.some((word) => word.includes('force_delete_server')))
    return { stdout: `${node.mishaps.has('old-coordinator')}\n` };
  if (!world.nonMembers.has(node.name)) world.violated(`${node.name} is a member, and loses its coordinator`);
  node.mishaps.delete('old-coordinator');
  return { stdout: 'ok\n' };
}

/** The record follows the Raft group. */
function repairRecords(world: World): Partial<Output> {
  const wrong = world.queues.filter(({ onlyRecorded }) => onlyRecorded !== undefined);
  for (const queue of wrong) {
    queue.members = queue.members.filter((member) => member !== queue.onlyRecorded);
    queue.onlyRecorded = undefined;
  }
  world.changed();
  return { stdout: 'outcome ok\n'.repeat(wrong.length) };
}

function laggingReplicas(world: World, node: SimulatedNode): string {
  const lines = world.queues
    .filter(({ members }) => members.includes(node.name) && node.caughtUpAt > world.timeline.now())
    .map(({ name }) => `behind rabbit_quorum_queue ${btoa(`/\0${name}`)} 5 10\n`);
  const { length } = world.queues.filter(({ members }) => members.includes(node.name));
  const isSynchronised = compareVersions(versionOf(node), '3.13.0') >= 0 && node.caughtUpAt <= world.timeline.now();
  return `${lines.join('')}${isSynchronised ? 'initial_sync_done\n' : ''}compared ${length}\nreplicas_compared\n`;
}

/** The status rows of a queue's replicas. A replica that has not caught up has half of the log. */
function placesOf(world: World, name: string | undefined) {
  const queue = world.queues.find((one) => one.name === name);
  return (queue?.members ?? []).map((member) => ({
    ...{ 'Node Name': member, 'Raft State': member === queue?.leader ? 'leader' : 'follower', 'Commit Index': 10 },
    'Log Index': world.node(member).caughtUpAt > world.timeline.now() ? 5 : 10,
  }));
}

const raft = (index: number) => (index === 0 ? 'leader' : 'follower');

const commands = new Set([
  ...['metadata_store_status', 'drain', 'revive', 'cluster_status'],
  ...['check_if_node_is_quorum_critical', 'check_if_node_is_mirror_sync_critical'],
  'check_if_new_quorum_queue_replicas_have_finished_initial_sync',
  ...['list_users', 'authenticate_user', 'delete_user', 'change_password'],
  ...['eval', 'check_running', 'export_definitions', 'quorum_status', 'stream_status', ...membershipCommands],
]);

function clusterStatus(world: World, node: SimulatedNode) {
  const visible = world.nonMembers.has(node.name) || node.isEmpty ? [node] : world.members;
  return {
    disk_nodes: visible.map(({ name }) => name),
    ram_nodes: [],
    versions: Object.fromEntries(
      visible
        .filter(serves)
        .map((peer) => [peer.name, { rabbitmq_version: versionOf(peer), erlang_version: '26.2.5' }]),
    ),
    partitions: {},
    maintenance_status: Object.fromEntries(visible.map((peer) => [peer.name, maintenance(peer)])),
  };
}

/** Up to 3.12, this text contains colour codes. */
const maintenance = ({ drained }: SimulatedNode): string =>
  drained ? '\u001b[31mmarked for maintenance\u001b[0m' : 'not under maintenance';

function critical(queues: readonly object[]): Partial<Output> {
  return queues.length === 0
    ? { stdout: '{"result":"ok"}' }
    : { stdout: JSON.stringify({ result: 'error', message: 'critical', queues }), code: 69 };
}

/** Marks the node, suspends its listeners, moves leaders away, stops its replicas. */
function drain(world: World, node: SimulatedNode): Begun {
  const ms = world.random.whole(1, 5) * 1000;
  if (node.mishaps.delete('drain-fails')) return { ms, output: () => ({ code: 69, stderr: 'Error: timeout' }) };
  toolTakesOut(world, node, 'drain');
  node.drained = true;
  world.log(`${node.name} is drained (tool)`);
  world.changed();
  const says69 = node.mishaps.delete('drain-says-69');
  return { ms, output: () => (says69 ? { code: 69, stderr: 'Error: operation timed out' } : {}) };
}

function revive(world: World, node: SimulatedNode): Begun {
  const ms = 500;
  if (node.mishaps.delete('revive-fails')) return { ms, output: () => ({ code: 69, stderr: 'Error: timeout' }) };
  node.drained = false;
  node.staleDrainMark = false;
  world.log(`${node.name} is revived (tool)`);
  world.changed();
  return { ms, output: () => ({}) };
}

/** Each call takes half a second, so a batch ends after twenty. */
function makeCalls(world: World, expression: string): Begun {
  const calls = [...expression.matchAll(/_queue:(\w+)\(.*?".*?".*?"(.*?)".*?"(.*?)"/g)].slice(0, 20);
  const outcomeOf = ([, call = '', queue = '', node = '']: readonly string[]) =>
    call === 'restart_stream'
      ? restartStream(world, atob(queue), atob(node))
      : changeReplica(world, call, atob(queue), atob(node));
  return {
    ms: calls.length * 500,
    output: () => ({ stdout: calls.map((call) => `outcome ${outcomeOf(call)}\n`).join('') }),
  };
}

function deleteQueues(world: World, expression: string): Begun {
  const names = [...expression.matchAll(/, queue, base64:decode\("(.*?)"/g)].map(([, name = '']) => atob(name));
  world.queues.splice(0, Infinity, ...world.queues.filter(({ name }) => !names.includes(name)));
  world.changed();
  return { ms: 500, output: () => ({ stdout: 'outcome ok\n'.repeat(names.length) }) };
}

function restartStream(world: World, stream: string, target: string): string {
  const queue = world.queues.find(({ name }) => name === stream);
  if (queue === undefined || !serves(world.node(target))) return 'not_found';
  queue.leader = target;
  return 'ok';
}
