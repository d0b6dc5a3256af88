import { majorityOf } from './replicas.ts';
import type { SimulatedNode, World } from './world.ts';

// The behaviour of machines and brokers that is independent of rabbitctl.

/** Does the work later, unless the machine went off meanwhile. */
export function later(world: World, node: SimulatedNode, ms: number, work: () => void): void {
  const { life } = node;
  world.timeline.after(ms, () => {
    if (node.life === life) work();
  });
}

/** Starts the broker as its unit does; `ended` receives the result. */
export function startBroker(
  world: World,
  node: SimulatedNode,
  run: string | undefined,
  ended: (code: number) => void = () => {},
): void {
  if (node.broker !== undefined) {
    if (node.service === 'activating') later(world, node, 1000, () => startBroker(world, node, run, ended));
    else ended(0);
    return;
  }
  if (node.masked || !node.disk.whole) {
    world.log(`${node.name} cannot be started: ${node.masked ? 'masked' : 'half installed'}`);
    node.service = 'failed';
    world.changed();
    ended(1);
    return;
  }
  const now = world.timeline.now();
  const instance = `${node.name}:${now}:${world.revision}`;
  node.broker = { instance, startedAt: Math.floor(now / 1000), package: node.disk.version, run };
  node.service = 'activating';
  node.registered = true;
  node.drained = false;
  node.appStopped = false;
  if (run === undefined) node.takenOut = false;
  world.log(`${node.name} starts with ${node.disk.version}${run === undefined ? '' : ' (tool)'}`);
  world.changed();
  const seconds = world.random.chance(0.05) ? world.random.whole(40, 300) : world.random.whole(4, 12);
  later(world, node, seconds * 1000, () => booted(world, node, instance, ended));
}

function booted(world: World, node: SimulatedNode, instance: string, ended: (code: number) => void): void {
  if (node.broker?.instance !== instance || node.service !== 'activating') {
    ended(1);
    return;
  }
  const unreadable = seriesOf(node.data) > seriesOf(node.broker.package);
  if (unreadable) world.violated(`${node.name} starts with ${node.broker.package} on data of ${node.data}`);
  node.data = node.broker.package;
  if (node.mishaps.has('boot-fails') || unreadable) {
    world.log(`${node.name} does not boot`);
    lose(world, node, 'activating');
    tryAgain(world, node);
    ended(1);
    return;
  }
  // With Khepri, a node finishes booting only when a majority of the members is running.
  const reachable = world.nodes.filter(({ broker, apart }) => broker !== undefined && !apart).length;
  if (world.shape.khepri && reachable < majorityOf(world.nodes.length)) {
    later(world, node, 5000, () => booted(world, node, instance, ended));
    return;
  }
  // With Mnesia, a node waits for a node that stopped after it.
  const others = node.ranWith.filter((name) => name !== node.name);
  const waits =
    !world.shape.khepri && others.length > 0 && !others.some((name) => world.node(name).broker !== undefined);
  node.isChanged = true;
  if (world.mayStop && waits && !node.isForced) {
    world.violated(`${node.name} is started, and nobody is there who ran on after it`);
    return;
  }
  node.service = 'active';
  node.needsManualStart = false;
  node.upSince = world.timeline.now();
  if (node.broker.package === world.shape.new) node.hasBootedNew = true;
  node.caughtUpAt = world.timeline.now() + world.random.whole(0, 20) * 1000;
  world.log(`${node.name} is up`);
  world.changed();
  ended(0);
}

/** Stops the broker as its unit does. */
export function stopBroker(world: World, node: SimulatedNode, ended: () => void = () => {}): void {
  if (node.broker === undefined) {
    if (node.service !== 'deactivating') node.service = 'inactive';
    ended();
    return;
  }
  const { instance } = node.broker;
  node.service = 'deactivating';
  world.changed();
  const seconds = world.random.chance(0.15) ? world.random.whole(20, 90) : world.random.whole(2, 6);
  later(world, node, seconds * 1000, () => {
    if (node.broker?.instance === instance) {
      lose(world, node, 'inactive');
      world.log(`${node.name} is stopped`);
    }
    ended();
  });
}

/** Kills the broker. If `restarts` is true, systemd starts it again after a delay. */
export function crash(world: World, node: SimulatedNode, restarts: boolean): void {
  if (node.broker === undefined) return;
  world.log(`${node.name} crashes`);
  if (node.service !== 'deactivating') node.takenOut = false;
  lose(world, node, restarts ? 'activating' : 'failed');
  node.needsManualStart = !restarts;
  if (restarts) tryAgain(world, node);
}

/** Like systemd, retries the start until the service is stopped. */
function tryAgain(world: World, node: SimulatedNode): void {
  later(world, node, 10_000, () => {
    if (node.broker === undefined && node.service === 'activating') startBroker(world, node, undefined);
  });
}

const seriesOf = (version: string): number => {
  const [major, minor] = version.split('.').map(Number);
  return (major ?? 0) * 100 + (minor ?? 0);
};

function lose(world: World, node: SimulatedNode, service: SimulatedNode['service']): void {
  rememberOthers(world, node);
  node.broker = undefined;
  node.service = service;
  node.drained = false;
  // epmd forgets the name when the connection to it is gone, which may take a moment.
  later(world, node, world.random.pick([0, 0, 500, 3000]), () => {
    if (node.broker === undefined) node.registered = false;
  });
  world.changed();
}

/** Records the running members in the node's own data. */
function rememberOthers(world: World, node: SimulatedNode): void {
  const running = world.members.filter((other) => other.broker !== undefined && (other === node || !other.apart));
  if (node.broker !== undefined) node.ranWith = running.map(({ name }) => name);
}

/** A sudden power loss: transient units, runtime masks and half of an installation are lost. */
export function powerOff(world: World, node: SimulatedNode): void {
  if (!node.on) return;
  world.log(`${node.name} loses power`);
  // A broker that was up restarts automatically.
  if (node.broker !== undefined && node.service !== 'deactivating') node.takenOut = false;
  rememberOthers(world, node);
  node.on = false;
  node.life += 1;
  node.broker = undefined;
  node.service = 'inactive';
  Object.assign(node, { registered: false, drained: false, masked: false });
  node.jobs.clear();
  world.changed();
}

/** The machine boots, and its unit is started as it is on every boot. */
export function powerOn(world: World, node: SimulatedNode): void {
  if (node.on) return;
  node.on = true;
  node.life += 1;
  world.log(`${node.name} has power again`);
  world.changed();
  later(world, node, world.random.whole(5, 40) * 1000, () => {
    if (node.service === 'inactive') startBroker(world, node, undefined);
  });
}
