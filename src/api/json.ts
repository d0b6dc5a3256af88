import { DataError } from '../errors.ts';

/** A JSON value as parsed here: integers that a number cannot hold exactly are bigint. */
export type Json =
  | string
  | number
  | bigint
  | boolean
  | null
  | JsonFloat
  | readonly Json[]
  | { readonly [key: string]: Json | undefined };

/**
 * A float that a plain number would print as an integer (`1.0`, `1e3`) or could not represent (`1e400`). Extends Number
 * so that format/erlang/term.ts can detect it without importing this folder.
 */
export class JsonFloat extends Number {
  readonly text: string;

  /** `text` is printed verbatim. */
  constructor(text: string) {
    super(text);
    this.text = text;
  }
}

/**
 * Like JSON.parse, but integers beyond 2^53 (in a queue argument or policy) become bigint. Whole floats become
 * JsonFloat where types matter: inside `arguments`, `definition` and a parameter's `value`, or everywhere with
 * `floats`. Other numbers, notably statistics, stay plain. Throws SyntaxError.
 */
export function parseJson(text: string, floats = false): unknown {
  const plain: unknown = JSON.parse(text);
  if (!(floats || typedObjectPattern.test(text) || /\d{16}/.test(text)) || !inexactPattern.test(text)) return plain;
  const quoted = quoteInexact(text);
  return quoted === text ? plain : restoreNumbers(plain, JSON.parse(quoted), floats);
}

/** Like JSON.stringify, but prints bigint and JsonFloat as exact numbers. */
export function printJson(value: unknown): string {
  if (isOrdinary(value)) return JSON.stringify(value);
  if (typeof value === 'bigint') return String(value);
  if (value instanceof JsonFloat) return value.text;
  if (Array.isArray(value)) return `[${value.map((item) => printJson(item ?? null)).join(',')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([key, member]) => `${JSON.stringify(key)}:${printJson(member)}`).join(',')}}`;
}

/** True if JSON.stringify, which is several times faster, prints the same. */
function isOrdinary(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return typeof value !== 'bigint' && typeof value !== 'function';
  if (Array.isArray(value)) return value.every(isOrdinary);
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const key in value) if (!isOrdinary((value as Record<string, unknown>)[key])) return false;
  return true;
}

/** Responses without such an object skip the slow path, although statistics are full of whole floats. */
const typedObjectPattern = /"(?:arguments|definition)"\s*:\s*\{\s*"|"value"\s*:/;
const typedKeys = new Set(['arguments', 'definition', 'value']);

/** May also match inside a string. Avoids repeated groups, which use stack space on long input. */
const inexactPattern = /(?:^|[:,[])\s*-?(?:\d{16}|\d+\.0*(?!\d)|\d+(?:\.\d+)?[eE])/;
const numberPattern = /-?\d+(\.\d+)?([eE][+-]?\d+)?/y;

/** Quotes the numbers that JSON.parse would alter. A reviver would be called for every value, which is slower. */
function quoteInexact(text: string): string {
  const parts: string[] = [];
  let copied = 0;
  for (let at = 0; at < text.length; at++) {
    const character = text.charCodeAt(at);
    if (character === quote) at = endOfString(text, at);
    else if (character === minus || (character >= zero && character <= nine)) {
      numberPattern.lastIndex = at;
      const [token = '', fraction, exponent] = numberPattern.exec(text) ?? [];
      if (isInexact(token, fraction !== undefined || exponent !== undefined)) {
        parts.push(text.slice(copied, at), `"${token}"`);
        copied = at + token.length;
      }
      at += token.length - 1;
    }
  }
  return parts.join('') + text.slice(copied);
}

const [quote, backslash, minus, zero, nine] = [0x22, 0x5c, 0x2d, 0x30, 0x39];

function endOfString(text: string, start: number): number {
  let at = start + 1;
  while (text.charCodeAt(at) !== quote) at += text.charCodeAt(at) === backslash ? 2 : 1;
  return at;
}

function isInexact(token: string, float: boolean): boolean {
  const value = Number(token);
  return float ? Number.isInteger(value) || !Number.isFinite(value) : !Number.isSafeInteger(value);
}

/**
 * Restores exact numbers in `plain`, in place. A value was quoted if it is a number in `plain` and a string in
 * `quoted`, so original strings never match.
 */
function restoreNumbers(plain: unknown, quoted: unknown, floats: boolean): unknown {
  if (typeof plain === 'number' && typeof quoted === 'string') {
    if (!/[.eE]/.test(quoted)) return BigInt(quoted);
    return floats ? new JsonFloat(quoted) : plain;
  }
  if (!isContainer(plain) || !isContainer(quoted)) return plain;
  for (const key of Object.keys(plain)) {
    const typed = floats || typedKeys.has(key);
    plain[key] = restoreNumbers(plain[key], quoted[key], typed);
  }
  return plain;
}

const isContainer = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

/** JSON text from the command line. */
export interface JsonCommandArgument {
  readonly text: string;
  parse(read: (text: string) => unknown): unknown;
}

/**
 * Parses a JSON object from the command line. Throws DataError (69) for other JSON, on which rabbitmqctl crashes.
 * `label` names the value in the message.
 */
export function parseObjectArgument(argument: JsonCommandArgument, label: string): Readonly<Record<string, unknown>> {
  const value = argument.parse((text) => parseJson(text, true));
  const isObject =
    typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof JsonFloat);
  if (isObject) return { ...value };
  throw new DataError(`${label} must be a JSON object, not ${argument.text}`, { exitCode: 69 });
}
