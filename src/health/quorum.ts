import { listQueues } from '../api/queues.js';
import { listed, queueName } from '../operations/checks/check.js';
import { type CriticalQueue, quorumCritical } from '../operations/health/critical-queues.js';
import { replicaAdvice, withMembers } from '../operations/health/replica-commands.js';
import { structuralIn } from '../operations/health/structural.js';
import type { Asked } from './ask-nodes.js';
import { eachNode } from './each-node.js';
import type { Finding, Outcome } from './finding.js';
import { membersOf } from './members-of.js';

/**
 * Finds nodes that are quorum-critical for queues, streams or RabbitMQ's own components. Cases that waiting cannot fix
 * are reported separately.
 */
export const quorum = (asked: Asked): Promise<Outcome> =>
  eachNode(asked, 'quorum', async ({ node, name }) => {
    const critical = await quorumCritical({ node, name });
    const members = membersOf(asked.nodes);
    const queues = critical.length === 0 ? [] : await listQueues(node.api, undefined, ['type', 'members']);
    const structural = structuralIn(critical, queues, members);
    const passing = critical.filter((queue) => !structural.includes(queue));
    return [
      ...finding(name, structural, (names) => ({
        message: `is one that these cannot lose, for they have too few replicas: ${names}`,
        advice: replicaAdvice(withMembers(structural, queues, members), members).join('\n'),
      })),
      ...finding(name, passing, (queues) => ({
        message: `is one that these cannot lose now, or their majority is gone: ${queues}`,
        advice: 'Their other replicas are down or behind: bring those back, and stop no other node until then.',
      })),
    ];
  });

function finding(
  node: string,
  queues: readonly CriticalQueue[],
  words: (queues: string) => Pick<Finding, 'message' | 'advice'>,
): readonly Finding[] {
  if (queues.length === 0) return [];
  const names = queues.map(({ name, vhost }) => queueName(vhost, name));
  return [{ check: 'quorum', level: 'warning', node, names, ...words(listed(names)) }];
}
