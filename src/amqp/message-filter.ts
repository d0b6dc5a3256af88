import { parseJson, printJson } from '../api/json.ts';
import { DataError, UsageError } from '../errors.ts';
import { type Condition, operandNumber, parseCondition } from '../format/condition.ts';
import { nearest } from '../text/nearest.ts';
import { type Message, textProperties } from './message.ts';
import { checkStructure } from './message-line.ts';

/** Throws DataError if a path leads into a JSON body that is too complex to parse. */
export type MessageFilter = (message: Message) => boolean;

/** Parses the values of --filter. A message must meet all of them, so without one every message matches. Throws UsageError. */
export function messageFilter(texts: readonly string[]): MessageFilter {
  const tests = texts
    .map((text) => parseCondition(text, 'field', 'body.order.total>100'))
    // The body costs the most, so the other conditions decide first.
    .toSorted((one, other) => Number(one.field.startsWith('body')) - Number(other.field.startsWith('body')))
    .map((condition) => ({ read: readerOf(condition), meets: testOf(condition) }));
  return (message) => tests.every(({ read, meets }) => meets(read(message)));
}

const numericProperties = ['delivery_mode', 'priority', 'timestamp'];
const properties = [...Object.keys(textProperties), ...numericProperties];
const fields = ['routing_key', 'exchange', 'reason', 'queue', 'body', 'body.PATH', 'headers.NAME', ...properties];

/** The reader returns each value that a message has for the field. */
function readerOf({ field, operand, pattern }: Condition): (message: Message) => readonly unknown[] {
  // A message file has the properties under this key.
  const name = field.replace(/^properties\./, '');
  if (numericProperties.includes(name) && pattern === undefined && Number.isNaN(operandNumber(operand)))
    throw new UsageError(`--filter: ${name} is numeric, but "${operand}" is not a number`);
  if (properties.includes(name) || /^headers\../.test(name)) return (message) => valuesAt(message.properties, name);
  if (field === 'routing_key') return ({ routingKey }) => [routingKey];
  if (field === 'exchange') return ({ exchange }) => [exchange];
  if (field === 'reason' || field === 'queue')
    return (message) => valuesAt(message.properties.headers, `x-death.0.${field}`);
  if (field === 'body') return ({ body }) => [body.toString()];
  if (/^body\../.test(field)) return ({ body }) => valuesAt(jsonOf(body), field.slice('body.'.length));
  const likely = nearest(field, fields);
  throw new UsageError(`--filter: a message has no field "${field}"`, {
    hint: `${likely === undefined ? '' : `Did you mean ${likely}? `}The fields are ${fields.join(', ')}.`,
  });
}

/** A key may contain dots, as `NServiceBus.FailedQ` does. In a list, a number selects an item, and a key looks into each. */
function valuesAt(value: unknown, path: string): readonly unknown[] {
  if (path === '') return [value];
  if (typeof value !== 'object' || value === null) return [];
  if (Array.isArray(value) && !/^\d+(\.|$)/.test(path)) return value.flatMap((item) => valuesAt(item, path));
  for (let end = path.length; end > 0; end = path.lastIndexOf('.', end - 1)) {
    const key = path.slice(0, end);
    if (Object.hasOwn(value, key)) return valuesAt(Reflect.get(value, key), path.slice(end + 1));
  }
  return [];
}

/** Undefined unless the body is a JSON object or array. .NET puts a byte order mark before it. */
function jsonOf(body: Buffer): unknown {
  const text = body.toString().trimStart();
  if (text[0] !== '{' && text[0] !== '[') return undefined;
  try {
    checkStructure(text);
    return parseJson(text);
  } catch (cause) {
    if (cause instanceof SyntaxError) return undefined;
    if (!(cause instanceof DataError)) throw cause;
    throw new DataError(`--filter cannot read the JSON body of a message: ${cause.message}`, {
      hint: "Exclude that message with a condition on another field, or search the text: --filter 'body~TEXT'",
      cause,
    });
  }
}

/** A missing field meets no condition. A list meets `!=` if all its items do, and the other conditions if one does. */
function testOf({ operator, operand, pattern, holds }: Condition): (values: readonly unknown[]) => boolean {
  const wanted = isInteger(operand) ? BigInt(operand) : operandNumber(operand);
  const orders = /^[<>]/.test(operator);
  const meets = (value: unknown) => {
    const text = typeof value === 'string' ? value : printJson(value);
    if (pattern !== undefined) return pattern.test(text);
    const isNumber = typeof value === 'number' || typeof value === 'bigint' || value instanceof Number;
    // Some numbers travel as text, such as `expiration`. But the id "007" is not 7.
    if (isNumber || (orders && !Number.isNaN(wanted)))
      return holds(order(isInteger(text) ? BigInt(text) : Number(text.trim() || Number.NaN), wanted));
    return (!orders || (typeof value === 'string' && text !== '')) && holds(order(text, operand));
  };
  return (values) => (operator === '!=' ? values.length > 0 && values.flat().every(meets) : values.flat().some(meets));
}

/** An id of 64 bits needs a bigint to differ from its neighbours. */
const isInteger = (text: string): boolean => /^-?\d{1,40}$/.test(text);

const order = <T>(left: T, right: T): number => (left < right ? -1 : left > right ? 1 : left >= right ? 0 : Number.NaN);
