import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { ClusterNode } from '../../api/nodes.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { commandToType } from '../../text/advice.ts';
import { megabytes } from '../../text/quantities.ts';
import { hasFeature, seriesOf } from '../../versions/capabilities.ts';
import { customDataBase, type MemberSurvey, pendingMembers, targetVersion } from '../survey/survey.ts';
import {
  blocker,
  type Check,
  missingDataBlockers,
  notChecked,
  type RunFinding,
  toVerdicts,
  warning,
} from './verdict.ts';

/** Checks that the other nodes have enough memory and file descriptors to take over one node's load. */
export const capacity: Check = ({ members }) => {
  if (members.length < 2) return [];
  const nodes = members.map(({ name, view }): ClusterNode => view?.find((node) => node.name === name) ?? { name });
  const found = [
    ...overloadFindings(
      nodes.map(({ name, mem_used: used, mem_limit: limit }) => ({ name, used, limit })),
      'memory',
    ),
    ...overloadFindings(
      nodes.map(({ name, fd_used: used, fd_total: limit }) => ({ name, used, limit })),
      'file descriptors',
    ),
  ];
  return toVerdicts('capacity', found, 'the cluster can carry its load with one node down');
};

interface Usage {
  readonly name: string | undefined;
  readonly used: number | undefined;
  readonly limit: number | undefined;
}

const isMeasured = (usage: Usage): usage is Usage & { readonly used: number; readonly limit: number } =>
  typeof usage.used === 'number' && typeof usage.limit === 'number' && usage.limit > 0;

/** Compares total usage with the capacity that remains without the largest node. */
function overloadFindings(nodes: readonly Usage[], resource: string): readonly RunFinding[] {
  if (!nodes.every(isMeasured)) {
    const names = nodes.filter((node) => !isMeasured(node)).map(({ name }) => name);
    return [notChecked(`there are no statistics on the ${resource} of ${names.join(', ')}`)];
  }
  const limits = nodes.map(({ limit }) => limit);
  const total = nodes.reduce((sum, { used }) => sum + used, 0);
  const left = limits.reduce((sum, limit) => sum + limit, 0) - Math.max(...limits);
  const percent = Math.round((total / left) * 100);
  if (percent <= 80) return [];
  const problem = `with one node down the others would use ${percent} % of their ${resource}`;
  const found = warning(problem, '. ', 'Reduce the load, or raise their limits');
  return [percent > 100 ? { ...found, level: 'blocker', override: 'low-capacity' } : found];
}

/** Warns about small or even-sized clusters, where losing a node costs more. */
export const shape: Check = ({ members }) => {
  const size = members.length;
  if (size >= 3 && size % 2 === 1) return toVerdicts('shape', [], `${size} nodes`);
  const problem =
    size === 1
      ? 'a single node: it cannot be upgraded or restarted without an interruption'
      : size === 2
        ? 'two nodes: parts of RabbitMQ that need a majority (Khepri, streams) stop while one is down'
        : `${size} nodes: an even number tolerates no more failures than ${size - 1} nodes do`;
  return toVerdicts('shape', [{ level: 'warning', problem, lasting: 'structural' }], '');
};

/** Checks that the node can be drained. This needs another node, 3.8.8 or later, and a feature flag before 3.11. */
export const maintenance: Check = (survey, { nodes = [] }) => {
  const { members, flags } = survey;
  const found = members
    .filter(({ name }) => nodes.includes(name))
    .flatMap(({ name, overview }): readonly RunFinding[] => {
      const cannot = (problem: string, advice?: string): readonly RunFinding[] => [
        { ...blocker(problem, ': ', advice), node: name, lasting: 'structural' },
      ];
      if (members.length === 1) return cannot('is the only node: no other node can take over its clients and leaders');
      const version = overview?.rabbitmq_version;
      if (version === undefined) return [notChecked('its version is unknown', name)];
      if (hasFeature(version, 'maintenance_mode_without_flag')) return [];
      if (!hasFeature(version, 'maintenance_mode')) return cannot(`RabbitMQ ${version} has no maintenance mode`);
      if (flags === undefined) return missingDataBlockers(survey, 'flags');
      if (flags.some((flag) => flag.name === 'maintenance_mode_status' && flag.state === 'enabled')) return [];
      const turnOn = commandToType('enable_feature_flag', ['maintenance_mode_status']);
      return cannot('the feature flag maintenance_mode_status is off, but draining needs it', turnOn);
    });
  return toVerdicts('maintenance', found, 'the node can be drained');
};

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
const packageBytes = 300e6;

