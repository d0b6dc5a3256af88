import { commandToType, lines, say, type Text } from '../../advice.js';
import { listQueues } from '../../api/queues.js';
import type { Verdict } from '../../checks/preflight/verdict.js';
import {
  findMirroringPolicies,
  lackWarnings,
  leftoverPolicyAdvice,
  type MirroringPolicy,
  policyName,
} from '../../definitions/mirroring-policies.js';
import { counted } from '../../format/prose.js';
import { losesFeature } from '../../versions/capabilities.js';
import { type Facts, isProviderPolicy } from './facts.js';
import { orPassed } from './report.js';

/** Finds each mirroring policy with its queues, if the way leads into RabbitMQ 4. */
export async function mirroring(facts: Facts): Promise<readonly Verdict[]> {
  const { api, from, to } = facts;
  if (!losesFeature(from, to, 'mirrored_queues')) return [];
  const policies = await findMirroringPolicies(api, from);
  // The server never mirrors an exclusive queue.
  const all = policies.some(({ staying }) => staying.length > 0) ? await listQueues(api, undefined, ['exclusive']) : [];
  const exclusive = new Set(all.filter((queue) => queue.exclusive).map(({ vhost, name }) => `${vhost}\0${name}`));
  const found = policies.map((one) =>
    judge({ ...one, staying: one.staying.filter((name) => !exclusive.has(`${one.vhost}\0${name}`)) }, facts),
  );
  return orPassed('mirroring', found);
}

function judge(one: MirroringPolicy, facts: Facts): Verdict {
  const { kind, vhost, policy, convertible, staying } = one;
  const queues = [...convertible, ...staying];
  const effect = queues.length === 0 ? 'has ha-mode' : `mirrors ${counted(queues.length, 'queue')}`;
  return {
    check: 'mirroring',
    level: queues.length === 0 && belongsToProvider(one, facts) ? 'warning' : 'blocker',
    problem: `RabbitMQ 4 has no mirrored queues, and the ${policyName(one)} ${effect}`,
    objects: [
      { kind: kind === 'policies' ? 'policy' : 'operator_policy', vhost, name: policy.name },
      ...queues.map((name) => ({ kind: 'queue' as const, vhost, name })),
    ],
    advice: lines(...adviceFor(one, facts)),
  };
}

function adviceFor(one: MirroringPolicy, facts: Facts): readonly Text[] {
  if (one.convertible.length > 0) {
    return [
      'Applications must declare the durable queues with x-queue-type=quorum or without a type. To plan their conversion:',
      say`  ${commandToType('migrate-queues plan', [], { vhost: one.vhost })}`,
      ...lackWarnings(one).map((text) => `${text}.`),
      'After the conversion, check again for what is left to do about the policy.',
    ];
  }
  if (!belongsToProvider(one, facts)) return leftoverPolicyAdvice([one], facts.from);
  return [
    ...(one.staying.length > 0
      ? ['Change the application: use exclusive queues or durable quorum queues instead, and delete these.']
      : []),
    'The policy belongs to the provider of the cluster. Make sure that its upgrade removes its ha-* keys.',
  ];
}

const belongsToProvider = ({ kind, policy }: MirroringPolicy, facts: Facts): boolean =>
  isProviderPolicy(facts, policy.name, kind === 'operator-policies');
