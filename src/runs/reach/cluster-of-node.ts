import type { Cluster } from '../../cluster/cluster.ts';
import { memberNames } from '../../cluster/discovery.ts';
import { withOwnExport } from '../../cluster/export-fallback.ts';

/** Returns the cluster of this node, even if it is the only member so far. Other named nodes are not included. */
export async function clusterOfNode(cluster: Cluster, name: string, warn: (line: string) => void): Promise<Cluster> {
  const [node] = await cluster.named([name]);
  if (node === undefined) return cluster;
  const own: Cluster = {
    name: cluster.name,
    nodes: [node],
    api: withOwnExport(node, warn),
    target: async () => node,
    answering: async () => node,
    version: () => node.version(),
    async members() {
      return this.awaitsInstall ? [node] : cluster.named(await memberNames(node.api));
    },
    named: (names) => cluster.named(names),
    close: () => cluster.close(),
  };
  return own;
}
