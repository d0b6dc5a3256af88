import type { Cluster, Node, NodeVersion } from '../cluster/cluster.js';
import type { Settings } from '../config/settings.js';
import { type StreamColours, wantsColour } from '../format/colours.js';
import type { PassThroughResult } from '../format/result.js';
import type { CommandClass } from './base-command.js';
import { connectOtherCluster } from './connect.js';
import type { GlobalFlags } from './flags/global.js';
import type { FullScreen, FullScreenEvents } from './full-screen.js';
import { onManyNodes } from './many-nodes.js';
import { explainMissingCommand, forwardToNodeTool } from './node-tool.js';
import type { OutputPlan } from './output-plan.js';
import { type ParsedInput, withColumns } from './parse.js';
import type { CliProcess } from './process.js';
import { aroundTool } from './script-options.js';
import { screenOf, type Terminal } from './terminal.js';
import { explainOldTool } from './unsupported-version.js';

/** A command's `this.context`: its only access to the outside world. */
export interface Context<Args, Flags> {
  readonly args: Args;
  readonly flags: Flags & GlobalFlags;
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
  /** Passes the same argv to the node tool, which matches the node's version. */
  nodeTool(options?: NodeToolOptions): PassThroughResult;
  /** True if rabbitctl has printed the banner, so the node tool must not repeat it. */
  readonly bannerPrinted: boolean;
  /** Writes a line to stderr. */
  note(line: string): void;
  /** Asks a yes/no question; `--yes` answers yes. Without a terminal, throws a UsageError saying that nothing was changed. */
  confirm(question: string): Promise<boolean>;
  /** Streams data from stdin. Throws UsageError if stdin is a terminal or is used by --password-stdin. */
  stdin(): AsyncIterable<Uint8Array>;
  /**
   * Reads a secret from stdin or a prompt without echo, trimmed as in rabbitmqctl (core/input.ex). Throws DataError
   * with exit code `exitCodeIfEmpty` if stdin is empty.
   */
  readSecret(prompt: string, exitCodeIfEmpty?: number): Promise<string>;
}

/** The terminal size, read on each call because the window may be resized. */
export interface Screen {
  columns(): number;
  rows(): number;
}

export interface NodeToolOptions {
  /** Overrides the command's target node. */
  readonly node?: Node;
  /** stdin of the tool, for secrets. */
  readonly input?: string;
  /** Gives the tool a terminal, forwarding keys, window size and Ctrl-C. */
  readonly terminal?: boolean;
  /** Runs until stopped; only an explicit --timeout applies. */
  readonly endless?: true;
  /** Another command of the same tool. */
  readonly command?: string;
  /** Replaces the user's arguments after the command name. */
  readonly forward?: readonly string[];
}

/** One call of a command, after `init`. */
export interface Invocation {
  readonly command: CommandClass;
  readonly name: string;
  readonly input: ParsedInput;
  readonly proc: CliProcess;
  readonly terminal: Terminal;
  readonly cluster: Cluster;
  readonly settings: Settings;
  readonly plan: OutputPlan;
}

/** State that the contexts of one invocation share. */
export interface SharedState {
  /** True if the banner printed anything. */
  bannerSeen: boolean;
  /** The secret from stdin or the prompt. The node tool needs it, too, if it answers instead of HTTP. */
  secret?: string;
  /** Shared so that the user is prompted only once for all nodes. */
  secretRead?: Promise<string>;
}

/** `node` is the command's target; `selection` is the node whose tool answers. */
export function createContext(
  invocation: Invocation,
  shared: SharedState,
  node: Node | undefined,
  asked = node,
): Context<object, object> {
  const { cluster, settings, terminal, proc, input, command, name, plan } = invocation;
  const nodeTool = (options: NodeToolOptions = {}): PassThroughResult => ({
    kind: 'passed',
    asTable: (columns) =>
      nodeTool({ ...options, forward: ['--formatter', 'table', ...withColumns(command, input.forward, columns)] }),
    asTerms: () => nodeTool({ ...options, forward: ['--quiet', '--formatter', 'erlang', ...input.forward] }),
    start: async (sink) => {
      const target = options.node ?? asked ?? (await cluster.target());
      const tool = forwardToNodeTool(command, name, input, settings, target, {
        signal: proc.signal,
        secret: shared.secret,
        quiet: shared.bannerSeen,
        forward: [...(plan.toolOptions ?? []), ...input.forward],
        ...options,
      });
      let complaint = '';
      const code = await aroundTool(tool, target, invocation).start((stream, chunk) => {
        if (stream === 'stderr' && complaint.length < 1000) complaint += Buffer.from(chunk).toString();
        return sink(stream, chunk);
      });
      const versionHint =
        code === 64
          ? ((await explainOldTool(complaint, target)) ?? (await explainMissingCommand(name, target)))
          : undefined;
      if (versionHint !== undefined) terminal.note(versionHint);
      return code;
    },
  });
  return {
    args: input.args,
    flags: input.flags,
    settings,
    cluster,
    get node(): Node {
      if (node === undefined) throw new Error(`${name} does not declare target = 'node'`);
      return node;
    },
    signal: proc.signal,
    commands: proc.commands ?? [],
    outputFormat: plan.outputFormat,
    interactive: terminal.interactive,
    // With several nodes, no single node owns the terminal.
    onTerminal: terminal.interactive && proc.stdout.isTTY === true && !onManyNodes(command, input.flags),
    screen: screenOf(proc),
    fullScreen: (events) => terminal.fullScreen(events),
    env: proc.env,
    colour: {
      stdout: wantsColour(proc.stdout, proc.env, input.flags.color),
      stderr: wantsColour(proc.stderr, proc.env, input.flags.color),
    },
    version: () => (node ?? cluster).version(),
    otherCluster: (asked) => connectOtherCluster(command, name, input, proc, terminal, asked),
    nodeTool,
    get bannerPrinted(): boolean {
      return shared.bannerSeen;
    },
    note: (line) => terminal.note(line),
    confirm: async (question) => input.flags.yes || terminal.confirm(question),
    stdin: () => {
      cluster.retry?.commit();
      return terminal.data(input.flags['password-stdin'] === true, onManyNodes(command, input.flags));
    },
    readSecret: async (prompt, exitCodeIfEmpty) => {
      shared.secretRead ??= terminal.readSecret(prompt, exitCodeIfEmpty).then((typed) => typed.trim());
      shared.secret = await shared.secretRead;
      return shared.secret;
    },
  };
}
