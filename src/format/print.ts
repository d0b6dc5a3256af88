import { hideSecrets } from '../text/hide-secrets.ts';
import { painter, type StreamColours } from './colours.ts';
import type { Term } from './erlang/term.ts';
import { type FormatOptions, type Formatter, isJson, isMachineReadable, loadFormatter } from './formatter.ts';
import { type Outlet, type Outlets, type OutStream, outlet, pipeFilter, terminalFilter } from './outlet.ts';
import type { PassThroughResult, Result, Rows, Sink } from './result.ts';
import { visibleLines } from './visible.ts';

export interface PrintOptions {
  readonly formatter: string;
  readonly banner?: readonly string[];
  readonly quiet: boolean;
  readonly silent: boolean;
  readonly tableHeaders: boolean;
  readonly padToHeader: boolean;
  /** Erlang's release on the node. */
  readonly otp: number;
  /** The node name for JSON output. */
  readonly node?: string;
  /** True if stdout is a terminal and no formatter was requested. */
  readonly forPeople: boolean;
  /** Scripts parse a piped stdout: the formatters leave it plain even if colour is forced. */
  readonly colour: StreamColours;
  readonly width: number;
  /** Keeps a spreadsheet from evaluating the fields of the formatter csv. */
  readonly guardsFormulas?: boolean;
}

export interface Streams {
  readonly stdout: OutStream;
  readonly stderr: OutStream;
}

/** Prints a command's Result and resolves to the exit code once everything is written. */
export function print(result: Result, options: PrintOptions, streams: Streams): Promise<number> {
  return printTo(result, options, { stdout: outlet(streams.stdout), stderr: outlet(streams.stderr) });
}

/** Prints the banner. The node tools print it on stdout before the command runs. */
export async function printBanner(options: PrintOptions, streams: Streams): Promise<void> {
  if (options.quiet || options.silent || isMachineReadable(options.formatter)) return;
  const stdout = outlet(streams.stdout);
  const text = (options.banner ?? []).map((line) => `${hideSecrets(line)}\n`).join('');
  await stdout.write(stdout.terminal ? visibleLines(text) : text);
}

async function printTo(result: Result, options: PrintOptions, outlets: Outlets): Promise<number> {
  // Each node's result comes here again, before its lines get their prefix.
  if (options.guardsFormulas && ['value', 'rows', 'passed'].includes(result.kind)) {
    const stdout = (await import('./formulas.ts')).guardingOutlet(outlets.stdout);
    return printTo(result, { ...options, guardsFormulas: false }, { ...outlets, stdout }).finally(stdout.end);
  }
  switch (result.kind) {
    case 'nothing':
      return isJson(options.formatter) ? printValue(successValue(options.node), options, outlets) : 0;
    case 'value':
      return printValue(result.value, options, outlets);
    case 'rows':
      return printRows(result, options, outlets);
    case 'bytes':
      return printBytes(result.chunks, outlets);
    case 'passed':
      return streamToolOutput(result, outlets);
    case 'perNode': {
      const { printPerNode } = await import('./per-node.ts');
      return printPerNode(result, options, outlets, printTo);
    }
  }
}

const successValue = (node: string | undefined): Term => ({ ...(node === undefined ? {} : { node }), result: 'ok' });

async function printValue(value: Term, options: PrintOptions, { stdout }: Outlets): Promise<number> {
  const formatter = await formatterFor(options, stdout);
  await stdout.write(formatter.formatValue(value, formatOptions(options, stdout)));
  return 0;
}

async function printRows(list: Rows, options: PrintOptions, { stdout }: Outlets): Promise<number> {
  const formatter = await formatterFor(options, stdout);
  const format = formatter.formatRows(list, formatOptions(options, stdout));
  for await (const text of formatBatches(list.rows, format.row)) {
    await stdout.write(text);
    if (stdout.closed) return 0;
  }
  await stdout.write(format.end());
  const rest = format.rest?.();
  if (rest === undefined || stdout.hold?.(rest)) return 0;
  for (const part of rest) {
    await stdout.write(part);
    if (stdout.closed) break;
  }
  return 0;
}

