import { printJson } from '../api/json.ts';
import { withoutFormulas } from '../format/formulas.ts';
import { visible } from '../format/visible.ts';
import { type Data, isList, isObject } from './shapes/terms.ts';

/** Prints rows as CSV (RFC 4180) in which a spreadsheet finds no formula. No rows print nothing. */
export function csvTable(items: readonly Data[], tableHeaders: boolean): string {
  if (items.length === 0) return '';
  const rows = items.map((item) => (isObject(item) ? item : { value: item }));
  const columns = [...new Set(rows.flatMap(Object.keys))];
  const records = rows.map((row) => record(columns.map((name) => row[name] ?? null)));
  return (tableHeaders ? record(columns) : '') + records.join('');
}

/** A CSV file holds one table, so a report becomes rows with keys such as `findings.0.message`. */
export function reportRows(data: Data, path: readonly string[] = []): readonly Data[] {
  const members = isObject(data) || (isList(data) && data.some(isObject)) ? Object.entries(data) : [];
  if (members.length === 0) return [{ key: path.join('.'), value: data }];
  return members.flatMap(([key, value]) => reportRows(value, [...path, key]));
}

/** Readers skip an empty line, so a single null gets quotes. */
const record = (values: readonly Data[]): string => `${values.map(field).join(',') || '""'}\r\n`;

function field(value: Data): string {
  if (value === null) return '';
  if (typeof value === 'string') return `"${withoutFormulas(visible(value)).replaceAll('"', '""')}"`;
  if (isList(value) && value.every((item) => typeof item === 'string')) return field(value.join(', '));
  return isList(value) || isObject(value) ? field(printJson(value)) : printJson(value);
}
