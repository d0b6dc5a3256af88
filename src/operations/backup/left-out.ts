import type { Cluster } from '../../cluster/cluster.ts';
import { type Manifest, namesNodeOf } from '../../runs/backup-files/backup-directory.ts';
import { findOmittedFiles } from '../../runs/backup-files/omitted-files.ts';
import { commandToType } from '../../text/advice.ts';

/** The last lines of a backup: what it lacks, and how to restore it. Throws like `readArchive`. */
export async function leftOutText(
  cluster: Cluster,
  directory: string,
  { nodes, withSecrets }: Manifest,
): Promise<string> {
  const hasData = nodes.every(({ data }) => data !== undefined);
  const items: string[] = [];
  if (!hasData) items.push('the messages and other node data (--cold includes them)');
  if (!hasData || !withSecrets) items.push('the Erlang cookie (a restore does not need it)');
  for (const node of nodes) {
    const { needed, others } = await findOmittedFiles(directory, node);
    if (needed.length > 0)
      items.push(`${node.name} (its settings need these files, so keep your own copy): ${needed.join(', ')}`);
    if (others.length > 0) items.push(`${node.name}: ${others.join(', ')}`);
  }
  const lines = items.length === 0 ? [] : ['Not in this backup:', ...items.map((item) => `  ${item}`)];
  if (nodes.some(({ leftOut }) => leftOut.length > 0))
    lines.push('--with-secrets includes the keys and certificates in the configuration directory.');
  // After a disaster, no node can say which name belongs to a URL.
  const named = nodes.filter((node) => namesNodeOf(cluster, [node]));
  const seed = named.length > 1 ? undefined : (named[0] ?? nodes[0])?.name;
  if (hasData)
    lines.push(
      `To restore it onto new machines: ${commandToType('restore', [directory], { node: seed, configuration: true, data: true })}`,
    );
  return lines.join('\n');
}
