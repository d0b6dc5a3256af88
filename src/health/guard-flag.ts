import type { FeatureFlag } from '../api/feature-flags.js';
import { enablesRiskyFlag, judgeRiskyFlag, mayHaveOldQueues } from '../checks/old-queues.js';
import type { Cluster } from '../cluster/cluster.js';
import type { Settings } from '../config/settings.js';
import { CheckFailed } from '../errors.js';

interface Caller {
  readonly cluster: Cluster;
  readonly settings: Settings;
  note(line: string): void;
}

/**
 * Throws CheckFailed if enabling the flag `name`, or `all`, would ruin a quorum queue. Notes what it cannot check.
 * `flags` is undefined if HTTP does not answer.
 */
export async function guardFlag(
  { cluster, settings, note }: Caller,
  name: string,
  flags?: readonly FeatureFlag[],
): Promise<void> {
  if (name !== 'all' && !enablesRiskyFlag(name)) return;
  if (flags !== undefined) {
    if (!mayHaveOldQueues(flags, undefined) || !mayHaveOldQueues(flags, (await cluster.version()).rabbitmq)) return;
  }
  const nodes = settings.apiOnly.value ? [] : [await cluster.answering(), ...(settings.nodeGiven ? [] : cluster.nodes)];
  const { obstacle, unchecked } = await judgeRiskyFlag([...new Set(nodes)]);
  if (unchecked !== undefined) note(`Warning: ${unchecked}`);
  if (obstacle === undefined) return;
  const [message = '', ...remedy] = obstacle.split('\n');
  throw new CheckFailed(message, {
    hint: [...remedy, 'No flag was enabled. Run this command again afterwards.'].join('\n'),
  });
}
