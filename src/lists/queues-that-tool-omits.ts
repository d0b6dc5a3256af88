import type { Context } from '../cli/declaration/context.ts';
import { erlangBinary } from '../cli/fallback/evaluate.ts';
import type { Node } from '../cluster/cluster.ts';
import { asUnknown, TimedOut, Unavailable } from '../errors.ts';
import { counted } from '../format/prose.ts';
import { quotedName, shownName } from '../format/visible.ts';
import { joinFirst } from '../text/first-few.ts';
import { decodeObjectKey } from '../text/object-key.ts';

/**
 * Names the queues of a virtual host, or of all, that `rabbitmqctl list_queues` omits without a word. The tool asks each
 * running node for its own queues, and adds only the classic queues that were stopped in good order.
 */
export async function reportQueuesThatToolOmits(
  { reportGap, note }: Pick<Context<unknown, unknown>, 'reportGap' | 'note'>,
  node: Node,
  vhost: string | undefined,
): Promise<void> {
  const problem = `${node.name} did not say whether this list lacks queues that are down`;
  const output = await node
    .tool('rabbitmqctl', ['eval', question(vhost)], { quiet: true, deadline: 60_000 })
    .catch((error: unknown) => (error instanceof TimedOut ? error : asUnknown(error)));
  if (output instanceof TimedOut) return reportGap(new Unavailable(`${problem}: ${output.message}`));
  // sudoers may allow only the lists.
  if (output?.code !== 0) return note(`Warning: ${problem}, because rabbitmqctl eval failed there.`);
  const omitted = [...output.stdout.matchAll(/^omitted (\S+) (\S+)$/gm)].map(([, key = '', home]) => {
    const queue = decodeObjectKey(key);
    return `${shownName(queue.name)}${vhost === undefined ? ` in vhost ${quotedName(queue.vhost)}` : ''} on ${home}`;
  });
  if (omitted.length === 0) return;
  const hint = 'The node tool omits such queues. To list only the queues that are up, add --online.';
  const lacking = `${counted(omitted.length, 'queue')} that ${omitted.length === 1 ? 'is' : 'are'} down`;
  reportGap(new Unavailable(`this list lacks ${lacking}: ${joinFirst(omitted.toSorted(), 20)}`, { hint }));
}

/** A stream has no process while it is being declared. */
const question = (vhost: string | undefined): string =>
  `Running = try rabbit_nodes:list_running() catch error:undef -> rabbit_mnesia:cluster_nodes(running) end,
  Homes = fun(Q) -> case amqqueue:get_pid(Q) of {_, N} -> [N]; P when is_pid(P) -> [node(P)]; _ -> [] end end,
  Down = [{amqqueue:get_name(Q), Home} || Q <- rabbit_amqqueue:list(${vhost === undefined ? '' : erlangBinary(vhost)}), Home <- Homes(Q),
    amqqueue:get_state(Q) =:= crashed orelse not lists:member(Home, Running)],
  Listed = [amqqueue:get_name(Q) || V <- lists:usort([V || {{resource, V, _, _}, _} <- Down]), Q <- rabbit_amqqueue:list_down(V)],
  io:put_chars([["omitted ", base64:encode(<<V/binary, 0, Name/binary>>), " ", atom_to_list(Home), 10] ||
    {{resource, V, _, Name}, Home} <- maps:to_list(maps:without(Listed, maps:from_list(Down)))]).`.replace(
    /\n\s*/g,
    ' ',
  );
