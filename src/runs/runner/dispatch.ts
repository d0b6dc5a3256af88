import { commandToType } from '../../advice.js';
import { systemClock } from '../../clock.js';
import type { Cluster, Node } from '../../cluster/cluster.js';
import { memberNames } from '../../cluster/discovery.js';
import { commandOf, type NodeKind, type RunKind, takesMembersOut } from '../../cluster/runs/run-kind.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { isFullName } from '../../config/addresses.js';
import { CheckFailed } from '../../errors.js';
import type { StreamColours } from '../../format/colours.js';
import { shorten } from '../../format/prose.js';
import type { Result, Sink } from '../../format/result.js';
import { visible, visibleLines } from '../../format/visible.js';
import { hideInReport, hideSecrets } from '../../hide-secrets.js';
import type { RunConsole } from '../engine/engine.js';
import { readMachine } from '../install/machine.js';
import { fullName } from '../nodes/open-run-nodes.js';
import { reachThroughAnyMember } from '../nodes/reach-cluster.js';
import { type NodeOperationFlags, nodeOptionsOf, parseNodeArguments } from '../options/node-arguments.js';
import type { Action, OperationFlags } from '../options/operation-flags.js';
import { historyColumns, historyRows, runReport, runReportJson, runReportText } from '../progress/history-text.js';
import { openRunsOf, type RecordedRun, runsOf, stateDirectory, unfinishedRun } from '../records/journal.js';
import { installsFirstNode, type Plan } from '../records/plan.js';
import { abortRun } from './abort-run.js';
import { changedOptionsOf, fixedOptionsIn } from './changed-options.js';
import { resumeRun } from './resume-run.js';
import { showPlan, startRun } from './start-run.js';
import { showStatus } from './status.js';
import { currentUpgradeKind } from '../../operations/rolling-upgrade/upgrade-kind.js';

/** The command input of an operation. */
export interface OperationInput {
  readonly cluster: Cluster;
  readonly args: { readonly action: Action | undefined; readonly run: string | undefined };
  readonly flags: {
    readonly yes: boolean;
    readonly output?: string | undefined;
    readonly cluster: string | undefined;
    readonly config: string | undefined;
    readonly node: string | undefined;
    readonly 'take-over': boolean;
    readonly 'detailed-exit-codes': boolean;
  } & Pick<Partial<OperationFlags>, 'state-timeout' | 'trial' | 'all-at-once' | 'drain-queues' | `allow-${string}`>;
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
 * `options` only to plan a run, and throws its errors. Without a lock, `resume` and `abort` take up the plan `adopted`.
 */
export function operation(kind: RunKind, input: OperationInput, options: () => RunOptions, adopted?: Plan): Result {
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
    start: (sink) => runAction(kind, action, input, consoleOf(kind, input, sink), options, adopted),
  };
}

async function runAction(
  commandKind: RunKind,
  action: Exclude<Action, 'history'>,
  { flags, outputFormat, note }: OperationInput,
  console: RunConsole,
  options: () => RunOptions,
  adopted: Plan | undefined,
): Promise<number> {
  const unused = action === 'resume' || action === 'abort' ? fixedOptionsIn(flags) : [];
  if (unused.length > 0) note(`${action} keeps the options that the run began with, and ignores ${unused.join(', ')}`);
  const { cluster } = console;
  if (takesMembersOut(commandKind))
    await reachThroughAnyMember(cluster, () => openRunsOf(console.stateDirectory, cluster));
  const isNewRun = action === 'plan' || action === 'run';
  const kind = commandKind === 'upgrade' && !isNewRun ? await currentUpgradeKind(console) : commandKind;
  switch (action) {
    case 'plan':
      return showPlan(console, options(), outputFormat === 'json', flags.trial);
    case 'run':
      return startRun(console, options());
    case 'resume':
      return resumeRun(console, kind, flags['take-over'], changedOptionsOf(flags), adopted);
    case 'abort':
      return abortRun(console, kind, flags['take-over'], changedOptionsOf(flags), adopted);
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
  // With --output, stdout gets only the final report, so the plan and the progress go to stderr.
  const progress = flags.output === undefined || flags.output === 'ndjson' ? undefined : write('stderr');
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
      ...(progress && { progress }),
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
    print: json ? (text) => progress?.(hideSecrets(text)) : (text) => write('stdout')(visibleLines(hideSecrets(text))),
    printJson: (value) => write('stdout')(`${JSON.stringify(hideInReport(value))}\n`),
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
  const report = runReport(found, runs);
  return { kind: 'value', value: json ? runReportJson(report) : runReportText(report) };
}

/** The command input of a node operation. */
export type NodeOperationInput = Omit<OperationInput, 'args'> & {
  readonly args: { readonly node: readonly string[] };
  readonly flags: NodeOperationFlags;
};

/** Runs an operation on the named nodes, or one of its subcommands. Throws UsageError for invalid arguments. */
export function nodeOperation(kind: NodeKind, context: NodeOperationInput): Result {
  const { action, nodes, run } = parseNodeArguments(kind, context.args.node);
  const dispatch = (input: OperationInput) => operation(kind, input, () => nodeOptionsOf(kind, nodes, context.flags));
  const input = withArguments(context, { action, run });
  if (kind !== 'create-cluster' || action === 'history') return dispatch(input);
  const known = context.cluster.nodes.map(({ name }) => name).filter(isFullName);
  const [named] = nodes;
  const installation = named === undefined ? unfinishedInstallation(context, known) : undefined;
  const installs = named !== undefined && context.flags.install === true;
  const first = installs ? fullName(named, known) : (named ?? installation?.plan.members[0]);
  if (first === undefined) return dispatch(input);
  return {
    kind: 'passed',
    verbatim: true,
    start: async (sink) => {
      const flags = { ...context.flags, node: context.flags.node ?? first };
      const cluster = await clusterOfNode(context.cluster, first);
      cluster.awaitsInstall = installs ? await needsInstall(await cluster.target()) : isAtFirstNode(installation);
      const result = dispatch({ ...input, flags, cluster });
      return result.kind === 'passed' ? result.start(sink) : 70;
    },
  };
}

function unfinishedInstallation({ env, cluster }: NodeOperationInput, members: readonly string[]) {
  const recorded = unfinishedRun(stateDirectory(env), 'create-cluster', { cluster: cluster.name, members });
  return recorded?.plan.options.install ? recorded : undefined;
}

/** True if the run installs the first node and has not finished it. */
const isAtFirstNode = (recorded: RecordedRun | undefined): boolean =>
  recorded !== undefined &&
  installsFirstNode(recorded.plan) &&
  !recorded.events.some(({ event }) => event === 'node-done');

/** A first node with data stays as it is, and the others copy its setup. The plan reports the claim of another run. */
async function needsInstall(node: Node): Promise<boolean> {
  const { data, claim } = await readMachine({ name: node.name, node });
  return data === undefined || claim !== undefined;
}

/** Returns the cluster of this node, even if it is the only member so far. Other named nodes are not included. */
export async function clusterOfNode(cluster: Cluster, name: string): Promise<Cluster> {
  const [node] = await cluster.named([name]);
  if (node === undefined) return cluster;
  const own: Cluster = {
    ...{ name: cluster.name, nodes: [node], api: node.api },
    target: async () => node,
    answering: async () => node,
    version: () => node.version(),
    async members() {
      return this.awaitsInstall ? [node] : cluster.named(await memberNames(node.api));
    },
    named: (names) => cluster.named(names),
    close: () => cluster.close(),
  };
  return own;
}
