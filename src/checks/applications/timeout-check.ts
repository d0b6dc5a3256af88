import { printJson } from '../../api/json.ts';
import { listPolicies } from '../../api/policies.ts';
import { listQueues, type Queue } from '../../api/queues.ts';
import { emptyIfNotFound } from '../../api/refusals.ts';
import { typeOfQueue } from '../../queues/quorum/convert.ts';
import { currentPolicy, exactPatterns, type FullPolicy, freeName, withDefaults } from '../../queues/quorum/policies.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { gainsFeature, hasFeature } from '../../versions/capabilities.ts';
import { closeChannelAdvice } from '../../versions/upgrade-path.ts';
import { askEach } from '../facts/node-queries.ts';
import { joinNames, joinQueueNames, queueName, type Subject } from '../finding.ts';
import { answeringMembers, type Check, notChecked, type RunFinding, toVerdicts } from '../preflight/verdict.ts';
import { type MemberSurvey, sourceVersion, targetVersion } from '../survey/survey.ts';
import type { ConsumerTimeout } from './consumer-timeouts.ts';
import { readClientLog } from './read-refusals.ts';

/** Names the quorum queues whose consumers have timed out, if the target cancels them instead of closing their channel. */
export const consumerTimeouts: Check = async (survey, options) => {
  const [from, to] = [sourceVersion(survey), targetVersion(survey, options)];
  const members = answeringMembers(survey.members);
  const api = members[0]?.member.node.api;
  if (!from || !to || !api || !gainsFeature(from, to, 'consumer_timeout_only_of_quorum')) return [];
  const logs = await askEach(members, readTimeouts);
  const objects: Subject[] = [];
  const remedies: string[] = [];
  for (const vhost of new Set(logs.found.map((timeout) => timeout.vhost))) {
    const timeouts = logs.found.filter((timeout) => timeout.vhost === vhost);
    const limit = Math.max(...timeouts.map((timeout) => timeout.limit ?? defaultLimit));
    const policies = (await emptyIfNotFound(api, listPolicies(api, vhost))).map(withDefaults);
    const queues = (
      await emptyIfNotFound(api, listQueues(api, vhost, ['name', 'vhost', 'type', 'arguments', 'policy']))
    )
      .filter((queue) => typeOfQueue(queue) === 'quorum' || survey.isGoneByThen?.('queues', queue))
      // Before 3.13 the log names no queue, so it can be any of them.
      .filter(({ name }) => timeouts.some(({ queue = name }) => queue === name))
      .map((queue) => withPolicy(queue, policies, from))
      .filter(({ own, policy }) => !(Number(own ?? policy?.definition['consumer-timeout']) > limit));
    objects.push(...queues.map(({ name }): Subject => ({ kind: 'queue', vhost, name })));
    remedies.push(...longerTimeouts(vhost, queues, policies, 4 * limit));
  }
  const names = joinQueueNames(objects);
  const found: RunFinding = {
    level: 'warning',
    objects,
    problem: `the logs show consumer timeouts. On a quorum queue, ${to} then cancels the consumer instead of closing its channel, and many clients do not subscribe again: ${names}`,
    advice: lines(
      hasFeature(from, 'consumer_timeout_policy')
        ? lines('Allow more time than the slowest message needs, such as four times as much:', ...remedies)
        : 'Set consumer_timeout in rabbitmq.conf to more time than the slowest message needs.',
      hasFeature(to, 'consumer_timeout_response') && `Or, to have the channel closed as before, ${closeChannelAdvice}.`,
    ),
  };
  const unread = logs.unchecked.map(({ node, error }) => notChecked(error.message, node.name));
  return toVerdicts('consumer-timeouts', [...(objects.length > 0 ? [found] : []), ...unread], '');
};

/** The default of consumer_timeout, in ms. */
const defaultLimit = 1_800_000;

async function readTimeouts({ member, name, view }: MemberSurvey): Promise<readonly ConsumerTimeout[]> {
  const files = view?.find((row) => row.name === name)?.log_files ?? [];
  return (await readClientLog(member.node, files, Date.now())).timeouts;
}

function withPolicy(queue: Queue, policies: readonly FullPolicy[], version: string) {
  const { name = '', policy: reported, arguments: args } = queue;
  const { policy } = currentPolicy(policies, { name, type: typeOfQueue(queue), reported }, version);
  return { name, policy, own: args?.['x-consumer-timeout'] };
}

/** A queue has only one policy, so the key joins the present one. No policy can lengthen the queue's own argument. */
function longerTimeouts(
  vhost: string,
  queues: readonly ReturnType<typeof withPolicy>[],
  policies: readonly FullPolicy[],
  limit: number,
): readonly string[] {
  const open = queues.filter(({ own }) => own === undefined);
  const changed = [...new Set(open.flatMap(({ policy }) => policy ?? []))];
  // The lowest priority leaves a queue to a policy that matches it once it is converted.
  const priority = Math.min(0, ...policies.map((policy) => policy.priority - 1));
  for (const { pattern } of exactPatterns(open.filter(({ policy }) => !policy).map(({ name }) => name))) {
    const name = freeName('consumer-timeout', [...policies, ...changed]);
    changed.push({ name, pattern, priority, 'apply-to': 'queues', definition: {} });
  }
  const fixed = queues.filter(({ own }) => own !== undefined).map(({ name }) => queueName(vhost, name));
  return [
    ...changed.map(({ name, pattern, definition, priority, 'apply-to': applyTo }) => {
      const keys = printJson({ ...definition, 'consumer-timeout': limit });
      return `  ${commandToType('set_policy', [name, pattern, keys], { vhost, priority: String(priority), 'apply-to': applyTo })}`;
    }),
    ...(fixed.length > 0 ? [`Raise x-consumer-timeout in the clients that declare ${joinNames(fixed)}.`] : []),
  ];
}
