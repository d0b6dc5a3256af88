import { onMachineOf } from '../../checks/preflight/all-at-once.js';
import { initialProgress, type MemberSurvey, type Survey } from '../../checks/survey/survey.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import type { Procedure } from '../engine/procedure.js';
import { makePlan } from '../preflight/make-plan.js';
import { allAtOnceChecks } from '../preflight/preflight.js';
import { type NodePlan, nothingToDo } from '../records/plan.js';
import { isRamNode } from '../stop-cluster/procedure.js';

/** Plans the nodes in stop order. If any node needs the upgrade, all of them are stopped. */
export const planAllAtOnce: Procedure['plan'] = async (cluster, { members }, options) => {
  let survey: Survey | undefined;
  const standing = (member: MemberSurvey, _: RunOptions, surveyed: Survey) => {
    survey = surveyed;
    // With custom commands, only the version shows that a broker is older than its files.
    const isCurrent =
      options.packages !== 'command' || member.overview?.rabbitmq_version === member.installed?.rabbitmq;
    return isCurrent ? initialProgress(member, options) : 'to-do';
  };
  const { plan, verdicts } = await makePlan(cluster, members, options, { checks: allAtOnceChecks, standing });
  if (nothingToDo(plan)) return { plan, verdicts };
  // The last node to stop starts first, and converts the shared tables: it needs a disc and the newest data format.
  const rank = (node: NodePlan) => (isRamNode(node.name, survey) ? 0 : node.standing === 'done' ? 2 : 1);
  const nodes = plan.nodes
    .toSorted((one, other) => rank(one) - rank(other))
    .map((node): NodePlan => {
      const [first] = onMachineOf(node.name, survey?.members ?? []);
      return { ...node, standing: 'to-do', ...(first && first.name !== node.name && { machineOf: first.name }) };
    });
  const details = nodes.flatMap(({ name, machineOf }) => [
    ...(isRamNode(name, survey)
      ? [`${name} is a RAM node: it stops before the disc nodes and starts after them.`]
      : []),
    ...(machineOf === undefined ? [] : [`${name} shares its machine with ${machineOf}.`]),
  ]);
  return { plan: { ...plan, nodes, details, alreadyDone: 0 }, verdicts };
};
