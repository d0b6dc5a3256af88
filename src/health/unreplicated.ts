import type { Queue } from '../api/queues.ts';
import { type HealthNote, isShortLived, type QueueId, queueSubjects } from '../checks/finding.ts';
import { joinQueues } from '../checks/queue-list.ts';
import { temporaryPrefix } from '../cluster/stored-runs/migration-objects.ts';
import { reasonToStay } from '../queues/quorum/convert.ts';
import { changeQueueCommand } from '../queues/rules/arguments.ts';
import { lines } from '../text/advice.ts';
import { hideInReport } from '../text/hide-secrets.ts';
import type { HealthReport } from './report.ts';

/**
 * Finds the lasting classic queues of converted virtual hosts, such as those that a later release of an application
 * has declared. A virtual host counts as converted if a quorum queue has a policy that a conversion wrote.
 */
export function unreplicatedWatcher() {
  const converted = new Set<string | undefined>();
  const alone: QueueId[] = [];
  return {
    visit(queue: Queue): void {
      const { vhost, name = '', type, policy } = queue;
      if (type === 'quorum' && /-quorum(-\d+)?$/.test(policy ?? '')) converted.add(vhost);
      const isLasting = !isShortLived(queue) && reasonToStay(queue) === undefined && !name.startsWith(temporaryPrefix);
      if (type === 'classic' && isLasting && !isMirrored(queue)) alone.push({ vhost, name });
    },
    addNote(report: HealthReport, skip: readonly string[]): HealthReport {
      const found = alone.filter(({ vhost }) => converted.has(vhost));
      if (found.length === 0 || report.nodes.length < 2 || skip.includes('unreplicated')) return report;
      return { ...report, notes: [...(report.notes ?? []), ...hideInReport([noteOf(found)])] };
    },
  };
}

/** The check `mirrors` judges such a queue. */
const isMirrored = ({ slave_nodes: mirrors, effective_policy_definition: policy }: Queue): boolean =>
  Array.isArray(mirrors) && (mirrors.length > 0 || policy?.['ha-mode'] !== undefined);

const noteOf = (queues: readonly QueueId[]): HealthNote => ({
  check: 'unreplicated',
  level: 'ok',
  objects: queueSubjects(queues),
  problem: `classic queues in virtual hosts that were migrated to quorum queues have no replicas, so they are unavailable while their node is down: ${joinQueues(queues)}`,
  advice: lines(
    'Unless they must stay classic, make each a quorum queue:',
    ...queues
      .slice(0, 5)
      .map(({ vhost = '/', name = '' }) => `  ${changeQueueCommand(vhost, name, { 'x-queue-type': 'quorum' })}`),
  ),
});
