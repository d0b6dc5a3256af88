import { commandToType } from '../../advice.js';
import { getGlobalParameter } from '../../api/parameters.js';
import { asRecord } from '../../api/shapes.js';
import type { Verdict } from '../../checks/preflight/verdict.js';
import type { Cluster } from '../../cluster/cluster.js';
import { planParameter } from '../../cluster/runs/lock-record.js';
import type { RecordedRun } from '../records/journal.js';
import { runsOf } from '../records/journal.js';
import type { Plan } from '../records/plan.js';

/**
 * Blocks replacing a member with another member, which would only remove a node. The exception is an unfinished earlier
 * run of the same replacement that added the new node, as shown by the local journals or by the plan left in the
 * cluster. Throws API errors.
 */
export async function checkReplacementIsNew(
  stateDirectory: string,
  cluster: Cluster,
  plan: Plan,
): Promise<readonly Verdict[]> {
  const [newNode, oldNode] = plan.nodes;
  if (plan.options.kind !== 'replace-node' || newNode === undefined || oldNode === undefined) return [];
  if (newNode.standing === 'to-do' || oldNode.standing === 'done') return [];
  const runs = runsOf(stateDirectory, plan.cluster, plan.members).filter((run) => isSameReplacement(run.plan, plan));
  const unfinished = runs.slice(runs.findLastIndex(isDone) + 1);
  if (unfinished.some((run) => addsNewNode(run.plan) && hasJoined(run, newNode.name))) return [];
  const storedPlan = asRecord(await getGlobalParameter(cluster.api, planParameter)) as unknown as Partial<Plan>;
  if (
    storedPlan.options !== undefined &&
    storedPlan.nodes !== undefined &&
    isSameReplacement(storedPlan as Plan, plan) &&
    addsNewNode(storedPlan as Plan)
  ) {
    return [];
  }
  const size = plan.members.length + 1;
  const message = [
    `${newNode.name} is already a member: it cannot replace ${oldNode.name}, and the cluster would have ${size} node${size === 1 ? '' : 's'}`,
    'Specify a new node that is not a member yet. Or, to shrink the cluster:',
    `  ${commandToType('remove-node', [oldNode.name])}`,
  ];
  return [{ check: 'replacement', level: 'blocker', node: newNode.name, message: message.join('\n') }];
}

const isSameReplacement = ({ options }: Plan, plan: Plan): boolean =>
  options.kind === 'replace-node' && options.nodes?.join() === plan.options.nodes?.join();

/** True if the joining node was not a member when that run was planned. */
const addsNewNode = ({ nodes }: Plan): boolean => nodes[0]?.standing === 'to-do';

const hasJoined = ({ events }: RecordedRun, node: string): boolean =>
  events.some((event) => event.event === 'state' && event.state === 'join' && event.node === node);

const isDone = ({ events }: RecordedRun): boolean =>
  events.some((event) => event.event === 'ended' && event.outcome === 'done');
