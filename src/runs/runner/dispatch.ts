import { printJson } from '../../api/json.ts';
import { systemClock } from '../../async/clock.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { commandOf, type RunKind, stopsCluster, stopsNoNode, titleOfKind } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { isFullName } from '../../config/addresses.ts';
import { CheckFailed, UsageError } from '../../errors.ts';
import type { StreamColours } from '../../format/colours.ts';
import { shorten } from '../../format/prose.ts';
import type { Result, Sink } from '../../format/result.ts';
import { visible, visibleLines } from '../../format/visible.ts';
import type { runHistory } from '../../output/answers/operations.ts';
import { asReport, reportResult } from '../../output/report.ts';
import type { Action } from '../../run-options/actions.ts';
import { hideInReport, hideSecrets } from '../../text/hide-secrets.ts';
import type { RunConsole } from '../engine/engine.ts';
import type { NodeOperationSpec, OperationSpec } from '../engine/operation-spec.ts';
import { withStoppedNode } from '../lock/only-node.ts';
import { parseNodeArguments } from '../options/node-arguments.ts';
import type { OperationFlags } from '../options/operation-flags.ts';
import { historyColumns, historyRows, runReport, runReportText } from '../progress/history-text.ts';
import { runCommands } from '../progress/run-commands.ts';
import { outputsAreApart, ShownWarnings } from '../progress/shown-warnings.ts';
import { chooseEngine } from '../reach/by-engine.ts';
import { followMajority } from '../reach/majority-side.ts';
import { reachThroughAnyMember } from '../reach/reach-cluster.ts';
import { openRunsOf, runsOf, stateDirectory } from '../records/journal.ts';
import type { Plan } from '../records/plan.ts';
import { recordedApplications } from '../steps/application-report.ts';
import { abortRun } from './abort-run.ts';
import { changedOptionsOf, ignoredOnResume } from './changed-options.ts';
import { resumeRun } from './resume-run.ts';
import { showPlan, startRun } from './start-run.ts';
import { showStatus } from './status.ts';

/** The command input of an operation. */
export interface OperationInput {
  readonly cluster: Cluster;
  readonly args: { readonly action: Action | undefined; readonly run: string | undefined };
  readonly flags: {
    readonly yes: boolean;
    readonly progress?: 'auto' | 'brief' | 'full';
    readonly output?: string | undefined;
    readonly cluster: string | undefined;
    readonly config: string | undefined;
    readonly node: string | undefined;
    readonly vhost?: string | undefined;
    readonly to?: string | undefined;
    readonly 'amqp-url'?: string | undefined;
    readonly 'to-amqp-url'?: string | undefined;
    readonly trial?: boolean;
    readonly 'take-over': boolean;
    readonly 'detailed-exit-codes': boolean;
  } & OperationFlags;
  readonly givenOptions: readonly string[];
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
  const { cluster, flags, givenOptions, signal, outputFormat, interactive, colour, screen, env } = context;
  return {
    args,
    cluster,
    flags,
    givenOptions,
    signal,
    outputFormat,
    interactive,
    colour,
    screen,
    env,
    confirm: (question) => context.confirm(question),
    readSecret: (prompt) => context.readSecret(prompt),
    note: (line) => context.note(line),
  };
}

/**
 * Dispatches an operation's subcommand. The Result holds rows, a report, or a task that resolves to an exit code. Calls
 * `options` only to plan a run, and throws its errors.
 */
export function operation(
  spec: OperationSpec,
  input: OperationInput,
  options: () => RunOptions,
  open: OpenWork = {},
): Result {
  const { kind } = spec;
  const { action = 'run', run } = input.args;
  if (input.flags.accept && action !== 'resume')
    throw new UsageError('--accept works only with resume, because it accepts the findings of the last pause', {
      hint: 'Repeat the command without --accept. A blocker or an abort names its --allow-… option, if it has one.',
    });
  const unused = action === 'resume' || action === 'abort' ? ignoredOnResume(spec, input.givenOptions) : [];
  if (unused.length > 0)
    throw new UsageError(
      `${action} keeps the options that the run began with, and does not take ${unused.join(', ')}`,
      {
        hint: `Repeat the command without ${unused.length === 1 ? 'that option' : 'those options'}. To change them, abort the run and start a new one.`,
      },
    );
  if (action === 'history')
    return history(
      consoleOf(kind, input, () => {}),
      run,
      input.outputFormat === 'json',
    );
  return {
    kind: 'passed',
    verbatim: true,
    start: (sink) => runAction(spec, action, input, consoleOf(kind, input, sink), options, open),
  };
}

