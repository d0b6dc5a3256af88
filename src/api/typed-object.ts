import { DataError } from '../errors.js';
import { JsonFloat, parseJson } from './json.js';

/** JSON text from the command line. */
export interface Typed {
  readonly text: string;
  parse(read: (text: string) => unknown): unknown;
}

/**
 * Parses a JSON object from the command line. Throws DataError (69) for other JSON, on which rabbitmqctl crashes.
 * `what` names the value in the message.
 */
export function typedObject(typed: Typed, what: string): Readonly<Record<string, unknown>> {
  const value = typed.parse((text) => parseJson(text, true));
  const isObject =
    typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof JsonFloat);
  if (isObject) return { ...value };
  throw new DataError(`${what} must be a JSON object, not ${typed.text}`, { exitCode: 69 });
}
