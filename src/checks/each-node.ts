import { commandToType } from '../advice.js';
import { ApiUnavailable } from '../api/errors.js';
import { CliError, Interrupted, TimedOut } from '../errors.js';
import { type CheckName, type HealthFinding, type Outcome, outcome } from './finding.js';
import { type AnsweringNode, answering, type Snapshot } from './snapshot.js';

export interface NodeResults<Target, Result> {
  readonly found: readonly Result[];
  readonly unchecked: readonly { readonly node: Target; readonly error: CliError }[];
}

/**
 * Asks all nodes in parallel and keeps their order. `onFailure` may turn a node's error into a result; otherwise the
 * node counts as unchecked. Throws only for an interruption or a bug.
 */
export async function askEach<Target, Result>(
  nodes: readonly Target[],
  ask: (node: Target) => Promise<readonly Result[]>,
  onFailure?: (node: Target, error: CliError) => Result | undefined,
): Promise<NodeResults<Target, Result>> {
  const results = await Promise.all(
    nodes.map(async (node): Promise<NodeResults<Target, Result>> => {
      try {
        return { found: await ask(node), unchecked: [] };
      } catch (error) {
        if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
        const result = onFailure?.(node, error);
        return result === undefined ? { found: [], unchecked: [{ node, error }] } : { found: [result], unchecked: [] };
      }
    }),
  );
  return { found: results.flatMap(({ found }) => found), unchecked: results.flatMap(({ unchecked }) => unchecked) };
}

/**
 * Runs a check in parallel on each answering node. A timeout becomes a finding; a node that cannot provide the data
 * counts as not checked.
 */
export async function eachNode(
  { nodes }: Pick<Snapshot, 'nodes'>,
  check: CheckName,
  ask: (node: AnsweringNode) => Promise<readonly HealthFinding[]>,
): Promise<Outcome> {
  const { found, unchecked } = await askEach(answering(nodes), ask, ({ name }, error) =>
    error instanceof ApiUnavailable || error instanceof TimedOut ? unanswered(check, name, error) : undefined,
  );
  return outcome(
    found,
    unchecked.map(({ node, error }) => ({ check, node: node.name, reason: error.message })),
  );
}

/** Like `eachNode`, but asks only the first answering node about the whole cluster. */
export async function firstNode(
  { nodes }: Pick<Snapshot, 'nodes'>,
  check: CheckName,
  ask: (node: AnsweringNode) => Promise<readonly HealthFinding[]>,
): Promise<Outcome> {
  return eachNode({ nodes: answering(nodes).slice(0, 1) }, check, ask);
}

/** The node answered a moment ago, so a request that hangs now indicates a problem. */
const unanswered = (check: CheckName, node: string, { message }: CliError): HealthFinding => ({
  ...{ check, node, level: 'warning' },
  message: `did not answer this check: ${message}`,
  advice: `Try again, with a longer --timeout if the node is busy. Check its log: ${commandToType('log_tail', [], { node })}`,
});
