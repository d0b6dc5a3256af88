import type { Config } from '@oclif/core';
import type { Cluster, Node, NodeVersion } from '../../cluster/cluster.ts';
import type { Settings } from '../../config/settings.ts';
import type { PassThroughResult, Result } from '../../format/result.ts';
import type { Loss } from '../../queues/loss.ts';
import type { Argument, Flag } from '../flags/input.ts';
import type { CliProcess } from '../process/process.ts';
import type { Tool } from '../process/program.ts';
import type { Context, NodeToolOptions } from './context.ts';
import type { Section } from './topics.ts';

// All that src/cli knows of a command. BaseCommand implements both interfaces, and has the defaults.

/** What a command declares in its static fields. */
export interface CommandSpec {
  /** oclif sets this from the file's path: `plugins:list`. */
  readonly id: string;

  // Help.
  readonly summary: string;
  /** What it does to clients and data, whether that can be undone, and how to look first. Operations and risky commands have one. */
  readonly description?: string | undefined;
  readonly section: Section;
  /** Command lines. One that begins with `# ` is the caption of the next. */
  readonly examples: readonly string[];
  readonly needs: Needs;
  /** Its page in docs/. Without one, help links to RabbitMQ's guide for the section. */
  readonly guide?: string;
  /** Its help also lists the variables and shows a config file. */
  readonly explainsLogin?: boolean;
  /** May delete, stop or force something, so it is suggested for an unknown name only after a small typo. */
  readonly risky: boolean;

  // Input.
  readonly args: Arguments;
  readonly flags: Flags;
  /** The global options. */
  readonly baseFlags: Flags;
  /** The default of --timeout, in seconds. */
  readonly timeout?: number;

  // Where it runs.
  /** The node tool that has this command. Commands that only rabbitctl has name none. */
  readonly tool?: Tool;
  /**
   * Also takes --pattern, which its node tool lacks. With that option there is no fallback, `run` handles --dry-run, and
   * the answer is a table with a shape in src/output/answers/.
   */
  readonly takesPattern: boolean;
  /** Columns that its node tool lacks. Each implies --api-only. */
  readonly ownColumns?: readonly string[];
  /** Is offered under the name of every node tool, although none has it. */
  readonly inEveryTool: boolean;
  /** The command targets `this.node`, with no failover. */
  readonly target?: 'node';
  /** Any member can be the target. If the user names no node, it is one that is well, except under a node tool's name. */
  readonly failsOver?: true;
  /** If the user names no node, `run` chooses a member, except under a node tool's name. `unless` names an option. */
  readonly choosesNode?: { readonly unless: string };
  /** `run` waits for the target, so it starts even if a silent node is known only by its URL. */
  readonly awaitsTarget?: boolean;
  /** Takes --all-nodes, --nodes and --parallel: `run` is called once for each of those members. */
  readonly allNodes: boolean;
  /** Accepts --all-nodes but modifies the node, so without that option the user must name a node. */
  readonly modifiesNode: boolean;

  // Failures and interruptions.
  /** Changes nothing, so Ctrl-C and SIGTERM may end it at any point. `repeatable` implies this. `unless` names an option. */
  readonly onlyReads: boolean | { readonly unless: string };
  /** Only reads, so a node tool may repeat it after any failure. */
  readonly repeatable: boolean;
  /**
   * If no node tool can be started, answers with the part that HTTP has. `with-one-url` does so only if the user named
   * no nodes or all share a URL, as behind a load balancer.
   */
  readonly partialAnswer?: 'always' | 'with-one-url';
  /** Takes --retry. By default all commands do, except those that need the `cluster`: most expect nodes to be down. */
  readonly takesRetry?: boolean;
  /** With --retry, the check of rabbitmq-diagnostics that must pass before the node tool is called. */
  readonly retryWaitsFor?: 'ping' | 'check_running';
  /** Its node tool runs until it is stopped: only an explicit --timeout applies, and output must not wait for the end. */
  readonly endless: boolean;
  /** Waits for the cluster, or takes messages that it must then print, so it loads all code first. `with` names an option. */
  readonly waits: boolean | { readonly with: string };
  /** Keeps connections open for 30 seconds after Ctrl-C, SIGTERM or SIGHUP, for a graceful stop. */
  readonly stopsGracefully: boolean;
  /** With --filter it holds the messages of a queue: it then stops gracefully, and `run` handles --dry-run. */
  readonly searches?: true;
  /** Treats a closed terminal as Ctrl-C, and still writes its files. */
  readonly outlivesTerminal: boolean;
  /** May change the user that rabbitctl logs in as; stderr then says how to log in from now on. */
  readonly mayEndLogin: boolean;

