import { DataError, UsageError } from '../errors.js';
import { flag, type OptionFlag, parsedOption, rabbitctlOnly } from './input.js';
import { type JsonText, jsonText } from './json-text.js';

/** JSON given by an option, parsed when it is used. */
export const jsonOption = (description: string): OptionFlag<JsonText | undefined> =>
  parsedOption(description, jsonText);

/** Options for declaring queues and exchanges. */
export const declareFlags = {
  durable: rabbitctlOnly({ ...flag('does not survive a node restart'), default: true }),
  'auto-delete': rabbitctlOnly(flag('delete it when its last consumer or binding is gone')),
  arguments: rabbitctlOnly(jsonOption('arguments, as JSON')),
} as const;

/** A regular expression to search for in names. */
export const pattern: OptionFlag<RegExp | undefined> = parsedOption('regular expression', (word, name) => {
  // An unset shell variable must not match every name.
  if (word === '') throw new UsageError(`--${name} is empty`, { hint: `To match all names, use --${name} '.*'` });
  try {
    return new RegExp(word, 'u');
  } catch (cause) {
    throw new UsageError(`--${name} is not a valid regular expression: ${word}`, { cause });
  }
});

export const idempotently = rabbitctlOnly(flag('succeed even if there is nothing to delete'));

/** Validates a new name. The server would silently strip line breaks and create a different object. Throws DataError. */
export function checkNewName(name: string): void {
  if (name === '') throw new DataError('a name must not be empty');
  if (name.startsWith('name=')) {
    throw new UsageError(
      `pass the name without a prefix: ${JSON.stringify(name.slice(5))}, not ${JSON.stringify(name)}`,
    );
  }
  if (/[\r\n]/.test(name)) {
    throw new DataError('a name with a line break cannot be declared: the server would remove the line break');
  }
  if (Buffer.byteLength(name) > 255) throw new DataError('a name must not exceed 255 bytes');
}
