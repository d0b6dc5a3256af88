import type { ManagementApi } from '../../api/management-api.ts';
import { deleteGlobalParameter, listGlobalParameters, putGlobalParameter } from '../../api/parameters.ts';
import { commandToType } from '../../text/advice.ts';
import { givenUpParameter } from './lock-record.ts';
import { checkStored, storedVersion } from './stored-version.ts';

/** The nodes that `repair-node --gone` has given up, and that have not joined again. */
export interface GivenUp {
  readonly survivor: string;
  readonly nodes: readonly string[];
  /** The repair has not removed them from the members yet. */
  readonly areMembers: boolean;
}

/** Undefined if there is no record, or if it came with another cluster's definitions. Throws API errors and UnreadableRecord. */
export async function readGivenUp(api: ManagementApi, members: readonly string[]): Promise<GivenUp | undefined> {
  const stored = (await listGlobalParameters(api)).find(({ name }) => name === givenUpParameter);
  if (stored === undefined) return undefined;
  const { survivor, nodes, areMembers } = checkStored<GivenUp>(stored.value, {
    origin: `global parameter ${givenUpParameter}`,
    fields: { survivor: 'string', nodes: 'array' },
    hint: `To forget which nodes were given up: ${commandToType('clear_global_parameter', [givenUpParameter])}`,
  });
  if (!members.includes(survivor)) return undefined;
  return { survivor, nodes: nodes.map(String), areMembers: areMembers === true };
}

/** Deletes the record if it names no node. Throws API errors. */
export async function writeGivenUp(api: ManagementApi, record: GivenUp): Promise<void> {
  if (record.nodes.length === 0) await deleteGlobalParameter(api, givenUpParameter);
  else await putGlobalParameter(api, givenUpParameter, { ...record, version: storedVersion });
}
