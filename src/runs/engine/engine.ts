import type { Clock } from '../../async/clock.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { MembershipSummary } from '../../checks/survey/queue-copies.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Member, RunNodes } from '../../cluster/stored-runs/member.ts';
import { type ClusterState, defaultTimeouts, type StateName } from '../../cluster/stored-runs/state-name.ts';
import { CliError, type ErrorFacts, Interrupted, Locked } from '../../errors.ts';
import type { Report } from '../../output/report.ts';
import type { ClusterLock } from '../lock/run-lock.ts';
import type { DisplayStyle, RendererKind, RunCommands, Screen } from '../progress/renderer.ts';
import type { RunAddress } from '../progress/run-commands.ts';
import { isMachineFailure } from '../reach/unreachable.ts';
import type { RunEventBody } from '../records/event.ts';
import type { Plan } from '../records/plan.ts';
import type { MemberWatch } from './member-watch.ts';
import type { Stopwatch } from './open-engine.ts';
import type { OperationSpec } from './operation-spec.ts';

/** The context shared by all steps of a run. */
export interface Engine<P extends Plan = Plan> extends RunNodes {
  /** The run's id. */
  readonly run: string;
  readonly spec: OperationSpec;
  readonly plan: P;
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly stopwatch: Stopwatch;
  readonly lock: ClusterLock;
  readonly memberWatch: MemberWatch;
  /** Findings after nodes joined or left, for the final summary. */
  closing?: MembershipSummary;
  /** The warnings about applications that are still true, for the last lines. */
  warnings?: readonly Verdict[];
  /** Displays an event. If it belongs in the journal, writes it there before returning. */
  emit(body: RunEventBody): void;
  /** True if the user can be prompted: not in a pipeline, not with --yes. */
  readonly person: boolean;
  /** Prompts the user; with --yes the answer is yes. */
  confirm(question: string): Promise<boolean>;
  /** Reads a secret from a prompt or a line of stdin. It is never stored. */
  readSecret(prompt: string): Promise<string>;
  /** Returns the local path for a file of this run, such as `definitions.json`. Its directory exists and is private. */
  file(name: string): string;
  /**
   * Asks the other members in turn and returns the first answer, to observe a node that is down or drained. Throws the
   * last failure.
   */
  fromPeers<T>(member: Member, ask: (peer: Member) => Promise<T>): Promise<T>;
  /** The commands that continue this run with these overrides, or with --accept. For a part, they are those of the whole run. */
  commands(overrides?: readonly string[] | 'accept'): RunCommands;
  /** Lends the screen and the keyboard to another run, which is a part of this one. */
  withConsole<T>(work: (console: RunConsole) => Promise<T>): Promise<T>;
}

/** A run's environment outside the cluster: the user, the screen and the local machine. */
export interface RunConsole {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Where runs are kept: `$XDG_STATE_HOME/rabbitctl`. */
  readonly stateDirectory: string;
  /** True if the user can be prompted and --yes is not set. */
  readonly person: boolean;
  /** --yes is set. */
  readonly yes?: boolean;
  /** Throws UsageError, before any change, if it cannot prompt and --yes is not set. */
  confirm(question: string): Promise<boolean>;
  /** Prompts without echo or reads a line of stdin. Throws UsageError or DataError if there is no input. */
  readSecret(prompt: string): Promise<string>;
  readonly renderer: RendererKind;
  readonly screen: Screen;
  readonly look: DisplayStyle;
  readonly address?: RunAddress;
  /** Text for stdout; nothing with --json. */
  print(text: string): void;
  /** A line on stderr, for the progress of a long plan. */
  readonly note?: (line: string) => void;
  /** Prints the answer of an action that has no events. */
  printJson<Source>(report: Report<Source>): void;
  readonly detailedExitCodes: boolean;
}

export const allowsUnreachedNode = ({ plan }: Engine): boolean => plan.options.overrides.includes('unreached-node');

/** Returns the error's hint, followed by the command that accepts the error, if one does. An abort ends the run, so it takes the override. */
export function hintWithCommand(engine: Engine, { hint, accept }: CliError, action: 'resume' | 'abort'): string {
  if (!accept?.lead) return hint ?? '';
  const command =
    action === 'resume' && accept.findings.length > 0
      ? engine.commands('accept').resume
      : engine.commands([accept.override]).abort;
  return [hint, `${accept.lead}: ${command}`].filter(Boolean).join('\n');
}

/** True if the node's machine fails and the operator allows skipping it. */
export const maySkipNode = (engine: Engine, error: unknown): error is CliError =>
  isMachineFailure(error) && allowsUnreachedNode(engine);

/**
 * Runs a cluster-wide state: announces it in the lock (if still held), performs it and reports it. Wraps failures in
 * Paused; rethrows Locked and Interrupted.
 */
export async function runClusterState(
  engine: Engine,
  state: ClusterState,
  perform: (timeout: number) => Promise<void>,
  isLocked = true,
): Promise<void> {
  const { clock, stopwatch } = engine;
  const [startedAt, waited] = [clock.now(), stopwatch.waited];
  engine.signal.throwIfAborted();
  engine.emit({ event: 'state', state });
  try {
    await engine.memberWatch.beforeStep(state);
    const lockProblem = isLocked ? await engine.lock.announce(undefined, state) : undefined;
    if (lockProblem !== undefined) {
      engine.emit({ event: 'warning', message: `the cluster lock could not be updated: ${lockProblem}` });
    }
    await perform(engine.plan.options.timeouts[state] ?? defaultTimeouts[state]);
    const [seconds, awaited] = [(clock.now() - startedAt) / 1000, stopwatch.waited - waited];
    engine.emit({ event: 'state-done', state, seconds, waited: awaited });
  } catch (error) {
    if (error instanceof Interrupted) throw error;
    if (engine.signal.aborted) throw new Interrupted(`interrupted in ${state}`, { cause: error });
    if (!(error instanceof CliError) || error instanceof Locked || error instanceof Paused) throw error;
    throw new Paused(state, error.message, { node: error.node, hint: error.hint, cause: error });
  }
}

/** Why a run stopped where it did: the state, or `canary`, `interrupted`, `lock`. */
export type PauseReason = StateName | 'canary' | 'interrupted' | 'lock';

/** A run stopped and can continue: nothing is lost, and `resume` inspects the cluster again. */
export class Paused extends CliError {
  readonly defaultExitCode = 75;
  readonly reason: PauseReason;

  constructor(reason: PauseReason, message: string, facts: ErrorFacts = {}) {
    super(message, facts);
    this.reason = reason;
  }
}
