import { isUtf8 } from 'node:buffer';
import { DataError } from '../errors.ts';
import {
  type Headers,
  type HeaderType,
  type HeaderTypes,
  type HeaderValue,
  type Message,
  maxHeaderBytes,
  maxHeaderDepth,
  type Properties,
  type ScalarType,
  type TextProperty,
} from './message.ts';

/**
 * Decodes the property flags and property list of a content header (AMQP 0-9-1, 4.2.6.1). amqplib's own decoder forgets
 * the types of numbers, rounds 64-bit integers and replaces bytes that are not UTF-8.
 */
export function readProperties(raw: Buffer): Pick<Message, 'properties' | 'headerTypes' | 'inexact'> {
  return new PropertyReader(raw).read();
}

/** In the order of their flags, from the highest bit. */
const propertyOrder = [
  ...(['content_type', 'content_encoding', 'headers', 'delivery_mode', 'priority', 'correlation_id'] as const),
  ...(['reply_to', 'expiration', 'message_id', 'timestamp', 'type', 'user_id', 'app_id', 'cluster_id'] as const),
];

class PropertyReader {
  readonly #raw: Buffer;
  readonly #reasons = new Set<string>();
  #offset = 2;
  /** The type of the value that was read last; undefined if its JSON type implies it. */
  #type: HeaderType | undefined;
  /** The top-level header that is being read. */
  #header = '';

  constructor(raw: Buffer) {
    this.#raw = raw;
  }

