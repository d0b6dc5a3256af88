import { DataError } from '../errors.ts';
import { type IntegerType, type Message, maxHeaderDepth, type TextProperty, textProperties } from './message.ts';

/**
 * Converts properties to the options of amqplib's `publish`, with the type of each header in its `'!'` notation. The
 * values may come from a file, so it checks all of them. Throws DataError, which names the value.
 */
export function publishOptions({
  properties,
  headerTypes,
}: Pick<Message, 'properties' | 'headerTypes'>): Record<string, unknown> {
  const options: Record<string, unknown> = {};
  for (const name in properties) {
    const value: unknown = properties[name as keyof typeof properties];
    if (name === 'headers') {
      if (!isTable(value)) throw new DataError('the property headers must be an object');
      options.headers = table(value, headerTypes, undefined, 0);
    } else if (name === 'delivery_mode' || name === 'priority' || name === 'timestamp') {
      const max = name === 'timestamp' ? Number.MAX_SAFE_INTEGER : 255;
      if (typeof value !== 'number' || !Number.isInteger(value) || value < 0 || value > max)
        throw new DataError(`the property ${name} must be a whole number from 0 to ${max}`);
      options[name === 'delivery_mode' ? 'deliveryMode' : name] = value;
    } else if (Object.hasOwn(textProperties, name)) {
      if (!isShortString(value)) throw new DataError(`the property ${name} must be a string of at most 255 bytes`);
      options[textProperties[name as TextProperty]] = value;
    } else {
      throw new DataError(`${JSON.stringify(name)} is not a property of a message`);
    }
  }
  return options;
}

export const isTable = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** JSON can hold half of a surrogate pair, but UTF-8 cannot. */
export const isText = (value: unknown): value is string => typeof value === 'string' && !/\p{Surrogate}/u.test(value);

export const isShortString = (value: unknown): value is string => isText(value) && Buffer.byteLength(value) <= 255;

/** Returns undefined unless `text` is Base64 with padding. `Buffer.from` alone would skip what it cannot read. */
export function fromBase64(text: unknown): Buffer | undefined {
  if (typeof text !== 'string') return undefined;
  const bytes = Buffer.from(text, 'base64');
  return bytes.toString('base64') === text ? bytes : undefined;
}

/** `header` is the top-level header that holds the table, for errors. */
function table(values: Readonly<Record<string, unknown>>, types: unknown, header: string | undefined, depth: number) {
  const fields: Record<string, unknown> = Object.create(null);
  for (const name of Object.keys(values)) {
    if (!isShortString(name)) throw invalid(header ?? name, 'has a name that is not a string of at most 255 bytes');
    const type = isTable(types) && Object.hasOwn(types, name) ? types[name] : undefined;
    fields[name] = field(values[name], type ?? undefined, header ?? name, depth + 1);
  }
  return fields;
}

function field(value: unknown, type: unknown, header: string, depth: number): unknown {
  if (typeof type === 'string') {
    const typed = scalar(value, type, header);
    if (typed === undefined) throw invalid(header, `has a value that does not fit its type ${type}`);
    return typed;
  }
  const fitsType = type === undefined || (Array.isArray(value) ? Array.isArray(type) : isTable(value) && isTable(type));
  if (!fitsType) throw invalid(header, 'does not have the shape of its entry in header_types');
  if (typeof value === 'number') return field(value, Number.isInteger(value) ? 'int64' : 'double', header, depth);
  if (typeof value === 'string' && !isText(value)) throw invalid(header, 'has a string that is not valid Unicode');
  if (typeof value !== 'object' || value === null) return value;
  if (depth > maxHeaderDepth) throw invalid(header, `is nested more than ${maxHeaderDepth} levels deep`);
  if (Array.isArray(value))
    return value.map((item, at) => field(item, (type as unknown[] | undefined)?.[at] ?? undefined, header, depth + 1));
  // The explicit type keeps amqplib from reading a key "!" of the table as a type.
  return { '!': 'object', value: table(value as Record<string, unknown>, type, header, depth) };
}

const integerRanges: Readonly<Record<IntegerType, readonly [bigint, bigint]>> = {
  int8: [-128n, 127n],
  uint8: [0n, 255n],
  int16: [-32_768n, 32_767n],
  uint16: [0n, 65_535n],
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  timestamp: [0n, 2n ** 64n - 1n],
};

/** Returns undefined if the value does not fit the type. */
function scalar(value: unknown, type: string, header: string): unknown {
  if (type === 'bytes') return fromBase64(value);
  if (type === 'decimal') return decimal(value);
  if (type === 'float' || type === 'double') {
    const isNumber = typeof value === 'number' && Number.isFinite(type === 'float' ? Math.fround(value) : value);
    const isSpecial = typeof value === 'string' && /^(NaN|-?Infinity|-0)$/.test(value);
    return isNumber || isSpecial ? { '!': type, value: Number(value) } : undefined;
  }
  if (!Object.hasOwn(integerRanges, type)) throw invalid(header, `has the unknown type ${JSON.stringify(type)}`);
  if (!Number.isSafeInteger(value) && !(typeof value === 'string' && /^-?\d{1,20}$/.test(value))) return undefined;
  const integer = BigInt(value as number | string);
  const [min, max] = integerRanges[type as IntegerType];
  if (integer < min || integer > max) return undefined;
  return { '!': type, value: type === 'int64' || type === 'timestamp' ? integer : Number(integer) };
}

function decimal(value: unknown): unknown {
  const [, whole, fraction = ''] = (typeof value === 'string' && /^(-?\d{1,10})(?:\.(\d{1,255}))?$/.exec(value)) || [];
  const digits = Number(`${whole}${fraction}`);
  if (whole === undefined || digits < -(2 ** 31) || digits >= 2 ** 31) return undefined;
  // amqplib writes the same 32 bits as an unsigned number.
  return { '!': 'decimal', value: { places: fraction.length, digits: digits >>> 0 } };
}

const invalid = (header: string, problem: string): DataError =>
  new DataError(`the header ${JSON.stringify(header.slice(0, 80))} ${problem}`);
