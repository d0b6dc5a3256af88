// Damaged Raft data and a lost majority on the last of three nodes.
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { SilentMachine } from '../../../src/ssh/connect-failures.ts';
import { broken, repairScript, scriptsOf } from './incidents.ts';
import { crash } from './machine.ts';
import type { Program } from './programs.ts';
import { openScene, type Scene } from './scene.ts';
import { ownScripts } from './simulated-host.ts';
import type { SimulatedQueue } from './world.ts';

export const others = ['rabbit@mq1', 'rabbit@mq2'];
const failedBoot = readFileSync(new URL('../../fixtures/crashes/damaged-wal.txt', import.meta.url), 'utf8');

function addOrders({ world }: Scene): SimulatedQueue {
  const orders: SimulatedQueue = { name: 'orders', type: 'quorum', members: [...others, broken], leader: 'rabbit@mq1' };
  world.queues.splice(0, Infinity, orders);
  return orders;
}

/** `laterLog` returns what the node has logged since its failed boot. */
export function openDamagedLog(laterLog = () => ''): Scene {
  const repair = { cause: 'damaged-data', remedy: 'rebuild-all', message: '', evidence: [] } as const;
  const scene = openScene({ options: { kind: 'repair-node', nodes: [broken], overrides: [], repair } });
  const orders = addOrders(scene);
  crash(scene.world, scene.world.node(broken), false);
  const setAside: Program = (world, node, argv) => {
    if (!argv.at(-2)?.endsWith('/quorum')) world.violated('more than the quorum queues is moved');
    if (node.broker !== undefined || orders.members.includes(broken)) world.violated('a voter loses its log');
    node.dataAside.push(argv.at(-1) ?? '');
    return {};
  };
  ownScripts.set(scene.world, [
    [repairScript('set-aside'), setAside],
    ['select_lines', (_, node) => ({ stdout: node.name === broken ? failedBoot + laterLog() : '' })],
    ...scriptsOf('partitioned'),
  ]);
  return scene;
}

export function openDeadReplica(): Scene {
  const repair = { cause: 'dead-replicas', remedy: 'rebuild-dead', message: '', evidence: [] } as const;
  const scene = openScene({ options: { kind: 'repair-node', nodes: [broken], overrides: [], repair } });
  const orders = addOrders(scene);
  const firstMembers = orders.members;
  const isDead = () => orders.members === firstMembers;
  const keep: Program = (world, node) => {
    if (!isDead()) world.violated('the replica is removed before its files are kept');
    node.dataAside.splice(0, 1, 'replicas');
    return {};
  };
  ownScripts.set(scene.world, [
    ['replicas_asked', () => ({ stdout: `${isDead() ? `dead ${btoa('/\0orders')} 2F_ORD\n` : ''}replicas_asked\n` })],
    [repairScript('keep-replicas'), keep],
    ...scriptsOf('stopped'),
  ]);
  return scene;
}

/** `says` has further lines that the survivor prints in a stage, and in `otherCookie` and `contents` those of two scripts. */
export function openLostMajority(says: Readonly<Record<string, string>> = {}): Scene {
  const scene = openScene({
    options: { kind: 'repair-node', nodes: [broken], overrides: ['lost-majority'], gone: others },
  });
  const orders = addOrders(scene);
  scene.world.mayStop = true;
  for (const name of others) {
    crash(scene.world, scene.world.node(name), false);
    scene.world.node(name).loginError = new SilentMachine('no route');
  }
  let isShutOut = false;
  const shutOut: Program = (world, node, argv) => {
    if (node.broker !== undefined || !node.dataAside.some((folder) => argv.includes(folder)))
      world.violated('the cookie changes too early');
    isShutOut = true;
    return {};
  };
  const findData: Program = (_, { name, dataAside }, argv) => ({
    stdout: `/var/lib/rabbitmq/mnesia/${name}\n${dataAside.includes(resolve('/var/lib/rabbitmq/mnesia', argv.at(-1) ?? '')) ? 'kept\n' : ''}${isShutOut ? 'shut-out\n' : ''}`,
  });
  const standAlone: Program = (world, node, argv) => {
    if (node.broker === undefined) return { code: 69 };
    const stage = /Stage = (\w+)/.exec(argv.join())?.[1] ?? '';
    if (stage !== 'look' && node.dataAside.length === 0) world.violated(`${stage} is forced without a copy`);
    if (stage !== 'look' && !isShutOut) world.violated(`${stage} is forced with the old cookie`);
    if (stage === 'forget' && says.forget === undefined) for (const name of others) world.nonMembers.add(name);
    if (stage === 'replicas') Object.assign(orders, { members: [broken], leader: broken });
    world.changed();
    return { stdout: `${says[stage] ?? ''}\nstage_done\n` };
  };
  ownScripts.set(scene.world, [
    ['stage_done', standAlone],
    [repairScript('shut-out'), shutOut],
    [repairScript('find-kept-data'), findData],
    [
      repairScript('data-contents'),
      () => ({ stdout: `directory /var/lib/rabbitmq/mnesia/${broken}\nsize 1000\n${says.contents ?? 'free 9000000'}` }),
    ],
    [repairScript('tool-cookie'), () => ({ stdout: '/home/ops/.erlang.cookie\n' })],
    [repairScript('other-cookie'), () => ({ stdout: says.otherCookie ?? '' })],
    ...scriptsOf('partitioned'),
  ]);
  return scene;
}