  read(): ReturnType<typeof readProperties> {
    const flags = this.#raw.readUInt16BE(0);
    const properties: { -readonly [name in keyof Properties]: Properties[name] } = {};
    let headerTypes: HeaderTypes | undefined;
    let flag = 0x10000;
    for (const name of propertyOrder) {
      flag >>= 1;
      if ((flags & flag) === 0) continue;
      if (name === 'headers') {
        const start = this.#offset;
        const headers = this.#table(0);
        // amqplib sends an empty table for a message without headers, so the two count as the same.
        if (this.#offset - start > 4) properties.headers = headers;
        if (this.#offset - start > maxHeaderBytes) this.#reasons.add('the headers are larger than 64 KiB');
        headerTypes = this.#type as HeaderTypes | undefined;
      } else if (name === 'delivery_mode' || name === 'priority') {
        properties[name] = this.#raw.readUInt8(this.#advance(1));
      } else if (name === 'timestamp') {
        const seconds = Number(this.#raw.readBigUInt64BE(this.#advance(8)));
        if (Number.isSafeInteger(seconds)) properties.timestamp = seconds;
        else this.#reasons.add('the property timestamp is 2^53 or more');
      } else {
        const text = this.#textProperty(name);
        if (text !== undefined && name !== 'cluster_id') properties[name] = text;
      }
    }
    if (this.#reasons.size === 0) return { properties, headerTypes };
    return { properties, headerTypes, inexact: { reasons: [...this.#reasons], rawProperties: this.#raw } };
  }

  #textProperty(name: TextProperty | 'cluster_id'): string | undefined {
    const text = this.#text(this.#raw.readUInt8(this.#advance(1)));
    if (name === 'cluster_id') this.#reasons.add('the obsolete property cluster_id is set');
    else if (typeof text === 'string') return text;
    else this.#reasons.add(`the property ${name} is not UTF-8`);
    return undefined;
  }

  #table(depth: number): Headers {
    const end = this.#length() + this.#offset;
    const table: Record<string, HeaderValue> = {};
    let types: Record<string, HeaderType> | undefined;
    while (this.#offset < end) {
      const name = this.#text(this.#raw.readUInt8(this.#advance(1)));
      if (depth === 0) this.#header = String(name);
      const value = this.#value(depth + 1);
      if (typeof name !== 'string') this.#cannotKeep('has a name that is not UTF-8');
      else if (Object.hasOwn(table, name)) this.#cannotKeep(depth === 0 ? 'occurs twice' : 'has a key twice');
      else {
        put(table, name, value);
        if (this.#type === undefined) continue;
        types ??= {};
        put(types, name, this.#type);
      }
    }
    this.#type = types;
    return table;
  }

  #array(depth: number): readonly HeaderValue[] {
    const end = this.#length() + this.#offset;
    const values: HeaderValue[] = [];
    const types: (HeaderType | null)[] = [];
    while (this.#offset < end) {
      values.push(this.#value(depth + 1));
      types.push(this.#type ?? null);
    }
    this.#type = types.some((type) => type !== null) ? types : undefined;
    return values;
  }

  /** The tags are RabbitMQ's, which differ from those of the specification. */
  #value(depth: number): HeaderValue {
    const raw = this.#raw;
    const tag = String.fromCharCode(raw.readUInt8(this.#advance(1)));
    this.#type = undefined;
    switch (tag) {
      case 'S': {
        const text = this.#text(this.#length());
        if (typeof text === 'string') return text;
        this.#cannotKeep('has a string that is not UTF-8');
        return this.#typed('bytes', text.toString('base64'));
      }
      case 't':
        return raw.readUInt8(this.#advance(1)) !== 0;
      case 'V':
        return null;
      case 'b':
        return this.#typed('int8', raw.readInt8(this.#advance(1)));
      case 'B':
        return this.#typed('uint8', raw.readUInt8(this.#advance(1)));
      case 's':
        return this.#typed('int16', raw.readInt16BE(this.#advance(2)));
      case 'u':
        return this.#typed('uint16', raw.readUInt16BE(this.#advance(2)));
      case 'I':
        return this.#typed('int32', raw.readInt32BE(this.#advance(4)));
      case 'i':
        return this.#typed('uint32', raw.readUInt32BE(this.#advance(4)));
      case 'l': {
        const value = integerAsJson(raw.readBigInt64BE(this.#advance(8)));
        return typeof value === 'number' ? value : this.#typed('int64', value);
      }
      case 'T':
        return this.#typed('timestamp', integerAsJson(raw.readBigUInt64BE(this.#advance(8))));
      case 'f':
        return this.#typed('float', floatAsJson(raw.readFloatBE(this.#advance(4))));
      case 'd':
        return this.#typed('double', floatAsJson(raw.readDoubleBE(this.#advance(8))));
      case 'D':
        return this.#typed('decimal', decimalText(raw.readUInt8(this.#advance(1)), raw.readInt32BE(this.#advance(4))));
      case 'x':
        return this.#typed('bytes', raw.toString('base64', this.#advance(this.#length()), this.#offset));
      case 'F':
      case 'A':
        if (depth <= maxHeaderDepth) return tag === 'F' ? this.#table(depth) : this.#array(depth);
        this.#cannotKeep(`is nested more than ${maxHeaderDepth} levels deep`);
        this.#advance(this.#length());
        return null;
      default:
        throw new DataError(`the header ${JSON.stringify(this.#header)} has the unknown AMQP type "${tag}"`);
    }
  }

  #typed(type: ScalarType, value: string | number): string | number {
    this.#type = type;
    return value;
  }

  /** Returns the bytes instead if they are not UTF-8. */
  #text(length: number): string | Buffer {
    const start = this.#advance(length);
    const text = this.#raw.toString('utf8', start, this.#offset);
    if (!text.includes('\ufffd')) return text;
    const bytes = this.#raw.subarray(start, this.#offset);
    return isUtf8(bytes) ? text : bytes;
  }

  #length(): number {
    return this.#raw.readUInt32BE(this.#advance(4));
  }

  /** Returns the offset before the move. */
  #advance(bytes: number): number {
    this.#offset += bytes;
    return this.#offset - bytes;
  }

  #cannotKeep(problem: string): void {
    this.#reasons.add(`the header ${JSON.stringify(this.#header)} ${problem}`);
  }
}

/** An assignment to `__proto__` would set the prototype. */
function put<T>(table: Record<string, T>, name: string, value: T): void {
  if (name === '__proto__') Object.defineProperty(table, name, { value, enumerable: true });
  else table[name] = value;
}

/** jq and JavaScript round larger numbers, so those become strings. */
const integerAsJson = (value: bigint): number | string =>
  Number.isSafeInteger(Number(value)) ? Number(value) : String(value);

function floatAsJson(value: number): number | string {
  if (Object.is(value, -0)) return '-0';
  return Number.isFinite(value) ? value : String(value);
}

/** `-12.30` for 2 places and -1230. */
function decimalText(places: number, digits: number): string {
  if (places === 0) return String(digits);
  const text = String(Math.abs(digits)).padStart(places + 1, '0');
  return `${digits < 0 ? '-' : ''}${text.slice(0, -places)}.${text.slice(-places)}`;
}
