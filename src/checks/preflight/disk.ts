import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { pendingMembers } from '../survey/node-progress.js';
import { customDataBase, type MemberSurvey, targetVersion } from '../survey/survey.js';
import { seriesOf } from '../tables/upgrade-path.js';
import { type Check, type RunFinding, toVerdicts } from './verdict.js';

/** Checks disk space for packages and the data copy on each node, and for backups locally. */
export const disk: Check = async (survey, options) => {
  const turns = pendingMembers(survey, options);
  const to = targetVersion(survey, options);
  const small = turns.flatMap((member) => [
    ...roomForPackages(member),
    ...roomForCopy(member, to, options),
    ...dataElsewhere(member, to, options),
  ]);
  const found = [...small, ...(await backupRoom(turns, options))];
  return toVerdicts(
    'disk',
    found,
    'every disk has enough free space',
    turns.every((member) => member.disk !== undefined),
  );
};

/** Bytes needed to download and unpack the RabbitMQ and Erlang packages, plus a margin. */
const packageBytes = 300 * 1024 ** 2;

function roomForPackages({ name, disk, candidate }: MemberSurvey): readonly RunFinding[] {
  if (disk === undefined || candidate === undefined || disk.freeForPackages >= packageBytes) return [];
  const message = `${megabytes(disk.freeForPackages)} are free for packages, ${megabytes(packageBytes)} are needed: free up space in /usr and /var`;
  return [{ level: 'blocker', node: name, message, override: 'small-disk' }];
}

/** A node that changes release series keeps a copy of its data for rollback (data-copy.ts). */
function roomForCopy(
  { name, disk, overview, installed }: MemberSurvey,
  to: string | undefined,
  { packages }: RunOptions,
): readonly RunFinding[] {
  const changes = isOtherSeries(overview?.rabbitmq_version ?? installed?.rabbitmq, to) && packages !== 'command';
  if (disk?.data === undefined || !changes) return [];
  const { data, free, freeLimit = 0 } = disk;
  if (free - data > freeLimit) return [];
  const blocks = `. With less than ${megabytes(freeLimit)} free (disk_free_limit) RabbitMQ blocks publishers on every node`;
  const message = `its data takes ${megabytes(data)}, the upgrade keeps a copy on the same disk, and only ${megabytes(free)} are free: free up space${free > data ? blocks : ''}`;
  return [{ level: 'blocker', node: name, message, override: 'small-disk' }];
}

/** Rollback copies cover only the packages' default layout. Cold backups also follow RABBITMQ_MNESIA_BASE. */
function dataElsewhere(
  member: MemberSurvey,
  to: string | undefined,
  { packages, coldBackup }: RunOptions,
): readonly RunFinding[] {
  const { name, disk, overview, installed } = member;
  if (disk === undefined || disk.canBeKept) return [];
  const where =
    'its data is not directly in /var/lib/rabbitmq/mnesia, but behind a symlink, on a separate disk, or elsewhere';
  if (coldBackup && customDataBase(member) === undefined) {
    const message = `${where}: --cold-backup would not include it. Back it up another way and omit that option`;
    return [{ level: 'blocker', node: name, message }];
  }
  if (packages === 'command' || !isOtherSeries(overview?.rabbitmq_version ?? installed?.rabbitmq, to)) return [];
  const message = `${where}: the upgrade cannot keep a copy, so a failed start cannot be rolled back. Make your own backup first`;
  return [{ level: 'blocker', node: name, message, override: 'no-way-back' }];
}

const isOtherSeries = (from: string | undefined, to: string | undefined): boolean =>
  from !== undefined && to !== undefined && seriesOf(from) !== seriesOf(to);

/** Requires the total size of all data directories, which is more than the compressed archives need. */
async function backupRoom(
  turns: readonly MemberSurvey[],
  { backupDir, coldBackup }: RunOptions,
): Promise<readonly RunFinding[]> {
  if (backupDir === undefined || !coldBackup) return [];
  const uncounted = turns
    .filter(({ disk }) => disk !== undefined && disk.data === undefined)
    .map(
      ({ name }): RunFinding => ({
        level: 'warning',
        node: name,
        message: 'the size of its data could not be determined',
      }),
    );
  const data = turns.reduce((sum, { disk }) => sum + (disk?.data ?? 0), 0);
  const free = await freeAt(backupDir);
  if (free >= data) return uncounted;
  const message = `${backupDir} has ${megabytes(free)} free, and the data directories are ${megabytes(data)}: choose another --backup-dir`;
  return [...uncounted, { level: 'blocker', message, override: 'small-disk' }];
}

/** Returns the free bytes at a directory, which need not exist yet. */
async function freeAt(directory: string): Promise<number> {
  try {
    const { bavail, bsize } = await statfs(directory);
    return bavail * bsize;
  } catch (error) {
    const parent = dirname(directory);
    if (parent === directory) throw error;
    return freeAt(parent);
  }
}

const megabytes = (bytes: number): string => `${Math.ceil(bytes / 1024 ** 2)} MB`;
