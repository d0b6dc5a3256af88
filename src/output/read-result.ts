import { text as readText } from 'node:stream/consumers';
import { Defect } from '../errors.ts';
import type { Properties, Term } from '../format/erlang/term.ts';
import type { PassThroughResult, Result, Row, Rows } from '../format/result.ts';
import { runReport } from './answers/operations.ts';
import { type Answer, convert, type Reading, without } from './shapes/shape.ts';
import { type Data, entriesOf, fieldsOf, isList } from './shapes/terms.ts';
import { collectToolOutput, parseOutput, pidNamer, toolFailure, tryParse, unreadable } from './tool-output.ts';

export interface Reader {
  readonly answer: Answer;
  readonly reading: Reading;
  /** A run gives its events instead of a final report. */
  readonly wantsEvents: boolean;
  /** Receives the next rows or events, or the one object. */
  emit(items: readonly Data[]): void | Promise<void>;
  /** Writes lines to stderr. */
  note(text: string): void;
}

/** Converts a command's Result into regular data. Resolves to the exit code. Throws ToolFailed and the command's errors. */
export async function readResult(result: Result, reader: Reader): Promise<number> {
  const { answer, emit, note } = reader;
  if (result.kind === 'perNode') throw new Defect('the result of one node contains results of several nodes');
  if (result.kind === 'rows') await readRows(result, reader);
  else if (result.kind === 'bytes')
    await emit(itemsOf(parseOutput(await readText(result.chunks), answer.source, note), reader));
  else if (result.kind !== 'passed') await emit(itemsOf(result.kind === 'value' ? result.value : null, reader));
  else if (answer.kind === 'run') return readRun(result, reader);
  else if (answer.kind === 'stream') return readLines(result, reader, (line) => emit(itemsOf(line, reader)));
  else if (result.asTable === undefined) return readReport(result, reader);
  else await readTool(result, result.asTable, reader);
  return 0;
}

function itemsOf(term: Term, { answer, reading }: Reader): readonly Data[] {
  const found = answer.prepare === undefined ? term : answer.prepare(term);
  const items = (answer.kind === 'rows' ? rowsIn(found ?? [], answer) : [found]).map((item) =>
    convert(answer.shape, item, reading),
  );
  if (items.includes(null)) throw unreadable();
  return items;
}

/** The tools print some lists in groups, one for each queue or connection. */
function rowsIn(list: Term, answer: Answer): readonly Term[] {
  if (!isList(list)) throw unreadable();
  if (answer.shape.schema.type !== 'object') return list;
  return list.flatMap((item) => (isList(item) && !entriesOf(item)?.length ? rowsIn(item, answer) : [item]));
}

async function readRows({ columns, rows }: Rows, reader: Reader): Promise<void> {
  const named = (row: Row): Term => Object.fromEntries(columns.map((column, index) => [column, row[index] ?? null]));
  for await (const batch of Symbol.asyncIterator in rows ? rows : [[...rows]])
    await reader.emit(itemsOf(batch.map(named), reader));
}

async function readTool(
  tool: PassThroughResult,
  asTable: NonNullable<PassThroughResult['asTable']>,
  reader: Reader,
): Promise<void> {
  const { stdout, stderr } = await collectToolOutput(tool);
  reader.note(stderr);
  const term = await restoreJoinedLists(parseOutput(stdout, reader.answer.source, reader.note), tool, reader);
  const read = (namePid: NonNullable<Reading['namePid']>) =>
    itemsOf(term, { ...reader, reading: { ...reader.reading, namePid } });
  const pids: string[] = [];
  // The table gets only the columns with pids: the tools crash on some others, such as a consumer's properties.
  const columns = new Set<string>();
  const items = read((pid, path) => {
    columns.add(path.replace(/\W/g, ''));
    pids.push(pid);
    return pid;
  });
  // Only lists have pids, so the second call changes nothing on the node.
  await reader.emit(
    pids.length === 0 ? items : read(pidNamer(pids, (await collectToolOutput(asTable([...columns]))).stdout)),
  );
}

/**
 * The JSON formatter of 4.1.2 to 4.1.4 joins a list of strings into one string, without a separator. Their Erlang terms
 * have the list. The answer itself shows the fault, so other versions need no version lookup.
 */
async function restoreJoinedLists(json: Term, { asTerms }: PassThroughResult, { answer, note }: Reader): Promise<Term> {
  const joined = Object.entries(answer.stringLists ?? {}).filter(([key]) => typeof fieldsOf(json)[key] === 'string');
  if (joined.length === 0 || asTerms === undefined) return json;
  const terms = parseOutput((await collectToolOutput(asTerms())).stdout, 'erlang', note);
  return { ...fieldsOf(json), ...Object.fromEntries(joined.map(([key, find]) => [key, find(terms, key)])) };
}

