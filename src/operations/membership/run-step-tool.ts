import type { Member } from '../../cluster/runs/member.js';
import { CheckFailed } from '../../errors.js';
import type { NodeContext } from '../engine/node-context.js';

/**
 * Runs a node tool command within the state's timeout. Throws CheckFailed with its output, and the errors of `runTool`.
 * After a dropped connection, the caller must check whether the command took effect.
 */
export async function runStepTool(
  context: NodeContext,
  target: Member,
  tool: string,
  ...args: readonly string[]
): Promise<void> {
  const { engine, timeout } = context;
  // The first Ctrl-C waits for the command, because an interrupted node could end up in no cluster. A second one ends
  // the process.
  const options = { deadline: timeout * 1000 };
  const { code, stdout, stderr } = await engine.stopwatch.waiting(() => target.node.tool(tool, args, options));
  if (code === 0) return;
  const output = stderr.trim() || stdout.trim();
  throw new CheckFailed(`${tool} ${args[0] ?? ''} failed on ${target.name} with code ${code}`, {
    node: target.name,
    ...(output !== '' && { hint: output }),
  });
}
