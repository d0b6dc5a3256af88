import { DataError } from '../errors.js';
import { JsonFloat, parseJson } from './json.js';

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
