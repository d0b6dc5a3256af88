import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { CheckFailed } from '../../errors.ts';
import { withBrokerPaths } from '../../machines/broker/broker-scripts.ts';
import { script } from '../../ssh/script.ts';
import { runAsOwner } from '../../ssh/sudo.ts';

/** What `locate_data` (machines/broker/scripts/locate-data.sh) finds on a node's machine. */
export interface DataPlaces {
  readonly moved: readonly MovedPart[];
  /** Why a copy would not be the node's data. */
  readonly obstacles: readonly string[];
  /** The data directory, if a file system is mounted inside it. */
  readonly withMounts: string | undefined;
}

export interface MovedPart {
  /** `quorum queues`, `streams` or `write-ahead log`. */
  readonly title: string;
  readonly directory: string;
  readonly bytes: number;
  /** The broker's user can write to the directory, or create it. */
  readonly isWritable: boolean;
}

const titles: Readonly<Record<string, string>> = { quorum: 'quorum queues', stream: 'streams', wal: 'write-ahead log' };

const placesScript = script('runs/backup-files/scripts/data-places.sh');

/** A difference from the directories `inUse` is an obstacle. Throws CheckFailed and the errors of `runAsOwner`. */
export async function readDataPlaces(
  { name, node }: QueryableMember,
  inUse: readonly string[] = [],
): Promise<DataPlaces> {
  const argv = ['sh', '-c', withBrokerPaths(name) + placesScript, 'rabbitctl', ...inUse];
  const { code, stdout, stderr } = await runAsOwner(node.host, argv, { deadline: 600_000 });
  if (code !== 0) throw new CheckFailed(`the data of ${name} cannot be found`, { node: name, hint: stderr.trim() });
  const moved = valuesOf(stdout, 'moved').map((line) => {
    const [part = '', directory = '', size, access] = line.split(' ');
    return { title: titles[part] ?? part, directory, bytes: Number(size) * 1024, isWritable: access === 'writable' };
  });
  return { moved, obstacles: valuesOf(stdout, 'obstacle'), withMounts: valuesOf(stdout, 'mounts')[0] };
}

const replicasQuestion = script('runs/backup-files/scripts/stored-replicas.erl').replace(/\n\s*/g, ' ').trim();

/**
 * Asks a running node for the directories that it uses, and for the folders of its replicas. A queue that is declared
 * again gets another folder. Throws CheckFailed and the errors of `Node.tool`.
 */
export async function askStoredReplicas({ name, node }: QueryableMember) {
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', replicasQuestion], {
    quiet: true,
    deadline: 300_000,
  });
  if (code !== 0 || !/^replicas_listed$/m.test(stdout))
    throw new CheckFailed(`${name} does not list the files of its replicas`, { node: name, hint: stderr.trim() });
  return { directories: valuesOf(stdout, 'directory'), folders: valuesOf(stdout, 'folder') };
}

const valuesOf = (text: string, key: string): readonly string[] =>
  [...text.matchAll(new RegExp(`^${key} (.+)$`, 'gm'))].map(([, value = '']) => value);
