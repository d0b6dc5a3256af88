import { type StoredVerdict, toStored, type Verdict } from '../../checks/preflight/verdict.ts';
import type { FaultTolerance } from '../../checks/survey/queue-copies.ts';
import type { NodeProgress } from '../../checks/survey/survey.ts';
import type { RunKind } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { StateName } from '../../cluster/stored-runs/state-name.ts';
import type { Acceptance, CliError } from '../../errors.ts';
import type { Package, PackageChange } from '../../machines/packages/package-manager.ts';
import type { EventShapes } from '../../output/answers/operations.ts';
import type { None, Undeclared } from '../../output/report.ts';
import type { Outage } from './outages.ts';

export type RunOutcome = 'done' | 'nothing-to-do' | 'blocked' | 'paused' | 'aborted';

/** The body of a run event. With --json each event is one line of stdout. All except `waiting` are also journaled. */
export type RunEventBody =
  | {
      readonly event: 'started';
      readonly kind: RunKind;
      readonly cluster: string;
      readonly target?: string;
      readonly erlang?: string;
      /** In processing order. */
      readonly nodes: readonly string[];
      readonly resumed: boolean;
    }
  | ({ readonly event: 'verdict' } & StoredVerdict)
  /** Written before the state begins: its step may or may not have run. */
  | { readonly event: 'state'; readonly node?: string; readonly state: StateName }
  | {
      readonly event: 'state-done';
      readonly node?: string;
      readonly state: StateName;
      readonly seconds: number;
      /** The part of `seconds` spent waiting for the node, its package manager or the cluster. */
      readonly waited: number;
      /** True if the step was already done. */
      readonly already?: boolean;
    }
  /** Not journaled. The awaited condition, and why it is not met yet. */
  | { readonly event: 'waiting'; readonly node?: string; readonly state: StateName; readonly reason: string }
  | { readonly event: 'warning'; readonly node?: string; readonly message: string }
  | {
      readonly event: 'note';
      readonly node?: string;
      readonly message: string;
      /** Timeouts passed to `resume`, in seconds by state. They apply from this event on. */
      readonly timeouts?: RunOptions['timeouts'];
    }
  | {
      readonly event: 'packages';
      readonly node: string;
      readonly when: 'before' | 'after';
      readonly packages: readonly Package[];
      readonly changes?: readonly PackageChange[];
    }
  | { readonly event: 'node-done'; readonly node: string; readonly seconds: number; readonly already?: boolean }
  | {
      readonly event: 'override';
      readonly override: string;
      readonly message: string;
      /** The operator accepted that these queues are missing, and no others. */
      readonly queues?: readonly { readonly vhost: string; readonly name: string }[];
      /** The operator accepted these findings, and no others. */
      readonly findings?: readonly string[];
    }
  | {
      readonly event: 'ended';
      readonly outcome: RunOutcome;
      /** For a pause: the state in which the run stopped, `canary` or `interrupted`. */
      readonly reason?: string;
      readonly node?: string;
      readonly message: string;
      readonly hint?: string;
      /** For a pause: what `resume --accept` accepts, and the override that covers all findings of that kind. */
      readonly accept?: Pick<Acceptance, 'override' | 'findings'>;
      readonly nodes: Readonly<Record<string, NodeProgress>>;
      readonly seconds: number;
      /** The part of `seconds` spent waiting for the cluster; the rest is rabbitctl's own time. */
      readonly waited: number;
      /** After a completed membership change: the current members and the cluster's fault tolerance. */
      readonly afterwards?: FaultTolerance;
      /** The part of `seconds` during which this machine or process was suspended. */
      readonly asleep?: number;
      /** If the run was resumed: its whole time. `seconds`, `waited` and `asleep` cover only this process. */
      readonly total?: TotalTime;
      readonly moved?: MovedMessages;
      /** The members that are down or cut off at the end, and those that a partition has split off. Absent if unknown. */
      readonly missingMembers?: readonly string[];
      readonly splitMembers?: readonly string[] | undefined;
      /** What the run last found wrong with the applications, or could not check. */
      readonly applicationWarnings?: readonly StoredVerdict[];
      /** Who was refused or silent so far. A part leaves that to the whole run. */
      readonly applicationOutages?: readonly Outage[];
    };

/** Does not compile if an event has a field that its output shape lacks. */
export type PrintedEvents = None<
  Undeclared<{ [Body in RunEventBody as Body['event']]: Omit<Body, 'event'> }, EventShapes>
>;

export const verdictEvent = (verdict: Verdict): RunEventBody => ({ event: 'verdict', ...toStored(verdict) });

/** The seconds since a run `started`. The other numbers are parts of them. */
export interface TotalTime {
  readonly started: string;
  readonly seconds: number;
  readonly waited: number;
  readonly asleep: number;
  /** No process worked on the run. */
  readonly paused: number;
}

/** The result of `move-messages`. After a fault, the number can be an estimate. */
export interface MovedMessages {
  readonly messages: number;
  readonly exact: boolean;
  /** From `move-vhost`: at most so many of them are there twice. Absent if unknown. */
  readonly duplicates?: number;
}

/** The shape of every event: a stable interface, versioned by `version`. */
export type RunEvent = { readonly version: 1; readonly time: string; readonly run: string } & RunEventBody;

/** How a run ended. */
export interface RunResult {
  readonly outcome: RunOutcome;
  readonly reason?: string;
  readonly node?: string;
  readonly message: string;
  readonly hint?: string;
  readonly accept?: Pick<Acceptance, 'override' | 'findings'>;
  readonly afterwards?: FaultTolerance;
  /** Seconds spent waiting for the cluster, if the run has started. */
  readonly waited?: number;
  /** The error that stopped the run, if any. */
  readonly error?: CliError;
}

const codes: Readonly<Record<RunOutcome, number>> = {
  done: 0,
  'nothing-to-do': 0,
  blocked: 69,
  paused: 75,
  aborted: 76,
};

/** Returns the exit code of a run (docs/runs.md). `detailed` distinguishes `nothing-to-do` from `done`. */
export function exitCodeOf({ outcome, reason }: Pick<RunResult, 'outcome' | 'reason'>, detailed: boolean): number {
  if (outcome === 'nothing-to-do' && detailed) return 2;
  return reason === 'interrupted' ? 130 : codes[outcome];
}

/** Journals have this note only as text. */
export const flagNote = (flag: string): string => `feature flag ${flag} is enabled`;

export const flagOfNote = (note: string): string | undefined => note.split(' ').find((word) => flagNote(word) === note);
