import { exportDefinitions } from '../../api/definitions.js';
import { parseJson } from '../../api/json.js';
import { getFullOverview } from '../../api/overview.js';
import type { Cluster } from '../../cluster/cluster.js';
import { CliError } from '../../errors.js';
import type { QueryableMember } from '../member.js';
import type { RunOptions } from '../run-options.js';
import type { ClusterState } from '../state-name.js';
import { isAdministrator } from './administrator.js';
import { findMissingDefinitions, readDefinitions } from './definitions.js';
import { guestNeedsChange } from './guest.js';

/**
 * Returns the setup steps still needed once all nodes have joined. Changes nothing. Throws DataError for an invalid
 * definitions file.
 */
export async function pendingSetupSteps(
  cluster: Cluster,
  first: QueryableMember,
  options: RunOptions,
): Promise<readonly ClusterState[]> {
  const { clusterName, definitions, admin, guest = 'keep' } = options;
  const wanted = definitions === undefined ? undefined : await readDefinitions(definitions);
  const steps: readonly (readonly [ClusterState, boolean, () => Promise<boolean>])[] = [
    ['name', clusterName !== undefined, async () => (await getFullOverview(cluster.api)).cluster_name !== clusterName],
    [
      'import',
      wanted !== undefined,
      async () => findMissingDefinitions(wanted ?? {}, await fetchCurrentDefinitions(cluster)).length > 0,
    ],
    ['admin', admin !== undefined, async () => !(await isAdministrator(cluster.api, admin ?? ''))],
    ['guest', guest !== 'keep', () => guestNeedsChange(first, guest)],
  ];
  const found = await Promise.all(
    steps.map(async ([state, isRequested, isPending]) =>
      isRequested && (await pendingOnError(isPending)) ? [state] : [],
    ),
  );
  return found.flat();
}

/** Returns the current definitions. Throws API errors. */
export async function fetchCurrentDefinitions({ api }: Cluster): Promise<Readonly<Record<string, unknown>>> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of exportDefinitions(api)) chunks.push(chunk);
  return parseJson(Buffer.concat(chunks).toString(), true) as Readonly<Record<string, unknown>>;
}

/** Treats the step as pending if the query fails; the checks report the cause. */
async function pendingOnError(isPending: () => Promise<boolean>): Promise<boolean> {
  try {
    return await isPending();
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return true;
  }
}
