import { printJson } from '../api/json.ts';
import { CliError, Interrupted } from '../errors.ts';
import type { Term } from '../format/erlang/term.ts';
import { errorFields, errorText, exitCodeOf } from '../format/error-text.ts';
import { mapConcurrently } from '../format/per-node.ts';
import type { PassThroughResult, PerNode, Result, Sink } from '../format/result.ts';
import { visibleJson, visibleLines } from '../format/visible.ts';
import { hideInReport } from '../text/hide-secrets.ts';
import { type Reader, readResult } from './read-result.ts';
import { type Answer, convert, type Reading, type Shape } from './shapes/shape.ts';
import { type Data, type DataObject, isList, isObject, toData } from './shapes/terms.ts';
import { ToolFailed } from './tool-output.ts';
import { indented, isTable, jsonLine, type OutputFormat, openWriter } from './writers.ts';

export interface OutputRequest {
  readonly format: OutputFormat;
  readonly answer: Answer;
  readonly columns: readonly string[];
  readonly tableHeaders: boolean;
}

/** Returns a Result that prints `result` in the format of --output. */
export function formatOutput(result: Result, request: OutputRequest): PassThroughResult {
  return {
    kind: 'passed',
    verbatim: true,
    writesFiles: result.kind === 'passed' && result.writesFiles === true,
    start: (sink) => printOutput(result, request, sink),
  };
}

async function printOutput(result: Result, request: OutputRequest, sink: Sink): Promise<number> {
  const { format, answer, columns } = request;
  const writer = await openWriter(format, result.kind === 'perNode' || givesList(answer), request.tableHeaders);
  const write = (text: string) => sink('stdout', Buffer.from(text));
  const note = (text: string) => {
    // The printer behind the sink awaits every write and reports its failure.
    if (text.trim() !== '') void sink('stderr', Buffer.from(`${visibleLines(text.trimEnd())}\n`));
  };
  const omitted = new Set<string>();
  const omit = (path: string) => {
    if (!omitted.has(path))
      note(`--output omits ${path}: rabbitctl cannot convert this value. Without --output, it is printed.`);
    omitted.add(path);
  };
  const reader: Reader = {
    answer,
    note,
    reading: { columns, omit },
    wantsEvents: format === 'ndjson',
    emit: (items) => write(writer.add(items)),
  };
  if (format === 'json' && result.kind === 'passed' && result.longReport !== undefined) {
    const { members, exitCode } = await result.longReport();
    for (const piece of longReportJson(members, answer.shape, reader.reading)) await write(piece);
    return exitCode;
  }
  try {
    const code = await (result.kind === 'perNode' ? readNodes(result, reader, format) : readResult(result, reader));
    await write(writer.end());
    return code;
  } catch (error) {
    // Ctrl-C is the normal end of a stream. Any other list stays unclosed, so that no parser takes it as complete.
    if (answer.kind === 'stream' && error instanceof Interrupted) await write(writer.end());
    if (!(error instanceof ToolFailed)) throw error;
    note(isTable(format) ? errorText(error, { json: false, colour: false }) : errorLine(error));
    return error.exitCode;
  }
}

const givesList = ({ kind }: Answer): boolean => kind === 'rows' || kind === 'stream';

/** Emits `{node, data, error}` for each node in order, or for each row as it arrives. Resolves to the highest exit code. */
async function readNodes({ results, parallel }: PerNode, reader: Reader, format: OutputFormat): Promise<number> {
  const byRow = format === 'ndjson' || reader.answer.kind === 'stream';
  const outcomes = await mapConcurrently([...results], { parallel }, async ([node, getResult]) => {
    const batches: (readonly Data[])[] = [];
    const emit: Reader['emit'] = (items) =>
      byRow ? reader.emit(items.map((data) => ({ node, data, error: null }))) : void batches.push(items);
    const note = (text: string) => reader.note(text.replace(/^(?=.)/gm, `${node}: `));
    try {
      const code = await readResult(await getResult(), { ...reader, emit, note });
      const items = batches.flat();
      return { code, entry: { node, data: givesList(reader.answer) ? items : (items[0] ?? null), error: null } };
    } catch (error) {
      const entry = { node, data: null, error: errorData(error, { node }) };
      if (byRow) await reader.emit([entry]);
      return { code: exitCodeOf(error), entry };
    }
  });
  const entries = outcomes.map(({ entry }) => entry);
  if (!byRow) await reader.emit(isTable(format) ? entries.flatMap(tableRows) : entries);
  const failed = outcomes.filter(({ code }) => code !== 0).map(({ entry }) => entry.node);
  if (failed.length > 0) reader.note(`Failed on ${failed.length} of ${results.size} nodes: ${failed.join(', ')}`);
  return Math.max(0, ...outcomes.map(({ code }) => code));
}

/** Rows may have a `node` of their own, so the answering node gets another column. */
function tableRows({ node = null, data = null, error }: DataObject): readonly Data[] {
  if (isObject(error)) return [{ answered_by: node, error: error.message ?? null }];
  return (isList(data) ? data : [data]).map((row) => ({
    answered_by: node,
    ...(isObject(row) ? row : { value: row }),
  }));
}

interface ErrorOptions {
  readonly node?: string;
  readonly stack?: boolean;
}

/** Formats an error as one line of JSON. */
export const errorLine = (error: unknown, options: ErrorOptions = {}): string => jsonLine(errorData(error, options));

function errorData(error: unknown, options: ErrorOptions): DataObject {
  const {
    node = null,
    message,
    hint = null,
    stack = null,
  } = errorFields(error, { ...options, json: true, colour: false });
  const details = error instanceof CliError ? toData(hideInReport(error.details) as Term) : {};
  return { result: 'error', code: exitCodeOf(error), node, message, hint, details, stack };
}

const batchSize = 1000;

/** Yields the text of `--output json` for a report, and converts its lists a batch at a time. */
export function* longReportJson(members: object, shape: Shape, reading: Reading): Generator<string, void> {
  const lists = new Map(Object.entries(members).filter(([, member]) => isIterable(member)));
  const outline = { ...members, ...Object.fromEntries([...lists.keys()].map((key) => [key, []])) };
  const converted = (more: object) => convert(shape, { ...outline, ...more } as Term, reading) as DataObject;
  for (const [position, [key, value]] of Object.entries(converted({})).entries()) {
    yield `${position === 0 ? '{' : ','}\n  ${printJson(key)}: `;
    let count = 0;
    for (const batch of batchesOf(lists.get(key) ?? [])) {
      const items = converted({ [key]: batch })[key] as readonly Data[];
      yield visibleJson(items.map((item) => `${count++ === 0 ? '[' : ','}\n    ${indented(item, '    ')}`).join(''));
    }
    yield count > 0 ? '\n  ]' : visibleJson(indented(value, '  '));
  }
  yield '\n}\n';
}

const isIterable = (value: unknown): boolean => typeof value === 'object' && value !== null && Symbol.iterator in value;

function* batchesOf(items: Iterable<unknown>): Generator<readonly unknown[], void> {
  let batch: unknown[] = [];
  for (const item of items) {
    if (batch.push(item) < batchSize) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}
