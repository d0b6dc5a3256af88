import { setTimeout as sleep } from 'node:timers/promises';
import { printJson } from '../../api/json.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { DefinedObjects } from '../../definitions/defined-objects.ts';
import { factsOverHttp } from '../../definitions/policy-facts.ts';
import { judgeByFacts, type Loss, lossLines, policyWritesOf } from '../../definitions/policy-losses.ts';
import { CliError, Interrupted } from '../../errors.ts';
import { visible } from '../../format/visible.ts';
import { exactPatterns } from '../../queues/quorum/policies.ts';
import { commandToType } from '../../text/advice.ts';
import { andMore } from '../../text/first-few.ts';
import { uncheckedBlocker, type Verdict } from './verdict.ts';

/** Blocks a run whose import of these definitions would cost existing queues their messages or dead letter exchange. */
export async function importedPolicyVerdicts(
  cluster: Pick<Cluster, 'api' | 'version' | 'answering'>,
  objects: DefinedObjects,
): Promise<readonly Verdict[]> {
  const common = { check: 'policies', override: 'message-loss' } as const;
  const writes = policyWritesOf({ objects });
  if (writes.length === 0) return [];
  try {
    const fresh = { node: () => cluster.answering(), sleep };
    const facts = factsOverHttp(cluster.api, async () => (await cluster.version()).rabbitmq, fresh);
    const { losses } = await judgeByFacts(facts, writes);
    if (losses.length === 0) return [];
    const problem = lossLines('the imported policies', losses, 20).join('\n');
    const advice = adviceFor(losses);
    const found = losses.map(({ vhost, queue }) => ({ kind: 'queue' as const, vhost, name: queue }));
    return [{ ...common, level: 'blocker', problem, separator: '\n', advice, objects: found }];
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return [{ ...uncheckedBlocker(error), ...common }];
  }
}

/** Emptying a queue does not help a stream, nor a queue that would lose its dead letter exchange. */
function adviceFor(losses: readonly Loss[]): string {
  const lasting = losses.flatMap(({ vhost, queue, lasting }) => (lasting ? { vhost, queue, ...lasting } : []));
  const steps = lasting.slice(0, 20).map(({ vhost, queue, keys, shield }) => {
    const aim = visible(`To keep ${keys.join(' and ')} of queue ${JSON.stringify(queue)} in ${vhost} unchanged`);
    if (shield === undefined) return `${aim}, change the imported policy or operator policy that matches it.`;
    const [pattern, definition] = [exactPatterns([queue])[0]?.pattern ?? '', printJson(shield.definition)];
    const command = commandToType('set_policy', [`${queue}-kept`, pattern, definition], {
      vhost,
      priority: String(shield.priority),
      'apply-to': 'queues',
    });
    return `${aim}: ${command}`;
  });
  const drain = `Let consumers empty ${lasting.length > 0 ? 'the other' : 'these'} queues first, or give them a policy with a higher priority.`;
  return [...steps, ...andMore(lasting.length - 20, ''), ...(lasting.length < losses.length ? [drain] : [])].join('\n');
}
