import { federation } from '../../checks/preflight/federation.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RunNodes } from '../../cluster/stored-runs/member.ts';
import type { OperationSpec } from '../engine/operation-spec.ts';
import { nothingToDo, type Plan } from '../records/plan.ts';
import { applyOverrides } from './preflight.ts';

/** Checks the federation links that a run ends. Every operation with the override gets this check. */
export async function checkEndedLinks(
  cluster: Cluster,
  spec: OperationSpec,
  { members, outsiders }: RunNodes,
  plan: Plan,
): Promise<readonly Verdict[]> {
  if (spec.overrides['federation-loss'] === undefined || nothingToDo(plan)) return [];
  // A plan without turns of its own leaves them to its parts.
  const hasTurn = (name: string) =>
    plan.nodes.length === 0 || plan.nodes.some((node) => node.name === name && node.standing !== 'done');
  const turns = [...members, ...outsiders].filter(({ name }) => hasTurn(name));
  const ends = await Promise.all(turns.map((member) => spec.endsLinks?.(plan, member) ?? true));
  const stopped = turns.filter((_, index) => ends[index]);
  return applyOverrides(await federation(cluster.api, stopped), plan.options);
}
