import { randomBytes } from 'node:crypto';
import { createWriteStream, existsSync, rmSync } from 'node:fs';
import { realpath, rename, rm, stat } from 'node:fs/promises';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { CheckFailed, CliError, DataError, FileError } from '../errors.ts';
import type { PassThroughResult } from '../format/result.ts';
import { fileError } from '../system/file-error.ts';
import { decodeChunks } from '../text/text-input.ts';
import { JsonSyntaxError } from './json-scanner.ts';
import {
  collectBytes,
  type DefinitionsFile,
  type DefinitionsSource,
  fileSource,
  loadDefinitions,
  refuseOversize,
  streamSource,
  textSource,
} from './read-definitions.ts';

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
  const { externalTermJson } = await import('../format/erlang/external-term-json.ts');
  const bytes = await collectBytes(source);
  try {
    return textSource(
      source.name,
      externalTermJson(bytes, (size) => refuseOversize(source.name, size)),
    );
  } catch (cause) {
    if (cause instanceof CliError) throw cause;
    throw deserialiseError((cause as Error).message, 'Erlang term format');
  }
}

/** rabbitmqctl's error for unparsable input. */
export const deserialiseError = (hint: string | undefined, format = 'JSON'): DataError =>
  new DataError(`Failed to deserialise input (format: ${format})`, hint === undefined ? {} : { hint });

/**
 * Writes a file atomically, readable only by its owner (definitions contain password hashes). An existing file stays
 * until the new one is complete. Follows links, and writes directly to devices and pipes. Throws DataError on failure.
 */
export async function writeFileAtomically(file: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  try {
    const target = await stat(file).catch(() => undefined);
    if (target === undefined) await replace(file, chunks);
    else if (target.isFile()) await replace(await realpath(file), chunks);
    else await pipeline(Readable.from(chunks), createWriteStream(file));
  } catch (error) {
    if (error instanceof CliError) throw error;
    const described = fileError(error, file, 'write');
    if (described instanceof CliError)
      throw new DataError(described.message, { ...(described.hint && { hint: described.hint }), cause: error });
    const reason = error instanceof Error ? error.message : String(error);
    throw new DataError(`${file} cannot be written: ${reason}`, { cause: error });
  }
}

async function replace(file: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const temporary = `${file}.${randomBytes(4).toString('hex')}.part`;
  const output = createWriteStream(temporary, { mode: 0o600, flush: true });
  // A signal may end the process before the export notices it.
  const removePart = () => existsSync(temporary) && rmSync(temporary, { force: true });
  process.once('exit', removePart);
  try {
    await pipeline(Readable.from(chunks), output);
    await rename(temporary, file);
  } catch (error) {
    // If `chunks` fails immediately, the file may be created only afterwards.
    if (!output.closed) await new Promise<void>((resolve) => output.once('close', () => resolve()));
    // On a read-only disk, removing fails even if there is no file.
    if (existsSync(temporary)) await rm(temporary, { force: true });
    throw error;
  } finally {
    process.off('exit', removePart);
  }
}

/** Streams a node tool's stdout to a file. The file appears only if the tool succeeds. */
export function redirectToFile(passed: PassThroughResult, file: string, banner: string | undefined): PassThroughResult {
  return {
    kind: 'passed',
    start: async (sink) => {
      if (banner !== undefined) await sink('stdout', Buffer.from(`${banner}\n`));
      const content = new PassThrough();
      // Prevents a crash if the stream is destroyed before the writer listens. The writer still detects it.
      content.on('error', () => {});
      const written = writeFileAtomically(file, content);
      const piping = passed
        .start((stream, chunk) => (stream === 'stdout' ? writeChunk(content, chunk) : sink(stream, chunk)))
        .then((code) => {
          if (code === 0) return content.end();
          throw new CheckFailed(`the node tool failed; ${file} was not changed`, { exitCode: code });
        })
        // The writer fails with the same error and leaves no file behind.
        .catch((error: Error) => content.destroy(error));
      await Promise.all([written, piping]);
      return 0;
    },
  };
}

/** Waits while the disk is slower than the tool. */
async function writeChunk(content: PassThrough, chunk: Uint8Array): Promise<void> {
  if (content.destroyed || content.write(chunk)) return;
  await new Promise<void>((resolve) => {
    const resume = () => {
      content.off('drain', resume).off('close', resume);
      resolve();
    };
    content.on('drain', resume).on('close', resume);
  });
}

/** Decodes Base64 from a node tool's stdout, where `eval` prints it as a binary, possibly on several lines: `<<"g3QA…">>`. */
export function decodeBase64Output(passed: PassThroughResult): PassThroughResult {
  return {
    kind: 'passed',
    start: async (sink) => {
      let rest = '';
      return passed.start((stream, chunk) => {
        if (stream !== 'stdout') return sink(stream, chunk);
        const digits =
          rest +
          Buffer.from(chunk)
            .toString('latin1')
            .replace(/[^A-Za-z0-9+/=]/g, '');
        const whole = digits.length - (digits.length % 4);
        rest = digits.slice(whole);
        return sink(stream, Buffer.from(digits.slice(0, whole), 'base64'));
      });
    },
  };
}
