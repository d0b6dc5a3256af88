import { Atom, Dictionary, Float, ImproperList, isProperties, Opaque, type Term, Tuple } from './term.ts';

/**
 * Encodes a term like Erlang's `term_to_binary` (external term format, version 131). Throws TypeError for unsupported
 * terms: pids, references, funs, and tables whose types HTTP has dropped.
 */
export const encodeTerm = (term: Term): Buffer => Buffer.concat([Buffer.from([131]), encode(term)]);

function encode(term: Term): Buffer {
  if (typeof term === 'string') return encodeBinary(Buffer.from(term));
  if (term instanceof Uint8Array) return encodeBinary(Buffer.from(term));
  if (typeof term === 'boolean') return encodeAtom(String(term));
  if (term === null) return encodeAtom('undefined');
  if (term instanceof Atom) return encodeAtom(term.name);
  if (term instanceof Float) return encodeFloat(term.value);
  if (typeof term === 'number') return Number.isInteger(term) ? encodeInteger(BigInt(term)) : encodeFloat(term);
  if (typeof term === 'bigint') return encodeInteger(term);
  if (term instanceof Tuple) return encodeTuple(term.items);
  if (term instanceof ImproperList) return encodeListWithTail(term.items, encode(term.tail));
  if (term instanceof Dictionary) {
    return Buffer.concat([encodeHeader(116, 4, term.entries.length), ...term.entries.flat().map(encode)]);
  }
  if (Array.isArray(term)) return encodeList(term);
  if (isProperties(term)) {
    return encodeList(Object.entries(term).map(([key, value]) => new Tuple(new Atom(key), value)));
  }
  throw new TypeError('this term cannot be encoded');
}

const nil = Buffer.from([106]);

/** A list of up to 65535 bytes is encoded as a string. */
function encodeList(items: readonly Term[]): Buffer {
  if (items.length === 0) return nil;
  const bytes = items.filter((item) => typeof item === 'number' && Number.isInteger(item) && item >= 0 && item < 256);
  if (bytes.length === items.length && items.length < 65536) {
    return Buffer.concat([encodeHeader(107, 2, items.length), Buffer.from(bytes as number[])]);
  }
  return encodeListWithTail(items, nil);
}

const encodeListWithTail = (items: readonly Term[], tail: Buffer): Buffer =>
  Buffer.concat([encodeHeader(108, 4, items.length), ...items.map(encode), tail]);

const encodeTuple = (items: readonly Term[]): Buffer =>
  Buffer.concat([
    items.length < 256 ? encodeHeader(104, 1, items.length) : encodeHeader(105, 4, items.length),
    ...items.map(encode),
  ]);

const encodeBinary = (bytes: Buffer): Buffer => Buffer.concat([encodeHeader(109, 4, bytes.length), bytes]);

/** Up to OTP 25 Latin-1 names have another tag; every version reads this one. */
function encodeAtom(name: string): Buffer {
  const bytes = Buffer.from(name);
  return Buffer.concat([
    bytes.length < 256 ? encodeHeader(119, 1, bytes.length) : encodeHeader(118, 2, bytes.length),
    bytes,
  ]);
}

function encodeFloat(value: number): Buffer {
  const bytes = Buffer.alloc(9, 70);
  bytes.writeDoubleBE(value, 1);
  return bytes;
}

function encodeInteger(value: bigint): Buffer {
  if (value >= 0n && value < 256n) return Buffer.from([97, Number(value)]);
  if (value >= -(2n ** 31n) && value < 2n ** 31n) {
    const bytes = Buffer.alloc(5, 98);
    bytes.writeInt32BE(Number(value), 1);
    return bytes;
  }
  const digits: number[] = [];
  for (let rest = value < 0n ? -value : value; rest > 0n; rest >>= 8n) digits.push(Number(rest & 255n));
  const head = digits.length < 256 ? encodeHeader(110, 1, digits.length) : encodeHeader(111, 4, digits.length);
  return Buffer.concat([head, Buffer.from([value < 0n ? 1 : 0, ...digits])]);
}

