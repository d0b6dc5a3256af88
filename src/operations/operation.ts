import { commandToType } from '../advice.js';
import type { Cluster } from '../cluster/cluster.js';
import type { StreamColours } from '../format/colours.js';
import { shorten } from '../format/display-width.js';
import type { Result, Sink } from '../format/result.js';
import { visible, visibleLines } from '../format/visible.js';
import { abortRun } from './abort-run.js';
import type { Action, OperationFlags } from './asked-options.js';
import { changedOptionsOf, fixedOptionsIn } from './changed-options.js';
import { systemClock } from './clock.js';
import type { RunConsole } from './console.js';
import { history } from './history.js';
import { stateDirectory } from './places.js';
import { resumeRun } from './resume-run.js';
import { commandOf, type RunKind } from './run-kind.js';
import type { RunOptions } from './run-options.js';
import { showPlan } from './show-plan.js';
import { startRun } from './start-run.js';
import { showStatus } from './status.js';

/** The command input of an operation. */
export interface OperationInput {
  readonly cluster: Cluster;
  readonly args: { readonly action: Action | undefined; readonly run: string | undefined };
  readonly flags: {
    readonly yes: boolean;
    readonly cluster: string | undefined;
    readonly config: string | undefined;
    readonly node: string | undefined;
    readonly 'take-over': boolean;
    readonly 'detailed-exit-codes': boolean;
  } & Pick<Partial<OperationFlags>, 'state-timeout' | `allow-${string}`>;
  readonly signal: AbortSignal;
  readonly outputFormat: 'text' | 'json' | 'erlang';
  readonly interactive: boolean;
  readonly colour: StreamColours;
  readonly screen: { columns(): number; rows(): number } | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
  confirm(question: string): Promise<boolean>;
  readSecret(prompt: string): Promise<string>;
  /** A line on stderr. */
  note(line: string): void;
}

/**
 * Copies a command's context with other arguments. Reads only these properties: others throw if the command does not
 * declare them.
 */
export function withArguments(context: Omit<OperationInput, 'args'>, args: OperationInput['args']): OperationInput {
  const { cluster, flags, signal, outputFormat, interactive, colour, screen, env } = context;
  return {
    ...{ args, cluster, flags, signal, outputFormat, interactive, colour, screen, env },
    confirm: (question) => context.confirm(question),
    readSecret: (prompt) => context.readSecret(prompt),
    note: (line) => context.note(line),
  };
}

/**
 * Dispatches an operation's subcommand. The Result holds rows, a report, or a task that resolves to an exit code. Calls
 * `options` only to plan a run, and throws its errors.
 */
export function operation(kind: RunKind, input: OperationInput, options: () => RunOptions): Result {
  const { action = 'run', run } = input.args;
  if (action === 'history')
    return history(
      consoleOf(kind, input, () => {}),
      run,
      input.outputFormat === 'json',
    );
  return {
    kind: 'passed',
    verbatim: true,
    start: (sink) => runAction(kind, action, input, consoleOf(kind, input, sink), options),
  };
}

function runAction(
  kind: RunKind,
  action: Exclude<Action, 'history'>,
  { flags, outputFormat, note }: OperationInput,
  console: RunConsole,
  options: () => RunOptions,
): Promise<number> {
  const unused = action === 'resume' || action === 'abort' ? fixedOptionsIn(flags) : [];
  if (unused.length > 0) note(`${action} keeps the options that the run began with, and ignores ${unused.join(', ')}`);
  switch (action) {
    case 'plan':
      return showPlan(console, options(), outputFormat === 'json');
    case 'run':
      return startRun(console, options());
    case 'resume':
      return resumeRun(console, kind, flags['take-over'], changedOptionsOf(flags));
    case 'abort':
      return abortRun(console, kind, flags['take-over'], changedOptionsOf(flags));
    case 'status':
      return showStatus(console, kind, outputFormat === 'json');
  }
}

export function consoleOf(kind: RunKind, input: OperationInput, sink: Sink): RunConsole {
  const { cluster, flags, outputFormat, screen, interactive, colour, env } = input;
  // If the reader of the output is gone, the run stops at a known point, as with Ctrl-C.
  const outputClosed = new AbortController();
  const write = (stream: 'stdout' | 'stderr') => (text: string) => {
    new Promise((resolve) => resolve(sink(stream, Buffer.from(text)))).catch(() => outputClosed.abort());
  };
  const json = outputFormat === 'json';
  const { node } = flags;
  return {
    cluster,
    clock: systemClock,
    signal: AbortSignal.any([input.signal, outputClosed.signal]),
    stateDirectory: stateDirectory(env),
    person: interactive && !flags.yes,
    confirm: (question) => input.confirm(question),
    readSecret: (prompt) => input.readSecret(prompt),
    renderer: json ? 'ndjson' : screen === undefined ? 'lines' : 'live',
    screen: {
      write: write(json ? 'stdout' : 'stderr'),
      columns: () => screen?.columns() ?? 80,
      rows: () => screen?.rows() ?? 24,
    },
    look: {
      colour: colour.stderr,
      visible,
      shorten,
      commands: {
        resume: commandToType(commandOf[kind], ['resume'], { node }),
        abort: commandToType(commandOf[kind], ['abort'], { node }),
        status: commandToType(commandOf[kind], ['status'], { node }),
      },
    },
    print: json ? () => {} : (text) => write('stdout')(visibleLines(text)),
    printJson: (value) => write('stdout')(`${JSON.stringify(value)}\n`),
    detailedExitCodes: flags['detailed-exit-codes'],
  };
}
