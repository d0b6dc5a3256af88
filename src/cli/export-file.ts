import { randomBytes } from 'node:crypto';
import { createWriteStream, existsSync } from 'node:fs';
import { realpath, rename, rm, stat } from 'node:fs/promises';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { CheckFailed, CliError, DataError } from '../errors.js';
import { fileError } from '../file-error.js';
import type { PassThroughResult } from '../format/result.js';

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
  try {
    await pipeline(Readable.from(chunks), output);
    await rename(temporary, file);
  } catch (error) {
    // If `chunks` fails immediately, the file may be created only afterwards.
    if (!output.closed) await new Promise<void>((resolve) => output.once('close', () => resolve()));
    // On a read-only disk, removing fails even if there is no file.
    if (existsSync(temporary)) await rm(temporary, { force: true });
    throw error;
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
