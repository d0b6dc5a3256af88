import { mapNotFound } from '../../api/not-found.js';
import { getOverview, identityColumns } from '../../api/overview.js';
import { listPolicies, type PolicyDefinition } from '../../api/policies.js';
import { noSuchVhost } from '../../api/rabbitmqctl-errors.js';
import { DataError } from '../../errors.js';
import { nothing, type Result } from '../../format/result.js';
import { visible } from '../../format/visible.js';
import type { Cluster } from '../cluster.js';
import { allowsFallback } from '../fallback.js';
import { refusalsText } from './import-obstacles.js';
import { fetchBroker } from './import-target.js';
import { findRefusals } from './refusals.js';

interface PolicyContext {
  readonly cluster: Pick<Cluster, 'api'>;
  readonly args: { readonly name: string };
  readonly flags: { readonly vhost: string };
  readonly note: (line: string) => void;
}

/** Checks a policy without setting it. Throws DataError with the exit code that setting it would have. */
export async function dryRunPolicy(
  { cluster: { api }, args: { name }, flags: { vhost }, note }: PolicyContext,
  kind: 'policies' | 'operator_policies',
  policy: PolicyDefinition,
): Promise<Result> {
  const subject = visible(`${kind === 'policies' ? 'policy' : 'operator policy'} ${name}`);
  try {
    const { rabbitmq_version: version = '' } = await getOverview(api, identityColumns);
    await mapNotFound(listPolicies(api, vhost), noSuchVhost(vhost));
    const refusals = findRefusals(kind, { ...policy, name, vhost }, await fetchBroker(api, version));
    const reasons = visible(refusalsText(refusals));
    if (refusals.some(({ effect }) => effect === 'refused'))
      throw new DataError(`RabbitMQ ${version} would refuse ${subject}`, { hint: reasons, exitCode: 69 });
    if (refusals.length > 0) note(`Warning: RabbitMQ ${version} may refuse ${subject}: ${reasons}`);
  } catch (error) {
    // The real run could still succeed through the node tool, whose dry run needs no broker.
    if (!allowsFallback(error)) throw error;
    note(`Warning: ${subject} was not checked: ${(error as Error).message}`);
  }
  return nothing;
}
