import { parseErlang } from './erlang/parse.ts';
import { Atom, Dictionary, Float, isProperties, type Term, Tuple } from './erlang/term.ts';
import type { Row } from './result.ts';

export type ListFormat = 'table' | 'json' | 'erlang';

export interface List {
  /** Empty if there are no rows: the node tools then print no header. */
  readonly columns: readonly string[];
  readonly rows: readonly Row[];
}

/** Reads a list that a node tool has printed with this formatter. Throws if the text is not such a list. */
export function readList(text: string, format: ListFormat): List {
  // 3.x may print log lines first.
  const start = text.search(format === 'table' ? /^[a-z][\w\t-]*$/m : /^\[(?![a-z])/m);
  if (text.trim() === '') return { columns: [], rows: [] };
  if (start === -1) throw new SyntaxError('no list found');
  const list = text.slice(start);
  if (format === 'table') return readTable(list);
  const records = recordsIn(format === 'json' ? (JSON.parse(list) as Term) : parseErlang(list));
  const columns = [...new Set(records.flatMap((record) => [...record.keys()]))];
  return { columns, rows: records.map((record) => columns.map((column) => record.get(column) ?? '')) };
}

/** Finds the rows, which some lists have in groups. */
function recordsIn(term: Term): readonly ReadonlyMap<string, Term>[] {
  if (isProperties(term)) return [new Map(Object.entries(term))];
  if (term instanceof Dictionary) return [new Map(term.entries.map(field))];
  if (!Array.isArray(term)) throw new SyntaxError('a row has no column names');
  const isRow = term.length > 0 && term.every((item) => item instanceof Tuple);
  return isRow ? [new Map(term.map(({ items }: Tuple) => field(items)))] : term.flatMap(recordsIn);
}

const field = ([key, value = '']: readonly Term[]) => [key instanceof Atom ? key.name : String(key), value] as const;

/** A table escapes nothing, so a cell with a tab or a line break makes it unreadable. */
function readTable(text: string): List {
  const [columns = [], ...rows] = text
    .replace(/\n$/, '')
    .split('\n')
    .map((line) => line.split('\t'));
  if (rows.some((row) => row.length !== columns.length)) throw new SyntaxError('a row does not match the header');
  const isText = columns.map((column) => textColumns.test(column));
  return { columns, rows: rows.map((row) => row.map((cell, at) => (isText[at] ? cell : numberOrText(cell)))) };
}

/** Columns with text that users choose. A queue may be called 10. */
const textColumns =
  /(^|_)(name|vhost|user|policy|key|tag|pattern|exchange|stream|reference|configure|write|read|value)$/;

/** A table has no types, but --sort and --filter need numbers, and lists such as the members of a queue. */
function numberOrText(cell: string): Term {
  if (/^\[[a-z][\w@.-]*(, [\w@.-]+)*\]$/.test(cell)) return cell.slice(1, -1).split(', ');
  if (/^(0|-?[1-9]\d{0,14})$/.test(cell)) return Number(cell);
  return /^-?\d+\.\d+(e-?\d+)?$/.test(cell) ? new Float(Number(cell)) : cell;
}
