import type { Queue } from '../api/queues.ts';
import { hasQueueTotals } from '../api/unlisted-queues.ts';
import type { Node } from '../cluster/cluster.ts';
import { CheckFailed } from '../errors.ts';
import { objectKey } from '../text/object-key.ts';

/**
 * Adds the queues that HTTP omits (see `hasQueueTotals`), with their type and node from the node tool.
 * Throws API errors, those of `Node.tool`, and CheckFailed.
 */
export async function withOmittedQueues(
  node: Pick<Node, 'api' | 'name' | 'tool'>,
  listed: readonly Queue[],
): Promise<readonly Queue[]> {
  if (!(await hasQueueTotals(node.api))) return listed;
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', expression], { quiet: true });
  if (code !== 0 || !/^queues_listed$/m.test(stdout))
    throw new CheckFailed(`the node tool could not list the queues on ${node.name} (code ${code})`, {
      hint: stderr.trim(),
    });
  const known = new Set(listed.map(objectKey));
  const omitted = [...stdout.matchAll(/^queue (\S+) (\S+) rabbit_(\w+)_queue (\S+)$/gm)]
    .map(([, vhost = '', name = '', type = '', home = '']) => ({
      vhost: decode(vhost),
      name: decode(name),
      type,
      node: home,
    }))
    .filter((one) => !known.has(objectKey(one)));
  return [...listed, ...omitted];
}

const decode = (base64: string): string => Buffer.from(base64, 'base64').toString();

const expression = `io:put_chars([io_lib:format("queue ~s ~s ~s ~s~n",
    [base64:encode(Vhost), base64:encode(Name), amqqueue:get_type(Q), try amqqueue:qnode(Q) catch _:_ -> none end]) ||
    Q <- rabbit_amqqueue:list(),
    amqqueue:get_exclusive_owner(Q) =:= none,
    {resource, Vhost, queue, Name} <- [amqqueue:get_name(Q)]]),
  queues_listed.`.replace(/\n\s*/g, ' ');
