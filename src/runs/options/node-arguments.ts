import { commandOf, type RunKind } from '../../cluster/stored-runs/run-kind.ts';
import { UsageError } from '../../errors.ts';
import { type Action, isNewRun, parseAction } from '../../run-options/actions.ts';
import { commandToType } from '../../text/advice.ts';
import { checkOptions, type HasStates, type OperationFlags } from './operation-flags.ts';

/** Parsed arguments of a node operation: `NODE`, `plan NODE`, `status`, `history RUN` … */
export interface NodeArguments {
  readonly action: Action;
  readonly nodes: readonly string[];
  /** The run that `history` shows. */
  readonly run: string | undefined;
}

/** How many nodes a command line names. */
export interface NodeCount {
  readonly least: number;
  readonly most: number;
  readonly example: readonly string[];
}

export const oneNode: NodeCount = { least: 1, most: 1, example: ['rabbit@mq2'] };

interface TakesNodes {
  readonly kind: RunKind;
  readonly nodeArguments: NodeCount;
}

/** Parses the command-line arguments. Throws UsageError. */
export function parseNodeArguments(spec: TakesNodes, words: readonly string[]): NodeArguments {
  const { least, most } = spec.nodeArguments;
  const { action, names: nodes, run } = parseAction(words, most, usage(spec));
  if (isNewRun(action) && nodes.length < least) {
    throw new UsageError(least === 1 ? 'missing node name' : 'missing node names', { hint: usage(spec) });
  }
  return { action, nodes, run };
}

function usage({ kind, nodeArguments: { example } }: TakesNodes): string {
  return `${commandToType(commandOf[kind], example)}, or to preview: ${commandToType(commandOf[kind], ['plan', ...example])}. For a run in progress: status, resume, abort`;
}

/** Validates the command line without contacting the cluster. Throws UsageError. */
export function validateNodeInput<Flags extends OperationFlags>(
  spec: TakesNodes & HasStates & { readonly options: (flags: Flags, nodes: readonly string[]) => unknown },
  words: readonly string[],
  flags: NoInfer<Flags>,
): void {
  const { action, nodes } = parseNodeArguments(spec, words);
  checkOptions(spec, action, flags, () => spec.options(flags, nodes));
}
