import type { Config } from '@oclif/core';
import type { Cluster, NodeVersion } from '../cluster/cluster.js';
import type { Settings } from '../config/settings.js';
import type { PassThroughResult, Result } from '../format/result.js';
import type { Context, NodeToolOptions } from './context.js';
import type { Argument, Flag } from './flags/input.js';
import type { Section } from './help/topics.js';
import type { CliProcess } from './process.js';
import type { Tool } from './program.js';

// All that src/cli knows of a command. BaseCommand implements both interfaces, and has the defaults.

/** What a command declares in its static fields. */
export interface CommandSpec {
  /** oclif sets this from the file's path: `plugins:list`. */
  readonly id: string;
  readonly summary: string;
  readonly section: Section;
  readonly examples: readonly string[];
  readonly args: Arguments;
  readonly flags: Flags;
  /** The global options. */
  readonly baseFlags: Flags;
  /** The node tool that has this command. Commands that only rabbitctl has name none. */
  readonly tool?: Tool;
  /** The command targets `this.node`, with no failover. */
  readonly target?: 'node';
  /** Takes --all-nodes, --nodes and --parallel: `run` is called once for each of those members. */
  readonly allNodes: boolean;
  /** Accepts --all-nodes but modifies the node, so without that option the user must name a node. */
  readonly modifiesNode: boolean;
  /** Returns rows, and takes --sort, --filter and --limit. */
  readonly returnsRows: boolean;
  /** Only reads, so a node tool may repeat it after any failure. */
  readonly repeatable: boolean;
  /** Only the node tool can answer. */
  readonly nodeToolOnly: boolean;
  /** Keeps connections open for 30 seconds after Ctrl-C, SIGTERM or SIGHUP, for a graceful stop. */
  readonly stopsGracefully: boolean;
  /** Treats a closed terminal as Ctrl-C, and still writes its files. */
  readonly outlivesTerminal: boolean;
  /** May change the user that rabbitctl logs in as; stderr then says how to log in from now on. */
  readonly mayEndLogin: boolean;
  /** `run` handles --dry-run itself. Other commands print only their banner. */
  readonly showsDryRun: boolean;
  readonly formatter?: 'table' | 'pretty_table' | 'string' | 'encrypted_conf_value';
  /** An extra formatter that only this command's node tool has. */
  readonly toolFormatter?: 'plugins' | 'msacc';
  /** The default of --timeout, in seconds. */
  readonly timeout?: number;
}

/** A command that is ready to run. */
export interface CommandInstance {
  settings: Settings;
  cluster: Cluster;
  context: Context<object, object>;
  run(): Promise<Result>;
  validate(): void;
  banner?(): Banner | Promise<Banner>;
  fallback(): Result;
  version(): Promise<NodeVersion>;
  nodeTool(options?: NodeToolOptions): PassThroughResult;
  /** oclif's name for the whole life cycle. Resolves to the exit code. */
  _run(): Promise<number>;
}

export type CommandClass = CommandSpec & (new (argv: string[], config: Config, proc: CliProcess) => CommandInstance);

export type Arguments = Readonly<Record<string, Argument>>;
export type Flags = Readonly<Record<string, Flag>>;

export type Banner = string | readonly string[] | undefined;
