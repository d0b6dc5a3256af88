import type { LockRecord } from '../../cluster/lock/lock-record.js';
import { isUpgrade } from '../../cluster/lock/run-kind.js';
import { membershipStates, type NodeState, nodeStates } from '../../cluster/lock/state-name.js';
import type { NodeProgress } from './event.js';
import type { RecordedRun } from './journal.js';
import { isReplaced } from './node-facts.js';
import type { NodePlan, Plan } from './plan.js';
import type { RunOptions } from './run-options.js';
import type { MemberSurvey, Survey } from './survey.js';

/** Returns a node's progress before the run starts. In a restart every node gets a turn. */
export function initialProgress(
  { probe, installed, candidate, overview }: MemberSurvey,
  { kind }: RunOptions,
): NodeProgress {
  if (!isUpgrade(kind) || probe === undefined || installed === undefined || candidate === undefined) return 'to-do';
  const isRunning = probe.service === 'active' || (probe.service === 'unknown' && overview !== undefined);
  if (isRunning && isReplaced(probe, undefined, installed, candidate)) return 'done';
  return installed.version === candidate ? 'half-way' : 'to-do';
}

/** Returns the members that get a turn: selected and not yet done. */
export const pendingMembers = ({ members }: Survey, options: RunOptions): readonly MemberSurvey[] =>
  members.filter(
    (surveyed) => (options.nodes?.includes(surveyed.name) ?? true) && initialProgress(surveyed, options) !== 'done',
  );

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
