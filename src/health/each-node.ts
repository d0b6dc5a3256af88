import { commandToType } from '../advice.js';
import { ApiUnavailable } from '../api/errors.js';
import { CliError, Interrupted, TimedOut } from '../errors.js';
import { type Answering, type Asked, answering } from './ask-nodes.js';
import { type CheckName, type Finding, type Outcome, outcome, together } from './finding.js';

/**
 * Runs a check in parallel on each answering node. A timeout becomes a finding; a node that cannot provide the data
 * counts as not checked.
 */
export async function eachNode(
  { nodes }: Pick<Asked, 'nodes'>,
  check: CheckName,
  ask: (of: Answering) => Promise<readonly Finding[]>,
): Promise<Outcome> {
  return together(await Promise.all(answering(nodes).map((of) => found(check, of.name, () => ask(of)))));
}

/** Like `eachNode`, but asks only the first answering node about the whole cluster. */
export async function firstNode(
  { nodes }: Pick<Asked, 'nodes'>,
  check: CheckName,
  ask: (of: Answering) => Promise<readonly Finding[]>,
): Promise<Outcome> {
  const [first] = answering(nodes);
  return first === undefined ? outcome([]) : found(check, first.name, () => ask(first));
}

async function found(check: CheckName, node: string, ask: () => Promise<readonly Finding[]>): Promise<Outcome> {
  try {
    return outcome(await ask());
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    if (error instanceof ApiUnavailable || error instanceof TimedOut) return outcome([unanswered(check, node, error)]);
    return outcome([], [{ check, node, reason: error.message }]);
  }
}

/** The node answered a moment ago, so a request that hangs now indicates a problem. */
const unanswered = (check: CheckName, node: string, { message }: CliError): Finding => ({
  ...{ check, node, level: 'warning' },
  message: `did not answer this question: ${message}`,
  advice: `Ask again, with a longer --timeout if it is busy. Its log may say what hangs: ${commandToType('log_tail', [], { node })}`,
});
