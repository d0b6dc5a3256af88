import { CheckFailed } from '../errors.ts';
import type { Output } from '../ssh/host.ts';
import { commandToType } from '../text/advice.ts';

/** The node tool got no answer, so the node may be running or not. */
export class ToolCannotConnect extends CheckFailed {}

/**
 * Throws ToolCannotConnect if the tool could not reach a node that may be running. The tools exit with 69 for that as
 * for a check that says no, so call this before an exit code counts as an answer.
 */
export function requireConnection(node: string, { code, stderr }: Pick<Output, 'code' | 'stderr'>): void {
  if (code === 0 || !hasNotConnected(stderr) || showsState.test(stderr)) return;
  throw new ToolCannotConnect(`the node tool cannot connect to ${node}`, {
    node,
    hint: `The Erlang cookie file may have changed since the node started, or the node hangs. To find the cause: ${commandToType('doctor', [node])}`,
  });
}

/**
 * For a broker that its machine shows as running. The tool then misses epmd because the node's name leads elsewhere or
 * epmd has died, and not because the node is stopped. Throws ToolCannotConnect.
 */
export function requireEpmd(node: string, { stderr }: Pick<Output, 'stderr'>): void {
  if (!hasNotConnected(stderr) || !stderr.includes('unable to connect to epmd')) return;
  throw new ToolCannotConnect(`the node tool cannot connect to ${node}`, {
    node,
    hint: `The broker runs, but no epmd answers at the address to which its host name resolves. To find the cause: ${commandToType('doctor', [node])}`,
  });
}

export const hasNotConnected = (stderr: string): boolean => stderr.includes('unable to perform an operation on node');

/** The tool's diagnostics: epmd does not know the node, no epmd listens, or the node has come up meanwhile. */
const showsState = /not running at all|unable to connect to epmd.*: (address|econnrefused)|\* node \S+ up,/;
