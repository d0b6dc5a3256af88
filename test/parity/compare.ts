import { parseErlang } from '../../src/format/erlang/parse.ts';
import { printErlang } from '../../src/format/erlang/print.ts';
import type { Answer } from './answers.ts';
import type { Mask } from './masks.ts';

/** How to read the stdout of a row. */
export interface Reading {
  readonly argv: readonly string[];
  readonly unordered?: boolean;
  readonly only?: 'exit code';
  readonly mask?: Mask;
}

/** Returns the parts that must be equal: exit code, banner, header, and the rows in any order. */
export function comparable({ code, stdout }: Answer, reading: Reading): string {
  if (reading.only === 'exit code') return `exit ${code}`;
  return `exit ${code}\n${comparableText(stdout, reading)}`;
}

function comparableText(text: string, { argv, unordered = false, mask }: Reading): string {
  const formatter = formatterOf(argv);
  // Erlang text is parsed before masking, because masked text is not a valid term.
  const masked = formatter === 'erlang' ? text : maskText(text, mask);
  // A masked number is not valid JSON. In that case only `columns` hides the changing values.
  const json =
    formatter === 'json' || /^[[{]/.test(masked) ? (parsed(masked) ?? parsed(dropped(text, mask))) : undefined;
  if (json !== undefined)
    return JSON.stringify(canonical(picked(json, mask?.pick), unordered, mask?.columns ?? [], true), null, 1);
  const lines = formatter === 'json_stream' ? streamText(text, unordered, mask) : masked;
  const { head, rows } = split(lines, formatter, argv);
  const shown = hideColumns(head, rows, mask, formatter);
  const whole = [...head, ...(unordered || isList(argv) ? shown.toSorted() : shown)].join('\n');
  return formatter === 'erlang' ? maskText(whole, mask) : whole;
}

const dropped = (text: string, { drop }: Mask = {}): string => (drop === undefined ? text : text.replaceAll(drop, ''));

function maskText(text: string, mask: Mask = {}): string {
  const kept = dropped(text, mask);
  const { text: hidden } = mask;
  if (hidden === undefined) return kept;
  return kept.replaceAll(hidden, (_, group) => `${typeof group === 'string' ? group : ''}***`);
}

/** Removes the escapes and line-drawing codes that the node tools write into pipes up to 3.12. */
export function withoutEscapes(text: string): string {
  return text
    .replace(/\x1b\(0([a-z]+)\x1b\(B/g, (_, lines: string) =>
      [...lines].map((letter) => boxes[letter] ?? letter).join(''),
    )
    .replace(/\x1b\[[0-9;]*m/g, '');
}

const boxes: Readonly<Record<string, string>> = {
  ...{ l: '┌', q: '─', w: '┬', k: '┐', x: '│', t: '├', n: '┼', u: '┤', m: '└', v: '┴', j: '┘' },
};

/** The row's `--formatter`, or an empty string. */
export function formatterOf(argv: readonly string[]): string {
  const at = argv.indexOf('--formatter');
  return at === -1 ? '' : (argv[at + 1] ?? '');
}

const isList = (argv: readonly string[]): boolean => argv.some((word) => word.startsWith('list_'));

/** Splits the output into the head (banner and header) and the rows. An Erlang list is split into its elements. */
function split(text: string, formatter: string, argv: readonly string[]): { head: string[]; rows: string[] } {
  const lines = text.split('\n');
  const banner = Math.max(
    0,
    lines.findIndex((line) => !line.endsWith('...')),
  );
  if (formatter === 'erlang')
    return { head: lines.slice(0, banner), rows: erlangRows(lines.slice(banner).join('\n'), argv) };
  const header =
    ['', 'table', 'csv', 'pretty_table'].includes(formatter) &&
    !argv.includes('--no-table-headers') &&
    !argv.includes('-s')
      ? 1
      : 0;
  const rows = lines.slice(banner + header);
  return {
    head: lines.slice(0, banner + header),
    rows: formatter === 'inspect' ? rows.map((row) => row.replace(/^,/, '')) : rows,
  };
}

/**
 * The tool prints a list as one term, and its line breaks depend on the order of the rows. So this checks that the text
 * equals our printer's layout of the same term, and returns the rows for separate comparison.
 */
function erlangRows(text: string, argv: readonly string[]): string[] {
  if (!isList(argv) || !text.startsWith('[')) return [text];
  const term = parseErlang(text);
  if (!Array.isArray(term)) return [text];
  const asErlang = releases.some((otp) => `${printErlang(term, { otp })}\n` === text);
  const rows = term.map((row) => printErlang(row, { otp: 27 }));
  return asErlang ? rows : ['not laid out as Erlang does it:', ...rows];
}

/** The Erlang/OTP releases on the lab's hosts. */
const releases = [25, 27];

function hideColumns(
  head: readonly string[],
  rows: readonly string[],
  { columns = [], emptyToo }: Mask = {},
  formatter: string,
): readonly string[] {
  const separator = formatter === 'csv' ? ',' : '\t';
  const hidden = (head.at(-1) ?? '').split(separator).map((name) => columns.includes(name.replaceAll('"', '')));
  if (!hidden.includes(true)) return rows;
  return rows.map((row) =>
    row
      .split(separator)
      .map((cell, index) => (hidden[index] && (emptyToo === true || cell !== '') ? '***' : cell))
      .join(separator),
  );
}

/** Sorts the keys of each JSON line. Since 4.3 the tool prints them in the order of its atom table. */
function streamText(text: string, unordered: boolean, mask?: Mask): string {
  const byValue = (line: string) => {
    const masked = maskText(line, mask);
    const document = parsed(masked) ?? parsed(dropped(line, mask));
    return document === undefined ? masked : JSON.stringify(canonical(document, unordered, mask?.columns ?? []));
  };
  return text.split('\n').map(byValue).join('\n');
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function picked(value: unknown, keys: readonly string[] | undefined): unknown {
  if (keys === undefined || typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).filter(([key]) => keys.includes(key)));
}

/** Normalises JSON: sorts keys, sorts the rows of a list and hides masked keys. */
function canonical(value: unknown, unordered: boolean, hidden: readonly string[], top = false): unknown {
  if (Array.isArray(value)) {
    const items = value.map((item) => canonical(item, unordered, hidden));
    if (!top && !unordered) return items;
    return items
      .map((item) => [JSON.stringify(item), item] as const)
      .toSorted(([one], [other]) => (one < other ? -1 : 1))
      .map(([, item]) => item);
  }
  if (value === null || typeof value !== 'object') return value;
  const entries = Object.entries(value).map(
    ([key, item]) => [key, hidden.includes(key) ? '***' : canonical(item, unordered, hidden)] as const,
  );
  return Object.fromEntries(entries.toSorted(([one], [other]) => (one < other ? -1 : 1)));
}
