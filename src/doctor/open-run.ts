import type { ManagementApi } from '../api/management-api.ts';
import { getGlobalParameter } from '../api/parameters.ts';
import type { DoctorItem, ExaminedNode } from '../checks/doctor-item.ts';
import {
  commandOfRun,
  lockParameter,
  lockRecordOf,
  mayStartDuringRun,
  parentParameters,
} from '../cluster/stored-runs/lock-record.ts';
import { asUnknown } from '../errors.ts';
import { commandToType, startAdvice } from '../text/advice.ts';

/**
 * Points to the open run in place of the advice that its lock would refuse: to upgrade, or to start a node that the run
 * holds. `api` is asked only if there is such advice.
 */
export async function withOpenRun(
  examined: readonly ExaminedNode[],
  api: ManagementApi | undefined,
  members: readonly string[],
): Promise<readonly ExaminedNode[]> {
  const isConcerned = ({ name, advice }: DoctorItem) => ['version', 'service'].includes(name) && advice !== undefined;
  if (!api || !examined.some(({ branches }) => branches.some(({ items }) => items.some(isConcerned)))) return examined;
  const read = async (parameter: string) => lockRecordOf(await getGlobalParameter(api, parameter), members);
  const [held, parent] = await Promise.all(
    [lockParameter, parentParameters.lock].map((parameter) => read(parameter).catch(asUnknown)),
  );
  const run = held ?? parent;
  if (run === undefined) return examined;
  const command = commandOfRun(run);
  const advice = `A run of ${command} is open, and comes first. To see how it goes on: ${commandToType(command, ['status'])}`;
  const revise = (item: DoctorItem, node: string): DoctorItem => {
    if (item.advice === undefined) return item;
    if (item.name === 'version') return { ...item, advice };
    const isHeld = item.name === 'service' && held !== undefined && !mayStartDuringRun(held, node);
    return isHeld ? { ...item, advice: item.advice.replace(startAdvice(node, 'Start it'), () => advice) } : item;
  };
  return examined.map(({ node, branches }) => ({
    node,
    branches: branches.map(({ title, items }) => ({ title, items: items.map((item) => revise(item, node)) })),
  }));
}
