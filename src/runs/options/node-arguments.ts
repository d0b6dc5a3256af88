import { commandToType } from '../../advice.js';
import { commandOf, type NodeKind } from '../../cluster/runs/run-kind.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { UsageError } from '../../errors.js';
import {
  type Action,
  actions,
  checkOptions,
  defaultOperationFlags,
  type OperationFlags,
  runOptionsOf,
} from './operation-flags.js';

/** Parsed arguments of a node operation: `NODE`, `plan NODE`, `status`, `history RUN` … */
export interface NodeArguments {
  readonly action: Action;
  readonly nodes: readonly string[];
  /** The run that `history` shows. */
  readonly run: string | undefined;
}

/** Options of node operations; each command has a subset. */
export type NodeOperationFlags = Partial<Omit<OperationFlags, 'nodes' | 'canary'>>;

/** Parses the command-line arguments. Throws UsageError. */
export function parseNodeArguments(kind: NodeKind, words: readonly string[]): NodeArguments {
  const { least, most } = nodeCountRange(kind);
  const [first = '', ...rest] = words;
  // A node named like a subcommand needs its full name: rabbit@plan.
  const action = actions.find((known) => known === first);
  const nodes = action === undefined ? words : action === 'plan' || action === 'run' ? rest : [];
  const surplus = action === undefined || nodes === rest ? nodes.slice(most) : rest.slice(action === 'history' ? 1 : 0);
  if (surplus.length > 0) throw new UsageError(`too many arguments: ${surplus.join(' ')}`, { hint: usage(kind) });
  const asksForRun = action === undefined || action === 'plan' || action === 'run';
  if (asksForRun && nodes.length < least) {
    throw new UsageError(least === 1 ? 'missing node name' : 'missing node names', { hint: usage(kind) });
  }
  return { action: action ?? 'run', nodes, run: action === 'history' ? rest[0] : undefined };
}

function nodeCountRange(kind: NodeKind): { readonly least: number; readonly most: number } {
  if (kind === 'create-cluster') return { least: 2, most: Number.POSITIVE_INFINITY };
  return kind === 'replace-node' ? { least: 2, most: 2 } : { least: 1, most: 1 };
}

function usage(kind: NodeKind): string {
  const nodes = {
    'create-cluster': ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3'],
    'replace-node': ['rabbit@mq2', 'rabbit@mq4'],
  };
  const example = kind === 'create-cluster' || kind === 'replace-node' ? nodes[kind] : ['rabbit@mq2'];
  return `${commandToType(commandOf[kind], example)}, or first: ${commandToType(commandOf[kind], ['plan', ...example])}. For a run in progress: status, resume, abort`;
}

/** Validates the command line without contacting the cluster. Throws UsageError. */
export function validateNodeInput(kind: NodeKind, words: readonly string[], flags: NodeOperationFlags): void {
  const { action, nodes } = parseNodeArguments(kind, words);
  checkOptions(action, flags, () => nodeOptionsOf(kind, nodes, flags));
}

/** Builds the run options. Throws UsageError for invalid combinations. */
export function nodeOptionsOf(kind: NodeKind, nodes: readonly string[], flags: NodeOperationFlags): RunOptions {
  const options = runOptionsOf(kind, { ...defaultOperationFlags, ...flags, nodes });
  const { install, 'install-version': installVersion, ram } = flags;
  if (installVersion !== undefined && !install) throw new UsageError('--install-version needs --install');
  if (flags.erlang !== undefined && !install) throw new UsageError('--erlang needs --install');
  if (install && options.commands) throw new UsageError('--install uses apt and systemd: omit the custom commands');
  return {
    ...options,
    ...(install && { install, ...(kind === 'add-node' && { withReplicas: true }) }),
    ...(installVersion !== undefined && { installVersion }),
    ...(ram && { ram }),
  };
}