function roomForPackages({ name, disk, candidate }: MemberSurvey): readonly RunFinding[] {
  if (disk === undefined || candidate === undefined || disk.freeForPackages >= packageBytes) return [];
  const problem = `${megabytes(disk.freeForPackages, Math.floor)} are free for packages, ${megabytes(packageBytes)} are needed`;
  return [{ ...blocker(problem, ': ', 'free up space in /usr and /var'), node: name, override: 'small-disk' }];
}

/** A node that changes release series keeps a copy of its data for rollback (data-copy.ts). */
function roomForCopy(
  { name, disk, overview, installed }: MemberSurvey,
  to: string | undefined,
  { packages }: RunOptions,
): readonly RunFinding[] {
  const changes = isOtherSeries(overview?.rabbitmq_version ?? installed?.rabbitmq, to) && packages !== 'command';
  if (disk === undefined || !changes) return [];
  if (disk.data === undefined) return [notChecked('the size of its data, which the upgrade copies, is unknown', name)];
  const { data, free, freeLimit = 0 } = disk;
  if (free - data > freeLimit)
    return disk.freeLimit === undefined ? [notChecked('its disk_free_limit is unknown', name)] : [];
  const blocks = `. With less than ${megabytes(freeLimit)} free (disk_free_limit) RabbitMQ blocks publishers on every node`;
  const problem = `its data takes ${megabytes(data)}, the upgrade keeps a copy on the same disk, and only ${megabytes(free, Math.floor)} are free`;
  return [
    { ...blocker(problem, ': ', `free up space${free > data ? blocks : ''}`), node: name, override: 'small-disk' },
  ];
}

/** Rollback copies follow a moved data directory. Cold backups follow RABBITMQ_MNESIA_BASE and moved parts. */
function dataElsewhere(
  member: MemberSurvey,
  to: string | undefined,
  { packages, coldBackup }: RunOptions,
): readonly RunFinding[] {
  const { name, disk, overview, installed } = member;
  if (disk === undefined || disk.canBeKept) return [];
  const where =
    'its data is not directly in /var/lib/rabbitmq/mnesia, but behind a symlink, on a separate disk, or elsewhere';
  if (coldBackup && !disk.hasMovedParts && customDataBase(member) === undefined) {
    const problem = `${where}: --cold-backup would not include it`;
    return [{ ...blocker(problem, '. ', 'Back it up another way and omit --cold-backup'), node: name }];
  }
  if (disk.moved !== undefined) return [];
  if (packages === 'command' || !isOtherSeries(overview?.rabbitmq_version ?? installed?.rabbitmq, to)) return [];
  const directory = member.view?.find((node) => node.name === name)?.db_dir ?? 'its data';
  const problem = `the upgrade cannot keep a copy beside ${directory}, so a failed start cannot be rolled back. A copy needs all data of the machine in that directory, without links or mount points, and a parent directory that the user rabbitmq can write to`;
  return [{ ...blocker(problem, '. ', 'Make your own backup first'), node: name, override: 'no-way-back' }];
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
    .map(({ name }) => ({ ...warning('the size of its data could not be determined'), node: name }));
  const data = turns.reduce((sum, { disk }) => sum + (disk?.data ?? 0), 0);
  const free = await freeAt(backupDir);
  if (free >= data) return uncounted;
  const problem = `${backupDir} has ${megabytes(free, Math.floor)} free, and the data directories are ${megabytes(data)}`;
  return [...uncounted, { ...blocker(problem, ': ', 'choose another --backup-dir'), override: 'small-disk' }];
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