/** How `status`, `resume` and `abort` find their run, if the lock and the journals of the spec do not show it. */
interface OpenWork {
  /** The plan of unfinished work that has lost its lock. */
  readonly adopted?: Plan | undefined;
  /** For a command that has several specs. */
  readonly findSpec?: (console: RunConsole) => Promise<OperationSpec>;
}

async function runAction(
  typedSpec: OperationSpec,
  action: Exclude<Action, 'history'>,
  { flags, outputFormat, note, env }: OperationInput,
  typedConsole: RunConsole,
  options: () => RunOptions,
  { adopted, findSpec }: OpenWork,
): Promise<number> {
  const { cluster, stateDirectory, clock } = typedConsole;
  await reachForAction(typedSpec, action, { cluster, env });
  const isNewRun = action === 'plan' || action === 'run';
  const console =
    isNewRun || !typedSpec.takesMembersOut
      ? typedConsole
      : { ...typedConsole, cluster: await withStoppedNode(cluster, stateDirectory, clock.now()) };
  const spec = findSpec === undefined || isNewRun ? typedSpec : await findSpec(console);
  for (const state of Object.keys(flags['state-timeout'] ?? {})) {
    if (!spec.states.some((own) => own === state))
      note(`--state-timeout: ${titleOfKind(spec.kind)} has no state ${state}`);
  }
  switch (action) {
    case 'plan':
      return showPlan(console, spec, await chooseEngine(cluster, options()), outputFormat === 'json', flags.trial);
    case 'run':
      return startRun(console, spec, await chooseEngine(cluster, options()));
    case 'resume':
      return resumeRun(console, spec, flags['take-over'], changedOptionsOf(flags, flags['take-over']), adopted);
    case 'abort':
      return abortRun(console, spec, flags['take-over'], changedOptionsOf(flags, flags['take-over']), adopted);
    case 'status':
      return showStatus(console, spec, outputFormat === 'json');
  }
}

/**
 * Lets the requests of a run fail over even with -n, so that it can still undo its work when that node fails. An open run
 * is read from the side of the majority. A command that asks the cluster before `operation` calls this first.
 */
export async function reachForAction(
  spec: OperationSpec,
  action: Action,
  { cluster, env }: Pick<OperationInput, 'cluster' | 'env'>,
): Promise<void> {
  if (action === 'history' || reached.has(cluster)) return;
  reached.add(cluster);
  const isOpen = action !== 'plan' && action !== 'run';
  // A bare URL may be a load balancer's, whose members have no address of their own.
  const hasOneNode = cluster.nodes.length === 1 && cluster.nodes.every(({ name }) => isFullName(name));
  const openRuns = () => openRunsOf(stateDirectory(env), cluster);
  if (spec.takesMembersOut) await reachThroughAnyMember(cluster, openRuns);
  else if (stopsNoNode(spec.kind) && hasOneNode) await reachThroughAnyMember(cluster, isOpen ? openRuns : undefined);
  if (isOpen && !stopsCluster(spec.kind)) await followMajority(cluster);
}

const reached = new WeakSet<Cluster>();

