import { pipeline } from 'node:stream';
import { createBrotliDecompress, createGunzip, createInflate } from 'node:zlib';
import { getHeader, type HttpResponse } from './http-message.js';

const decoders = new Map([
  ['gzip', createGunzip],
  ['x-gzip', createGunzip],
  ['deflate', createInflate],
  ['br', createBrotliDecompress],
]);

/** Returns the decompressed body. The stream fails if the body or its compressed data is truncated. */
export function decompressBody(response: HttpResponse): AsyncIterable<Uint8Array> {
  const createDecoder = decoders.get(getHeader(response, 'content-encoding')?.trim().toLowerCase() ?? '');
  if (createDecoder === undefined || getHeader(response, 'content-length') === '0') return response.body;
  // Errors of both streams reach the decoder's reader; the callback only prevents a second throw.
  return pipeline(response.body, createDecoder({ chunkSize: 64 * 1024 }), () => {});
}

/** Reads the body as text, stopping once `limit` bytes have arrived. */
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
