import { CheckFailed } from '../../errors.js';
import type { Member } from '../member.js';
import type { NodeContext } from '../node-context.js';

/**
 * Runs a node tool command within the state's timeout. Throws CheckFailed with its output, and the errors of `runTool`.
 * After a dropped connection, the caller must check whether the command took effect.
 */
export async function tell(context: NodeContext, to: Member, tool: string, ...words: readonly string[]): Promise<void> {
  const { engine, timeout } = context;
  // The first Ctrl-C waits for the command, because an interrupted node could end up in no cluster. A second one ends
  // the process.
  const options = { deadline: timeout * 1000 };
  const { code, stdout, stderr } = await engine.stopwatch.waiting(() => to.node.tool(tool, words, options));
  if (code === 0) return;
  const said = stderr.trim() || stdout.trim();
  throw new CheckFailed(`${tool} ${words[0] ?? ''} failed on ${to.name} with code ${code}`, {
    node: to.name,
    ...(said !== '' && { hint: said }),
  });
}
