import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { MembershipSummary } from '../../checks/survey/queue-copies.ts';
import { counted } from '../../format/prose.ts';
import type { NodePlan, Plan } from '../records/plan.ts';

/** What an operation says in its plan, its question and its last lines. */
export interface RunTexts<P extends Plan = Plan> {
  /** Follows the title of the plan: `3 nodes, one at a time`. Absent if the run concerns the whole cluster. */
  readonly subject?: (plan: P) => string;
  /** The two cells after a node's name in the plan. Defaults: its running version, and whether it is done. */
  readonly nodeVersions?: (node: NodePlan, plan: P) => string;
  readonly nodeProgress?: (node: NodePlan, plan: P) => string;
  /** The lines that follow the title. */
  readonly review?: (plan: P) => readonly string[];
  /** The plan only counts its passed checks, because `--details` has them. */
  readonly isBrief?: (plan: P) => boolean;
  /** Describes the run before the confirmation prompt. */
  readonly course: (options: P['options'], plan: P) => string;
  /** Merges verdicts for the text of the plan. */
  readonly condense?: (verdicts: readonly Verdict[], plan: P) => readonly Verdict[];
  readonly question: (plan: P) => string;
  readonly nothing: (plan: P) => string;
  readonly done: (plan: P, closing?: MembershipSummary) => { readonly message: string; readonly hint?: string };
  /** A last line for the hint of every pause. */
  readonly whilePaused?: (plan: P) => string | undefined;
  /** The hint of `resume` and `abort` when there is no run. */
  readonly noRun?: () => string;
  /** What may remain on a machine that the end of the run cannot reach. */
  readonly leftOnMachine?: (plan: P, run: string, node: string) => string | undefined;
  /** A node that the run leaves half-way is down or drained, so `status` says how to bring it back. */
  readonly advisesBringingBack?: boolean;
}

export const oneAtATime = ({ nodes }: Plan): string => `${counted(nodes.length, 'node')}, one at a time`;

/** Adds the number of members that have no turn to a subject. */
export function withUnaffected(subject: string, { members, nodes }: Plan): string {
  const others = members.length - nodes.length;
  return others > 0 ? `${subject}; ${counted(others, 'other member')} not affected` : subject;
}

export const runningVersionText = ({ from }: NodePlan): string => from || 'version unknown';

/** `3 leaders, package held`. */
export function leadersText({ standing, leaders, held }: NodePlan): string {
  if (standing === 'done') return 'already done';
  return `${leaders === null ? 'leaders unknown' : counted(leaders, 'leader')}${held ? ', package held' : ''}`;
}

export const nodeNames = ({ nodes }: Plan): string => nodes.map(({ name }) => name).join(' and ');

export const nodesToDo = ({ nodes }: Plan): number => nodes.filter(({ standing }) => standing !== 'done').length;
