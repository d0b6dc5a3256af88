import type { Queue } from '../api/queues.ts';
import { hasReplicaOn } from '../checks/preflight/dead-letters.ts';
import { isUnreplicated } from '../checks/survey/exposed-consumers.ts';
import type { Context } from '../cli/declaration/context.ts';
import { ToolCannotConnect } from '../cluster/tool-connection.ts';
import { CheckFailed, CliError, Interrupted, NotPermitted, TimedOut } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { type Loss, queueObject } from '../queues/loss.ts';
import { backlogAdvice, findBacklogs } from '../queues/stop-losses.ts';
import { type DeadLetterContext, deadLetterLosses } from './dead-letter-losses.ts';

type StopContext = DeadLetterContext &
  Pick<Context<unknown, { 'allow-message-loss': boolean }>, 'node' | 'signal' | 'flags'>;

/** The `sideEffects` of the node tools' commands that stop or drain a node. */
export async function stopSideEffects(context: StopContext, stop: 'stop' | 'drain'): Promise<readonly Loss[]> {
  const { node } = context;
  // A drain leaves a classic queue where it is, unless it has mirrors.
  const isDisturbed = (queue: Queue) =>
    hasReplicaOn(queue, [node.name]) && !(stop === 'drain' && isUnreplicated(queue));
  return (await Promise.all([backlogLosses(context, stop), deadLetterLosses(context, node, isDisturbed)])).flat();
}

async function backlogLosses({ node, signal, flags }: StopContext, stop: 'stop' | 'drain'): Promise<readonly Loss[]> {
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
