import { collectItems } from '../../async/items.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import { withClusterWideLists } from '../../cluster/cluster-wide-lists.ts';
import { toolNotice } from '../../cluster/tool-notice.ts';
import { askEachVhost, sharingReads, throughApi } from '../../cluster/vhosts.ts';
import {
  closedVhostsGap,
  hiddenVhosts,
  reportHidden,
  unlistedVhostsGap,
  visibleVhosts,
} from '../../cluster/visibility.ts';
import { CheckFailed, Defect, UsageError } from '../../errors.ts';
import { Opaque, type Term } from '../../format/erlang/term.ts';
import { type List, type ListFormat, readList } from '../../format/read-list.ts';
import type { Row, Rows } from '../../format/result.ts';
import { tableCell } from '../../format/table-cell.ts';
import { type Invocation, instanceWith } from '../connecting/invocation.ts';
import type { CommandInstance } from '../declaration/command.ts';
import type { NodeToolOptions } from '../declaration/context.ts';
import { combineFailures, fallbackReason, type NodeToolFailure } from '../fallback/node-tool.ts';
import { neverStarted, throwIfNodeDown } from '../fallback/node-tool-failover.ts';
import { answerOverHttpAlone } from './http-alone.ts';

/**
 * --all-vhosts: runs a list command for each virtual host and joins the rows. Their requests share one list of the whole
 * cluster. If HTTP cannot answer for one of them, the node tool answers for all, so that a column has one form.
 */
export async function listAllVhosts(instance: CommandInstance, invocation: Invocation): Promise<Rows> {
  const { command, input, settings, terminal, gaps } = invocation;
  if (input.forward.some((word) => /^--vhost(=|$)/.test(word)))
    throw new UsageError('--all-vhosts and --vhost cannot be used together', { hint: 'Omit one of them.' });
  try {
    return await overHttp(instance, invocation);
  } catch (httpError) {
    const reason = fallbackReason(httpError, command, settings.apiOnly.value);
    if (reason === undefined) throw httpError;
    terminal.note(toolNotice(command.tool, reason));
    gaps.forgetHidden();
    return byAnyTool(instance, invocation, httpError).catch((failure: unknown) =>
      answerOverHttpAlone(instance, invocation, { httpError, failure }, (alone) => overHttp(alone, invocation)),
    );
  }
}

/** `list_vhost_limits` covers all virtual hosts in one call, with --global. */
const hasGlobal = ({ command }: Invocation): boolean => 'global' in command.flags;

async function overHttp({ context }: CommandInstance, invocation: Invocation): Promise<Rows> {
  const api = sharingReads(context.cluster.api);
  const notes = new Set<string>();
  const note = (line: string) => void notes.add(line);
  const list = async (changed: object, through: Cluster['api']): Promise<List> => {
    const cluster = throughApi(context.cluster, through);
    const flags = { ...context.flags, ...changed };
    const result = await instanceWith(invocation, context, { cluster, flags, note }).run();
    if (result.kind !== 'rows') throw new Defect(`${invocation.name} has --all-vhosts but returned no rows`);
    const { columns, rows } = result;
    return { columns, rows: Symbol.asyncIterator in rows ? await collectItems(rows) : [...rows] };
  };
  if (hasGlobal(invocation)) return joined([['', await list({ global: true }, api)]]);
  const [names, unlisted] = await Promise.all([visibleVhosts(api), unlistedVhostsGap(api)]);
  // In the other order, a list that is read again would get its first answer.
  const whole = sharingReads(withClusterWideLists(context.cluster.api, unlisted ? [] : await hiddenVhosts(api)));
  const ask = (vhost: string) => list({ vhost }, whole);
  const { answers, closed, tagNeeded } = await askEachVhost(names, { parallel: 8, note }, ask);
  for (const line of notes) context.note(line);
  const found = answers.filter(([, { rows }]) => rows.length > 0).length;
  const gap = unlisted ?? (await closedVhostsGap(api, closed)) ?? tagNeeded;
  reportHidden(context, found, gap);
  return joined(answers);
}

async function byAnyTool(instance: CommandInstance, invocation: Invocation, httpError: unknown): Promise<Rows> {
  const { cluster, settings } = invocation;
  const failures: NodeToolFailure[] = [];
  for (const node of new Set([await cluster.answering(), ...(settings.nodeGiven ? [] : cluster.nodes)])) {
    try {
      return await byTool(instance, invocation, node);
    } catch (error) {
      if (!neverStarted(error)) throw error;
      failures.push([node.name, error]);
    }
  }
  throw combineFailures(httpError, failures);
}

