import { painter } from './colours.ts';
import { errorText, exitCodeOf } from './error-text.ts';
import { isJson } from './formatter.ts';
import { jsonText } from './json-value.ts';
import type { Outlet, Outlets } from './outlet.ts';
import type { PrintOptions } from './print.ts';
import { displayWidth } from './prose.ts';
import type { PerNode, Result } from './result.ts';
import { visibleJson, visibleLines } from './visible.ts';

type ResultPrinter = (result: Result, options: PrintOptions, outlets: Outlets) => Promise<number>;

/** Runs and prints the nodes' results in parallel, then lists the failed nodes. Returns the highest exit code. */
export async function printPerNode(
  { results, parallel }: PerNode,
  options: PrintOptions,
  outlets: Outlets,
  print: ResultPrinter,
): Promise<number> {
  const nodes = [...results];
  const printNodes = isJson(options.formatter) ? printObject : printLines;
  const codes = await printNodes(nodes, { ...options, parallel }, outlets, print);
  const failed = nodes.flatMap(([node], index) => (codes[index] === 0 ? [] : ([[node, codes[index] ?? 0]] as const)));
  if (failed.length > 0 && nodes.length > 1) await outlets.stderr.write(failureSummary(failed, nodes.length, options));
  return Math.max(0, ...codes);
}

type NodeTask = readonly [node: string, ask: () => Result | Promise<Result>];
type PerNodePrintOptions = PrintOptions & Pick<PerNode, 'parallel'>;

/** Prefixes each line with its node. Whole lines are interleaved in order of arrival. */
async function printLines(
  nodes: NodeTask[],
  options: PerNodePrintOptions,
  outlets: Outlets,
  print: ResultPrinter,
): Promise<number[]> {
  const widest = options.forPeople ? Math.max(0, ...nodes.map(([node]) => displayWidth(node))) : 0;
  const onStdout = nodePrefixer(widest, options.colour.stdout && outlets.stdout.terminal);
  const onStderr = nodePrefixer(widest, options.colour.stderr);
  const width = options.width - widest - 2;
  return mapConcurrently(nodes, options, async ([node, getResult]) => {
    const stdout = prefixedOutlet(outlets.stdout, onStdout(node));
    const stderr = prefixedOutlet(outlets.stderr, onStderr(node));
    const code = await printNode(getResult, { ...options, node, width }, { stdout, stderr }, print);
    await Promise.all([stdout.end(), stderr.end()]);
    return code;
  });
}

/** Like `mapSideBySide`, but a failure does not wait for the other nodes: their streams may never end. */
export async function mapConcurrently<T>(
  nodes: NodeTask[],
  { parallel = nodes.length }: Pick<PerNode, 'parallel'>,
  work: (entry: NodeTask) => Promise<T>,
): Promise<T[]> {
  const done: T[] = [];
  const pending = nodes.entries();
  const worker = async () => {
    for (const [index, entry] of pending) done[index] = await work(entry);
  };
  await Promise.all(Array.from({ length: Math.min(parallel, nodes.length) }, worker));
  return done;
}

function failureSummary(
  failed: readonly (readonly [string, number])[],
  total: number,
  { formatter }: PrintOptions,
): string {
  const message = `Failed on ${failed.length} of ${total} nodes`;
  if (isJson(formatter)) return `${jsonText({ result: 'error', message, codes: Object.fromEntries(failed) })}\n`;
  return `${message}: ${failed.map(([node, code]) => `${node} (exit code ${code})`).join(', ')}\n`;
}

function nodePrefixer(widest: number, colour: boolean) {
  const paint = painter(colour);
  return (node: string): string =>
    `${paint(`${node}:`, 'label')}${' '.repeat(Math.max(0, widest - displayWidth(node)))} `;
}

/** Prints a node's result or error, so that an unreachable node does not stop the others. */
async function printNode(
  getResult: NodeTask[1],
  options: PrintOptions,
  outlets: Outlets,
  print: ResultPrinter,
): Promise<number> {
  try {
    return await print(await getResult(), options, outlets);
  } catch (error) {
    const { terminal } = outlets.stderr;
    await outlets.stderr.write(errorText(error, { json: false, colour: options.colour.stderr, terminal }));
    return exitCodeOf(error);
  }
}

