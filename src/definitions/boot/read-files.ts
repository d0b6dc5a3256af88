import type { Fields } from '../../api/definitions.ts';
import { parseJson } from '../../api/json.ts';
import { asRecord } from '../../api/shapes.ts';
import type { Node } from '../../cluster/cluster.ts';
import { CheckFailed } from '../../errors.ts';
import { script } from '../../ssh/script.ts';
import { runAsRabbitmq } from '../../ssh/sudo.ts';

/** A file that a node imports at each start. Its text holds secrets. */
export interface BootFile {
  readonly path: string;
  readonly text: string;
}

/** Reads a file or a directory on a node's machine, in the broker's order. Throws CheckFailed and the errors of SSH. */
export async function readBootFiles({ host }: Pick<Node, 'host'>, path: string): Promise<readonly BootFile[]> {
  if (!path.startsWith('/') || path.includes('$('))
    throw new CheckFailed(`rabbitctl cannot resolve ${path}`, { hint: 'Write it as an absolute path.' });
  const argv = ['sh', '-c', readFilesScript, 'rabbitctl', path, String(maxBytes)];
  const { code, stdout, stderr } = await runAsRabbitmq(host, argv, { deadline: 120_000 });
  if (code !== 0) throw new CheckFailed(`${path} cannot be read: ${stderr.trim()}`);
  const parts = stdout.split('\0');
  return parts
    .flatMap((text, index) => (index % 2 === 1 ? [{ path: parts[index - 1] ?? '', text }] : []))
    .toSorted((one, other) => (one.path < other.path ? -1 : 1));
}

const maxBytes = 32 * 2 ** 20;

export const readFilesScript = script('definitions/boot/scripts/read-files.sh');

/** Returns undefined for invalid JSON. The parser's message could quote a secret. */
export function parseBootFile({ text }: BootFile): Fields | undefined {
  try {
    return asRecord(parseJson(text));
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
