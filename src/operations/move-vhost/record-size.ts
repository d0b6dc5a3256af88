import { toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import { vhostMovesParameter } from '../../cluster/stored-runs/lock-record.ts';
import {
  packedBytes,
  parameterLimitBytes,
  parameterLimitText,
  someCount,
} from '../../cluster/stored-runs/packed-records.ts';
import { counted } from '../../format/prose.ts';
import { finding } from '../../runs/vhosts/findings.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { Definitions } from './definitions.ts';
import type { MoveSurvey, SideSurvey } from './move-checks.ts';
import { readRecords } from './record.ts';

/** Blocks a move whose record a cluster would refuse. Most of it is stored after the clients were disconnected. */
export async function recordSizeVerdicts(survey: MoveSurvey): Promise<readonly Verdict[]> {
  const { options, ours, theirs, source, target, moving, comparison } = survey;
  const check = async (side: SideSurvey, { version }: Definitions, queues: typeof moving, more: unknown) => {
    if (!hasFeature(version, 'limit_of_global_parameters')) return [];
    // One parameter has the records of all virtual hosts. Any queue may have messages by the time of the lock-out.
    const records = await readRecords(side.cluster.api, side.members);
    const counts = queues.map(({ name }, index) => ({ name, messages: someCount(index), hasTtl: false }));
    const bytes = packedBytes([records, counts, source.permissions, target.permissions, more]);
    return finding(
      bytes > parameterLimitBytes,
      'blocker',
      `the move stores the message counts of ${counted(queues.length, 'queue')} in ${vhostMovesParameter} on ${side.name}, and even compressed that record could exceed ${parameterLimitText}`,
      'Delete the queues that are no longer used, or move the virtual host with export_definitions, dump-messages and load-messages.',
    );
  };
  if (options.definitionsOnly) return [];
  const filled = target.queues.filter(({ counts }) => counts?.messages !== 0);
  const found = await Promise.all([
    check(ours, source, moving, comparison.handedOver),
    check(theirs, target, filled, []),
  ]);
  return toVerdicts('record', found.flat(), '');
}
