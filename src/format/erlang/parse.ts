import { Scanner } from './scanner.ts';
import { Atom, codePoints, Dictionary, Float, ImproperList, Opaque, type Term, Tuple } from './term.ts';

/**
 * Parses one term as Erlang prints it. Also accepts extra whitespace, a final dot and integers with a base.
 * `true` and `false` become booleans; all other atoms, including `undefined`, stay Atoms. A string becomes a list of
 * numbers, as in Erlang. A binary becomes a string if it is UTF-8, else a Uint8Array. Integers beyond 2^53 become
 * bigints. Whole floats become Floats, other floats numbers. Pids, ports, references, funs and bit strings become
 * Opaque. Printing the result therefore reproduces the text.
 */
export function parseErlang(text: string): Term {
  const scanner = new Scanner(text);
  const open: OpenContainer[] = [];
  for (;;) {
    const container = startOfContainer(scanner);
    if (container !== undefined) open.push(container);
    if (container !== undefined && !scanner.comesNext(container.close)) continue;
    const value = container === undefined ? parseScalar(scanner) : undefined;
    const complete = closeContainers(scanner, open, value);
    if (complete !== undefined) return complete;
  }
}

/** A list, tuple or map that is still open. A map's items alternate between keys and values. */
interface OpenContainer {
  readonly close: ']' | '}';
  readonly kind: 'list' | 'tuple' | 'map';
  readonly items: Term[];
  hasTail: boolean;
}

const openings = [
  { token: '[', close: ']', kind: 'list' },
  { token: '{', close: '}', kind: 'tuple' },
  { token: '#{', close: '}', kind: 'map' },
] as const;

function startOfContainer(scanner: Scanner): OpenContainer | undefined {
  for (const { token, close, kind } of openings) {
    if (scanner.take(token)) return { close, kind, items: [], hasTail: false };
  }
  return undefined;
}

function parseScalar(scanner: Scanner): Term {
  return scanner.take('<<') ? parseBinary(scanner) : parseLeaf(scanner);
}

/** Adds a value to its container and closes all containers that end here. Returns the whole term once it is complete. */
function closeContainers(scanner: Scanner, open: OpenContainer[], first: Term | undefined): Term | undefined {
  let value = first;
  for (;;) {
    const container = open.at(-1);
    if (container === undefined) {
      if (value !== undefined) expectEnd(scanner);
      return value;
    }
    if (value !== undefined) {
      container.items.push(value);
      if (takeSeparator(scanner, container)) return undefined;
    }
    scanner.expect(container.close);
    open.pop();
    value = containerToTerm(container);
  }
}

/** True if another item follows in this container. */
function takeSeparator(scanner: Scanner, container: OpenContainer): boolean {
  if (container.kind === 'map' && container.items.length % 2 === 1) {
    scanner.expect('=>');
    return true;
  }
  if (container.hasTail) return false;
  if (scanner.take(',')) return true;
  container.hasTail = container.kind === 'list' && scanner.take('|');
  return container.hasTail;
}

function containerToTerm({ kind, items, hasTail }: OpenContainer): Term {
  if (kind === 'tuple') return new Tuple(...items);
  if (kind === 'map') return new Dictionary(entriesOf(items));
  const tail = hasTail ? items.pop() : undefined;
  if (tail === undefined) return items;
  if (tail instanceof ImproperList) return new ImproperList([...items, ...tail.items], tail.tail);
  return isArray(tail) ? [...items, ...tail] : new ImproperList(items, tail);
}

function entriesOf(items: readonly Term[]): [Term, Term][] {
  const entries: [Term, Term][] = [];
  for (let index = 0; index + 1 < items.length; index += 2) {
    entries.push([items[index] ?? null, items[index + 1] ?? null]);
  }
  return entries;
}

function expectEnd(scanner: Scanner): void {
  scanner.take('.');
  scanner.skipSpace();
  if (!scanner.atEnd()) throw scanner.error('unexpected text after the term');
}

/** Array.isArray does not narrow read-only arrays. */
function isArray(term: Term): term is readonly Term[] {
  return Array.isArray(term);
}

const numberPattern = /([-+]?)(\d+)(?:(\.\d+(?:[eE][-+]?\d+)?)|#([0-9a-zA-Z]+))?/y;
const unquotedAtom = /\p{Ll}[\p{L}\p{N}_@]*/uy;
/** `<0.1.0>`, `<rabbit@host.1.2.3>`, `#Port<0.5>`, `#Ref<0.1.2.3>`, `#Fun<module.1.2>`, `fun module:function/2`. */
const opaquePattern = /<[^\s<>,"[\]{}|]+>|#[A-Z]\w*<[^<>"]*>|fun [^\s,"[\]{}|]+\/\d+/y;

/** Parses a leaf, such as a number, atom, string or pid. The caller has skipped leading whitespace. */
function parseLeaf(scanner: Scanner): Term {
  const digits = scanner.match(numberPattern);
  if (digits !== undefined) return parseNumber(scanner, digits);
  if (scanner.take('"')) return codePoints(scanner.quoted('"'));
  if (scanner.take("'")) return toAtomTerm(scanner.quoted("'"));
  const handle = scanner.match(opaquePattern);
  if (handle !== undefined) return new Opaque(handle[0]);
  const name = scanner.match(unquotedAtom);
  if (name !== undefined) return toAtomTerm(name[0]);
  throw scanner.error(scanner.atEnd() ? 'unexpected end of input' : 'expected a term');
}

/** Converts a regex match to an integer or float. */
function parseNumber(scanner: Scanner, match: RegExpExecArray): Term {
  const [, sign = '', whole = '', fraction, based] = match;
  if (fraction !== undefined) return toFloatTerm(scanner, Number(`${sign}${whole}${fraction}`));
  const magnitude = based === undefined ? BigInt(whole) : digitsToInteger(scanner, based, Number(whole));
  const value = sign === '-' ? -magnitude : magnitude;
  const small = Number(value);
  return Number.isSafeInteger(small) ? small : value;
}

function toFloatTerm(scanner: Scanner, value: number): Term {
  if (!Number.isFinite(value)) throw scanner.error('float out of range');
  return Number.isInteger(value) ? new Float(value) : value;
}

function digitsToInteger(scanner: Scanner, digits: string, base: number): bigint {
  let value = 0n;
  for (const character of digits) {
    const digit = Number.parseInt(character, 36);
    if (base < 2 || base > 36 || digit >= base) throw scanner.error(`invalid digits for base ${base}`);
    value = value * BigInt(base) + BigInt(digit);
  }
  return value;
}

function toAtomTerm(name: string): Term {
  return name === 'true' || name === 'false' ? name === 'true' : new Atom(name);
}

const integerSegment = /(-?\d+)(?::(\d+))?/y;
const typeSuffix = /\/([a-z\d-]+)/y;
const widestSegment = 64;
const encoder = new TextEncoder();
const strictDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Parses a binary after its `<<`: any mix of strings, UTF-8 strings and sized integers. */
function parseBinary(scanner: Scanner): Term {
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