/** Formats rows in batches. Asynchronous rows are yielded as soon as they arrive. */
async function* formatBatches(rows: Rows['rows'], format: (row: readonly Term[]) => string): AsyncGenerator<string> {
  if (Symbol.asyncIterator in rows) {
    for await (const rowBatch of rows) yield rowBatch.map(format).join('');
    return;
  }
  let batch = '';
  for (const row of rows) {
    batch += format(row);
    if (batch.length < 16_384) continue;
    yield batch;
    batch = '';
  }
  yield batch;
}

async function printBytes(chunks: AsyncIterable<Uint8Array>, { stdout }: Outlets): Promise<number> {
  const filter = stdout.terminal ? terminalFilter() : undefined;
  for await (const chunk of chunks) {
    await stdout.write(filter?.take(chunk) ?? chunk);
    if (stdout.closed) break;
  }
  await stdout.write(filter?.end() ?? '');
  return 0;
}

async function formatterFor(options: PrintOptions, { terminal }: Outlet): Promise<Formatter> {
  const formatter = await loadFormatter(options.formatter);
  if (!options.forPeople && !terminal) return formatter;
  const { forPeople, forTerminal } = await import('./terminal-table.ts');
  return (options.forPeople ? forPeople : forTerminal)(options.formatter, formatter);
}

const formatOptions = (options: PrintOptions, { terminal }: Outlet): FormatOptions => ({
  ...options,
  paint: painter(options.colour.stdout && terminal),
});

/**
 * Streams a tool's output. If the reader closes the pipe, the sink throws and the tool gets time to exit, so that it
 * leaves no remote process behind.
 */
async function streamToolOutput(
  { start, verbatim, writesFiles }: PassThroughResult,
  outlets: Outlets,
): Promise<number> {
  const filterFor = ({ terminal }: Outlet) =>
    verbatim === true ? undefined : terminal ? terminalFilter() : pipeFilter();
  const filters = { stdout: filterFor(outlets.stdout), stderr: filterFor(outlets.stderr) };
  let copied: Promise<unknown> = Promise.resolve();
  let sinkHasThrown = false;
  const copy = async (stream: 'stdout' | 'stderr', chunk: Uint8Array) => {
    await outlets[stream].write(filters[stream]?.take(chunk) ?? chunk);
    if (!outlets.stdout.closed) return;
    sinkHasThrown = true;
    throw new ReaderGone('the reader closed stdout');
  };
  const sink: Sink = (stream, chunk) => {
    const written = copy(stream, chunk);
    copied = Promise.all([copied, written]);
    // The caller may not await the sink; the failure is handled below.
    copied.catch(() => {});
    return written;
  };
  const finish = async (): Promise<void> => {
    await copied;
    await outlets.stdout.write(filters.stdout?.end() ?? '');
    await outlets.stderr.write(filters.stderr?.end() ?? '');
  };
  try {
    const ended = start(sink);
    const first = await Promise.race([ended, outlets.stdout.gone.then(() => 'gone' as const)]);
    if (first !== 'gone') {
      await finish();
      return first;
    }
    // A full disk also closes stdout, but unlike a closed pipe it is an error.
    const failure: unknown = await copied.catch((error: unknown) => error);
    const isWriteError = failure instanceof Error && !(failure instanceof ReaderGone);
    if (writesFiles === true) await ended;
    else if (sinkHasThrown || isWriteError) await waitAtMost(13_000, ended);
    if (isWriteError) throw failure;
    return 0;
  } catch (error) {
    if (error instanceof ReaderGone) return 0;
    // Flush any partial line. The original error matters more than a failure to write it.
    await finish().catch(() => {});
    throw error;
  }
}

/** Never shown. */
class ReaderGone extends Error {}

/** Waits for `ended`, at most `time` ms. TERM, KILL and detaching take up to twelve seconds on a busy host. */
async function waitAtMost(time: number, ended: Promise<unknown>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, time);
  });
  await Promise.race([ended, timeout]).finally(() => clearTimeout(timer));
}
