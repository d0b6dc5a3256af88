import type { Cluster, Node, NodeVersion } from '../cluster/cluster.js';
import type { Settings } from '../config/settings.js';
import { type StreamColours, wantsColour } from '../format/colours.js';
import type { Passed } from '../format/result.js';
import type { CommandClass } from './base-command.js';
import { connectElsewhere } from './connect.js';
import type { FullScreen, FullScreenEvents } from './full-screen.js';
import type { GlobalFlags } from './global-flags.js';
import { lackingCommand } from './lacking-command.js';
import { onManyNodes } from './many-nodes.js';
import type { OutputPlan } from './output-plan.js';
import type { Outside } from './outside.js';
import { ownToolOf } from './own-tool.js';
import type { Input } from './parse.js';
import { screenOf, type Terminal } from './terminal.js';

/** `this.context` of a command: everything it may touch. Nothing else reaches the outside. */
export interface Context<Args, Flags> {
  readonly args: Args;
  readonly flags: Flags & GlobalFlags;
  readonly settings: Settings;
  readonly cluster: Cluster;
  /** The node that the command is about; only for commands with `about = 'node'`. */
  readonly node: Node;
  readonly signal: AbortSignal;
  /** The names of all commands. */
  readonly commands: readonly string[];
  /** What kind of output was asked for, where a command prints a value in several ways. */
  readonly face: 'text' | 'json' | 'erlang';
  /** True when there is a person to ask. */
  readonly interactive: boolean;
  /** And what is printed is seen there too. */
  readonly onTerminal: boolean;
  /** stderr, when it is a terminal that can be drawn on. */
  readonly screen: Screen | undefined;
  /** Takes the whole terminal, if stdout is one; lines for stderr wait until it is given back. */
  fullScreen(events: FullScreenEvents): Promise<FullScreen | undefined>;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Which streams get colours. */
  readonly colour: StreamColours;
  /** The version of the node that answers; asked once. */
  version(): Promise<NodeVersion>;
  /**
   * Another cluster of the config file, or that of a node; whoever asks for it closes it. Throws ConfigError where there is
   * none such.
   */
  otherCluster(asked: { readonly cluster: string | undefined; readonly node: string | undefined }): Promise<Cluster>;
  /** The same argv, given to the node's own tool of its own version. */
  ownTool(options?: OwnToolOptions): Passed;
  /** Our banner stands on the terminal already: the node's own tool is not to print it again. */
  readonly announced: boolean;
  /** A line on stderr. */
  note(line: string): void;
  /** Asks yes or no on the terminal; `--yes` answers yes. Without a terminal UsageError: nothing was touched. */
  confirm(question: string): Promise<boolean>;
  /** The bytes of stdin, for data. UsageError on a terminal, or where --password-stdin takes it. */
  stdin(): AsyncIterable<Uint8Array>;
  /**
   * A secret: from stdin, or typed without echo, without the blanks at its ends as in the real tool (core/input.ex).
   * DataError with that exit code when stdin has none.
   */
  readSecret(prompt: string, noneCode?: number): Promise<string>;
}

/** The size of a terminal, asked anew each time: windows are resized. */
export interface Screen {
  columns(): number;
  rows(): number;
}

export interface OwnToolOptions {
  /** Another node than the one the command is about. */
  readonly node?: Node;
  /** stdin of the tool, for secrets. */
  readonly input?: string;
  /** It gets a terminal: keys, window sizes and Ctrl-C go there. */
  readonly terminal?: boolean;
  /** Runs until somebody ends it: only a limit that was typed holds. */
  readonly endless?: true;
  /** Another command of the same tool. */
  readonly command?: string;
  /** Other words after the command's name than those that were typed. */
  readonly forward?: readonly string[];
}

/** One call of a command, after `init`. */
export interface Invocation {
  readonly command: CommandClass;
  readonly name: string;
  readonly input: Input;
  readonly outside: Outside;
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
  /** Many nodes need the secret, and the user is asked once. */
  secretRead?: Promise<string>;
}

/** `node` is the node that the command is about, `asked` the node whose tool answers. */
export function createContext(
  invocation: Invocation,
  shared: SharedState,
  node: Node | undefined,
  asked = node,
): Context<object, object> {
  const { cluster, settings, terminal, outside, input, command, name, plan } = invocation;
  return {
    args: input.args,
    flags: input.flags,
    settings,
    cluster,
    get node(): Node {
      if (node === undefined) throw new Error(`${name} is not declared to be about a node`);
      return node;
    },
    signal: outside.signal,
    commands: outside.commands ?? [],
    face: plan.face,
    interactive: terminal.interactive,
    // Lines of many nodes are no terminal of any one.
    onTerminal: terminal.interactive && outside.stdout.isTTY === true && !onManyNodes(command, input.flags),
    screen: screenOf(outside),
    fullScreen: (events) => terminal.fullScreen(events),
    env: outside.env,
    colour: {
      stdout: wantsColour(outside.stdout, outside.env, input.flags.color),
      stderr: wantsColour(outside.stderr, outside.env, input.flags.color),
    },
    version: () => (node ?? cluster).version(),
    otherCluster: (asked) => connectElsewhere(command, name, input, outside, terminal, asked),
    ownTool: (options = {}): Passed => ({
      kind: 'passed',
      start: async (sink) => {
        const target = options.node ?? asked ?? (await cluster.target());
        const tool = ownToolOf(command, name, input, settings, target, {
          signal: outside.signal,
          secret: shared.secret,
          quiet: shared.bannerSeen,
          ...options,
        });
        const code = await tool.start(sink);
        const lack = code === 64 ? await lackingCommand(name, target) : undefined;
        if (lack !== undefined) terminal.note(lack);
        return code;
      },
    }),
    get announced(): boolean {
      return shared.bannerSeen;
    },
    note: (line) => terminal.note(line),
    confirm: async (question) => input.flags.yes || terminal.confirm(question),
    stdin: () => terminal.data(input.flags['password-stdin'] === true, onManyNodes(command, input.flags)),
    readSecret: async (prompt, noneCode) => {
      shared.secretRead ??= terminal.readSecret(prompt, noneCode).then((typed) => typed.trim());
      shared.secret = await shared.secretRead;
      return shared.secret;
    },
  };
}
