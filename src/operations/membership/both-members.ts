import { commandToType } from '../../advice.js';
import { getGlobalParameter } from '../../api/global-parameters.js';
import { asRecord } from '../../api/shapes.js';
import type { Cluster } from '../../cluster/cluster.js';
import { runsOf } from '../find-run.js';
import type { RecordedRun } from '../journal.js';
import { planParameter } from '../lock-record.js';
import type { Plan } from '../plan.js';
import type { Verdict } from '../preflight/verdict.js';

/**
 * Blocks replacing a member with another member, which would only remove a node. The exception is an unfinished earlier
 * run of the same replacement that added the new node, as shown by the local journals or by the plan left in the
 * cluster. Throws API errors.
 */
export async function bothAreMembers(
  stateDirectory: string,
  cluster: Cluster,
  plan: Plan,
): Promise<readonly Verdict[]> {
  const [fresh, old] = plan.nodes;
  if (plan.options.kind !== 'replace-node' || fresh === undefined || old === undefined) return [];
  if (fresh.standing === 'to-do' || old.standing === 'done') return [];
  const runs = runsOf(stateDirectory, plan.cluster, plan.members).filter((run) => isSame(run.plan, plan));
  const open = runs.slice(runs.findLastIndex(isDone) + 1);
  if (open.some((run) => addsNew(run.plan) && hasJoined(run, fresh.name))) return [];
  const left = asRecord(await getGlobalParameter(cluster.api, planParameter)) as unknown as Partial<Plan>;
  if (left.options !== undefined && left.nodes !== undefined && isSame(left as Plan, plan) && addsNew(left as Plan)) {
    return [];
  }
  const size = plan.members.length + 1;
  const message = [
    `${fresh.name} is already a member: it cannot replace ${old.name}, and the cluster would have ${size} node${size === 1 ? '' : 's'}`,
    'Specify a new node that is not a member yet. Or, to shrink the cluster:',
    `  ${commandToType('remove-node', [old.name])}`,
  ];
  return [{ check: 'replacement', level: 'blocker', node: fresh.name, message: message.join('\n') }];
}

const isSame = ({ options }: Plan, plan: Plan): boolean =>
  options.kind === 'replace-node' && options.nodes?.join() === plan.options.nodes?.join();

/** True if the joining node was not a member when that run was planned. */
const addsNew = ({ nodes }: Plan): boolean => nodes[0]?.standing === 'to-do';

const hasJoined = ({ events }: RecordedRun, node: string): boolean =>
  events.some((event) => event.event === 'state' && event.state === 'join' && event.node === node);

const isDone = ({ events }: RecordedRun): boolean =>
  events.some((event) => event.event === 'ended' && event.outcome === 'done');
