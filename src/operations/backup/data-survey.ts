import type { Cluster } from '../../cluster/cluster.js';
import { CheckFailed, CliError, DataError } from '../../errors.js';
import type { Member } from '../member.js';
import { openOutsiders } from '../open-members.js';
import type { Verdict } from '../preflight/verdict.js';
import type { RunOptions } from '../run-options.js';
import { stoppedMachine } from '../stopping/stopped-machine.js';
import { seriesOf } from '../tables/upgrade-path.js';
import type { BackedUpNode, Manifest } from './manifest.js';
import { provenParts } from './proof.js';
import { hasData, otherPlace } from './put-data.js';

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
  const without = nodes.filter(({ data }) => data === undefined).map(({ name }) => name);
  if (without.length > 0) {
    throw new DataError(`the backup has no data for ${without.join(', ')}`, {
      hint: 'Only a backup taken with --cold contains node data.',
    });
  }
  const members = await openOutsiders(
    cluster,
    nodes.map(({ name }) => name),
    options,
  );
  const proven = await provenParts(options.backupDir ?? '', { data: nodes });
  const looked = await Promise.all(
    nodes.map(async (node, index) => {
      const member = members[index];
      if (member === undefined) throw new CheckFailed(`${node.name} was not found`);
      return { member, node, ...(await lookAtMachine(member, node)) };
    }),
  );
  const verdicts: Verdict[] = [
    ...proven,
    ...looked.flatMap((of) => of.verdicts),
    ...membersSince(
      looked.flatMap((of) => of.members),
      nodes,
    ),
  ];
  return { nodes: looked, verdicts };
}

async function lookAtMachine(member: Member, { name, rabbitmq, data }: BackedUpNode) {
  const blocker = (check: string, message: string): Verdict => ({ check, level: 'blocker', node: name, message });
  try {
    const [probe, installed, isDone, place, { members }] = await Promise.all([
      member.service.probe(),
      member.packages.installed(),
      hasData(member, { sha256: data?.sha256 ?? '' }),
      otherPlace(member),
      stoppedMachine(member),
    ]);
    const runs = probe.processes > 0 || !['inactive', 'failed', 'unknown'].includes(probe.service) || probe.registered;
    const other = seriesOf(installed.rabbitmq) !== seriesOf(rabbitmq);
    return {
      isDone,
      members,
      verdicts: [
        ...(runs
          ? [blocker('down', 'its broker is running: stop all nodes and keep them stopped during the restore')]
          : []),
        ...(other
          ? [blocker('versions', `RabbitMQ ${installed.rabbitmq} is installed, but the data is from ${rabbitmq}`)]
          : []),
        ...(place === ''
          ? []
          : [
              blocker(
                'place',
                `its data is not in the default location, so the node would not find the restored data: ${place}`,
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
export function membersSince(
  members: readonly string[],
  nodes: readonly Pick<BackedUpNode, 'name'>[],
): readonly Verdict[] {
  const since = [...new Set(members)].filter((name) => !nodes.some((node) => node.name === name));
  if (since.length === 0) return [];
  const message = `current members missing from the backup: ${since.join(', ')}. The restored nodes will not know them: stop and reset them before they rejoin`;
  return [{ check: 'names', level: 'warning', message }];
}
