import { counted } from '../../format/prose.js';
import type { Manifest } from './manifest.js';

/** Returns a human-readable summary of a backup, ending with a newline. */
export function backupText(directory: string, { definitions, nodes }: Manifest): string {
  const rows = nodes.map((node) => {
    const parts = [
      `${node.name}: ${counted(node.files.length, 'file')}`,
      ...(node.data === undefined ? [] : [`data (${formatSize(node.data.bytes)})`]),
      ...(node.leftOut.length === 0 ? [] : [`excluding ${node.leftOut.join(', ')}`]),
    ];
    return `  ${parts.join(', ')}`;
  });
  return [`Backup in ${directory}`, `  definitions: ${formatSize(definitions.bytes)}`, ...rows, ''].join('\n');
}

const formatSize = (bytes: number): string =>
  bytes < 1024 ** 2 ? `${Math.ceil(bytes / 1024)} kB` : `${Math.ceil(bytes / 1024 ** 2)} MB`;
