import type { Scanner } from './erlang-scan.js';
import { Opaque, type Term } from './term.js';

const integerSegment = /(-?\d+)(?::(\d+))?/y;
const typeSuffix = /\/([a-z\d-]+)/y;
const widestSegment = 64;
const encoder = new TextEncoder();
const strictDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Parses a binary after its `<<`: any mix of strings, UTF-8 strings and sized integers. */
export function parseBinary(scanner: Scanner): Term {
  const bytes: number[] = [];
  if (scanner.take('>>')) return '';
  for (;;) {
    const bits = scanner.take('"') ? parseTextSegment(scanner, bytes) : parseIntegerSegment(scanner, bytes);
    if (bits !== undefined) {
      scanner.expect('>>');
      return new Opaque(`<<${[...bytes, bits].join(',')}>>`);
    }
    if (scanner.take('>>')) return toBinaryTerm(Uint8Array.from(bytes));
    scanner.expect(',');
  }
}

/** Each character is one byte, unless the string has `/utf8` or a character above 255. */
function parseTextSegment(scanner: Scanner, bytes: number[]): undefined {
  const text = scanner.quoted('"');
  const type = scanner.match(typeSuffix)?.[1];
  if (type !== undefined && type !== 'utf8') throw scanner.error(`unknown type ${type}`);
  if (type === 'utf8' || /[^\u0000-\u00ff]/.test(text)) {
    for (const byte of encoder.encode(text)) bytes.push(byte);
  } else {
    for (let index = 0; index < text.length; index += 1) bytes.push(text.charCodeAt(index));
  }
}

/** Appends the whole bytes of an integer. Returns the remaining bits in Erlang notation: `5:3`. */
function parseIntegerSegment(scanner: Scanner, bytes: number[]): string | undefined {
  const match = scanner.match(integerSegment);
  if (match === undefined) throw scanner.error('expected a binary segment');
  const [, digits = '0', bits = '8'] = match;
  const value = BigInt(digits);
  let bitsLeft = Number(bits);
  if (bitsLeft > widestSegment) throw scanner.error(`a segment of ${bits} bits is too wide`);
  for (; bitsLeft >= 8; bitsLeft -= 8) bytes.push(Number((value >> BigInt(bitsLeft - 8)) & 255n));
  return bitsLeft === 0 ? undefined : `${value & ((1n << BigInt(bitsLeft)) - 1n)}:${bitsLeft}`;
}

function toBinaryTerm(bytes: Uint8Array): Term {
  try {
    return strictDecoder.decode(bytes);
  } catch {
    return bytes;
  }
}
