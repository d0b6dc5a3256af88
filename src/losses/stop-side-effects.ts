import type { Context } from '../cli/declaration/context.ts';
import { ToolCannotConnect } from '../cluster/tool-connection.ts';
import { CheckFailed, CliError, Interrupted, NotPermitted, TimedOut } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { type Loss, queueObject } from '../queues/loss.ts';
import { backlogAdvice, findBacklogs } from '../queues/stop-losses.ts';

/** The `sideEffects` of the node tools' commands that stop or drain a node. */
export async function stopSideEffects(
  { node, signal, flags }: Pick<Context<unknown, { 'allow-message-loss': boolean }>, 'node' | 'signal' | 'flags'>,
  stop: 'stop' | 'drain',
): Promise<readonly Loss[]> {
  try {
    // A line in sudoers may allow the command, but not eval.
    const backlogs = await findBacklogs(node, stop, {
      signal,
      allowsStatistics: (error) => error instanceof NotPermitted,
    });
    const avoid = backlogAdvice(backlogs);
    return backlogs.map(({ vhost, name, messages, reason }) => ({
      object: queueObject(vhost, name),
      effect:
        messages === undefined
          ? `does not report how many messages it has, and loses them if ${reason}`
          : `loses ${counted(messages, 'message')}, because ${reason}`,
      avoid,
    }));
  } catch (error) {
    // The command cannot connect either, and says why.
    if (error instanceof ToolCannotConnect) return [];
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    const isUnjudged = [CheckFailed, TimedOut, NotPermitted].some((Kind) => error instanceof Kind);
    if (!isUnjudged && !flags['allow-message-loss']) throw error;
    return [{ object: `the classic queues of ${node.name}`, effect: `cannot be counted: ${error.message}` }];
  }
}
