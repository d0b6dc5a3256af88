import type { ManagementApi } from '../api/management-api.ts';
import { getGlobalParameter } from '../api/parameters.ts';
import type { DoctorItem, ExaminedNode } from '../checks/doctor-item.ts';
import {
  commandOfRun,
  type LockRecord,
  lockParameter,
  lockRecordOf,
  mayStartDuringRun,
  parentParameters,
  placeOfLock,
} from '../cluster/stored-runs/lock-record.ts';
import { UnreadableRecord } from '../cluster/stored-runs/stored-version.ts';
import { asUnknown, NotPermitted } from '../errors.ts';
import { commandToType, lines } from '../text/advice.ts';

/**
 * Points to the open run wherever its lock would refuse the advice: to upgrade, or to start a node that the run holds.
 * `api` is asked only if there is such advice.
 */
export async function withOpenRun(
  examined: readonly ExaminedNode[],
  api: ManagementApi,
  members: readonly string[],
): Promise<readonly ExaminedNode[]> {
  const upgrade = commandToType('rolling-upgrade');
  const start = (node: string) => commandToType('start-node', [node]);
  const isConcerned = ({ node, branches }: ExaminedNode) =>
    branches.some(({ items }) =>
      items.some(({ advice }) => advice?.includes(upgrade) || advice?.includes(start(node))),
    );
  const open = examined.some(isConcerned) ? await readOpenRun(api, members) : undefined;
  if (open === undefined) return examined;
  const revise = (item: DoctorItem, node: string): DoctorItem => {
    const isRefused = (line = '') => line.includes(upgrade) || (line.includes(start(node)) && open.holds(node));
    const steps = item.advice?.split('\n') ?? [];
    if (!steps.some(isRefused)) return item;
    // A later step stays, because the run may have ended by then.
    return { ...item, advice: lines(open.advice, ...steps.slice(open.isCertain && isRefused(steps[0]) ? 1 : 0)) };
  };
  return examined.map(({ node, branches }) => ({
    node,
    branches: branches.map(({ title, items }) => ({ title, items: items.map((item) => revise(item, node)) })),
  }));
}

/** Undefined if no run is open, or if no node answers; the advised commands then look for the lock themselves. */
async function readOpenRun(api: ManagementApi, members: readonly string[]) {
  const read = async (parameter: string): Promise<LockRecord | undefined> =>
    lockRecordOf(await getGlobalParameter(api, parameter), members, placeOfLock(parameter));
  try {
    const [held, parent] = await Promise.all([lockParameter, parentParameters.lock].map(read));
    const run = held ?? parent;
    if (run === undefined) return undefined;
    const command = commandOfRun(run);
    return {
      isCertain: true,
      advice: `A run of ${command} is open, and must end first. See how to go on: ${commandToType(command, ['status'])}`,
      holds: (node: string) => held !== undefined && !mayStartDuringRun(held, node),
    };
  } catch (error) {
    if (!(error instanceof NotPermitted || error instanceof UnreadableRecord)) return asUnknown(error);
    return { isCertain: false, advice: `First check that no run is open: ${error.message}`, holds: () => true };
  }
}
