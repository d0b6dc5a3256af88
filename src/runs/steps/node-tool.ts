import type { Member, QueryableMember } from '../../cluster/stored-runs/member.ts';
import { CheckFailed } from '../../errors.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import { ifUnreachable } from '../reach/unreachable.ts';

/**
 * Runs a node tool command within the state's timeout. Throws Locked, CheckFailed with its output, and the errors of `runTool`.
 * After a dropped connection, the caller must check whether the command took effect.
 */
export async function runStepTool(
  context: NodeContext,
  target: Member,
  tool: string,
  ...args: readonly string[]
): Promise<void> {
  const { engine, timeout } = context;
  await engine.lock.check().catch(ifUnreachable(undefined));
  // The first Ctrl-C waits for the command, because an interrupted node could end up in no cluster. A second one ends
  // the process.
  await engine.stopwatch.waiting(() => runToolOrThrow(target, tool, args, timeout));
}

/** Like `runStepTool`, outside a node's turn. `timeout` is in seconds. */
export async function runToolOrThrow(
  target: QueryableMember,
  tool: string,
  args: readonly string[],
  timeout: number,
): Promise<void> {
  const { code, stdout, stderr } = await target.node.tool(tool, args, { deadline: timeout * 1000 });
  if (code === 0) return;
  const output = stderr.trim() || stdout.trim();
  throw new CheckFailed(`${tool} ${args[0] ?? ''} failed on ${target.name} with code ${code}`, {
    node: target.name,
    ...(output !== '' && { hint: output }),
  });
}

export const toolError = ({ name }: QueryableMember, command: string, code: number, hint: string): CheckFailed =>
  new CheckFailed(`rabbitmqctl ${command} failed on ${name} with code ${code}`, { node: name, hint });

/** Asks the node tool whether a user exists. */
export async function userExists(member: QueryableMember, name: string): Promise<boolean> {
  const { stdout } = await runCtlOrThrow(member, ['list_users', '--quiet', '--no-table-headers']);
  return stdout.split('\n').some((line) => line.startsWith(`${name}\t`));
}

/** Runs rabbitmqctl, with `input` as a line on stdin. Throws CheckFailed. */
export async function runCtlOrThrow(member: QueryableMember, args: readonly string[], input?: string) {
  const output = await runCtl(member, args, input);
  if (output.code === 0) return output;
  throw toolError(member, args[0] ?? '', output.code, output.stderr.trim() || output.stdout.trim());
}

export function runCtl({ node }: QueryableMember, args: readonly string[], input?: string) {
  return node.tool('rabbitmqctl', args, {
    longnamesFirst: true,
    deadline: 60_000,
    ...(input !== undefined && { input: `${input}\n` }),
  });
}
