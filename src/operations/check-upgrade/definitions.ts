import { consumerItems } from '../../api/connections.ts';
import type { Fields } from '../../api/definitions.ts';
import { asRecord } from '../../api/shapes.ts';
import type { Subject } from '../../checks/finding.ts';
import type { RunFinding } from '../../checks/preflight/verdict.ts';
import { changedDefinitions } from '../../checks/topology/changed-definitions.ts';
import { type LiveObject, singular } from '../../checks/topology/live-definitions.ts';
import { judgeDeclarations } from '../../checks/upgrade/declarations.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { firstVersionWith } from '../../versions/capabilities.ts';
import { permitKey } from '../../versions/config-settings.ts';
import type { Refusal } from '../../versions/refusals/refusals.ts';
import { clientSubjects, permitAdvice } from './clients.ts';
import { type Facts, hopName, isProviderPolicy } from './facts.ts';
import { needsAllNodes, orPassed } from './report.ts';

/** Finds what a version on the way refuses to declare, with the consumers of such queues, or treats differently. */
export const definitions = needsAllNodes(async (facts) => {
  const refused = await judgeDeclarations(facts.api, facts, (refusal, object, { to }) =>
    refusal.rule === 'mirroring' || isStompSubscription(refusal, object)
      ? []
      : { ...refusal, problem: `in ${hopName(facts, to)}, ${refusal.problem}` },
  );
  const consumers = await consumersOf(
    facts,
    refused.flatMap(({ members }) => members),
  );
  const isProviders = ({ kind, name }: LiveObject) =>
    kind.endsWith('policies') && isProviderPolicy(facts, name, kind === 'operator_policies');
  const found = refused.flatMap(({ members, ...refusal }) => [
    ownFinding(
      refusal,
      members.filter((one) => !isProviders(one)),
      facts,
      consumers,
    ),
    providerFinding(refusal, members.filter(isProviders)),
  ]);
  const changed = (await changedDefinitions(facts.api, facts.from, facts.to)).map(
    ({ comesWith, problem, members }): RunFinding => ({
      level: 'warning',
      problem: `from ${firstVersionWith(comesWith)}, ${problem}`,
      objects: members.map(toSubject),
    }),
  );
  return orPassed('declarations', [...found.filter(({ objects }) => objects?.length), ...changed]);
});

function ownFinding(
  { level, rule, feature, effect, problem, remedy }: Refusal & Pick<RunFinding, 'level'>,
  members: readonly LiveObject[],
  { permitted }: Facts,
  consumers: ReadonlyMap<string, readonly string[]>,
): RunFinding {
  const isPermitted = feature !== undefined && permitted.includes(feature);
  const consequence = isPermitted
    ? `works only while ${permitKey(feature)} is true`
    : effect === 'uncertain'
      ? 'may fail'
      : 'fails';
  const clients = members.flatMap((one) => (one.kind === 'queues' && consumers.get(objectKey(one))) || []);
  return {
    level,
    problem: `${problem}, so declaring these ${consequence}`,
    objects: [...members.map(toSubject), ...clientSubjects(clients)],
    advice: lines(
      changes[rule] ?? `Change the application or script that declares them. ${remedy}`,
      ...(rule === 'master-locator-policy' ? members.slice(0, 1).map(locatorAdvice) : deletionAdvice(members)),
      feature !== undefined && !isPermitted && permitAdvice(feature),
    ),
  };
}

const providerFinding = ({ problem }: Refusal, members: readonly LiveObject[]): RunFinding => ({
  level: 'warning',
  problem,
  objects: members.map(toSubject),
  advice: 'These policies belong to the provider of the cluster. Make sure that its upgrade corrects them.',
});

/** The plugin declares these queues, and makes them exclusive from 4.3 on (release notes 4.3.0). */
const isStompSubscription = ({ rule }: Refusal, { name }: Fields): boolean =>
  rule === 'transient-queue' && String(name).startsWith('stomp-subscription-');

/** By rule. The table's own remedies are for a file of definitions. */
const changes: Readonly<Record<string, string>> = {
  'transient-queue':
    'Change the application: declare each queue as durable (x-expires removes an unused one), or as exclusive if one connection uses it.',
  'master-locator-argument': 'Change the application: omit x-queue-master-locator.',
  'master-locator-policy':
    'Remove queue-master-locator from each policy, and from the script that sets it. From 4.0 on, queue-leader-locator replaces it.',
};

function locatorAdvice({ kind, vhost, name, fields }: LiveObject): string {
  const operator = kind === 'operator_policies';
  if (Object.keys(asRecord(fields.definition)).length > 1)
    return `For the policy ${name}: ${commandToType('update_policy', [name], { vhost, operator, unset: 'queue-master-locator' })}`;
  return `The policy ${name} sets nothing else. Check that no policy of lower priority would take over, then delete it: ${commandToType(operator ? 'clear_operator_policy' : 'clear_policy', [name], { vhost })}`;
}

/** An exclusive queue ends with its connection, and only a classic queue can be deleted on conditions. */
function deletionAdvice(members: readonly LiveObject[]): readonly string[] {
  const queue = members.find(({ fields }) => fields.type === 'classic' && fields.exclusive !== true);
  if (queue === undefined) return [];
  return [
    'An existing queue cannot change. When the old application has stopped, delete each one, which also deletes its bindings:',
    `  ${commandToType('delete_queue', [queue.name], { vhost: queue.vhost, 'if-empty': true, 'if-unused': true })}`,
  ];
}

const toSubject = ({ kind, vhost, name }: LiveObject): Subject => ({ kind: singular[kind], vhost, name });

/** The server does not record who declared a queue, so its consumers are the best trace. Only the statistics have them. */
async function consumersOf({ api, hasStatistics }: Facts, objects: readonly LiveObject[]) {
  const found = new Map(
    objects.filter(({ kind }) => kind === 'queues').map((queue) => [objectKey(queue), [] as string[]]),
  );
  if (found.size === 0 || !hasStatistics) return found;
  for await (const consumers of consumerItems(api, undefined, ['queue', 'channel_details'])) {
    for (const { queue = {}, channel_details: channel } of consumers) {
      const { user, peer_host: host } = asRecord(channel);
      if (user !== undefined) found.get(objectKey(queue))?.push(`${user} from ${host ?? channel?.connection_name}`);
    }
  }
  return found;
}
