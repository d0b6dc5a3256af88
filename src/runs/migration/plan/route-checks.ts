import type { Queue } from '../../../api/queues.ts';
import type { RunFinding } from '../../../checks/preflight/verdict.ts';
import { typeOfQueue } from '../../../queues/quorum/convert.ts';
import { deadLetterRoute, policyDefinitionOf } from '../../../queues/rules/policy.ts';
import {
  bindingText,
  federatedExchanges,
  reachedQueues,
  voidAdvice,
  voidBindings,
  voidProblem,
} from '../../../queues/rules/routes.ts';
import { about, advisingSelection, finding } from '../../vhosts/findings.ts';
import type { VhostSurvey } from './survey.ts';
import { convertedQueues, isCopied, type VhostPlan } from './vhost-plan.ts';

/** Finds the messages that would take another route, or none, during or after a migration. */
export function routeFindings(vhost: VhostSurvey, plan: VhostPlan, version: string): readonly RunFinding[] {
  return [
    ...lostBindings(vhost, plan),
    ...(plan.into === undefined ? manyFedQueues(vhost, plan) : subscribers(vhost, plan.into)),
    ...(plan.federates ? changedKeys(vhost, version) : []),
  ];
}

function lostBindings({ routes, queues }: VhostSurvey, plan: VhostPlan): readonly RunFinding[] {
  const isInPlace = plan.into === undefined;
  const declared = new Set((isInPlace ? convertedQueues(plan) : queues.filter(isCopied)).map(({ name }) => name));
  const lost = voidBindings(routes).filter(({ destination, destination_type }) =>
    destination_type === 'queue' ? declared.has(destination) : !isInPlace,
  );
  const advice = isInPlace
    ? voidAdvice
    : 'With an AMQP client, remove them for the run, and then add them in both virtual hosts.';
  return about(
    'blocker',
    lost.map((binding) => ({ name: bindingText(binding) })),
    voidProblem,
    advice,
  );
}

function manyFedQueues({ routes }: VhostSurvey, plan: VhostPlan): readonly RunFinding[] {
  const fed = new Set(federatedExchanges(routes).flatMap((exchange) => reachedQueues(routes, { exchange })));
  const count = convertedQueues(plan).filter(({ name }) => fed.has(name)).length;
  const problem = `federated exchanges lead to ${count} queues, and each gets a shovel with two connections at the same time`;
  const advice = 'To lower that load, convert them in parts with --pattern.';
  return finding(count > 50, 'warning', problem, advice).map(advisingSelection);
}

const isFederated = (queue: Queue): boolean => isCopied(queue) && typeOfQueue(queue) !== 'stream';

const queueBindings = ({ routes }: VhostSurvey) =>
  [...routes.values()]
    .flatMap(({ bindings }) => bindings)
    .filter(({ destination_type }) => destination_type === 'queue');

function subscribers(vhost: VhostSurvey, into: string): readonly RunFinding[] {
  const unserved = vhost.queues.filter((queue) => !isFederated(queue));
  const sources = new Map(unserved.map(({ name }) => [name, new Set<string>()]));
  for (const { source = '', destination } of queueBindings(vhost)) sources.get(destination)?.add(source);
  return about(
    'warning',
    [...sources].map(([name = '', bound]) => ({
      name: bound.size === 0 ? name : `${name} (on ${[...bound].join(', ')})`,
    })),
    `the subscribers of these streams and temporary queues get nothing in ${into} that is published in ${vhost.name}`,
    'Move them together with their publishers.',
  );
}

/** A federation link publishes through the default exchange, with the queue's name as the routing key. */
function changedKeys(vhost: VhostSurvey, version: string): readonly RunFinding[] {
  const { routes, queues } = vhost;
  const bindings = queueBindings(vhost);
  const bound = new Set(bindings.map(({ destination }) => destination));
  const withOtherKeys = new Set(
    bindings
      .filter(
        ({ source = '', destination, routing_key }) =>
          routing_key !== destination || !/^(direct|topic)$/.test(routes.get(source)?.type ?? ''),
      )
      .map(({ destination }) => destination),
  );
  const deadLetters = new Map(
    queues.map((queue) => [queue.name, deadLetterRoute(queue.arguments, policyDefinitionOf(queue, vhost, version))]),
  );
  // The changed key stays with a message from one dead letter queue to the next, as in a retry loop.
  const losesDeadLetters = ({ name: key = '' }: Queue): boolean => {
    const visited = new Set([key]);
    for (const name of visited) {
      const { exchange, routingKey } = deadLetters.get(name) ?? {};
      if (exchange === undefined || routingKey !== undefined) continue;
      if (exchange === '' && name === key) return true;
      const reached = reachedQueues(routes, { exchange, routingKey: key });
      if (reached.length === 0 && reachedQueues(routes, { exchange }).length > 0) return true;
      for (const next of reached) visited.add(next);
    }
    return false;
  };
  const federated = queues.filter(isFederated);
  return [
    ...about(
      'blocker',
      federated.filter((queue) => withOtherKeys.has(queue.name) && losesDeadLetters(queue)),
      'federation replaces the routing key with the name of the queue, so no binding would match the dead letters of',
      'Use --skip-federation, or set dead-letter-routing-key in their policies.',
    ),
    ...about(
      'warning',
      federated.filter(({ name }) => bound.has(name)),
      'federated messages arrive from the default exchange, with the name of the queue as their routing key',
      'The headers x-original-exchange and x-original-routing-key have the old values. If consumers or dead letter bindings need the key, use --skip-federation.',
    ),
  ];
}
