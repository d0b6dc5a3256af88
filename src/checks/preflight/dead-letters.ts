import type { ManagementApi } from '../../api/management-api.ts';
import { listPolicies } from '../../api/policies.ts';
import type { Queue } from '../../api/queues.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { asUnknown } from '../../errors.ts';
import { listQueuesWithPolicies } from '../../queues/queue-policies.ts';
import { reasonToStay } from '../../queues/quorum/convert.ts';
import { currentPolicy, withDefaults } from '../../queues/quorum/policies.ts';
import { atLeastOnce, atLeastOncePrice, isAtLeastOnce } from '../../queues/quorum/settings.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { isShortLived, queueSubjects } from '../finding.ts';
import { joinQueues } from '../queue-list.ts';
import { isUnreplicated } from '../survey/exposed-consumers.ts';
import { pendingMembers, sourceVersion } from '../survey/survey.ts';
import { findDeadLetterFlows, mayLoseDeadLetters } from './dead-letter-flows.ts';
import { answeringMembers, type Check, type RunFinding, toVerdicts } from './verdict.ts';

interface Scope {
  /** The nodes that stop, in place of the members that get a turn. */
  readonly nodes?: readonly string[];
  /** The queues that a migration converts before any node stops. Its own plan warns of them. */
  readonly isConverted?: (queue: Queue) => boolean;
}

/**
 * Blocks while dead letters flow without confirms, and warns of the other queues that would send them so. Even a drain
 * leaves their target without a leader for a moment.
 */
export const deadLettersOf =
  ({ nodes, isConverted = () => false }: Scope = {}): Check =>
  async (survey, options) => {
    const { kind, conversion, partOf, migrateQueues = false } = options;
    const turns = nodes ?? pendingMembers(survey, options).map(({ name }) => name);
    const api = answeringMembers(survey.members)[0]?.member.node.api;
    if (turns.length === 0 || api === undefined) return [];
    const { queues = [] } = survey;
    const becomesSafe = (queue: Queue) => isConverted(queue) && conversion?.deadLetterStrategy === 'at-least-once';
    const sources = queues.filter((queue) => mayLoseDeadLetters(queue) && !becomesSafe(queue));
    const disturbed = queues.filter(
      (queue) => hasReplicaOn(queue, turns) && !(kind === 'drain-node' && isUnreplicated(queue)),
    );
    // The plan of the whole upgrade has decided for its parts, and --drain-queues ends every flow.
    const flowing = new Set(
      partOf === undefined && !options.drainQueues ? await findDeadLetterFlows(api, sources, disturbed) : [],
    );
    const idle = survey.members.length > 1 ? sources.filter((one) => !flowing.has(one) && !isConverted(one)) : [];
    const adviceFor = (these: readonly Queue[]) => remedyFor(api, sourceVersion(survey) ?? '', these, migrateQueues);
    const found: RunFinding[] = flowing.size === 0 ? [] : [flowBlocker([...flowing], await adviceFor([...flowing]))];
    if (idle.length > 0) {
      const problem = `${risk}, so these queues can lose dead letters: ${joinQueues(idle)}`;
      found.push({ level: 'warning', problem, advice: await adviceFor(idle), objects: queueSubjects(idle) });
    }
    return toVerdicts('dead-letters', found, '');
  };

export const deadLetters: Check = deadLettersOf();

/** The blocker for a command without a survey, if dead letters flow that `isDisturbed` queues can lose. Throws API errors. */
export async function findDeadLetterBlocker(
  cluster: Pick<Cluster, 'api' | 'version'>,
  isDisturbed: (queue: Queue) => boolean,
): Promise<RunFinding | undefined> {
  const { api } = cluster;
  const queues = await listQueuesWithPolicies(api, columns);
  const flowing = await findDeadLetterFlows(api, queues.filter(mayLoseDeadLetters), queues.filter(isDisturbed));
  if (flowing.length === 0) return undefined;
  return flowBlocker(flowing, await remedyFor(api, (await cluster.version()).rabbitmq, flowing, false));
}

const columns = ['type', 'node', 'members', 'slave_nodes', 'arguments', 'durable', 'auto_delete', 'exclusive'];

export const hasReplicaOn = ({ node, members = [] }: Queue, nodes: readonly string[]): boolean =>
  [node, ...members].some((name) => name !== undefined && nodes.includes(name));

const risk = 'RabbitMQ drops a dead-lettered message while its target queue is down or elects a leader';

const flowBlocker = (queues: readonly Queue[], remedy: string | undefined): RunFinding => ({
  level: 'blocker',
  problem: `${risk}, and these queues are dead-lettering now: ${joinQueues(queues)}`,
  advice: lines('Pause their publishers until these queues have been empty for a minute.', remedy),
  objects: queueSubjects(queues),
  override: 'dead-letter-loss',
});

async function remedyFor(api: ManagementApi, version: string, queues: readonly Queue[], converts: boolean) {
  const commands = await remedies(api, version, queues, converts);
  if (commands.length === 0) return undefined;
  return lines(
    `A quorum queue keeps them with at-least-once dead-lettering. ${atLeastOncePrice}`,
    ...commands.slice(0, 5).map((command) => `  ${command}`),
  );
}

/**
 * Only a policy for quorum queues can take the two keys: a classic queue would lose that whole policy, and a new policy
 * would displace the one with the exchange. The exchange must be in it, or `overflow` would reach other queues.
 */
async function remedies(api: ManagementApi, version: string, queues: readonly Queue[], converts: boolean) {
  if (!hasFeature(version, 'at_least_once_dead_letters')) return [];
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