async function byTool(instance: CommandInstance, invocation: Invocation, node: Node): Promise<Rows> {
  const direct = invocation.cluster.retry ? undefined : await instance.askDirectly?.(node);
  if (direct?.kind === 'rows') return joined([['', { ...direct, rows: direct.rows as readonly Row[] }]]);
  const { outputFormat, note } = instance.context;
  // --output converts terms, which keep their types. Only the table names the node in a pid; CSV fails on pids in 4.3.
  const format =
    invocation.input.flags.output !== undefined ? 'erlang' : outputFormat === 'text' ? 'table' : outputFormat;
  const words = withoutOutputOptions(invocation.input.forward);
  const list = async (option: string) => {
    const call = { node, forward: [option, ...words] };
    const found = await askTool(instance, format, call);
    return invocation.input.flags.output === undefined
      ? found
      : withNamedPids(found, () => toolOutput(instance, 'table', call));
  };
  if (hasGlobal(invocation)) return joined([['', await list('--global')]]);
  const vhosts = await vhostsByTool(instance, node);
  // Each call starts an Erlang VM on the broker's machine.
  const { answers } = await askEachVhost(vhosts, { parallel: 2, note }, (vhost) => list(`--vhost=${vhost}`));
  return joined(answers);
}

/** Throws CheckFailed if the node tool fails, and the errors of `throwIfNodeDown`. */
async function vhostsByTool(instance: CommandInstance, node: Node): Promise<readonly string[]> {
  const { rows } = await askTool(instance, 'erlang', { node, command: 'list_vhosts', forward: ['name'] });
  return rows.map(([name = '']) => tableCell(name));
}

/** Gives pids the form of --output, which names their node. */
async function withNamedPids(list: List, asTable: () => Promise<string>): Promise<List> {
  const pids = list.rows
    .flat()
    .flatMap((cell) => (Array.isArray(cell) ? cell : [cell]))
    .filter((term) => term instanceof Opaque);
  if (pids.length === 0) return list;
  const { pidNamer } = await import('../../output/tool-output.ts');
  const nameOf = pidNamer(pids.map(tableCell), await asTable());
  const named = (term: Term): Term =>
    term instanceof Opaque ? (nameOf(term.text) ?? null) : Array.isArray(term) ? term.map(named) : term;
  return { ...list, rows: list.rows.map((row) => row.map(named)) };
}

const withoutOutputOptions = (words: readonly string[]): readonly string[] =>
  words.filter(
    (word, at) =>
      !/^--(no-)?(formatter|quiet|silent|table-headers|pad-to-header)$/.test(word) && words[at - 1] !== '--formatter',
  );

type ToolCall = NodeToolOptions & Required<Pick<NodeToolOptions, 'node' | 'forward'>>;

/** Throws CheckFailed with the tool's own message and exit code, and the errors of `throwIfNodeDown`. */
async function toolOutput(instance: CommandInstance, format: ListFormat, options: ToolCall): Promise<string> {
  const node = options.node.name;
  const tool = instance.nodeTool({ ...options, forward: ['--quiet', '--formatter', format, ...options.forward] });
  const output = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] };
  const exitCode = await throwIfNodeDown(tool, node, true).start((stream, chunk) => void output[stream].push(chunk));
  const stdout = Buffer.concat(output.stdout).toString();
  const stderr = Buffer.concat(output.stderr).toString().trim();
  if (exitCode !== 0)
    throw new CheckFailed(stderr.replace(/^Error:\s*/, '') || `the node tool failed on ${node}`, { node, exitCode });
  if (stderr !== '') instance.context.note(stderr);
  return stdout;
}

async function askTool(instance: CommandInstance, format: ListFormat, options: ToolCall): Promise<List> {
  const node = options.node.name;
  const stdout = await toolOutput(instance, format, options);
  try {
    return readList(stdout, format);
  } catch (cause) {
    if (format === 'table') return askTool(instance, 'erlang', options);
    throw new CheckFailed(`the node tool on ${node} printed a list that rabbitctl cannot read`, {
      node,
      cause,
      hint: 'Replace --all-vhosts with -p VHOST to see its output.',
    });
  }
}

/** Joins the lists under a first column `vhost`, sorted by virtual host and name. Policies have that column already. */
function joined(lists: readonly (readonly [vhost: string, list: List])[]): Rows {
  const columns = [...new Set(['vhost', ...lists.flatMap(([, list]) => list.columns)])];
  const rows = lists.flatMap(([vhost, list]) => {
    const places = columns.map((column) => list.columns.indexOf(column));
    return list.rows.map(
      (row): Row => places.map((at, index) => (at === -1 ? (index === 0 ? vhost : '') : (row[at] ?? null))),
    );
  });
  const nameAt = Math.max(1, columns.indexOf('name'));
  const keyed = rows.map((row) => ({ row, key: `${tableCell(row[0] ?? '')}\0${tableCell(row[nameAt] ?? '')}` }));
  keyed.sort((one, other) => Number(one.key > other.key) - Number(one.key < other.key));
  return { kind: 'rows', columns, rows: keyed.map(({ row }) => row), streamed: true };
}
