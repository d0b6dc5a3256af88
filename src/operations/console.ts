import type { Cluster } from '../cluster/cluster.js';
import type { Clock } from './clock.js';
import type { DisplayStyle, RendererKind, Screen } from './progress/renderer.js';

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
