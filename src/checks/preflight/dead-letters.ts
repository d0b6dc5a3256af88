import { listPolicies } from '../../api/policies.js';
import type { Queue } from '../../api/queues.js';
import { asRecord } from '../../api/shapes.js';
import { asUnknown } from '../../errors.js';
import { reasonToStay } from '../../queues/quorum/convert.js';
import { currentPolicy, withDefaults } from '../../queues/quorum/policies.js';
import { atLeastOnce, atLeastOncePrice, isAtLeastOnce } from '../../queues/quorum/settings.js';
import { deadLetterRoute } from '../../queues/rules/policy.js';
import { commandToType, lines } from '../../text/advice.js';
import { hasFeature } from '../../versions/capabilities.js';
import { isShortLived, queueSubjects } from '../finding.js';
import { joinQueues } from '../queue-list.js';
import { pendingMembers, type Survey, sourceVersion } from '../survey/survey.js';
import { answeringMembers, type Check, toVerdicts } from './verdict.js';

/** Warns of queues that dead-letter without confirms. Even a drain leaves their target without a leader for a moment. */
export const deadLetters: Check = async (survey, options) => {
  const queues = (survey.queues ?? []).filter(mayLoseDeadLetters);
  if (queues.length === 0 || survey.members.length === 1 || pendingMembers(survey, options).length === 0) return [];
  const problem = `RabbitMQ drops a dead-lettered message while its target queue is down or elects a leader, so these queues can lose dead letters: ${joinQueues(queues)}`;
  const commands = await remedies(survey, queues, options.migrateQueues === true);
  const advice =
    commands.length === 0
      ? undefined
      : lines(
          `A quorum queue keeps them with at-least-once dead-lettering. ${atLeastOncePrice}`,
          ...commands.slice(0, 5).map((command) => `  ${command}`),
        );
  return toVerdicts('dead-letters', [{ level: 'warning', problem, advice, objects: queueSubjects(queues) }], '');
};

function mayLoseDeadLetters({ type, arguments: args, effective_policy_definition: keys }: Queue): boolean {
  const policy = asRecord(keys);
  return deadLetterRoute(args, policy).exchange !== undefined && !(type === 'quorum' && isAtLeastOnce(args, policy));
}

/**
 * Only a policy for quorum queues can take the two keys: a classic queue would lose that whole policy, and a new policy
 * would displace the one with the exchange. The exchange must be in it, or `overflow` would reach other queues.
 */
async function remedies(survey: Survey, queues: readonly Queue[], converts: boolean): Promise<readonly string[]> {
  const version = sourceVersion(survey) ?? '';
  const api = answeringMembers(survey.members)[0]?.member.node.api;
  if (api === undefined || !hasFeature(version, 'at_least_once_dead_letters')) return [];
  const policies = (queues.some(({ type }) => type === 'quorum') && (await listPolicies(api).catch(asUnknown))) || [];
  const set = Object.entries(atLeastOnce).map((pair) => pair.join('='));
  const commands = queues.flatMap((queue) => {
    const { vhost, name = '', type = '' } = queue;
    if (type === 'classic')
      return converts || isShortLived(queue) || reasonToStay(queue) !== undefined
        ? []
        : commandToType('migrate-queues plan', [], { vhost, 'dead-letter-strategy': 'at-least-once' });
    const own = policies.filter((policy) => policy.vhost === vhost).map(withDefaults);
    const { policy, certain } = currentPolicy(own, { name, type }, version);
    const fits = policy?.['apply-to'] === 'quorum_queues' && 'dead-letter-exchange' in policy.definition;
    return fits && certain && !isAtLeastOnce({}, policy.definition)
      ? commandToType('update_policy', [policy.name], { vhost, set })
      : [];
  });
  return [...new Set(commands)];
}
