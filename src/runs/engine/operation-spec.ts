import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Member, RunNodes } from '../../cluster/stored-runs/member.ts';
import type { DeclaredOverrides, RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import type { Report } from '../../output/report.ts';
import type { LockKind } from '../lock/lock-kind.ts';
import type { NodeCount } from '../options/node-arguments.ts';
import type { OperationFlags } from '../options/operation-flags.ts';
import type { RunTexts } from '../progress/run-texts.ts';
import type { RecordedKind } from '../records/journal.ts';
import type { Plan } from '../records/plan.ts';
import type { ClusterProcedure, Procedure } from './procedure.ts';

/**
 * All that an operation declares. The runner, the engine, the lock and the progress output read this, and know no
 * operation by name. `P` is its plan, with its own options. `Flags` are the options of its command.
 */
export interface OperationSpec<P extends Plan = Plan, Flags = never> extends RecordedKind<P> {
  /** Builds the options of a new run. `names` are the nodes, queue or directory on the command line. Throws UsageError. */
  readonly options: (flags: Flags, names: readonly string[]) => P['options'];
  /** The options that `resume` and `abort` read, besides overrides and time limits. They name all others as ignored. */
  readonly resumeReads?: readonly string[];
  /** The states of a run and of its abort. */
  readonly states: readonly StateName[];
  /** The blockers that an operator may override, each with the help text of its `--allow-…` option. */
  readonly overrides: DeclaredOverrides;
  readonly lock: LockKind;
  /** Opens the nodes of a run. Only asks for the members, and throws if that fails. A begun run gives its plan's members. */
  readonly nodes: (cluster: Cluster, options: RunOptions, planned?: readonly string[]) => Promise<RunNodes>;
  readonly texts: RunTexts<P>;
  /** The answer of `plan`, if `P` has fields of its own to show. Default: `planJson`. */
  planJson?(plan: P, verdicts: readonly Verdict[]): Report;
  readonly procedure: Procedure<P> | ClusterProcedure<P>;
  /** Members are drained or stopped, so requests fail over even if the user has named a node. */
  readonly takesMembersOut?: true;
  /** Whether a node's turn ends its federation links. Default: true, if `overrides` has federation-loss. */
  endsLinks?(plan: P, member: Member): boolean | Promise<boolean>;
  /** A node is done only if it runs the planned packages. */
  readonly upgradesPackages?: true;
  /** What a plan runs or writes, besides its hooks and custom commands. A user who takes the run over must allow it. */
  readonly programs?: (plan: P) => readonly PlannedProgram[];
  /** The options that name a local file, besides `backupDir` and `put`. */
  readonly localFiles?: readonly string[];
  /** The operations that this one starts as runs of their own. */
  readonly parts?: readonly OperationSpec[];
}

export interface PlannedProgram {
  readonly option: string;
  /** Undefined if the plan does not use the option. */
  readonly argv: readonly string[] | undefined;
  readonly where: 'local' | 'node' | undefined;
}

/** An operation on the nodes that its command line names. */
export interface NodeOperationSpec<P extends Plan = Plan, Flags = OperationFlags> extends OperationSpec<P, Flags> {
  readonly nodeArguments: NodeCount;
}
