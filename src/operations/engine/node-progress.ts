import type { LockRecord } from '../../cluster/runs/lock-record.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { membershipStates, type NodeState, nodeStates } from '../../cluster/runs/state-name.js';
import type { RecordedRun } from './journal.js';
import type { NodePlan, Plan } from './plan.js';

/**
 * Adds the progress from the journal and the lock to a plan. Finished nodes are not inspected again; all others are, if
 * possible.
 */
export function withProgress(plan: Plan, recorded: RecordedRun | undefined, held: LockRecord | undefined): Plan {
  const events = recorded?.events ?? [];
  const nodesOf = (matches: (event: (typeof events)[number]) => boolean): ReadonlySet<string | undefined> =>
    new Set(events.filter(matches).map((event) => ('node' in event ? event.node : undefined)));
  const done = nodesOf(({ event }) => event === 'node-done');
  const begun = nodesOf((event) => event.event === 'state' && outOfServiceStates.has(event.state));
  const booted = nodesOf((event) => event.event === 'state-done' && event.state === stateProvingBoot(plan.options));
  const up = new Set([...done, ...booted, ...(held?.up ?? [])]);
  const nodes = plan.nodes.map((node): NodePlan => {
    const { name } = node;
    const standing = done.has(name) ? 'done' : begun.has(name) ? 'half-way' : node.standing;
    return { ...node, standing, ...(up.has(name) && { wasUp: true }) };
  });
  return { ...plan, nodes };
}

/**
 * Returns the state whose end proves that the broker is up. A package's unit finishes starting only then; a custom
 * start command gives no such guarantee.
 */
export const stateProvingBoot = ({ packages }: RunOptions): NodeState =>
  packages === 'command' ? 'await-boot' : 'start';

/** The states in which a node may be out of service. */
const outOfServiceStates: ReadonlySet<string> = new Set([
  ...nodeStates.slice(nodeStates.indexOf('drain')),
  ...membershipStates,
]);
