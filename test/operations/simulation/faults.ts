import { asRecord } from '../../../src/api/shapes.ts';
import { lockParameter } from '../../../src/cluster/stored-runs/lock-record.ts';
import { crash, powerOff, powerOn, startBroker } from './machine.ts';
import type { Random } from './random.ts';
import { type Mishap, type SimulatedNode, serves, type World } from './world.ts';

/** Starts the fault and returns the function that ends it. */
type Fault = (world: World, node: SimulatedNode, random: Random) => () => void;

const faults: Readonly<Record<string, Fault>> = {
  crash: (world, node, random) => {
    crash(world, node, random.chance(0.5));
    return () => {};
  },
  power: (world, node) => {
    powerOff(world, node);
    return () => powerOn(world, node);
  },
  reboot: (world, node, random) => {
    powerOff(world, node);
    world.timeline.after(random.whole(5, 30) * 1000, () => powerOn(world, node));
    return () => {};
  },
  alarm: (world, node, random) => {
    const alarm = `${random.pick(['memory', 'disk'])} ${node.name}`;
    world.alarms.add(alarm);
    world.changed();
    return () => {
      world.alarms.delete(alarm);
      world.changed();
    };
  },
  partition: (world, node, random) => {
    node.apart = true;
    world.changed();
    return () => {
      if (!node.apart) return;
      node.apart = false;
      node.caughtUpAt = world.timeline.now() + random.whole(1, 20) * 1000;
      world.changed();
    };
  },
  ssh: (_world, node) => {
    node.sshCut = true;
    return () => {
      node.sshCut = false;
    };
  },
  http: (_world, node, random) => {
    node.api = random.pick(['fails', 'hangs']);
    return () => {
      node.api = 'well';
    };
  },
  'drain by hand': (world, node) => {
    if (!serves(node)) return () => {};
    const { broker } = node;
    node.drained = true;
    world.changed();
    return () => {
      if (node.broker !== broker) return;
      node.drained = false;
      world.changed();
    };
  },
  mishap: (_world, node, random) => {
    const mishap = random.pick(mishaps);
    node.mishaps.add(mishap);
    return () => node.mishaps.delete(mishap);
  },
};

const mishaps: readonly Mishap[] = [
  ...(['stop-fails', 'install-fails-early', 'install-fails-half', 'boot-fails', 'drain-says-69'] as const),
  ...(['drain-fails', 'revive-fails', 'stage-fails', 'hook-fails'] as const),
];

/** Schedules random faults within the given ms; none occur later. */
export function scheduleFaults(world: World, random: Random, count: number, horizon: number): void {
  const start = world.timeline.now();
  for (let index = 0; index < count; index += 1) {
    const kind = random.pick(Object.keys(faults));
    const node = random.pick(world.nodes);
    const at = random.whole(0, horizon);
    const lasts = random.pick([2, 5, 20, 60, 180, 400]) * 1000 + random.whole(0, 2000);
    const own = random.fork(`${index}`);
    world.timeline.after(at, () => {
      world.log(`fault: ${kind} of ${node.name}, for ${lasts / 1000} s`);
      const end = faults[kind]?.(world, node, own) ?? (() => {});
      world.timeline.after(Math.min(lasts, start + horizon - world.timeline.now()), () => {
        world.log(`fault ends: ${kind} of ${node.name}`);
        end();
      });
    });
  }
}

/** Simulates an administrator who starts crashed brokers that rabbitctl is not working on. */
export function restartCrashedBrokers(world: World, until: () => boolean): void {
  const look = () => {
    if (until()) return;
    for (const node of world.nodes) {
      if (!node.needsManualStart || node.broker !== undefined || !node.on || isWorkedOn(world, node)) continue;
      world.log(`a person starts ${node.name}`);
      startBroker(world, node, undefined);
    }
    world.timeline.after(45_000, look);
  };
  world.timeline.after(45_000, look);
}

function isWorkedOn(world: World, node: SimulatedNode): boolean {
  const lock = asRecord(world.parameters.get(lockParameter));
  const atWork = lock.node === node.name && lock.paused !== true;
  return atWork || [...node.jobs.values()].some(({ state }) => state === 'running');
}