  // Output.
  /** False for a change or a check, which only succeeds or fails. Other commands have a shape in src/output/answers/. */
  readonly hasData: boolean;
  /** False if it connects the user to another program, whose output rabbitctl does not know: refuses --output. */
  readonly takesOutput: boolean;
  /** Returns rows, and takes --sort, --filter and --limit. */
  readonly returnsRows: boolean;
  /** The columns of `--output wide` if the user names none, separated by spaces. HTTP must have them in every version. */
  readonly wideColumns?: string;
  /** Replaces default columns that need the node tool, on a terminal and with a -p that `narrows`. A fallback omits its `ownColumns`. */
  readonly httpColumns?: string;
  /** Uses the pager on a terminal. */
  readonly paged: boolean;
  readonly formatter?: 'table' | 'pretty_table' | 'string' | 'encrypted_conf_value';
  /** An extra formatter that only this command's node tool has. */
  readonly toolFormatter?: 'plugins' | 'msacc';
  /** `run` handles --dry-run itself. Other commands print only their banner. */
  readonly showsDryRun: boolean;
  /** For an operation without the action `plan`: the command that --dry-run advises, and the options that both take. */
  readonly preview?: { readonly command: string; readonly options?: readonly string[] };
}

/** The access that a command needs. Help shows it under NEEDS, and an error about a user's tag uses it. */
export type Needs = { readonly plugin?: string } & (
  | { readonly via: 'local' }
  /** HTTP never answers. */
  | { readonly via: 'node-tool' }
  /** A command with a `tool` falls back to it. */
  | {
      readonly via: 'http';
      readonly tag: Tag;
      /** Its first request needs a lower tag, so the server's refusal would not name `tag`. */
      readonly readsFirst?: true;
      /** The permission that the login needs for the queue in the first argument. */
      readonly queuePermission?: 'configure' | 'read';
    }
  /** A whole-cluster command, with its own lines for help in order of use. It has no `tag` if it uses no HTTP. */
  | { readonly via: 'cluster'; readonly tag?: Tag; readonly lines: readonly string[] }
);

/**
 * The lowest user tag that all of a command's requests accept (rabbit_mgmt_wm_*: is_authorized_admin,
 * is_authorized_policies, is_authorized_monitor).
 */
export type Tag = 'management' | 'monitoring' | 'policymaker' | 'administrator';

/** A command that is ready to run. */
export interface CommandInstance {
  /** The command line without the command's name. */
  readonly argv: readonly string[];
  settings: Settings;
  cluster: Cluster;
  context: Context<object, object>;
  run(): Promise<Result>;
  validate(): void;
  banner?(): Banner | Promise<Banner>;
  fallback(): Result;
  askDirectly?(node: Node): Promise<Result | undefined>;
  /** Reports what the successful answer of this node's tool lacks. It is not called under a node tool's name. */
  checkToolAnswer?(node: Node): Promise<void>;
  sideEffects?(httpError?: unknown): Promise<readonly Loss[]>;
  namedLosses?(httpError?: unknown): Promise<readonly Loss[]>;
  version(): Promise<NodeVersion>;
  nodeTool(options?: NodeToolOptions): PassThroughResult;
  /** oclif's name for the whole life cycle. Resolves to the exit code. */
  _run(): Promise<number>;
}

export type CommandClass = CommandSpec & (new (argv: string[], config: Config, proc: CliProcess) => CommandInstance);

export type Arguments = Readonly<Record<string, Argument>>;
export type Flags = Readonly<Record<string, Flag>>;

export type Banner = string | readonly string[] | undefined;
