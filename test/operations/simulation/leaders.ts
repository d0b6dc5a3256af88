import { majorityOf } from './replicas.ts';
import { type SimulatedQueue, serves, type World } from './world.ts';

/** Elects a new leader, if possible, for a queue whose leader is out of service. */
export function electLeader(world: World, queue: SimulatedQueue): void {
  if (queue.synchronised !== undefined) promoteMirror(world, queue, queue.synchronised);
  if (queue.type === 'classic') return;
  const able = queue.members.filter((name) => world.node(name).outSince === undefined);
  if (able.includes(queue.leader)) return;
  // A drained node keeps leading streams: drain does not move them.
  const { drained = false, outSince } = queue.leader === '' ? {} : world.node(queue.leader);
  if (queue.type === 'stream' && drained && outSince !== undefined && serves(world.node(queue.leader))) return;
  queue.leader = able.length >= majorityOf(queue.members.length) ? (able[0] ?? '') : '';
}

/** Models `ha-promote-on-shutdown: when-synced`: without a synchronised mirror, the queue goes down with its leader. */
function promoteMirror(world: World, queue: SimulatedQueue, synchronised: readonly string[]): void {
  const alive = synchronised.filter((name) => serves(world.node(name)));
  const [next, ...others] = serves(world.node(queue.leader)) ? [queue.leader, ...alive] : alive;
  if (next === undefined) world.log(`${queue.name} is down with ${queue.leader}`);
  queue.leader = next ?? queue.leader;
  queue.synchronised = others;
}
