import type { Cluster, Node } from '../../../src/cluster/cluster.ts';
import { memberNames } from '../../../src/cluster/discovery.ts';
import { FailoverApi } from '../../../src/cluster/failover-api.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import { nodeBroker } from '../../../src/machines/broker/broker-service.ts';
import { systemdLauncher } from '../../../src/ssh/launcher.ts';
import { withTool } from '../../cluster/with-tool.ts';
import type { Life } from './life.ts';
import { simulatedApi } from './simulated-api.ts';
import { simulatedHost } from './simulated-host.ts';
import { simulatedPackages } from './simulated-packages.ts';
import type { SimulatedNode, World, WorldShape } from './world.ts';

/** The cluster as one rabbitctl process sees it. */
export function simulatedCluster(world: World, life: Life): Cluster {
  const nodes = new Map(world.nodes.map((node) => [node.name, nodeOf(world, node, life)]));
  const all = [...nodes.values()].filter(({ name }) => !world.unlisted.has(name));
  const [first] = all;
  if (first === undefined) throw new Error('a cluster has nodes');
  const api = new FailoverApi({
    name: 'simulated',
    candidates: all.filter(({ name }) => !world.nonMembers.has(name)).map(({ name, api }) => ({ name, api })),
    discover: async () => [],
    warn: () => {},
  });
  const cluster: Cluster = {
    ...{ name: 'simulated', nodes: all, api },
    target: async () => first,
    answering: async () => first,
    version: () => first.version(),
    members: async () => (await memberNames(api)).flatMap((name) => nodes.get(name) ?? []),
    named: async (names) => names.flatMap((name) => nodes.get(name) ?? []),
    close: async () => {},
  };
  shapes.set(api, world.shape);
  return cluster;
}

const shapes = new WeakMap<Cluster['api'], WorldShape>();

/** Replaces `openMembers`. Only the package manager differs from a real run. */
export async function openSimulatedMembers(cluster: Cluster): Promise<readonly Member[]> {
  return (await cluster.members()).map((node) => memberOf(cluster, node));
}

/** Replaces `openOutsiders`. */
export async function openSimulatedOutsiders(cluster: Cluster, names: readonly string[]): Promise<readonly Member[]> {
  return (await cluster.named(names)).map((node) => memberOf(cluster, node));
}

const memberOf = (cluster: Cluster, node: Node): Member => ({
  ...{ name: node.name, node },
  service: nodeBroker(node.host, node.name),
  launcher: systemdLauncher(node.host),
  packages: simulatedPackages(node.host, shapes.get(cluster.api)),
});

function nodeOf(world: World, node: SimulatedNode, life: Life): Node {
  const api = simulatedApi(world, node, life);
  return withTool({
    ...{
      name: node.name,
      api,
      address: api,
      host: simulatedHost(world, node, life),
      sudo: undefined,
    },
    version: async () => {
      throw new Error('an upgrade asks anew what runs');
    },
  });
}
