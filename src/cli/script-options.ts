import type { Node } from '../cluster/cluster.js';
import { isTemporary } from '../cluster/retry.js';
import type { PassThroughResult, Result } from '../format/result.js';
import type { Banner, BaseCommand } from './base-command.js';
import type { Invocation } from './context.js';
import { acceptingRefusals, watchingRefusal } from './existence.js';
import { onManyNodes } from './many-nodes.js';
import { retryingTool } from './retry.js';

// The places at which --retry, --if-exists, --if-not-exists and --all-vhosts enter a run.

/** An invocation that can run its command in a changed context. */
export interface ScriptInvocation extends Invocation {
  instance(context: BaseCommand['context']): BaseCommand;
}

/** Wraps a whole command, including its fallback and output. */
export const aroundCommand = (invocation: Invocation, run: () => Promise<number>): Promise<number> =>
  acceptingRefusals(invocation, () => invocation.cluster.retry?.command(run) ?? run());

/** Wraps one call of the node tool. */
export const aroundTool = (tool: PassThroughResult, node: Node, invocation: Invocation): PassThroughResult =>
  watchingRefusal(retryingTool(tool, node, invocation), invocation);

/** Calls the command's `run`: once, or for each virtual host. */
export async function resultOf(instance: BaseCommand, invocation: ScriptInvocation): Promise<Result> {
  const { command, input, cluster } = invocation;
  if (input.flags['all-vhosts'] === true) return (await import('./all-vhosts.js')).listAllVhosts(instance, invocation);
  const repeatsNode = command.repeatable && onManyNodes(command, input.flags);
  return repeatsNode && cluster.retry ? cluster.retry.step(() => instance.run(), isTemporary) : instance.run();
}

/** The command's own banner would name one virtual host. */
export const bannerOf = async (instance: BaseCommand, { name, input }: Invocation): Promise<Banner> =>
  input.flags['all-vhosts'] === true
    ? `Listing ${name.replace('list_', '').replaceAll('_', ' ')} for all vhosts ...`
    : instance.banner?.();
