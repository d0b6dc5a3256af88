import { listQueues } from '../../api/queues.ts';
import { joinNames, queueName, type Subject } from '../../checks/finding.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import { joinQueues } from '../../checks/queue-list.ts';
import {
  findMirroringPolicies,
  lackWarnings,
  leftoverPolicyAdvice,
  type MirroringPolicy,
  policyName,
} from '../../definitions/mirroring-policies.ts';
import { counted } from '../../format/prose.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { hasFeature, losesFeature } from '../../versions/capabilities.ts';
import { type Facts, isProviderPolicy } from './facts.ts';
import { orPassed } from './report.ts';

/** Reports all mirroring policies as one finding, with the queues to convert, if the way leads into RabbitMQ 4. */
export async function mirroring(facts: Facts): Promise<readonly Verdict[]> {
  const { api, from, to } = facts;
  if (!losesFeature(from, to, 'mirrored_queues')) return [];
  const found = await findMirroringPolicies(api, from);
  if (found.length === 0) return orPassed('mirroring', []);
  // The server never mirrors an exclusive queue.
  const all = found.some(({ staying }) => staying.length > 0) ? await listQueues(api, undefined, ['exclusive']) : [];
  const exclusive = new Set(all.filter((queue) => queue.exclusive).map(objectKey));
  const policies = found.map((one) => ({
    ...one,
    staying: one.staying.filter((name) => !exclusive.has(objectKey({ vhost: one.vhost, name }))),
  }));
  return [judge(policies, facts)];
}

function judge(policies: readonly MirroringPolicy[], facts: Facts): Verdict {
  const queues = queuesOf(policies, 'convertible');
  const isHarmless = (one: MirroringPolicy) =>
    one.convertible.length + one.staying.length === 0 && belongsToProvider(one, facts);
  const [only, ...others] = policies;
  const subject = only && others.length === 0 ? `the ${policyName(only)} has` : `${policies.length} policies have`;
  const toConvert = queues.length === 0 ? '' : `, with ${counted(queues.length, 'queue')} to convert`;
  return {
    check: 'mirroring',
    level: policies.every(isHarmless) ? 'warning' : 'blocker',
    problem: `RabbitMQ 4 has no mirrored queues, and ${subject} ha-mode${toConvert}`,
    objects: [
      ...policies.map(
        ({ kind, vhost, policy }): Subject => ({
          kind: kind === 'policies' ? 'policy' : 'operator_policy',
          vhost,
          name: policy.name,
        }),
      ),
      ...queues.map(({ vhost, name }): Subject => ({ kind: 'queue', vhost, name })),
    ],
    advice: lines(
      // A provider upgrades its clusters itself.
      !policies.some((one) => belongsToProvider(one, facts)) && upgradeAdvice(facts),
      ...(queues.length > 0 ? conversionAdvice(policies) : policyAdvice(policies, facts)),
    ),
  };
}

/** A queue can match both a policy and an operator policy. */
function queuesOf(policies: readonly MirroringPolicy[], role: 'convertible' | 'staying') {
  const queues = policies.flatMap(({ vhost, [role]: names }) => names.map((name) => ({ vhost, name })));
  return [...new Map(queues.map((queue) => [objectKey(queue), queue])).values()];
}

const namesOfStaying = (policies: readonly MirroringPolicy[]): string =>
  joinNames(queuesOf(policies, 'staying').map(({ vhost, name }) => queueName(vhost, name)));

function upgradeAdvice({ to }: Facts): string {
  const options = { to, via: 'auto', 'migrate-queues': true, khepri: hasFeature(to, 'khepri_only') };
  return `With SSH, the upgrade itself can end the mirroring: ${commandToType('rolling-upgrade', ['plan'], options)}`;
}

function conversionAdvice(policies: readonly MirroringPolicy[]): readonly (string | false)[] {
  const [vhost, ...others] = new Set(queuesOf(policies, 'convertible').map((queue) => queue.vhost));
  const staying = namesOfStaying(policies);
  return [
    'To convert the queues over HTTP alone, begin with this command, and check again afterwards:',
    `  ${commandToType('migrate-queues plan', [], { vhost: others.length === 0 ? vhost : undefined })}`,
    staying !== '' && `These queues stay classic and will have no mirror: ${staying}.`,
    ...policies.flatMap((one) => lackWarnings(one, joinQueues)).map((text) => `${text}.`),
  ];
}

function policyAdvice(policies: readonly MirroringPolicy[], facts: Facts): readonly (string | false)[] {
  const providers = policies.filter((one) => belongsToProvider(one, facts));
  const own = policies.filter((one) => !providers.includes(one));
  const staying = namesOfStaying(providers);
  return [
    ...leftoverPolicyAdvice(own, facts.from),
    staying !== '' &&
      `Change the application: use exclusive queues or durable quorum queues instead, and delete these: ${staying}.`,
    ...providers.map(
      (one) =>
        `The ${policyName(one)} belongs to the provider of the cluster. Make sure that its upgrade removes its ha-* keys.`,
    ),
  ];
}

const belongsToProvider = ({ kind, policy }: MirroringPolicy, facts: Facts): boolean =>
  isProviderPolicy(facts, policy.name, kind === 'operator-policies');
