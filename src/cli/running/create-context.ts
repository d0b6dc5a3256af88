import { isDeepStrictEqual } from 'node:util';
import type { Node } from '../../cluster/cluster.ts';
import type { Settings } from '../../config/settings.ts';
import { wantsColour } from '../../format/colours.ts';
import type { PassThroughResult } from '../../format/result.ts';
import { visible } from '../../format/visible.ts';
import { connectOtherCluster, connectTrial } from '../connecting/connect.ts';
import type { Invocation } from '../connecting/invocation.ts';
import { retryingTool } from '../connecting/retry.ts';
import type { Context, NodeToolOptions } from '../declaration/context.ts';
import { onManyNodes } from '../declaration/many-nodes.ts';
import { explainMissingCommand, forwardToNodeTool } from '../fallback/node-tool.ts';
import { withColumns } from '../parsing/parse.ts';
import { screenOf } from '../process/terminal.ts';
import { watchingRefusal } from './existence.ts';
import { explainOldTool } from './unsupported-version.ts';

/** State that the contexts of one invocation share. */
export interface SharedState {
  /** True if the banner printed anything. */
  bannerSeen: boolean;
  /** The secret from stdin or the prompt. The node tool needs it, too, if it answers instead of HTTP. */
  secret?: string;
  /** Shared so that the user is prompted only once for all nodes. */
  secretRead?: Promise<string>;
  /** The node whose tool last ran to its end, and the start of its stdout. An answer of `askDirectly` has no `start`. */
  toolAnswer?: { readonly node: Node; readonly start?: string };
}

/** `node` is the command's target; `selection` is the node whose tool answers. */
export function createContext(
  invocation: Invocation,
  shared: SharedState,
  node: Node | undefined,
  asked = node,
): Context<object, object> {
  const { cluster, settings, terminal, proc, input, command, name, plan, gaps } = invocation;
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
      const printed = { stdout: '', stderr: '' };
      const code = await watchingRefusal(retryingTool(tool, target, invocation), invocation).start((stream, chunk) => {
        if (printed[stream].length < 1000) printed[stream] += Buffer.from(chunk).toString();
        return sink(stream, chunk);
      });
      shared.toolAnswer = { node: target, start: printed.stdout };
      const versionHint =
        code === 64
          ? ((await explainOldTool(printed.stderr, target)) ?? (await explainMissingCommand(name, target)))
          : undefined;
      if (versionHint !== undefined) terminal.note(versionHint);
      return code;
    },
  });
  const context: Context<object, object> = {
    args: input.args,
    flags: input.flags,
    hiddenColumns: input.hiddenColumns,
    settings,
    cluster,
    get node(): Node {
      if (node === undefined) throw new Error(`${name} does not declare target = 'node'`);
      return node;
    },
    signal: proc.signal,
    commands: proc.commands ?? [],
    outputFormat: plan.outputFormat,
    get givenOptions() {
      return Object.entries(command.flags)
        .filter(([name, flag]) =>
          name === 'vhost' ? input.namesVhost : !isDeepStrictEqual(input.flags[name], flag.default),
        )
        .map(([name]) => name);
    },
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
    otherCluster: (asked) => connectOtherCluster(command, name, input, proc, terminal, gaps.report, asked),
    trialCluster: (trial) => connectTrial(invocation, trial),
    nodeTool,
    get bannerPrinted(): boolean {
      return shared.bannerSeen;
    },
    note: (line) => terminal.note(line),
    reportGap: gaps.report,
    hidesNotes: terminal.hidesNotes,
    confirm: async (question) =>
      input.flags.yes || terminal.confirm(namingCluster(question, settings, input.defaultVhost)),
    acceptSideEffects: async (find) => (await import('./loss-gate.ts')).acceptSideEffects(invocation, context, find),
    ask: terminal.interactive ? (prompt, isSecret) => terminal.readLine(prompt, !isSecret) : undefined,
    firstLine: () => terminal.nextLine(),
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
  return context;
}

/** Puts the cluster and its default virtual host above the last line of a question, where a long list cannot push it off the screen. */
function namingCluster(question: string, { cluster, entry, nodes, listedNames }: Settings, vhost?: string): string {
  const lines = question.split('\n');
  const last = lines.pop() ?? '';
  const node = nodes[0].name.value;
  // The default entry also lends its settings to a node that it does not list.
  const isStranger = node !== undefined && !listedNames.includes(node) && cluster.origin.startsWith('default in ');
  const name = isStranger ? node : cluster.value;
  const phrases = ['of', 'on', 'from'].flatMap((word) => [...' ,?'].map((end) => ` ${word} ${name}${end}`));
  if (vhost === undefined && phrases.some((phrase) => last.includes(phrase))) return question;
  const origin = cluster.origin.startsWith('environment ') ? ` (${cluster.origin})` : '';
  const isNode = name === node && name !== entry;
  return [
    ...lines,
    `Cluster: ${isNode ? `that of ${name}` : name}${origin}${vhost === undefined ? '' : `, virtual host "${visible(vhost)}"`}`,
    last,
  ].join('\n');
}
