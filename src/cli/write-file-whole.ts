import { randomBytes } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { realpath, rename, rm, stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { CliError, DataError } from '../errors.js';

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
    await rm(temporary, { force: true });
    throw error;
  }
}
