import type { RunFinding } from '../../../checks/preflight/verdict.ts';
import { joinQueues } from '../../../checks/queue-list.ts';
import { isDurableClassic, typeOfQueue } from '../../../queues/quorum/convert.ts';
import { canRelaxUntyped } from '../../../queues/quorum/redeclaration.ts';
import { deadLetterRoute, limitOf, mayHaveKey, policyDefinitionOf } from '../../../queues/rules/policy.ts';
import type { Selection } from '../../../run-options/migration.ts';
import { about, finding } from '../../vhosts/findings.ts';
import { relaxCheck } from './client-checks.ts';
import type { MigrationSurvey, VhostSurvey } from './survey.ts';
import { chosenType, convertedQueues, hasRelaxedNodes, isCopied, type VhostPlan } from './vhost-plan.ts';

/** Reports what the default queue type does to the queues that applications declare after the run. */
export function laterQueueFindings(
  survey: MigrationSurvey,
  vhost: VhostSurvey,
  plan: VhostPlan,
  selection: Selection,
): readonly RunFinding[] {
  const { version } = survey;
  const chosen = chosenType(selection, vhost.name);
  const shouldRelax = canRelaxUntyped(version) && hasRelaxedNodes(survey) !== true;
  const staysClassic = chosen === undefined && vhost.defaultQueueType !== 'quorum';
  const advice = `Turn on the relaxed check first.${staysClassic ? ' Queues that are declared afterwards then stay classic.' : ''}`;
  const relaxing = (found: RunFinding): RunFinding => ({ ...found, advice, settings: [relaxCheck] });
  const delaying = shouldRelax && vhost.defaultQueueType !== 'quorum' ? leasedQueues(vhost, plan, version) : [];
  const refusal = `clients that declare a converted queue with x-queue-type=classic (FastStream, Hutch) ${hasRelaxedNodes(survey) === false ? 'will' : 'may'} get error 406`;
  const risks = [
    ...(plan.setsDefaultQueueType === 'quorum' ? [quorumRisks] : []),
    ...(shouldRelax && plan.laterQueueType === 'quorum' ? [refusal] : []),
  ];
  const risk = finding(risks.length > 0, 'warning', risks.join('\n  '));
  return [
    ...about(
      'blocker',
      delaying,
      'without the relaxed check, clients that declare no type get error 406. Setting the default queue type to quorum would avoid that, but would break these queues with expires, such as delay queues',
    ).map((found): RunFinding => ({ ...relaxing(found), override: 'refused-clients' })),
    ...(shouldRelax ? risk.map(relaxing) : risk),
    ...(chosen === undefined || chosen === plan.laterQueueType ? [] : [declined(vhost, plan, selection, version)]),
  ];
}

function declined(vhost: VhostSurvey, plan: VhostPlan, selection: Selection, version: string): RunFinding {
  const converted = new Set(convertedQueues(plan).map(({ name }) => name));
  const staying = vhost.queues.filter((queue) => isDurableClassic(queue) && !converted.has(queue.name ?? ''));
  const reason = canRelaxUntyped(version)
    ? `the clients of durable queues that stay classic would get error 406: ${joinQueues(staying.map((queue) => ({ ...queue, vhost: undefined })))}`
    : `RabbitMQ ${version} cannot change that default over HTTP`;
  const expire = staying.length > 0 && staying.every(({ arguments: args = {} }) => 'x-expires' in args);
  return {
    ...(selection.promisesQuorum ? { level: 'blocker', override: 'refused-clients' } : { level: 'warning' }),
    problem: `the default queue type does not become ${chosenType(selection, vhost.name)}, because ${reason}`,
    advice: expire
      ? 'Unless they are delay queues, start their consumers, or wait until they have expired.'
      : undefined,
  };
}

const quorumRisks = [
  'queues that are declared afterwards without a type become quorum queues, which applications may not expect:',
  'a delay queue (Symfony, Laravel) expires with its messages, because declaring it again no longer resets its x-expires timer',
  'a durable queue for each process (Nameko) uses up an Erlang atom, which a node frees only when it restarts',
  'a queue with x-max-priority, x-queue-mode (MassTransit) or no name (Logstash) is refused with error 406',
].join('\n  ');

/** The selected queues that stay classic for their lease, and the delay queues, which dead-letter and have no consumer. */
function leasedQueues(vhost: VhostSurvey, plan: VhostPlan, version: string) {
  const consumed = new Set(vhost.consumers.map(({ queue }) => queue?.name));
  const staying = new Set(plan.queues.filter(({ outcome }) => outcome === 'stays').map(({ name }) => name));
  return vhost.queues.filter(mayHaveKey(vhost, 'expires')).filter((queue) => {
    if (typeOfQueue(queue) !== 'classic' || !isCopied(queue)) return false;
    const policy = policyDefinitionOf(queue, vhost, version);
    const delays = !consumed.has(queue.name) && deadLetterRoute(queue.arguments, policy).exchange !== undefined;
    return Number.isFinite(limitOf('expires', queue.arguments, policy)) && (delays || staying.has(queue.name ?? ''));
  });
}
