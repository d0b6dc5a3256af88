// The incidents that repair-node remedies, and the scripts that show and change a node's data.
import { diagnoseNode } from '../../../src/diagnosis/diagnose-node.ts';
import { script } from '../../../src/ssh/script.ts';
import { Life } from './life.ts';
import { crash } from './machine.ts';
import { dataOf } from './machine-answers.ts';
import { thisSimulatedOwner } from './owner.ts';
import { type Program, run } from './programs.ts';
import { openScene, patch, type Scene } from './scene.ts';
import { simulatedCluster } from './simulated-cluster.ts';
import { ownScripts } from './simulated-host.ts';
import type { SimulatedNode, World } from './world.ts';

export type SimulatedCause = 'stopped' | 'partitioned' | 'forgotten' | 'empty';

export const broken = 'rabbit@mq3';

/** Opens three nodes, of which the last has the incident. Like the command, each `run` begins with the diagnosis. */
export function openIncident(cause: SimulatedCause, khepri = false): Scene {
  const scene = openScene({
    shape: { ...patch, khepri },
    options: { kind: 'repair-node', nodes: [broken], overrides: cause === 'partitioned' ? ['lost-changes'] : [] },
  });
  const { world } = scene;
  breakNode(world, world.node(broken), cause);
  ownScripts.set(world, scriptsOf(cause));
  const use: Scene['use'] = async (action, fate, desk) => {
    if (action !== 'run') return scene.use(action, fate, desk);
    const life = new Life(world.timeline, world.random.fork('diagnosis'), thisSimulatedOwner(), {});
    const incident = await world.timeline.until(diagnoseNode(simulatedCluster(world, life), broken));
    if (incident === undefined) return scene.use(action, fate);
    const { remedy, problem: message, evidence } = incident;
    if (remedy === undefined || remedy === 'start-cluster') throw new Error(`no repair for a node that ${message}`);
    return scene.useWith(action, { repair: { cause: incident.cause, remedy, message, evidence } }, fate);
  };
  return { ...scene, use };
}

function breakNode(world: World, node: SimulatedNode, cause: SimulatedCause): void {
  if (cause === 'stopped' || cause === 'forgotten') crash(world, node, false);
  if (cause === 'forgotten') world.nonMembers.add(broken);
  if (cause === 'empty') world.mayLeave.add(broken);
  node.apart = cause === 'partitioned';
  node.isEmpty = cause === 'empty';
  if (world.shape.khepri) world.flags.push({ name: 'khepri_db', state: 'enabled', stability: 'stable' });
  const members = world.members.map(({ name }) => name);
  world.queues.length = 0;
  for (const type of ['quorum', 'stream'] as const)
    world.queues.push({ name: type, type, members, leader: 'rabbit@mq1' });
  world.changed();
}

const directoryOf = ({ name }: SimulatedNode) => `/var/lib/rabbitmq/mnesia/${name}`;

export function scriptsOf(cause: SimulatedCause): readonly (readonly [string, Program])[] {
  const hasOldData = (node: SimulatedNode) => node.name === broken && node.dataAside.length === 0;
  const isAlone = (world: World, node: SimulatedNode) =>
    node.isEmpty || (world.nonMembers.has(node.name) && !hasOldData(node));

  const identity: Program = (world, node) => ({
    stdout: `directory ${directoryOf(node)}\npresent yes\nraft quorum\nhostname ${node.name.split('@')[1]}\ncluster ${isAlone(world, node) ? 'new' : 'old'}\n`,
  });
  const ownMembers: Program = (world, node) => {
    const text = dataOf(world, node);
    if (node.name !== broken || world.shape.khepri) return { stdout: text };
    const members = isAlone(world, node) ? [broken] : world.nodes.map(({ name }) => name);
    const own = text.replace(/^members .*/m, `members {[${members}],[${members}]}.`);
    return { stdout: node.apart || isAlone(world, node) ? own.replace(/^ran .*/m, `ran [${broken}].`) : own };
  };
  const beginJob: Program = (world, node, argv) => {
    if (cause !== 'stopped' && hasOldData(node) && argv.some((word) => word.endsWith('-start.service')))
      world.violated(`${broken} is started before its data is set aside`);
    return run(world, node, argv);
  };
  return [
    [script('diagnosis/scripts/identity.sh'), identity],
    [
      repairScript('data-contents'),
      (_, node) => ({ stdout: `directory ${directoryOf(node)}\nsize 1000\nfree 9000000\n` }),
    ],
    [repairScript('find-kept-data'), findKeptData],
    [repairScript('set-aside'), setAside],
    ['nodes_running_at_shutdown', ownMembers],
    ['exec systemd-run', beginJob],
  ];
}

export const repairScript = (name: string) => script(`operations/repair-node/scripts/${name}.sh`);

const findKeptData: Program = (_world, node, argv) => ({
  stdout: `${directoryOf(node)}\n${node.dataAside.some((folder) => folder.endsWith(`/${argv.at(-1)}`)) ? 'kept\n' : ''}`,
});

const setAside: Program = (world, node, argv): ReturnType<Program> => {
  const [how, , folder = ''] = argv.slice(-3);
  if (node.dataAside.includes(folder)) return { code: 0 };
  if (node.broker !== undefined) world.violated(`the data of ${node.name} is set aside while its broker runs`);
  if (how === 'move' && !world.nonMembers.has(node.name)) world.violated(`${node.name} loses its data as a member`);
  node.dataAside.push(folder);
  // The next start ends the incident. From then on, the node must not be removed or reset as a member.
  node.apart = false;
  node.isEmpty = false;
  world.mayLeave.delete(node.name);
  world.changed();
  return { ms: 2000, output: () => ({}) };
};
