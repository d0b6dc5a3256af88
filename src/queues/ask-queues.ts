import type { Queue } from '../api/queues.ts';
import type { Node } from '../cluster/cluster.ts';
import { CheckFailed } from '../errors.ts';
import { objectKey } from '../text/object-key.ts';

export type ToolNode = Pick<Node, 'name' | 'tool'>;

export type Asked = readonly Queue[] | 'all';

/** Returns the words of a queue's answer; undefined if it gave none. */
export type QueueAnswers = (queue: Queue) => readonly string[] | undefined;

/**
 * Asks queues of any virtual hosts in one call of the node tool. `question` is an Erlang function from a queue's record
 * to a line of ASCII words. Throws CheckFailed and the errors of `Node.tool`.
 */
export async function askQueues(node: ToolNode, queues: Asked, question: string): Promise<QueueAnswers> {
  const expression = `Ask = ${question}, ${selectionOf(queues)},
    io:put_chars([io_lib:format("queue ~s ~s~n", [Key, Answer]) ||
      Record <- rabbit_amqqueue:list(),
      {resource, Vhost, queue, Name} <- [amqqueue:get_name(Record)],
      Key <- [base64:encode(<<Vhost/binary, 0, Name/binary>>)],
      IsWanted(Key, Record),
      Answer <- try [Ask(Record)] catch _:_ -> [] end]),
    queues_asked.`.replace(/\n\s*/g, ' ');
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', expression], {
    quiet: true,
    deadline: 120_000 + (queues === 'all' ? 0 : queues.length * msPerQueue),
  });
  if (code !== 0 || !/^queues_asked$/m.test(stdout)) {
    throw new CheckFailed(`the node tool could not ask the queues on ${node.name} (code ${code})`, {
      node: node.name,
      hint: stderr.trim(),
    });
  }
  const answers = new Map([...stdout.matchAll(/^queue (\S+) (.*)$/gm)].map(([, key, line]) => [key, line?.split(' ')]));
  return (queue) => answers.get(keyOf(queue));
}

/** The queues answer in turn. */
const msPerQueue = 100;

/** Binds IsWanted. The length of an argument is limited, so a long list gives way to all queues of the same kind. */
function selectionOf(queues: Asked): string {
  if (queues === 'all') return 'IsWanted = fun(_, _) -> true end';
  const keys = queues.map((queue) => `<<"${keyOf(queue)}">>`).join(',');
  if (keys.length <= 20_000)
    return `Wanted = gb_sets:from_list([${keys}]), IsWanted = fun(K, _) -> gb_sets:is_member(K, Wanted) end`;
  const areReplicated = queues.every(({ type }) => type === 'quorum' || type === 'stream');
  return `IsWanted = fun(_, R) -> ${areReplicated ? 'amqqueue:get_type(R) =/= rabbit_classic_queue' : 'true'} end`;
}

const keyOf = (queue: Queue): string => Buffer.from(objectKey(queue)).toString('base64');
