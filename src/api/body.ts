import { pipeline } from 'node:stream';
import { createBrotliDecompress, createGunzip, createInflate } from 'node:zlib';
import { type HttpAnswer, header } from './http-message.js';

const decoders = new Map([
  ['gzip', createGunzip],
  ['x-gzip', createGunzip],
  ['deflate', createInflate],
  ['br', createBrotliDecompress],
]);

/** The body, decompressed. It errors when the body, or the compressed stream in it, ends too early. */
export function decompressed(answer: HttpAnswer): AsyncIterable<Uint8Array> {
  const createDecoder = decoders.get(header(answer, 'content-encoding')?.trim().toLowerCase() ?? '');
  if (createDecoder === undefined || header(answer, 'content-length') === '0') return answer.body;
  // An error of either stream reaches the reader of the second; the callback only keeps it from being thrown twice.
  return pipeline(answer.body, createDecoder({ chunkSize: 64 * 1024 }), () => {});
}

/** The whole body as text; with `limit`, in bytes, what is beyond is not read. */
export async function readText(body: AsyncIterable<Uint8Array>, limit = Number.POSITIVE_INFINITY): Promise<string> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of body) {
    chunks.push(chunk);
    length += chunk.length;
    if (length >= limit) break;
  }
  return Buffer.concat(chunks).toString('utf8');
}
