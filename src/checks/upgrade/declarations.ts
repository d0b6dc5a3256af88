import type { Fields } from '../../api/definitions.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { findNewRefusals, type Refusal } from '../../versions/refusals/refusals.ts';
import type { ObjectFilter } from '../features/features.ts';
import { judgeDefinitions, refusableKinds } from '../topology/live-definitions.ts';
import { levelOfUse } from './deprecations.ts';
import type { Severity } from './findings.ts';
import type { Hop } from './path.ts';

interface Way extends Hop {
  /** Default: one hop. */
  readonly hops?: readonly Hop[];
  /** The deprecated features that the target will permit. */
  readonly permitted?: readonly string[];
}

/** Finds what a version on the way refuses to declare. `select` omits or rewords a refusal. Throws API errors. */
export async function judgeDeclarations(
  api: ManagementApi,
  { from, to, hops = [{ from, to }], permitted = [] }: Way,
  select: (refusal: Refusal, object: Fields, hop: Hop) => Refusal | [],
  ignores?: ObjectFilter,
) {
  const refused = await judgeDefinitions(
    api,
    refusableKinds(from, to),
    (kind, object) =>
      hops.flatMap((hop) =>
        findNewRefusals(kind, object, { version: hop.from }, { version: hop.to }).flatMap((one) =>
          select(one, object, hop),
        ),
      ),
    ignores,
  );
  return refused.map((one) => {
    const { effect, feature = '' } = one;
    const level: Severity = effect === 'uncertain' ? 'warning' : levelOfUse(feature, permitted.includes(feature));
    return { ...one, level };
  });
}
