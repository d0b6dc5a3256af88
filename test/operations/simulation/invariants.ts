import { majorityOf } from './replicas.ts';
import { type SimulatedNode, type SimulatedQueue, serves, type World } from './world.ts';

/**
 * rabbitctl cannot notice a change that happens within this many ms before its action. Simulated responses take less
 * than half of this time.
 */
const detectionDelay = 1000;

/**
 * When rabbitctl drains or stops a node, all others must be in service, and a drain must not cost a queue its majority.
 */
export function toolTakesOut(world: World, node: SimulatedNode, how: 'drain' | 'stop'): void {
  const now = world.timeline.now();
  if (world.mayStop) return;
  if (!serves(node) || now - node.upSince <= detectionDelay || world.nonMembers.has(node.name)) return;
  for (const other of world.members) {
    if (other === node || other.outSince === undefined || now - other.outSince <= detectionDelay) continue;
    const since = ((now - other.outSince) / 1000).toFixed(1);
    world.violated(`two nodes out: ${how} of ${node.name} while ${other.name} was out for ${since} s`);
  }
  if (how === 'drain' && !node.drained) {
    const lost = world.queues.find((queue) => losesMajority(world, queue, node));
    if (lost !== undefined) world.violated(`${lost.name} loses its majority by the drain of ${node.name}`);
  }
  node.takenOut = true;
}

/** rabbitctl must never stop a running broker that it started in the same run. */
export function toolStops(world: World, node: SimulatedNode, run: string | undefined): void {
  toolTakesOut(world, node, 'stop');
  // An upgrade starts the old package only in a rollback, after which the run may still be resumed.
  const goesBack = !world.restartOnly && node.broker?.package !== world.shape.new;
  const again = node.broker !== undefined && node.broker.run !== undefined && node.broker.run === run && !goesBack;
  if (again && serves(node)) world.violated(`${node.name} is restarted twice by ${run}`);
}

/**
 * Invariants: no files change under a running broker, no version is installed twice, and an old version never gets the
 * data of a new one.
 */
export function toolInstalls(world: World, node: SimulatedNode, version: string, back: boolean): void {
  // The script checks this too, but rabbitctl must not even try, unless it cannot know.
  const since = node.broker && world.timeline.now() - node.broker.startedAt * 1000;
  if (since !== undefined && since > 2 * detectionDelay)
    world.violated(`${version} is installed on ${node.name} while its broker runs`);
  if (!back && node.disk.whole && node.disk.version === version)
    world.violated(`${version} is installed twice on ${node.name}`);
  if (back && version === world.shape.old && node.hasBootedNew) {
    world.violated(`${node.name} goes back to ${version} after ${world.shape.new} has been up there`);
  }
}

/** Ignores queues with one or two replicas: they lose their majority whenever a member stops. */
function losesMajority(world: World, queue: SimulatedQueue, node: SimulatedNode): boolean {
  if (queue.type !== 'quorum' || queue.members.length < 3 || !queue.members.includes(node.name)) return false;
  const now = world.timeline.now();
  const left = queue.members.filter((name) => {
    const member = world.node(name);
    const seenOut = member.outSince !== undefined && now - member.outSince > detectionDelay;
    return member !== node && !seenOut && member.caughtUpAt <= now;
  });
  return left.length < majorityOf(queue.members.length);
}