/** Prints one JSON object keyed by node, after all nodes have finished. */
async function printObject(
  nodes: NodeTask[],
  options: PerNodePrintOptions,
  outlets: Outlets,
  print: ResultPrinter,
): Promise<number[]> {
  const members = await mapConcurrently(nodes, options, (entry) => collectJson(entry, options, outlets, print));
  const object = `{${members.map(({ node, json }) => `${jsonText(node)}:${json}`).join(',')}}\n`;
  await outlets.stdout.write(outlets.stdout.terminal ? visibleJson(object) : object);
  for (const { node, warnings } of members) {
    const stderr = prefixedOutlet(outlets.stderr, `${node}: `);
    await stderr.write(stderr.terminal ? visibleLines(warnings) : warnings);
    await stderr.end();
  }
  return members.map(({ code }) => code);
}

interface NodeJsonResult {
  readonly node: string;
  readonly code: number;
  readonly json: string;
  /** Text for stderr that is not part of the JSON. */
  readonly warnings: string;
}

/** Returns the node's JSON as text, so that large numbers are not rounded. Falls back to the tool's raw output or the error. */
async function collectJson(
  [node, getResult]: NodeTask,
  options: PrintOptions,
  outlets: Outlets,
  print: ResultPrinter,
): Promise<NodeJsonResult> {
  const stdout = memoryOutlet(outlets.stdout);
  const stderr = memoryOutlet(outlets.stdout);
  try {
    const code = await print(await getResult(), { ...options, node, formatter: 'json' }, { stdout, stderr });
    const value = code === 0 ? compactJson(stdout.text()) : undefined;
    if (value !== undefined) return { node, code, json: value, warnings: stderr.text() };
    return { node, code, json: jsonText({ code, stdout: stdout.text(), stderr: stderr.text() }), warnings: '' };
  } catch (error) {
    const code = exitCodeOf(error);
    const text = errorText(error, { json: true, colour: false });
    return { node, code, json: text.trimEnd().replace('{', `{"code":${code},`), warnings: '' };
  }
}

/** Joins valid JSON into one line, else returns undefined. This is safe because JSON strings contain no raw newlines. */
function compactJson(text: string): string | undefined {
  try {
    JSON.parse(text);
    return text.trim().replace(/\s*\n\s*/g, '');
  } catch {
    return undefined;
  }
}

/** Forwards complete lines, each with the prefix. `end` flushes an unterminated last line. */
export function prefixedOutlet(target: Outlet, prefix: string): Outlet & { end(): Promise<void> } {
  const prefixBytes = Buffer.from(prefix);
  let partialLine: Buffer[] = [];
  return {
    terminal: target.terminal,
    gone: target.gone,
    get closed() {
      return target.closed;
    },
    write(chunk) {
      // Copy the chunk, because the writer may reuse it.
      const bytes = Buffer.from(chunk);
      const end = bytes.lastIndexOf(lineEnd) + 1;
      const lines = end === 0 ? Buffer.alloc(0) : Buffer.concat([...partialLine, bytes.subarray(0, end)]);
      if (end > 0) partialLine = [];
      if (end < bytes.length) partialLine.push(bytes.subarray(end));
      return target.write(prefixLines(lines, prefixBytes));
    },
    async end() {
      if (partialLine.length > 0) await target.write(Buffer.concat([prefixBytes, ...partialLine, Buffer.of(lineEnd)]));
    },
  };
}

/** Returns an outlet that buffers its output in memory. */
export function memoryOutlet({ gone }: Pick<Outlet, 'gone'>): Outlet & { text(): string } {
  const chunks: Buffer[] = [];
  return {
    terminal: false,
    gone,
    closed: false,
    async write(chunk) {
      chunks.push(Buffer.from(chunk));
    },
    text: () => Buffer.concat(chunks).toString('utf8'),
  };
}

const lineEnd = 0x0a;

/** Works on bytes: a tool need not print UTF-8. */
function prefixLines(lines: Buffer, prefix: Buffer): Buffer {
  const parts: Buffer[] = [];
  for (let start = 0; start < lines.length;) {
    const end = lines.indexOf(lineEnd, start) + 1;
    parts.push(prefix, lines.subarray(start, end));
    start = end;
  }
  return Buffer.concat(parts);
}