/** Reads a report that rabbitctl itself prints as JSON. The report is valid even if the command then fails. */
async function readReport({ start }: PassThroughResult, reader: Reader): Promise<number> {
  const { answer, emit, note } = reader;
  const chunks: Buffer[] = [];
  let code: number | undefined;
  try {
    code = await start((stream, chunk) =>
      stream === 'stdout' ? void chunks.push(Buffer.from(chunk)) : note(Buffer.from(chunk).toString()),
    );
    return code;
  } finally {
    if (chunks.length > 0 || (code === 0 && answer.source === 'text'))
      await emit(itemsOf(parseOutput(Buffer.concat(chunks).toString(), answer.source, note), reader));
  }
}

async function readRun(run: PassThroughResult, reader: Reader): Promise<number> {
  const { answer, emit, reading, wantsEvents } = reader;
  const events: Properties[] = [];
  const add = (event: Properties) => {
    events.push(event);
    return wantsEvents ? emit([convert(answer.shape, event, reading)]) : undefined;
  };
  try {
    const code = await readLines(run, reader, (line) => add(fieldsOf(line)));
    if (events.length === 0) await add(earlyEnding(code));
    return code;
  } finally {
    if (!wantsEvents && events.length > 0) await emit([convert(runReport, summariseRun(events), reading)]);
  }
}

/** Calls `take` for each line as soon as it is complete. Operations do not await their sink, so no line waits for another. */
async function readLines(
  { start, asTable }: PassThroughResult,
  { answer, note }: Reader,
  take: (line: Term) => void | Promise<void>,
): Promise<number> {
  const isTool = asTable !== undefined;
  const decoder = new TextDecoder();
  let [partial, stderr] = ['', ''];
  const takeLine = (line: string) => {
    const term = line === '' ? undefined : tryParse(line, answer.source);
    return term === undefined ? note(line) : take(term);
  };
  const code = await start(async (stream, chunk) => {
    if (stream === 'stderr') {
      const said = Buffer.from(chunk).toString();
      stderr = (stderr + said).slice(-10_000);
      return note(said);
    }
    const lines = (partial + decoder.decode(chunk, { stream: true })).split('\n');
    partial = lines.pop() ?? '';
    await Promise.all(lines.map(takeLine));
  });
  await takeLine(partial);
  if (isTool && code !== 0) throw toolFailure({ stdout: '', stderr }, code);
  return code;
}

/**
 * Collects the events of a run into one report. A run that ended with an error has no last event: its outcome is
 * `failed`. The lists include the events of its parts, each of which also gets a report of its own.
 */
function summariseRun(events: readonly Properties[]): Term {
  const named = (name: string, among: readonly Properties[]) =>
    among.filter(({ event }) => event === name).map(without('version', 'time', 'run', 'event'));
  const all = (name: string) => named(name, events);
  const ofRun = (wanted: Term | undefined) => events.filter(({ run }) => run === undefined || run === wanted);
  const [whole, ...parts] = new Set(events.flatMap(({ run }) => (run === undefined ? [] : [run])));
  const own = ofRun(whole);
  const { nodes: planned, ...started } = fieldsOf(named('started', own)[0]);
  const finished = new Set(all('node-done').map((event) => fieldsOf(event).node));
  const nodes = (isList(planned) ? planned : []).map((name) => [name, finished.has(name) ? 'done' : null]);
  return {
    version: 1,
    run: events[0]?.run ?? null,
    started: events[0]?.time ?? null,
    ended: events.at(-1)?.time ?? null,
    ...started,
    ...fieldsOf(named('ended', own).at(-1) ?? { outcome: 'failed', nodes: Object.fromEntries(nodes) }),
    verdicts: all('verdict'),
    steps: all('state-done'),
    packages: all('packages'),
    warnings: all('warning'),
    notes: all('note'),
    overrides: all('override'),
    ...(parts.length > 0 && { parts: parts.map((run) => summariseRun(ofRun(run))) }),
  };
}

/** The last event of a run that ended before its first event, with this exit code. */
const earlyEnding = (code: number): Properties => ({
  version: 1,
  event: 'ended',
  outcome: earlyOutcomes[code] ?? 'failed',
});

const earlyOutcomes: Readonly<Record<number, string>> = {
  0: 'nothing-to-do',
  2: 'nothing-to-do',
  75: 'paused',
  76: 'aborted',
};
