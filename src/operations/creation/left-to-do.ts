import { exportDefinitions } from '../../api/definitions.js';
import { parseJson } from '../../api/json.js';
import { getWholeOverview } from '../../api/overview.js';
import type { Cluster } from '../../cluster/cluster.js';
import { CliError } from '../../errors.js';
import type { AskedMember } from '../member.js';
import type { RunOptions } from '../run-options.js';
import type { ClusterState } from '../state-name.js';
import { isAdministrator } from './administrator.js';
import { lackingDefinitions, readDefinitions } from './definitions.js';
import { guestNeeds } from './guest.js';

/**
 * Returns the setup steps still needed once all nodes have joined. Changes nothing. Throws DataError for an invalid
 * definitions file.
 */
export async function leftToDo(
  cluster: Cluster,
  first: AskedMember,
  options: RunOptions,
): Promise<readonly ClusterState[]> {
  const { clusterName, definitions, admin, guest = 'keep' } = options;
  const wanted = definitions === undefined ? undefined : await readDefinitions(definitions);
  const asked: readonly (readonly [ClusterState, boolean, () => Promise<boolean>])[] = [
    ['name', clusterName !== undefined, async () => (await getWholeOverview(cluster.api)).cluster_name !== clusterName],
    [
      'import',
      wanted !== undefined,
      async () => lackingDefinitions(wanted ?? {}, await definitionsOf(cluster)).length > 0,
    ],
    ['admin', admin !== undefined, async () => !(await isAdministrator(cluster.api, admin ?? ''))],
    ['guest', guest !== 'keep', () => guestNeeds(first, guest)],
  ];
  const found = await Promise.all(
    asked.map(async ([state, wants, isLeft]) => (wants && (await unlessSilent(isLeft)) ? [state] : [])),
  );
  return found.flat();
}

/** Returns the current definitions. Throws API errors. */
export async function definitionsOf({ api }: Cluster): Promise<Readonly<Record<string, unknown>>> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of exportDefinitions(api)) chunks.push(chunk);
  return parseJson(Buffer.concat(chunks).toString(), true) as Readonly<Record<string, unknown>>;
}

/** Treats the step as pending if the query fails; the checks report the cause. */
async function unlessSilent(isLeft: () => Promise<boolean>): Promise<boolean> {
  try {
    return await isLeft();
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return true;
  }
}
