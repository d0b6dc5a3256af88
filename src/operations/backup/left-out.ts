import { commandToType } from '../../advice.js';
import type { Manifest } from '../../runs/backup-files/backup-directory.js';
import { findOmittedFiles } from '../../runs/backup-files/omitted-files.js';

/** The last lines of a backup: what it lacks, and how to restore it. Throws like `readArchive`. */
export async function leftOutText(directory: string, { nodes, withSecrets }: Manifest): Promise<string> {
  const hasData = nodes.every(({ data }) => data !== undefined);
  const items: string[] = [];
  if (!hasData) items.push('the messages and other node data (--cold includes them)');
  if (!hasData || !withSecrets) items.push('the Erlang cookie (a restore does not need it)');
  for (const node of nodes) {
    const { needed, others } = await findOmittedFiles(directory, node);
    if (needed.length > 0) items.push(`${node.name}, needed by its settings, so keep a copy: ${needed.join(', ')}`);
    if (others.length > 0) items.push(`${node.name}: ${others.join(', ')}`);
  }
  const lines = items.length === 0 ? [] : ['Not in this backup:', ...items.map((item) => `  ${item}`)];
  if (nodes.some(({ leftOut }) => leftOut.length > 0))
    lines.push('--with-secrets includes the keys and certificates in the configuration directory.');
  if (hasData)
    lines.push(
      `To restore it onto new machines: ${commandToType('restore', [directory], { configuration: true, data: true })}`,
    );
  return lines.join('\n');
}
