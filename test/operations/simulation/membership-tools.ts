import type { Output } from '../../../src/ssh/host.ts';
import { majorityOf } from './replicas.ts';
import type { Begun } from './simulated-host.ts';
import { type SimulatedNode, serves, type World } from './world.ts';

/** The commands that join or remove a node. */
export const membershipCommands: ReadonlySet<string> = new Set([
  'stop_app',
  'start_app',
  'reset',
  'join_cluster',
  'forget_cluster_node',
]);

/** Behaves like the node tool, and records a violation for anything that rabbitctl must never do. */
export function changeMembership(world: World, node: SimulatedNode, words: readonly string[]): Begun | Partial<Output> {
  const command = words.find((word) => membershipCommands.has(word)) ?? '';
  if (node.broker === undefined || node.service !== 'active') return { code: 69, stderr: 'Error: unable to connect' };
  const isMember = !world.nonMembers.has(node.name);
  const after = (ms: number, effect: () => Partial<Output>): Begun => ({ ms, output: effect });
  switch (command) {
    case 'stop_app':
      if (isMember && !world.mayLeave.has(node.name) && !node.appStopped) {
        world.violated(`${node.name} is a member, and is stopped`);
      }
      node.appStopped = true;
      world.log(`${node.name}: stop_app`);
      world.changed();
      return after(2000, () => ({}));
    case 'start_app':
      return after(3000, () => {
        node.appStopped = false;
        world.log(`${node.name}: start_app`);
        world.changed();
        return {};
      });
    case 'reset':
      return reset(world, node, isMember);
    case 'forget_cluster_node':
      return after(1000, () => forget(world, world.node(words.at(-1) ?? '')));
    default:
      return join(world, node, isMember, after);
  }
}

function reset(world: World, node: SimulatedNode, isMember: boolean): Partial<Output> {
  if (!node.appStopped) return { code: 64, stderr: 'Error: this command requires the app to be stopped' };
  if (isMember && !world.mayLeave.has(node.name)) world.violated(`${node.name} is a member, and is reset`);
  node.ownQueues = [];
  if (isMember) leaves(world, node);
  world.nonMembers.add(node.name);
  world.log(`${node.name}: reset`);
  world.changed();
  return {};
}

function join(
  world: World,
  node: SimulatedNode,
  isMember: boolean,
  after: (ms: number, effect: () => Partial<Output>) => Begun,
): Begun | Partial<Output> {
  if (!node.appStopped) return { code: 64, stderr: 'Error: this command requires the app to be stopped' };
  if (world.shape.khepri) node.ownQueues = [];
  if (node.ownQueues.length > 0) world.violated(`${node.name} joins with data`);
  if (isMember) return { code: 69, stderr: 'Error: already_member' };
  if (node.mishaps.delete('join-fails')) return { code: 69, stderr: 'Error: inconsistent_cluster' };
  world.nonMembers.delete(node.name);
  world.log(`${node.name}: join_cluster`);
  world.changed();
  // The connection is lost, but the command continues.
  if (node.mishaps.delete('join-is-cut')) return { code: 69, stderr: 'Error: timeout' };
  return after(3000, () => ({}));
}

/** A removed node must hold nothing that the others still need. */
function leaves(world: World, node: SimulatedNode): void {
  const kept = serves(node) ? ['classic'] : ['classic', 'stream'];
  const left = world.queues.find(({ type, members }) => !kept.includes(type) && members.includes(node.name));
  if (left !== undefined) world.violated(`${node.name} leaves with a replica of ${left.name}`);
  if (!world.mayLeave.has(node.name)) world.violated(`${node.name} is made to leave`);
  const gone = world.queues.filter(({ type, members }) => type === 'classic' && members.join() === node.name);
  for (const queue of gone) world.queues.splice(world.queues.indexOf(queue), 1);
}

function forget(world: World, node: SimulatedNode): Partial<Output> {
  if (serves(node)) return { code: 70, stderr: 'Error: the node is running' };
  if (world.nonMembers.has(node.name)) return { code: 70, stderr: 'Error: not a member' };
  leaves(world, node);
  world.nonMembers.add(node.name);
  // The server handles streams automatically.
  for (const queue of world.queues) {
    if (queue.type === 'stream' && !world.streamsKeepRemovedNodes)
      queue.members = queue.members.filter((member) => member !== node.name);
  }
  world.log(`${node.name}: forgotten`);
  world.changed();
  return {};
}

/** Behaves like the broker's function of that name, and returns `ok` or its reason. */
export function changeReplica(world: World, call: string, queue: string, node: string): string {
  if (call.startsWith('add_')) return grow(world, node, queue);
  const kind = call === 'delete_member' ? 'quorum' : 'stream';
  // RabbitMQ 3.10.8 cannot delete a stream replica on a stopped node.
  if (kind === 'stream' && !serves(world.node(node)) && world.shape.old.startsWith('3.')) return 'node_not_running';
  return shrink(world, kind, node, queue);
}

/** Removes the node's replicas, but only from queues that have a majority. */
function shrink(world: World, kind: 'quorum' | 'stream', from: string, name: string): string {
  for (const queue of world.queues) {
    const { type, members } = queue;
    if (type !== kind || !members.includes(from) || queue.name !== name) continue;
    if (members.length === 1) world.violated(`the only replica of ${queue.name} is removed`);
    const up = members.filter((member) => world.node(member).outSince === undefined).length;
    if (up < majorityOf(members.length)) continue;
    queue.members = members.filter((member) => member !== from);
    if (queue.leader === from) queue.leader = queue.members[0] ?? '';
    world.log(`${queue.name} has no replica on ${from} any more`);
  }
  world.changed();
  return 'ok';
}

/** Adds a replica. This needs a majority of the current replicas. */
function grow(world: World, on: string, name: string): string {
  const queue = world.queues.find((one) => one.name === name);
  if (queue === undefined || !serves(world.node(on)) || world.nonMembers.has(on)) return 'node_not_running';
  const up = queue.members.filter((member) => world.node(member).outSince === undefined).length;
  if (up < majorityOf(queue.members.length)) return 'timeout';
  if (queue.isInUse && up < queue.members.length) return '{disallowed,out_of_sync_replica}';
  if (!queue.members.includes(on)) queue.members = [...queue.members, on];
  world.node(on).caughtUpAt = world.timeline.now() + 7000;
  world.log(`${name} has a replica on ${on}`);
  world.changed();
  return 'ok';
}
