import type { Context } from '../cli/declaration/context.ts';
import { erlangBinary } from '../cli/fallback/evaluate.ts';
import { requestedFormatter } from '../cli/flags/global.ts';
import { askNode, knowsToolOutput, type NodeAnswer } from '../cluster/ask-node.ts';
import type { Node } from '../cluster/cluster.ts';
import { printErlang, printErlangLine } from '../format/erlang/print.ts';
import { Atom, codePoints, Opaque, type Term, Tuple } from '../format/erlang/term.ts';
import { type Result, type Row, rawText } from '../format/result.ts';
import { proplist, tableCell } from '../format/table-cell.ts';
import { hasFeature } from '../versions/capabilities.ts';

type ListContext = Pick<Context<unknown, unknown>, 'flags' | 'settings' | 'signal'>;

/** A property list. */
type Item = readonly Tuple[];

/** The answer of `list_channels` without the node tool. Returns undefined and throws like `askNode`. */
export async function channelsOnNode(
  context: ListContext,
  node: Node,
  columns: readonly string[],
): Promise<Result | undefined> {
  const expression = `Collect(rabbit_channel, emit_info_all, [[${columns.join(', ')}]], ${patience(context)})`;
  const answer = await ask(context, node, 'list_channels', expression);
  if (answer === undefined || !knowsToolOutput(answer.version)) return undefined;
  const rows = (answer.term as readonly Item[]).map(rowMaker(context, answer, columns));
  return formatterOf(context) === 'erlang'
    ? erlangText(
        rows.map((row) => proplist(columns, row)),
        answer,
      )
    : { kind: 'rows', columns, rows, streamed: true };
}

/** Like `channelsOnNode`, for `list_consumers`. The node tool gets a virtual host that does not exist. */
export async function consumersOnNode(
  context: ListContext,
  node: Node,
  columns: readonly string[],
  vhost: string,
): Promise<Result | undefined> {
  const expression = `Vhost = ${erlangBinary(vhost)}, true = rabbit_vhost:exists(Vhost), ${consumersOfVhost(patience(context))}`;
  const answer = await ask(context, node, 'list_consumers', expression);
  if (answer === undefined || !knowsToolOutput(answer.version)) return undefined;
  const toRow = rowMaker(context, answer, columns);
  const ofQueues = (answer.term as readonly (readonly Item[])[]).map((items) => items.map(toRow));
  return formatterOf(context) === 'erlang'
    ? erlangText(
        ofQueues.map((rows) => rows.map((row) => proplist(columns, row))),
        answer,
      )
    : { kind: 'rows', columns, rows: ofQueues.flat(), streamed: true };
}

/** The consumers of all virtual hosts, with a first column `vhost`. No node tool has this list, so any version may answer. */
export async function allConsumersOnNode(
  context: ListContext,
  node: Node,
  requested: readonly string[],
): Promise<Result | undefined> {
  // Each question scans all queues. One with the wildcard '_' is enough, on a node that knows it.
  const expression = `Vhosts = case catch rabbit_amqqueue:list('_') of [_ | _] -> ['_']; _ -> rabbit_vhost:list_names() end,
    [[{vhost, element(2, proplists:get_value(queue_name, Item))} | Item] || Vhost <- Vhosts, Items <- ${consumersOfVhost('infinity')}, Item <- Items]`;
  const answer = await ask(context, node, 'list_consumers', expression, true);
  if (answer === undefined) return undefined;
  const columns = ['vhost', ...requested];
  const rows = (answer.term as readonly Item[]).map(rowMaker(context, answer, columns));
  return { kind: 'rows', columns, rows, streamed: true };
}

const consumersOfVhost = (patience: number | 'infinity'): string =>
  `Collect(rabbit_amqqueue, emit_consumers_all, [Vhost], ${patience})`;

/** In ms. If a queue, channel or member is silent for longer, the node tool takes over, because it prints the other rows meanwhile. */
const patience = ({ settings }: ListContext): number => Math.min(3000, Math.ceil((settings.timeout.value ?? 6) * 500));

/** --output takes the terms as they are. */
const formatterOf = ({ flags }: ListContext): string =>
  flags.output === undefined ? (requestedFormatter(flags) ?? 'table') : 'output';

async function ask(context: ListContext, node: Node, command: string, expression: string, isOwnList = false) {
  const { settings, signal } = context;
  // The other formatters of the tools crash on a pid, or print it in Elixir's notation.
  if (!isOwnList && !['table', 'csv', 'json', 'json_stream', 'erlang', 'output'].includes(formatterOf(context)))
    return undefined;
  const file = 'lists/scripts/collect.erl';
  return askNode(node, { command, file, expression, timeout: settings.timeout.value, signal, mayStartVm: isOwnList });
}

const erlangText = (term: Term, { otp }: NodeAnswer): Result => rawText(`${printErlang(term, { otp })}\n`);

/** Returns a function that picks the columns of an item, in the notation that the node tool has for the formatter. */
function rowMaker(context: ListContext, { version }: NodeAnswer, columns: readonly string[]): (item: Item) => Row {
  const cell = notation(formatterOf(context), version);
  return (item) => {
    const fields = new Map(item.map(({ items: [key = null, value = null] }) => [tableCell(key), value]));
    return columns.map((column) => {
      const value = fields.get(column) ?? null;
      // {resource, Vhost, queue, Name}
      return cell(column === 'queue_name' ? ((value as Tuple).items[3] ?? null) : value);
    });
  };
}

function notation(formatter: string, version: string): (value: Term) => Term {
  if (formatter === 'output') return (value) => value;
  if (formatter !== 'erlang' && !formatter.startsWith('json'))
    return (value) => (Array.isArray(value) ? printErlangLine(withoutTypes('table', value)) : value);
  // Erlang prints a number for the node of a pid, which means something only within one call.
  const numbers = new Map<string, number>();
  const numbered = ({ text }: Opaque) =>
    text.replace(/(?<=^<).*(?=\.\d+\.\d+>$)/, (node) => String(numbers.getOrInsert(node, numbers.size + 1)));
  if (formatter === 'erlang') return (value) => (value instanceof Opaque ? new Opaque(numbered(value)) : value);
  const isWrapped = hasFeature(version, formatter === 'json' ? 'wrapped_pids_in_json' : 'one_json_encoder');
  const inJson = (value: Term): Term => {
    if (value instanceof Opaque) return isWrapped ? `Pid(#PID${numbered(value)})` : `#PID${numbered(value)}`;
    if (value instanceof Tuple) return new Tuple(...value.items.map(inJson));
    return Array.isArray(value) ? value.map(inJson) : (value ?? new Atom('undefined'));
  };
  return inJson;
}

/** An AMQP value as a table cell has it: without types, and with texts as lists of characters. */
function withoutTypes(type: string, value: Term = null): Term {
  if (type === 'longstr') return codePoints(tableCell(value));
  if (!Array.isArray(value)) return value;
  return value.map(({ items }: Tuple) => {
    const [itemType = null, item] = items.slice(-2);
    const plain = withoutTypes(tableCell(itemType), item);
    return type === 'table' ? new Tuple(withoutTypes('longstr', items[0]), plain) : plain;
  });
}
