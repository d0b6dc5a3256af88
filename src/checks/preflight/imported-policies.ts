import type { Cluster } from '../../cluster/cluster.js';
import type { DefinedObjects } from '../../definitions/defined-objects.js';
import { judgePolicyWrites, lossLines, policyWritesOf } from '../../definitions/policy-losses.js';
import { CliError, Interrupted } from '../../errors.js';
import { uncheckedBlocker, type Verdict } from './verdict.js';

/** Blocks a run whose import of these definitions would cost existing queues their messages or dead letter exchange. */
export async function importedPolicyVerdicts(
  cluster: Pick<Cluster, 'api' | 'version'>,
  objects: DefinedObjects,
): Promise<readonly Verdict[]> {
  const common = { check: 'policies', override: 'message-loss' } as const;
  const writes = policyWritesOf({ objects });
  if (writes.length === 0) return [];
  try {
    const { losses } = await judgePolicyWrites(cluster.api, writes, (await cluster.version()).rabbitmq);
    if (losses.length === 0) return [];
    const problem = lossLines('the imported policies', losses, 20).join('\n');
    const advice = 'Let consumers empty these queues first, or give them a policy with a higher priority.';
    const found = losses.map(({ vhost, queue }) => ({ kind: 'queue' as const, vhost, name: queue }));
    return [{ ...common, level: 'blocker', problem, separator: '\n', advice, objects: found }];
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return [{ ...uncheckedBlocker(error), ...common }];
  }
}
