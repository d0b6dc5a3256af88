import type { Policy, PolicyKind } from '../../api/policies.ts';
import { keysFor, type PolicyTarget, patternMatches, whyNotApplied, winningPolicies } from '../../queues/policies.ts';
import { commandToType } from '../../text/advice.ts';
import { type HealthNote, joinTexts, queueName } from '../finding.ts';

/** A policy that has not been seen to apply, and the first reason for that. */
export interface IdlePolicy {
  readonly kind: PolicyKind;
  readonly policy: Policy;
  /** All policies of its kind and virtual host. */
  readonly rivals: readonly Policy[];
  obstacle?: ReturnType<typeof whyNotApplied>;
  example?: string;
}

/** Removes from `idle` the policies that apply to the object, or may. */
export function visitIdle(idle: Set<IdlePolicy>, target: PolicyTarget, version: string): void {
  for (const one of idle) {
    const { policy, rivals, kind } = one;
    if (target.queueType === undefined && (kind !== 'policies' || keysFor(policy, target).length === 0)) continue;
    if (patternMatches(policy.pattern ?? '', target.name) === false) continue;
    const winners = winningPolicies(rivals, target, version);
    if (winners === undefined || winners.includes(policy)) idle.delete(one);
    else if (one.obstacle === undefined) {
      one.obstacle = whyNotApplied(policy, target, winners, version);
      one.example = target.name;
    }
  }
}

/** One note for all of them. A policy that matches something and still does not apply comes first. */
export function idleNotes(idle: readonly IdlePolicy[]): readonly HealthNote[] {
  const sorted = idle.toSorted((a, b) => Number(a.obstacle === undefined) - Number(b.obstacle === undefined));
  const [first] = sorted;
  if (first === undefined) return [];
  const shown = joinTexts(sorted, ({ policy: { vhost, name }, obstacle, example }) => {
    const why = obstacle === undefined ? 'its pattern matches nothing' : `it matches ${example}, but ${obstacle.text}`;
    return `${queueName(vhost, name)} (${why})`;
  });
  return [
    {
      check: 'policies',
      level: 'ok',
      objects: sorted.map(({ kind, policy: { vhost, name = '' } }) => ({
        kind: kind === 'policies' ? 'policy' : 'operator_policy',
        vhost,
        name,
      })),
      problem: `policies apply to nothing: ${shown}`,
      advice: adviceFor(first),
    },
  ];
}

function adviceFor({ kind, policy: { vhost, name = '', definition = {} }, obstacle }: IdlePolicy) {
  const { keys = [], rival } = obstacle ?? {};
  const operator = kind === 'operator-policies';
  if (rival !== undefined)
    return `Only one policy applies to an object. Merge them, or see what a higher priority would do: ${commandToType('update_policy', [name], { vhost, operator, priority: String(Math.floor(rival.priority ?? 0) + 1), 'dry-run': true })}`;
  if (keys.length > 0 && keys.length < Object.keys(definition).length)
    return `One such key switches the whole policy off. Remove it: ${commandToType('update_policy', [name], { vhost, operator, unset: keys })}`;
  return `Unless the policy is meant for objects that will be declared later, compare its pattern with the queues: ${commandToType('list_queues', ['name', 'type', 'policy'], { vhost })}`;
}
