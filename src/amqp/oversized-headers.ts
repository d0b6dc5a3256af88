import { DataError } from '../errors.ts';
import { isWindows } from '../system/platform.ts';
import { commandInSh } from '../text/advice.ts';
import { type Message, maxHeaderBytes } from './message.ts';
import { isTable, publishOptions } from './publish-options.ts';

export class OversizedHeaders extends DataError {
  readonly filter: string;

  constructor(filter: string) {
    super('the headers are larger than 64 KiB', {
      hint: 'To load this message, remove its largest headers from its line in the file.',
    });
    this.filter = filter;
  }
}

/**
 * Returns the jq command that deletes the headers that the AMQP client cannot send, such as a long stack trace.
 * Undefined if they fit. Throws like `publishOptions`.
 */
export function filterForOversizedHeaders(message: Message, windows = isWindows): string | undefined {
  const sizes = entrySizes(publishOptions(message).headers ?? {}).toSorted((one, other) => other.bytes - one.bytes);
  let excess = sizes.reduce((sum, { bytes }) => sum + bytes, 4) - maxHeaderBytes;
  const paths: string[] = [];
  for (const { name, bytes } of sizes) {
    if (excess <= 0) break;
    paths.push(`.properties.headers[${windows ? inertString(name) : JSON.stringify(name)}]`);
    excess -= bytes;
  }
  if (paths.length === 0) return undefined;
  return commandInSh(['jq', '-c', `if any(.inexact[]?; contains("64 KiB")) then del(${paths.join(', ')}) else . end`]);
}

/** A publisher chooses the name, and PowerShell or cmd.exe would run a part of it in spite of the quotes for sh. */
const inertString = (name: string): string =>
  `"${name.replace(/[^\w.-]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)}"`;

const entrySizes = (table: object) =>
  Object.entries(table).map(([name, value]) => ({ name, bytes: 1 + Buffer.byteLength(name) + encodedSize(value) }));

const scalarBytes: Readonly<Record<string, number>> = { float: 4, double: 8, decimal: 5, timestamp: 8 };

/** For a value in amqplib's notation, with the byte for its type. */
function encodedSize(value: unknown): number {
  if (typeof value === 'string' || Buffer.isBuffer(value)) return 5 + Buffer.byteLength(value);
  if (Array.isArray(value)) return value.reduce((sum: number, item) => sum + encodedSize(item), 5);
  if (!isTable(value)) return value === null ? 1 : 2;
  const type = String(value['!']);
  if (type === 'object') return entrySizes(value.value as object).reduce((sum, { bytes }) => sum + bytes, 5);
  return 1 + (scalarBytes[type] ?? Number(type.replace(/^u?int/, '')) / 8);
}
