import { Atom, Dictionary, Float, ImproperList, type Term, Tuple } from './term.js';

/**
 * Decodes the output of `term_to_binary`. Throws RangeError for invalid or unsupported input, including compressed
 * terms and pids.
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
