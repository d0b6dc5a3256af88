import type { NodeView } from '../../checks/facts/views.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { NodeProgress } from '../../checks/survey/survey.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Member, RunNodes } from '../../cluster/stored-runs/member.ts';
import type { NodeStatus, RunStatus } from '../progress/status-text.ts';
import type { MovedMessages } from '../records/event.ts';
import type { NodePlan, Plan } from '../records/plan.ts';
import type { Engine, RunConsole } from './engine.ts';

/**
 * The behaviour specific to one kind of run. The engine provides the rest: confirmation, lock, journal, node order,
 * pauses, resume, abort, status and history.
 */
export interface Procedure<P extends Plan = Plan> {
  /** Builds the plan and runs the preflight. Changes nothing. Throws UsageError for invalid nodes. */
  readonly plan: (
    cluster: Cluster,
    runNodes: RunNodes,
    options: P['options'],
    signal?: AbortSignal,
    showProgress?: (line: string) => void,
  ) => Promise<PlanResult<P>>;
  /** A trial that is part of every plan, so that its failure leaves no open run. It replaces the trial of a new version. */
  readonly tryPlan?: (console: RunConsole, runNodes: RunNodes, plan: P) => Promise<readonly Verdict[]>;
  /** Compares a new plan with the runs that this machine has recorded. */
  readonly checkEarlierRuns?: (console: RunConsole, plan: P) => Promise<readonly Verdict[]>;
  /** Asks further questions after the run is confirmed. Skipped when non-interactive or with --yes. */
  readonly choose?: (plan: P, confirm: (question: string) => Promise<boolean>) => Promise<P>;
  /** Orders the nodes of a resumed run and updates `progress`. Defaults to the planned order. */
  readonly inOrder?: (engine: Engine<P>, progress: Map<string, NodeProgress>) => Promise<readonly NodePlan[]>;
  /** Once, before the first node. */
  readonly before: (engine: Engine<P>) => Promise<void>;
  /** Runs after `before`, for work that changes all nodes together. Updates `progress`. */
  readonly allNodes?: (engine: Engine<P>, progress: Map<string, NodeProgress>) => Promise<void>;
  /** Takes a node from its current state to done, reporting progress through `mark`. */
  readonly takeTurn: TakeTurn<P>;
  /** The run notes the applications first, and compares them after each turn. */
  readonly watchesTurns?: true;
  /** Runs once after all nodes are done: verifies the result and releases the lock. */
  readonly after: (engine: Engine<P>, progress: Map<string, NodeProgress>) => Promise<void>;
  /** Runs after `after`, for a last hint that depends on more than the plan. The lock is gone, so it must not fail. */
  readonly closingHint?: (engine: Engine<P>) => Promise<string>;
  /** Removes what a finished or aborted run has left on a node's machine. Default: `clearJobs`. */
  readonly releaseNode?: (engine: Engine<P>, member: Member, node: NodePlan) => Promise<void>;
  /** Returns a node's status in an active or paused run. */
  readonly nodeStatus: (input: NodeStatusInput) => Promise<NodeStatus>;
  /**
   * Plans a node's rollback for `abort`. Throws Paused while work is in progress on the node, and any error from
   * inspecting it.
   */
  readonly planRollback: (engine: Engine<P>, node: NodePlan) => Promise<Rollback>;
  /** `abort` rolls the nodes back in reverse order. */
  readonly rollsBackInReverse?: true;
  /** Returns a node's state after an abort. */
  readonly stateAfterAbort: (engine: Engine<P>, node: NodePlan) => Promise<NodeAfterAbort>;
}

/**
 * A procedure without node turns. Its plan has no `nodes` and lists its states in `toDo`; an
 * empty list means that there is nothing to do. The engine releases the lock after `run` and after an abort.
 */
export interface ClusterProcedure<P extends Plan = Plan>
  extends Pick<Procedure<P>, 'plan' | 'tryPlan' | 'checkEarlierRuns' | 'choose' | 'releaseNode'> {
  /**
   * Performs the remaining steps, each with `runClusterState`. A resumed run may have no journal, so progress must be
   * read from the cluster. Resolves to the closing words, or undefined for those of its texts.
   */
  readonly run: (engine: Engine<P>) => Promise<ClosingWords | undefined>;
  /** Describes the progress for `status`. */
  readonly progress: (cluster: Cluster, plan: P, run: string) => Promise<RunProgress>;
  /** Describes work that is open although no run is. */
  readonly withoutRun?: (cluster: Cluster) => Promise<RunProgress>;
  /** Plans `abort`. Changes nothing. */
  readonly planAbort: (engine: Engine<P>) => Promise<Abort>;
}

export type RunProgress = Pick<RunStatus, 'details' | 'queues' | 'steps'>;

export interface ClosingWords {
  /** The run has undone its work by itself. */
  readonly outcome?: 'aborted';
  readonly message: string;
  readonly hint?: string;
  readonly moved?: MovedMessages;
}

export interface Abort {
  /** What the abort will do, shown before the question. */
  readonly lines: readonly string[];
  /** Performs it. The message describes the resulting state of the cluster. */
  readonly go: () => Promise<ClosingWords & { readonly nodes?: Readonly<Record<string, NodeProgress>> }>;
}

export const hasTurns = (procedure: Procedure | ClusterProcedure): procedure is Procedure => 'takeTurn' in procedure;

export type TakeTurn<P extends Plan = Plan> = (
  engine: Engine<P>,
  member: Member,
  node: NodePlan,
  mark: (progress: NodeProgress) => void,
) => Promise<void>;

/** The facts known about a node before it is inspected. */
export interface NodeStatusInput {
  readonly plan: Plan;
  readonly run: string;
  readonly node: NodePlan;
  readonly member: Member;
  /** The plan is from the local journal. Otherwise its custom commands must not run: others can write a stored plan. */
  readonly trusted: boolean;
  /** Done according to the journal. */
  readonly done: boolean;
  /** This node's turn has started but not finished. */
  readonly current: boolean;
  /** Undefined if no node reports it. */
  readonly drained: ReadonlySet<string> | undefined;
  /** All nodes as a member sees them; undefined where none answers. */
  readonly seenBy: readonly NodeView[] | undefined;
}

export interface PlanResult<P extends Plan = Plan> {
  readonly plan: P;
  readonly verdicts: readonly Verdict[];
  /** The plan that a trial can try today, if it is not `plan`. */
  readonly firstHop?: Plan;
  /** The run takes irreversible steps before its trial boot, so an extra trial boot precedes the confirmation. */
  readonly triesFirst?: boolean;
}

export interface Rollback {
  /** `rabbit@mq2 is drained and will be revived`; undefined when there is nothing to be done. */
  readonly words: string | undefined;
  /** Performs the rollback. If the lock is lost, throws Locked before the next action. */
  readonly go: () => Promise<void>;
}

export interface NodeAfterAbort {
  readonly standing: NodeProgress;
  readonly inService: boolean;
}
