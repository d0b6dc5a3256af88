import { printJson } from '../api/json.ts';
import { displayWidth } from '../format/prose.ts';
import { visible, visibleJson } from '../format/visible.ts';
import { csvTable, reportRows } from './csv.ts';
import { type Data, isList, isObject } from './shapes/terms.ts';

export type OutputFormat = 'json' | 'ndjson' | 'yaml' | 'markdown' | 'wide' | 'csv';

/** True for the formats that people read. */
export const isTable = (format: string): boolean => ['markdown', 'wide', 'csv'].includes(format);

/** Turns data into text that is safe for a terminal. Both methods return the text that is ready to print. */
export interface Writer {
  add(items: readonly Data[]): string;
  end(): string;
}

/** With `asList`, the items form one list. Otherwise each item is a document. */
export async function openWriter(format: OutputFormat, asList: boolean, tableHeaders: boolean): Promise<Writer> {
  if (format === 'ndjson') return documents(jsonLine);
  if (format === 'json')
    return asList
      ? streamedList((item, isFirst) => `${isFirst ? '[' : ','}\n  ${jsonLine(item).trimEnd()}`, '\n]\n')
      : documents((item) => `${visibleJson(indented(item, ''))}\n`);
  if (format === 'yaml') {
    const yaml = await loadYaml();
    return asList ? streamedList((item) => yaml([item]), '') : documents(yaml);
  }
  const draw = (rows: readonly Data[]) =>
    format === 'csv' ? csvTable(rows, tableHeaders) : drawTable(rows, format === 'markdown', tableHeaders);
  if (!asList)
    return documents((item) =>
      format === 'csv' ? draw(reportRows(item)) : sections(item, draw, format === 'markdown'),
    );
  const batches: (readonly Data[])[] = [];
  return {
    add(items) {
      batches.push(items);
      return '';
    },
    end: () => draw(batches.flat()),
  };
}

export const jsonLine = (data: Data): string => `${visibleJson(printJson(data))}\n`;

const documents = (print: (item: Data) => string): Writer => ({
  add: (items) => items.map(print).join(''),
  end: () => '',
});

function streamedList(print: (item: Data, isFirst: boolean) => string, closing: string): Writer {
  let count = 0;
  return {
    add: (items) => items.map((item) => print(item, count++ === 0)).join(''),
    end: () => (count === 0 ? '[]\n' : closing),
  };
}

/** JSON.stringify cannot print a bigint. */
export function indented(data: Data, margin: string): string {
  if (typeof data !== 'object' || data === null || Object.keys(data).length === 0) return printJson(data);
  const inner = `${margin}  `;
  const lines = Object.entries(data).map(
    ([key, value]) => `${inner}${isList(data) ? '' : `${printJson(key)}: `}${indented(value, inner)}`,
  );
  const body = `\n${lines.join(',\n')}\n${margin}`;
  return isList(data) ? `[${body}]` : `{${body}}`;
}

async function loadYaml(): Promise<(data: Data) => string> {
  const { Document, visit } = await import('yaml');
  return (data) => {
    // YAML 1.1, which Ansible reads, takes an unquoted `no` for a boolean, and reserves `=` and `<<`.
    const document = new Document(data, { compat: 'yaml-1.1', aliasDuplicateObjects: false });
    visit(document, {
      Scalar(_, scalar) {
        const { value } = scalar;
        if (typeof value === 'string' && (visible(value) !== value || ['=', '<<'].includes(value)))
          scalar.type = 'QUOTE_DOUBLE';
      },
    });
    return visibleJson(document.toString({ lineWidth: 0, doubleQuotedAsJSON: true }));
  };
}

/** Prints an object as a table of keys and values. Each list of objects gets a table of its own. */
function sections(data: Data, draw: (rows: readonly Data[]) => string, markdown: boolean): string {
  const plain: Data[] = [];
  const tables: string[] = [];
  for (const [key, value] of flatten(data, [])) {
    if (!isList(value) || !value.some(isObject)) plain.push({ key, value });
    else tables.push(`${markdown ? `### ${escapeMarkdown(visible(key))}\n` : `${visible(key)}:`}\n${draw(value)}`);
  }
  return [draw(plain), ...tables].join('\n');
}

function flatten(data: Data, path: readonly string[]): readonly (readonly [string, Data])[] {
  if (!isObject(data) || (path.length > 0 && Object.keys(data).length === 0)) return [[path.join('.'), data]];
  return Object.entries(data).flatMap(([key, value]) => flatten(value, [...path, key]));
}

function drawTable(items: readonly Data[], markdown: boolean, tableHeaders: boolean): string {
  const hasHeader = markdown || tableHeaders;
  if (items.length === 0) return hasHeader ? '(none)\n' : '';
  const rows = items.map((item) => (isObject(item) ? item : { value: item }));
  const columns = [...new Set(rows.flatMap(Object.keys))].map((name) => {
    const values = rows.map((row) => row[name] ?? null);
    const isNumeric = values.every((value) => value === null || typeof value === 'number' || typeof value === 'bigint');
    const cells = (hasHeader ? [name, ...values] : values).map((value) =>
      markdown ? escapeMarkdown(cellText(value)) : cellText(value),
    );
    const widest = cells.reduce((most, cell) => Math.max(most, displayWidth(cell)), 0);
    // Markdown needs no padding, so one long cell does not widen every line.
    const width = markdown ? Math.min(Math.max(widest, 3), 40) : widest;
    if (markdown) cells.splice(1, 0, (isNumeric ? ':' : '').padStart(width, '-'));
    const padding = (cell: string) => ' '.repeat(Math.max(0, width - displayWidth(cell)));
    return cells.map((cell) => (isNumeric ? padding(cell) + cell : cell + padding(cell)));
  });
  const lines = (columns[0] ?? []).map((_, index) => columns.map((cells) => cells[index]));
  return lines.map((cells) => (markdown ? `| ${cells.join(' | ')} |\n` : `${cells.join('  ').trimEnd()}\n`)).join('');
}

function cellText(value: Data): string {
  if (value === null) return '-';
  if (isList(value) && value.every((item) => typeof item === 'string')) return visible(value.join(', '));
  return visible(typeof value === 'string' ? value : printJson(value));
}

/** An underscore inside a word has no meaning in Markdown. */
const escapeMarkdown = (text: string): string => text.replace(/[\\`*[\]<>|&~$]|(?<![a-z\d])_|_(?![a-z\d])/gi, '\\$&');
