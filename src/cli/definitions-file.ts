import { JsonSyntaxError } from '../cluster/definitions/json-scanner.js';
import {
  collectBytes,
  type DefinitionsFile,
  type DefinitionsSource,
  fileSource,
  loadDefinitions,
  streamSource,
  textSource,
} from '../cluster/definitions/read-definitions.js';
import { DataError, FileError } from '../errors.js';
import { decodeChunks } from '../text-input.js';

export interface OpenedDefinitions {
  readonly source: DefinitionsSource;
  /** The error, if the text starts like definitions but is not JSON. The parser of old brokers may still accept it. */
  readonly parsed: DefinitionsFile | JsonSyntaxError;
}

/** Reads definitions from a file or else stdin. Throws DataError with rabbitmqctl's messages and exit codes. */
export async function openDefinitions(
  file: string | undefined,
  stdin: () => AsyncIterable<Uint8Array>,
  format: 'json' | 'erlang',
): Promise<OpenedDefinitions> {
  try {
    const input = file === undefined ? streamSource('stdin', stdin()) : await fileSource(file);
    if (await isEmpty(input))
      throw new DataError(file === undefined ? 'Standard input is empty' : `File ${file} is zero-sized`);
    const source = format === 'json' ? input : await termAsJson(input);
    return { source, parsed: await parse(source) };
  } catch (cause) {
    if (!(cause instanceof FileError)) throw cause;
    const { code } = cause.cause as NodeJS.ErrnoException;
    throw new DataError(code === 'EISDIR' ? `Path ${file} is a directory` : `${file} cannot be read: ${code}`, {
      cause,
    });
  }
}

async function parse(source: DefinitionsSource): Promise<OpenedDefinitions['parsed']> {
  try {
    const parsed = await loadDefinitions(source);
    // rabbitmqctl crashes on JSON that is not an object.
    if (parsed.content === 'no-object') throw new DataError('definitions must be a JSON object', { exitCode: 70 });
    return parsed;
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error;
    if (await startsLikeObject(source)) return error;
    throw deserialiseError(error.hint);
  }
}

async function isEmpty({ chunks }: DefinitionsSource): Promise<boolean> {
  for await (const chunk of chunks()) if (chunk.length > 0) return false;
  return true;
}

async function startsLikeObject({ name, chunks }: DefinitionsSource): Promise<boolean> {
  for await (const text of decodeChunks(chunks(), { name })) if (/\S/.test(text)) return /^\s*\{/.test(text);
  return false;
}

/** Converts Erlang's external term format. Reads the whole input. */
async function termAsJson(source: DefinitionsSource): Promise<DefinitionsSource> {
  const { externalTermJson } = await import('../format/erlang/external-term-json.js');
  const bytes = await collectBytes(source);
  try {
    return textSource(source.name, externalTermJson(bytes));
  } catch (cause) {
    throw deserialiseError((cause as Error).message, 'Erlang term format');
  }
}

/** rabbitmqctl's error for unparsable input. */
export const deserialiseError = (hint: string | undefined, format = 'JSON'): DataError =>
  new DataError(`Failed to deserialise input (format: ${format})`, hint === undefined ? {} : { hint });
