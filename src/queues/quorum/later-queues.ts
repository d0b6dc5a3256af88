import { hasFeature } from '../../versions/capabilities.ts';
import {
  type FullPolicy,
  fitsType,
  freeName,
  hasPatternOf,
  noLimit,
  type PolicyContext,
  type PolicyCopy,
  patternWithout,
} from './policies.ts';
import { atLeastOnce, type ConversionTarget, convertSettings } from './settings.ts';

/**
 * Returns copies of the classic queues' policies whose pattern no `planned` copy has, as when no queue matches it today.
 * They reach only queues that are declared later. `notInherited` lists the policies that cannot have such a copy.
 */
export function planLaterQueues(
  planned: readonly PolicyCopy[],
  { kind, policies, bystanders, version }: PolicyContext,
  target: ConversionTarget,
): { readonly copies: readonly PolicyCopy[]; readonly notInherited: readonly FullPolicy[] } {
  const copies: PolicyCopy[] = [];
  const notInherited: FullPolicy[] = [];
  const fitsClassic = (policy: FullPolicy) => fitsType(policy, 'classic', target.sourceVersion ?? version);
  const originals = policies.filter((policy) => fitsClassic(policy) && !fitsType(policy, 'quorum', version));
  for (const original of originals.toSorted((one, other) => one.priority - other.priority)) {
    const added = [...planned, ...copies];
    const all = [...policies, ...added];
    const standIns = [
      ...added.filter((copy) => copy.original === original.name),
      ...policies.filter(
        (policy) =>
          fitsType(policy, 'quorum', version) &&
          (policy.priority >= original.priority || policy.name.startsWith(`${original.name}-quorum`)),
      ),
    ];
    if (standIns.some((policy) => hasPatternOf(original, policy))) continue;
    const { kept, moved, changes } = convertSettings(
      original.definition,
      kind === 'policies' ? 'policy' : 'operator policy',
      target,
    );
    const keys = { ...moved, ...kept, ...(target.keepsDeadLetters && 'dead-letter-exchange' in kept && atLeastOnce) };
    const hasKeys = Object.keys(keys).length > 0;
    // Without keys, the policy still keeps the limits of a lower one away from its queues.
    if (
      !hasKeys &&
      !all.some(
        (policy) =>
          policy.priority < original.priority &&
          fitsType(policy, 'quorum', version) &&
          (fitsClassic(policy) || 'original' in policy),
      )
    )
      continue;
    const name = freeName(`${original.name}-quorum`, all);
    const draft = { ...original, name, 'apply-to': 'quorum_queues', definition: hasKeys ? keys : noLimit };
    const isPossible =
      hasFeature(version, 'policies_by_queue_type') && changes.every(({ effect }) => effect !== 'blocks');
    const pattern = isPossible ? patternWithout(bystanders, draft, all, version) : undefined;
    if (pattern !== undefined) copies.push({ ...draft, pattern, kind, original: original.name, queues: [] });
    else if (hasKeys) notInherited.push(original);
  }
  return { copies, notInherited };
}
