import type { Verdict } from '../../checks/preflight/verdict.js';
import { readStoppedMachine } from '../../checks/survey/stopped-machine.js';
import { seriesOf } from '../../checks/tables/upgrade-path.js';
import type { Cluster } from '../../cluster/cluster.js';
import type { Member } from '../../cluster/runs/member.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { CheckFailed, CliError, DataError } from '../../errors.js';
import type { BackedUpNode, Manifest } from '../../runs/backup-files/backup-directory.js';
import { findCustomBase, findCustomDataLocation, isDataRestored } from '../../runs/backup-files/node-data.js';
import { verifyBackupParts } from '../../runs/backup-files/verify.js';
import { openOutsiders } from '../../runs/nodes/open-members.js';

/** A node of the backup, and whether its data is already restored. */
export interface DataNode {
  readonly member: Member;
  readonly node: BackedUpNode;
  readonly isDone: boolean;
}

/**
 * Checks that the backup is intact and that the data on the machines can be replaced. Throws DataError for a backup
 * without data.
 */
export async function surveyData(
  cluster: Cluster,
  { nodes }: Manifest,
  options: RunOptions,
): Promise<{ nodes: readonly DataNode[]; verdicts: readonly Verdict[] }> {
  const withoutData = nodes.filter(({ data }) => data === undefined).map(({ name }) => name);
  if (withoutData.length > 0) {
    throw new DataError(`the backup has no data for ${withoutData.join(', ')}`, {
      hint: 'Only a backup taken with --cold contains node data.',
    });
  }
  const members = await openOutsiders(
    cluster,
    nodes.map(({ name }) => name),
    options,
  );
  const backupVerdicts = await verifyBackupParts(options.backupDir ?? '', { data: nodes });
  const surveyed = await Promise.all(
    nodes.map(async (node, index) => {
      const member = members[index];
      if (member === undefined) throw new CheckFailed(`${node.name} was not found`);
      return { member, node, ...(await surveyMachine(member, node)) };
    }),
  );
  const verdicts: Verdict[] = [
    ...backupVerdicts,
    ...surveyed.flatMap((entry) => entry.verdicts),
    ...newMemberVerdicts(
      surveyed.flatMap((entry) => entry.members),
      nodes,
    ),
  ];
  return { nodes: surveyed, verdicts };
}

async function surveyMachine(member: Member, { name, rabbitmq, data }: BackedUpNode) {
  const blocker = (check: string, message: string): Verdict => ({ check, level: 'blocker', node: name, message });
  try {
    const [probe, installed, isDone, customLocation, { members }] = await Promise.all([
      member.service.probe(),
      member.packages.installed(),
      isDataRestored(member, { sha256: data?.sha256 ?? '' }),
      findCustomBase(member).then((base) => (base === undefined ? findCustomDataLocation(member) : '')),
      readStoppedMachine(member),
    ]);
    const isRunning =
      probe.processes > 0 || !['inactive', 'failed', 'unknown'].includes(probe.service) || probe.registered;
    const seriesDiffers = seriesOf(installed.rabbitmq) !== seriesOf(rabbitmq);
    return {
      isDone,
      members,
      verdicts: [
        ...(isRunning
          ? [blocker('down', 'its broker is running: stop all nodes and keep them stopped during the restore')]
          : []),
        ...(probe.withoutRoot && probe.runner === 'systemd'
          ? [
              blocker(
                'reach',
                `only root can keep ${probe.unit} from starting during the restore: log in as root or as a user with sudo (ssh.user)`,
              ),
            ]
          : []),
        ...(seriesDiffers
          ? [blocker('versions', `RabbitMQ ${installed.rabbitmq} is installed, but the data is from ${rabbitmq}`)]
          : []),
        ...(customLocation === ''
          ? []
          : [
              blocker(
                'place',
                `its data is not in the default location, so the node would not find the restored data: ${customLocation}`,
              ),
            ]),
      ],
    };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { isDone: false, members: [], verdicts: [blocker('reach', error.message)] };
  }
}

/** Warns about members that a machine's data lists but the backup lacks. */
export function newMemberVerdicts(
  members: readonly string[],
  nodes: readonly Pick<BackedUpNode, 'name'>[],
): readonly Verdict[] {
  const newMembers = [...new Set(members)].filter((name) => !nodes.some((node) => node.name === name));
  if (newMembers.length === 0) return [];
  const message = `current members missing from the backup: ${newMembers.join(', ')}. The restored nodes will not know them: stop and reset them before they rejoin`;
  return [{ check: 'names', level: 'warning', message }];
}