function encodeHeader(tag: number, width: 1 | 2 | 4, size: number): Buffer {
  const bytes = Buffer.alloc(1 + width, tag);
  bytes.writeUIntBE(size, 1, width);
  return bytes;
}

/**
 * Decodes the output of `term_to_binary`. Throws RangeError for invalid or unsupported input, including compressed
 * terms. A pid gets the form of the node tools' tables: `<rabbit@mq1.1798181143.948.0>`.
 */
export function decodeTerm(bytes: Uint8Array): Term {
  const reader = new ByteReader(Buffer.from(bytes));
  if (reader.unsigned(1) !== 131) throw new RangeError('not an Erlang term');
  return decode(reader);
}

class ByteReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  unsigned(width: 1 | 2 | 4): number {
    const value = this.#bytes.readUIntBE(this.#at, width);
    this.#at += width;
    return value;
  }

  take(length: number): Buffer {
    if (this.#at + length > this.#bytes.length) throw new RangeError('truncated Erlang term');
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }
}

function decode(reader: ByteReader): Term {
  const tag = reader.unsigned(1);
  switch (tag) {
    case 70:
      return new Float(reader.take(8).readDoubleBE());
    // Before OTP 23, a pid has the tag 103.
    case 88:
    case 103: {
      const [node, id, serial] = [decode(reader) as Atom, reader.unsigned(4), reader.unsigned(4)];
      return new Opaque(`<${node.name}.${reader.unsigned(tag === 88 ? 4 : 1)}.${id}.${serial}>`);
    }
    case 97:
      return reader.unsigned(1);
    case 98:
      return reader.take(4).readInt32BE();
    case 100:
      return decodeAtom(reader.take(reader.unsigned(2)).toString('latin1'));
    case 104:
      return new Tuple(...decodeItems(reader, reader.unsigned(1)));
    case 105:
      return new Tuple(...decodeItems(reader, reader.unsigned(4)));
    case 106:
      return [];
    case 107:
      return [...reader.take(reader.unsigned(2))];
    case 108:
      return decodeList(reader);
    case 109:
      return decodeBinary(reader.take(reader.unsigned(4)));
    case 110:
      return decodeBigInteger(reader, reader.unsigned(1));
    case 111:
      return decodeBigInteger(reader, reader.unsigned(4));
    case 115:
      return decodeAtom(reader.take(reader.unsigned(1)).toString('latin1'));
    case 116:
      return new Dictionary(
        Array.from({ length: reader.unsigned(4) }, () => [decode(reader), decode(reader)] as const),
      );
    case 118:
      return decodeAtom(reader.take(reader.unsigned(2)).toString());
    case 119:
      return decodeAtom(reader.take(reader.unsigned(1)).toString());
    default:
      throw new RangeError(`unsupported Erlang term tag ${tag}`);
  }
}

const decodeItems = (reader: ByteReader, count: number): readonly Term[] =>
  Array.from({ length: count }, () => decode(reader));

function decodeList(reader: ByteReader): Term {
  const items = decodeItems(reader, reader.unsigned(4));
  const tail = decode(reader);
  return Array.isArray(tail) && tail.length === 0 ? items : new ImproperList(items, tail);
}

function decodeAtom(name: string): Term {
  if (name === 'true' || name === 'false') return name === 'true';
  return name === 'undefined' ? null : new Atom(name);
}

/** Returns a string for valid UTF-8, like `parseErlang`. */
function decodeBinary(bytes: Buffer): Term {
  const text = bytes.toString();
  return Buffer.from(text).equals(bytes) ? text : new Uint8Array(bytes);
}

function decodeBigInteger(reader: ByteReader, size: number): Term {
  const negative = reader.unsigned(1) === 1;
  const value = reader.take(size).reduceRight((sum, digit) => (sum << 8n) | BigInt(digit), 0n as bigint);
  const signed = negative ? -value : value;
  return signed >= BigInt(Number.MIN_SAFE_INTEGER) && signed <= BigInt(Number.MAX_SAFE_INTEGER)
    ? Number(signed)
    : signed;
}