export function consoleOf(kind: RunKind, input: OperationInput, sink: Sink): RunConsole {
  const { cluster, flags, outputFormat, screen, interactive, colour, env } = input;
  // If the reader of the output is gone, the run stops at a known point, as with Ctrl-C.
  const outputClosed = new AbortController();
  const write = (stream: 'stdout' | 'stderr') => (text: string) => {
    new Promise((resolve) => resolve(sink(stream, Buffer.from(text)))).catch(() => outputClosed.abort());
  };
  const json = outputFormat === 'json';
  const amqp = { 'amqp-url': flags['amqp-url'], 'to-amqp-url': flags['to-amqp-url'] };
  const named = { vhost: input.givenOptions.includes('vhost') ? flags.vhost : undefined, to: flags.to };
  const address = { run: input.args.run, node: flags.node, amqp, named };
  const { progress: detail = 'auto' } = flags;
  const isBrief = detail === 'auto' ? screen !== undefined : detail === 'brief';
  // Beside a final report, the plan and the progress go to stderr. Beside a stream of events, they do so on request.
  const hasReport = flags.output !== undefined && flags.output !== 'ndjson';
  const progress = hasReport || (json && detail !== 'auto') ? write('stderr') : undefined;
  return {
    cluster,
    clock: systemClock,
    signal: AbortSignal.any([input.signal, outputClosed.signal]),
    stateDirectory: stateDirectory(env),
    person: interactive && !flags.yes,
    yes: flags.yes,
    confirm: (question) => input.confirm(question),
    readSecret: (prompt) => input.readSecret(prompt),
    renderer: json ? 'ndjson' : screen !== undefined && isBrief ? 'live' : 'lines',
    screen: {
      write: write(json ? 'stdout' : 'stderr'),
      ...(progress && { progress }),
      warnings: new ShownWarnings(!json && !isBrief && outputsAreApart()),
      columns: () => screen?.columns() ?? 80,
      rows: () => screen?.rows() ?? 24,
    },
    look: {
      colour: colour.stderr,
      isBrief,
      visible,
      shorten,
      commands: runCommands(commandOf[kind], address),
    },
    address,
    print: json ? (text) => progress?.(hideSecrets(text)) : (text) => write('stdout')(visibleLines(hideSecrets(text))),
    note: (line) => input.note(line),
    printJson: (report) => write('stdout')(`${printJson(hideInReport(report))}\n`),
    detailedExitCodes: flags['detailed-exit-codes'],
  };
}

/** Lists the locally recorded runs of this cluster, or the steps of one run on each node. Contacts no node. */
export function history(console: RunConsole, run: string | undefined, json: boolean): Result {
  const names = console.cluster.nodes.map(({ name }) => name).filter((name) => name.includes('@'));
  const runs = runsOf(console.stateDirectory, console.cluster.name, names);
  if (run === undefined) return { kind: 'rows', columns: historyColumns, rows: historyRows(runs), streamed: false };
  const found = runs.find((candidate) => candidate.run === run);
  if (found === undefined) {
    throw new CheckFailed(`this machine has no record of run ${run} of this cluster`, {
      hint:
        runs.length === 0 ? 'No runs are recorded.' : `Recorded runs: ${runs.map((known) => known.run).join(', ')}.`,
    });
  }
  const report = runReport(found, runs, recordedApplications(found));
  return json ? reportResult<typeof runHistory>(asReport(report)) : { kind: 'value', value: runReportText(report) };
}

/** The command input of a node operation. */
export type NodeOperationInput<Flags = OperationFlags> = Omit<OperationInput, 'args'> & {
  readonly args: { readonly node: readonly string[] };
  readonly flags: Flags;
};

/** Runs an operation on the named nodes, or one of its subcommands. Throws UsageError for invalid arguments. */
export function nodeOperation<Flags>(
  spec: NodeOperationSpec<Plan, Flags>,
  context: NodeOperationInput<NoInfer<Flags>>,
): Result {
  const { action, nodes, run } = parseNodeArguments(spec, context.args.node);
  return operation(spec, withArguments(context, { action, run }), () => spec.options(context.flags, nodes));
}

/** Runs work that needs the console of an operation, but neither its lock nor its engine. */
export function withRunConsole(
  kind: RunKind,
  input: OperationInput,
  start: (console: RunConsole, json: boolean) => Promise<number>,
): Result {
  return {
    kind: 'passed',
    verbatim: true,
    start: (sink) => start(consoleOf(kind, input, sink), input.outputFormat === 'json'),
  };
}
