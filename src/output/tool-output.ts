import { parseJson, printJson } from '../api/json.ts';
import { CheckFailed, DataError } from '../errors.ts';
import { parseErlang } from '../format/erlang/parse.ts';
import type { Term } from '../format/erlang/term.ts';
import { pipeFilter } from '../format/outlet.ts';
import type { PassThroughResult } from '../format/result.ts';
import type { Answer } from './shapes/shape.ts';
import { fieldsOf, toData } from './shapes/terms.ts';

/** A node tool ran, but gave no usable answer. Asking another node would repeat the command. */
export class ToolFailed extends CheckFailed {}

export interface ToolOutput {
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a node tool and returns its output. Throws ToolFailed with the tool's message and exit code. */
export async function collectToolOutput({ start }: PassThroughResult): Promise<ToolOutput> {
  const chunks = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  const code = await start((stream, chunk) => void chunks[stream].push(Buffer.from(chunk)));
  const output = { stdout: withoutEscapes(chunks.stdout), stderr: withoutEscapes(chunks.stderr) };
  if (code !== 0) throw toolFailure(output, code);
  return output;
}

function withoutEscapes(chunks: readonly Buffer[]): string {
  const filter = pipeFilter();
  return Buffer.concat([filter.take(Buffer.concat(chunks)), filter.end()]).toString();
}

export function toolFailure({ stdout, stderr }: ToolOutput, exitCode: number): ToolFailed {
  const said = (stderr.trim() || stdout.trim()).replace(/^Error:\s*/, '');
  const { message = said, result: _, ...details } = fieldsOf(tryParse(said, 'json'));
  const reason = typeof message === 'string' ? message : printJson(toData(message));
  return new ToolFailed(reason || `the node tool exited with code ${exitCode}`, { exitCode, details });
}

/**
 * Finds the value in a tool's stdout; null if stdout is empty. The tools also log there: `note` gets those lines.
 * Throws ToolFailed.
 */
export function parseOutput(stdout: string, source: Answer['source'], note: (text: string) => void): Term {
  if (source === 'text') return stdout;
  if (stdout.trim() === '') return null;
  const whole = tryParse(stdout, source);
  if (whole !== undefined) return whole;
  // Only the first line of a value is not indented, except in the JSON lists of the tools.
  const blocks = stdout.split(/(?<!^\[)\n(?=[^\s,\]}])/m);
  const terms = blocks.map((block) => tryParse(block, source));
  const at = terms.findLastIndex((term) => term !== undefined);
  if (at === -1) throw unreadable();
  note(blocks.toSpliced(at, 1).join('\n'));
  return terms[at] ?? null;
}

export const unreadable = (): ToolFailed =>
  new ToolFailed('the command has run, but rabbitctl cannot convert its answer', {
    hint: 'Without --output, rabbitctl prints the answer unchanged.',
    exitCode: 70,
  });

/** Returns undefined if the text is not exactly one value. */
export function tryParse(text: string, source: Answer['source']): Term | undefined {
  if (source === 'text') return text;
  try {
    return source === 'json' ? (parseJson(text) as Term) : parseErlang(text);
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof DataError) return undefined;
    throw error;
  }
}

/**
 * In Erlang terms, a pid has a number instead of its node's name: `<13625.948.0>`. Only tables have the form that
 * close_connection takes: `<rabbit@mq1.1798181143.948.0>`. Matches each number with the node that has most of its
 * processes in `table`. The returned function gives undefined if the match is ambiguous.
 */
export function pidNamer(pids: readonly string[], table: string): (pid: string) => string | undefined {
  const nodes = processesByNode(table.match(/<[^\s<>@]+@[^\s<>]+>/g) ?? []);
  const names = new Map<string, string>();
  for (const [number, processes] of [...processesByNode(pids)].sort((one, other) => other[1].size - one[1].size)) {
    const [best, second] = [...nodes]
      .map(([node, known]) => ({ node, shared: [...processes].filter((id) => known.has(id)).length }))
      .sort((one, other) => other.shared - one.shared);
    if (best === undefined || best.shared === (second?.shared ?? 0)) continue;
    names.set(number, best.node);
    nodes.delete(best.node);
  }
  return (pid) => {
    const [number, id] = splitPid(pid);
    return names.has(number) ? `<${names.get(number)}.${id}>` : undefined;
  };
}

function processesByNode(pids: readonly string[]): Map<string, Set<string>> {
  const nodes = new Map<string, Set<string>>();
  for (const [node, id] of pids.map(splitPid)) nodes.set(node, (nodes.get(node) ?? new Set<string>()).add(id));
  return nodes;
}

function splitPid(pid: string): readonly [node: string, process: string] {
  const parts = pid.slice(1, -1).split('.');
  return [parts.slice(0, -2).join('.'), parts.slice(-2).join('.')];
}
