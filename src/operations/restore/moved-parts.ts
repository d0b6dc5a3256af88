import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { asRecord } from '../../api/shapes.ts';
import type { Wording } from '../../checks/finding.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { counted } from '../../format/prose.ts';
import { type BackedUpNode, findDamagedFiles, type Manifest } from '../../runs/backup-files/backup-directory.ts';
import type { DataPlaces, MovedPart } from '../../runs/backup-files/data-places.ts';
import { findCustomBase } from '../../runs/backup-files/node-data.ts';
import { dataHome } from '../../runs/backup-files/node-data-scripts.ts';
import { readingFile } from '../../system/file-error.ts';
import { commandOnMachine } from '../../text/advice.ts';

/** The check of what a backup of an earlier release lacks. */
export const partsCheck = 'parts';

/** Says why the moved parts of the data cannot be put back, if they cannot. */
export function partObstacles(node: BackedUpNode, { moved, obstacles, withMounts }: DataPlaces): readonly Wording[] {
  const closed = new Set(moved.flatMap(({ directory, isWritable }) => (isWritable ? [] : directory)));
  const create = commandOnMachine(node.name, ['install', '-d', '-o', 'rabbitmq', '-g', 'rabbitmq', ...closed]);
  const found: Wording[] = obstacles.map((reason) => ({
    problem: `the restore cannot tell where its data belongs: ${reason}`,
  }));
  if (withMounts !== undefined) {
    const problem = `a file system is mounted inside ${withMounts}, and would hide restored data`;
    found.push({ problem, separator: '. ', advice: 'Mount it elsewhere, and link to it' });
  }
  if (closed.size > 0 && node.isWhole) {
    const advice = `Mount any disk that belongs there, on every node. Then run ${create}`;
    found.push({ problem: "its settings put data where the broker's user cannot write", separator: '. ', advice });
  }
  return found;
}

/**
 * Names the parts that a backup of an earlier release did not copy. `known` are the parts that the machine showed before
 * the restore: a link may come only with the data.
 */
export async function lackingParts(
  member: Member,
  node: BackedUpNode,
  moved: readonly MovedPart[],
  known = moved,
): Promise<readonly string[]> {
  if (node.isWhole || moved.length === 0) return [];
  const base = await findCustomBase(member);
  const copied = base === undefined ? dataHome : `${base}/${node.name}`;
  return moved
    .filter(({ directory }) => !directory.startsWith(`${copied}/`) || !known.some((one) => one.directory === directory))
    .map(
      ({ title, directory }) =>
        `an earlier rabbitctl took this backup, and did not copy its ${title} from ${directory}. The restore leaves that directory as it is: the messages there are missing, or do not match the backup`,
    );
}

/** Warns if the definitions have queues of a type of which no archive has a replica. Throws FileError. */
export async function lackingTypeVerdicts(
  directory: string,
  { nodes, definitions }: Manifest,
  archived: ReadonlySet<string>,
): Promise<readonly Verdict[]> {
  if (nodes.every(({ isWhole }) => isWhole)) return [];
  const [damage] = await findDamagedFiles(directory, [definitions]);
  if (damage !== undefined)
    return [
      { check: partsCheck, level: 'warning', problem: `not checked whether the backup holds every queue: ${damage}` },
    ];
  const file = join(directory, definitions.path);
  const { queues } = asRecord(JSON.parse(await readingFile(file, () => readFile(file, 'utf8'))));
  const types = (Array.isArray(queues) ? queues : [])
    .map(asRecord)
    .map((queue) => queue.type ?? asRecord(queue.arguments)['x-queue-type']);
  return Object.entries({ quorum: 'quorum queue', stream: 'stream' }).flatMap(([type, noun]) => {
    const { length } = types.filter((one) => one === type);
    const problem = `the backup defines ${counted(length, noun)}, but holds no files of any ${noun}: it cannot restore their messages`;
    return length === 0 || archived.has(type) ? [] : [{ check: partsCheck, level: 'warning', problem } as const];
  });
}
