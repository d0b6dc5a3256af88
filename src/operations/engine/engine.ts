import type { MembershipSummary } from '../../checks/survey/fault-tolerance.js';
import type { Clock } from '../../clock.js';
import type { Cluster } from '../../cluster/cluster.js';
import type { Member, RunNodes } from '../../cluster/runs/member.js';
import type { ClusterLock } from '../lock/run-lock.js';
import type { DisplayStyle, RendererKind, Screen } from '../progress/renderer.js';
import type { RunEventBody } from '../records/event.js';
import type { Plan } from '../records/plan.js';
import type { Stopwatch } from './open-engine.js';

/** The context shared by all steps of a run. */
export interface Engine extends RunNodes {
  /** The run's id. */
  readonly run: string;
  readonly plan: Plan;
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly stopwatch: Stopwatch;
  readonly lock: ClusterLock;
  /** Findings after nodes joined or left, for the final summary. */
  closing?: MembershipSummary;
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
  /** Throws UsageError, before any change, if it cannot prompt and --yes is not set. */
  confirm(question: string): Promise<boolean>;
  /** Prompts without echo or reads a line of stdin. Throws UsageError or DataError if there is no input. */
  readSecret(prompt: string): Promise<string>;
  readonly renderer: RendererKind;
  readonly screen: Screen;
  readonly look: DisplayStyle;
  /** Text for stdout; nothing with --json. */
  print(text: string): void;
  /** Prints the --json output of plan, status and history. */
  printJson(value: unknown): void;
  readonly detailedExitCodes: boolean;
}
