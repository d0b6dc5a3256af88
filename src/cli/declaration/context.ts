import type { Cluster, Node, NodeVersion } from '../../cluster/cluster.ts';
import type { Config } from '../../config/config-file.ts';
import type { Settings } from '../../config/settings.ts';
import type { ReportGap } from '../../errors.ts';
import type { StreamColours } from '../../format/colours.ts';
import type { PassThroughResult } from '../../format/result.ts';
import type { Loss } from '../../queues/loss.ts';
import type { GlobalFlags } from '../flags/global.ts';
import type { FullScreen, FullScreenEvents } from '../process/full-screen.ts';
import type { Screen } from '../process/process.ts';

/** A command's `this.context`: its only access to the outside world. */
export interface Context<Args, Flags> {
  readonly args: Args;
  readonly flags: Flags & GlobalFlags;
  /** The names of the command's own options that differ from their defaults. */
  readonly givenOptions: readonly string[];
  /** Those of `args.columns` that only --filter or --sort needs. They are removed before the rows are printed. */
  readonly hiddenColumns?: readonly string[] | undefined;
  readonly settings: Settings;
  readonly cluster: Cluster;
  /** The target node; only for commands with `target = 'node'`. */
  readonly node: Node;
  readonly signal: AbortSignal;
  /** The names of all commands. */
  readonly commands: readonly string[];
  /** The requested output format, for commands whose value depends on it. */
  readonly outputFormat: 'text' | 'json' | 'erlang';
  /** True if the user can be prompted. */
  readonly interactive: boolean;
  /** True if interactive and stdout is a terminal too. */
  readonly onTerminal: boolean;
  /** stderr, when it is a terminal that can be drawn on. */
  readonly screen: Screen | undefined;
  /** Enters full-screen mode if stdout is a terminal. stderr lines are buffered until it closes. */
  fullScreen(events: FullScreenEvents): Promise<FullScreen | undefined>;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Which streams get colours. */
  readonly colour: StreamColours;
  /** Returns the answering node's version, fetched once. */
  version(): Promise<NodeVersion>;
  /** Opens another configured cluster, or a node's cluster; the caller closes it. Throws ConfigError if it does not exist. */
  otherCluster(selection: {
    readonly cluster: string | undefined;
    readonly node: string | undefined;
  }): Promise<Cluster>;
  /** Opens an entry that is not in the config file yet; the caller closes it. */
  trialCluster(trial: Trial): Promise<Cluster>;
  /** Passes the same argv to the node tool, which matches the node's version. */
  nodeTool(options?: NodeToolOptions): PassThroughResult;
  /** True if rabbitctl has printed the banner, so the node tool must not repeat it. */
  readonly bannerPrinted: boolean;
  /** Writes a line to stderr. */
  note(line: string): void;
  readonly reportGap: ReportGap;
  /** True if `note` writes nothing, so a warning of harm must be an error. */
  readonly hidesNotes: boolean;
  /** Asks a yes/no question; `--yes` answers yes. Without a terminal, throws a UsageError saying that nothing was changed. */
  confirm(question: string): Promise<boolean>;
  /** The gate of `sideEffects`, for a command that learns them inside `run`. Call it before the first write, also in a dry run. */
  acceptSideEffects(find: () => Promise<readonly Loss[]>): Promise<void>;
  /** Reads a line as it is typed, and a secret without echo. Undefined without a terminal. */
  readonly ask: ((prompt: string, isSecret?: boolean) => Promise<string>) | undefined;
  /** The line of --password-stdin, for a command that runs without settings. */
  firstLine(): Promise<string | undefined>;
  /** Streams data from stdin. Throws UsageError if stdin is a terminal or is used by --password-stdin. */
  stdin(): AsyncIterable<Uint8Array>;
  /**
   * Reads a secret from stdin or a prompt without echo, trimmed as in rabbitmqctl (core/input.ex). Throws DataError
   * with exit code `exitCodeIfEmpty` if stdin is empty.
   */
  readSecret(prompt: string, exitCodeIfEmpty?: number): Promise<string>;
}

export interface Trial {
  readonly config: Config;
  readonly cluster: string;
  /** Variables that the entry names, and that no program inherits. */
  readonly secrets: Readonly<Record<string, string | undefined>>;
  readonly sshMayPrompt: boolean;
}

export interface NodeToolOptions {
  /** Overrides the command's target node. */
  readonly node?: Node;
  /** stdin of the tool, for secrets. */
  readonly input?: string;
  /** Gives the tool a terminal, forwarding keys, window size and Ctrl-C. */
  readonly terminal?: boolean;
  /** The tool reads the password only if it gets no options, so rabbitctl applies -q, -s and --timeout itself. */
  readonly withoutOptions?: boolean;
  /** Another command of the same tool. */
  readonly command?: string;
  /** Replaces the user's arguments after the command name. */
  readonly forward?: readonly string[];
}
